// runner: tier ci
// runner: needs haproxy
// runner: limit 180 s
/** `haptic test` on plain manifests. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "uvu";
import { route, rule } from "../../libraries/gateway/objects.ts";
import { ingress } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { config } from "../../unit/adapters/validation/suite.ts";
import { Folder, root } from "./harness.ts";

const guide = readFileSync(`${root}/docs/guides/test-your-routes.md`, "utf8");
const documented = (name: string) => new RegExp(`^# ${name}\\n(.*?)^\`\`\``, "ms").exec(guide)![1];
const check = (name: string, url: string, expect: object, more = {}) => ({ name, request: { url, ...more }, expect });
const stream = (name: string, kind: string, backends: string[], port: number, spec = {}) =>
  route(
    name,
    [{ backendRefs: backends.map((each) => ({ name: each, port })) }],
    { parentRefs: [{ name: "edge", sectionName: name }], ...spec },
    kind,
  );

const templateSnippets = {
  // Only the native rules set this variable, so this stands for a fault in them.
  "frontend-extra-900-fault": {
    template:
      "http-after-response set-status 418 if { var(txn.host) -m str native.test } { var(txn.native) -m found }\n",
  },
  "frontends-900-pg": {
    template: `frontend postgres
  mode tcp
  bind :5432
  tcp-request connection reject if { src 203.0.113.9 }
  default_backend pg
backend pg
  mode tcp
  server one 192.0.2.9:5432
`,
  },
};
const objects = [
  { ...config(), spec: { templateSnippets } },
  ingress("native", { "native.test/": "web" }, {}, { "haproxy-haptic.org/allowlist-source-range": "192.0.2.0/24" }),
  ingress("secure", { "secure.test/": "web:named" }, { tls: [{ secretName: "issued-later" }] }),
  ingress("unknown", { "unknown.test/": "web" }, { ingressClassName: "hpatic" }),
  route("api", [rule("/", "api")], { hostnames: ["api.test"] }),
  stream("cache", "TCPRoute", ["cache"], 6379),
  stream("split", "TCPRoute", ["blue", "green"], 7000),
  stream("vault", "TLSRoute", ["vault"], 8200, { hostnames: ["vault.test"] }),
];
const tests = [
  check("admin", "shop.example.com/admin", { status: 404 }),
  check("secure", "https://secure.test", { backend: "web" }),
  check("api", "http://api.test", { backend: "api" }),
  check("api with TLS", "https://api.test", { backend: "api" }),
  check("LIST", "https://secure.test", { backend: "web" }, { method: "LIST" }),
  check("LIST on a Gateway", "http://api.test", { status: 200 }, { method: "LIST" }),
  check("unknown", "unknown.test", { status: 404 }),
  check("native", "native.test", { status: 200 }),
  check("pg", "tcp://db:5432", { backend: "pg" }),
  check("pg with HTTP", "http://db:5432", { backend: "pg" }),
  check("pg rejects", "tcp://db:5432", { status: 0 }, { client: "203.0.113.9" }),
  check("pg unreached", "tcp://db:5432", { backend: "pg" }, { client: "203.0.113.9" }),
  check("pg open", "tcp://db:5432", { status: 0 }),
  check("cache", "tcp://edge:6379", { backend: "cache" }),
  check("wrong", "tcp://edge:6379", { backend: "pg" }),
  check("split", "tcp://edge:7000", { backend: "blue" }),
  check("vault", "https://vault.test", { backend: "vault" }),
];
const folder = new Folder().write({
  "app.yaml": documented("app.yaml"),
  "tests.yaml": documented("tests.yaml"),
  "more.json": JSON.stringify({ tests }),
});
const args = [
  "test",
  "tests.yaml",
  "more.json",
  "-f",
  ".",
  "-f",
  "-",
  "-o",
  "json",
  "--haproxy",
  testHaproxy(process.env.HAPTIC_TEST_HAPROXY ?? "3.4"),
];
const { code, out, err } = await folder.haptic(args, objects.map((each) => JSON.stringify(each)).join("\n"));
folder.remove();
const report = JSON.parse(out);
assert.ok(report.tests, out);
const resultOf = (name: string) => report.tests.find(({ testName }) => testName === name).assertions[0];
const assertPassed = (...names: string[]) =>
  assert.deepEqual(
    names.map(resultOf).filter(({ passed }) => !passed),
    [],
  );

test("the guide's tests pass", () => assertPassed("the office reaches the admin pages", "others are rejected"));

test("expecting 404 for a path that the manifests serve fails, with the step that answered", () => {
  const { error, excerpt, position } = resultOf("admin");
  assert.deepEqual([code, report.ok, error, position.file], [1, false, "expected status 404, got 403", "more.json"]);
  assert.match(excerpt, /address list: answers 403/);
});

test("requests pass through an assumed Gateway, certificate and Service, which are named", () => {
  assertPassed("secure", "api", "api with TLS");
  assert.match(err, /assuming the Gateway default\/edge[^]*default\/issued-later[^]*left out: .*tests\.yaml/);
});

test("a request with a custom method reaches the pod", () => assertPassed("LIST", "LIST on a Gateway"));

test("a host of an unknown class is not judged", () => {
  assert.match(resultOf("unknown").error, /^not evaluated: Ingress default\/unknown .* hpatic is unknown/);
  assert.deepEqual(
    report.warnings.map((text) => text.split(": ", 2).join(": ")),
    ["Ingress default/unknown was not tested", "Ingress default/unknown: IngressClassNotFound"],
  );
});

test("an assertion sees a fault that only the native rules have", () => {
  assert.equal(resultOf("native").error, "expected status 200, got 418");
});

test("expect.backend checks a TCP frontend, a TCPRoute and TLS passthrough", () => {
  assertPassed("pg", "pg with HTTP", "pg rejects", "cache", "vault");
  assert.equal(resultOf("wrong").error, "expected backend pg, got default/cache");
  assert.equal(resultOf("pg unreached").error, "expected backend pg, but no pod answered");
  assert.match(resultOf("pg open").error, /passed through/);
  assert.match(resultOf("split").error, /chooses its backend at random/);
});

test.run();
