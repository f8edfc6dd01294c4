/** The destination rules as pure functions. Nothing here opens a connection. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { redirectTarget } from "../../../../src/adapters/httpcontent/download.ts";
import { AllowList } from "../../../../src/adapters/httpcontent/index.ts";

const PUBLIC = "192.0.2.1";

for (const [list, url, address, expected] of [
  ["", "https://a.example", PUBLIC, true],
  ["", "https://a.example", "2001:db8::1", true],
  ["a.example", "https://A.example.", PUBLIC, true],
  ["a.example", "https://ba.example", undefined, false],
  ["*.a.example", "https://x.y.a.example", PUBLIC, true],
  ["*.a.example", "https://a.example", PUBLIC, false],
  ["*.a.example", "https://x.a.example.test", PUBLIC, false],
  ["a.example:443", "https://a.example", PUBLIC, true],
  ["a.example:443", "http://a.example", PUBLIC, false],
  ["b.example, 10.0.0.0/8", "http://a.example", "10.1.2.3", true],
  ["10.0.0.0/8", "http://a.example", PUBLIC, false],
  ["[::1]:8000", "http://localhost:8000", "::1", true],
  ["127.0.0.1:8000", "http://localhost:8080", "127.0.0.1", false],
]) {
  test(`the HTTP allow-list "${list}" ${expected ? "allows" : "denies"} ${url} at ${address}`, () => {
    assert.is(new AllowList(list).allows(new URL(url), address), expected);
  });
}

test("an allow-listed host name is denied if it resolves to a loopback, link-local or unspecified address", () => {
  for (const address of ["127.1.2.3", "0.0.0.0", "::", "::1", "::ffff:7f00:1", "169.254.1.1", "fe80::1"]) {
    assert.not(new AllowList("*,a.example").allows(new URL("http://a.example"), address), address);
  }
});

test("an HTTP allow-list entry with a scheme, a path, or an invalid wildcard, CIDR or port is rejected", () => {
  for (const entry of ["https://a.example", "a.example/x", "a*.example", "10.0.0.0/33", "10.0.0", "a.example:0"]) {
    assert.throws(() => new AllowList(entry), /invalid HTTP allow-list entry/, entry);
  }
});

test("a download may be redirected from HTTP to HTTPS, but not from HTTPS to HTTP", () => {
  assert.is(redirectTarget(new URL("http://a.example"), "https://a.example").protocol, "https:");
  assert.throws(() => redirectTarget(new URL("https://a.example"), "http://a.example"), /not allowed/);
});

test.run();
