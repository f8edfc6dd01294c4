// runner: tier ci
// runner: needs haproxy
/** `haptic preflight --resources` on a rendered release. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { testHaproxy } from "../../support/parts.ts";
import { Folder } from "./harness.ts";

const release = `apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: haptic}
spec:
  podSelector: {matchLabels: {app: haproxy}}
  watchedResources:
    sites: {apiVersion: v1, resources: configmaps, indexBy: [metadata.namespace, metadata.name]}
  haproxyConfig:
    template: |
      defaults
        mode http
        timeout connect 1s
        timeout client 1s
        timeout server 1s
      frontend http
        bind 127.0.0.1:8080
      {%- for _, site := range resources.sites.List() %}
        {%- if site.data.status == "0" %}{{ fail("status 0 is not allowed") }}{% end %}
        {%- if site.data.status == "418" %}{% recordEvent(site, "Teapot", "418 is a joke.") %}{% end %}
        http-request return status {{ site.data.status }}
      {%- end %}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: haptic}}
`;
const folder = new Folder().write({ "release.yaml": release });
test.after(() => folder.remove());

const preflight = (status, ...args) =>
  folder.haptic(
    ["preflight", "--offline", "--rendered=release.yaml", "--resources=-", `--haproxy=${testHaproxy("3.4")}`, ...args],
    JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "shop" }, data: { status } }),
  );

for (const [title, status, args, exitCode, pattern] of [
  [
    "preflight passes and prints the Event if a template records one for an object",
    "418",
    [],
    0,
    /Teapot ConfigMap haptic\/shop[^]*HAProxy accepted/,
  ],
  [
    "preflight --strict exits with 1 if a template records an Event for an object",
    "418",
    ["--strict"],
    1,
    /Teapot[^]*--strict: failed/,
  ],
  ["preflight exits with 1 if an object makes a template fail", "0", [], 1, /status 0 is not allowed/],
  ["preflight exits with 1 if HAProxy rejects the rendered configuration", "nonsense", [], 1, /HAProxy rejected/],
  [
    "preflight rejects --resources-from-cluster and suggests `kubectl get` instead",
    "418",
    ["--resources-from-cluster"],
    2,
    /kubectl get/,
  ],
]) {
  test(title, async () => {
    const { code, err } = await preflight(status, ...args);
    assert.is(code, exitCode, err);
    assert.match(err, pattern);
    assert.not.match(err, "ServiceAccount");
  });
}

test("preflight points to the rehearsal", async () => {
  assert.match((await preflight("200")).out, "haptic diff --requests --cluster --values");
});

test.run();
