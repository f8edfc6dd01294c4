import { test } from "uvu";
import * as assert from "uvu/assert";
import { selectProxy } from "../../../../src/adapters/kube/index.ts";

test("NO_PROXY bypasses the proxy for matching CIDR ranges, IP addresses, domains and ports", () => {
  for (const [host, noProxy, isDirect] of [
    ["10.96.0.1", "example.com, 10.96.0.0/12", true],
    ["10.112.0.1", "10.96.0.0/12,10.0.0.0/99,,", false],
    ["10.96.0.1", "10.96.0.1:443", true],
    ["10.96.0.1:6443", "10.96.0.1:443", false],
    ["[fd00::1]", "fd00::/64", true],
    ["[fd00::1]", "fd00:0::1", true],
    ["[fd00::1]:6443", "[fd00::1]:6443", true],
    ["api.example.com", "Example.com", true],
    ["api.example.com", "*.example.com", true],
    ["example.com", ".example.com", false],
    ["notexample.com", "example.com", false],
    ["example.com", "*", true],
    ["127.5.0.1", "", true],
    ["localhost", "", true],
  ] as const) {
    const proxy = selectProxy({ server: `https://${host}` }, { HTTPS_PROXY: "192.0.2.1:3128", no_proxy: noProxy });
    assert.is(proxy?.href, isDirect ? undefined : "http://192.0.2.1:3128/", `${host} with ${noProxy}`);
  }
});

test("the proxy for an HTTPS API server is the kubeconfig's proxy-url if set, otherwise HTTPS_PROXY, and never HTTP_PROXY", () => {
  const server = "https://example.com";
  assert.is(selectProxy({ server }, { HTTP_PROXY: "a" }), undefined);
  assert.is(selectProxy({ server }, { HTTPS_PROXY: "a", https_proxy: "b" })?.host, "a");
  assert.is(selectProxy({ server, proxyUrl: "http://c" }, { HTTPS_PROXY: "a", NO_PROXY: "*" })?.host, "c");
});

test("the error for an invalid proxy URL does not reveal the URL's password", () => {
  assert.throws(
    () => selectProxy({ server: "https://example.com" }, { HTTPS_PROXY: "http://u:secret@:x" }),
    /^HTTPS_PROXY is not a valid proxy address$/,
  );
});

test.run();
