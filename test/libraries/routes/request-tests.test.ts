/** `request` assertions on the bundled libraries: tokens, auth services, the WAF and traces. */
import { generateKeyPairSync, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { runTests } from "../../../src/cli/validate/run-tests.ts";
import { formatSummary } from "../../../src/cli/validate/summary.ts";
import { testHaproxy } from "../../support/parts.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { config, failures, loadText, toYaml } from "../../unit/adapters/validation/suite.ts";
import { backendRef, filter, gateway, listener, route, rule } from "../gateway/objects.ts";
import { endpointSlice, ingress, issue, secret, service } from "../harness/index.ts";

const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
const claims = `${encode({ alg: "ES256" })}.${encode({ exp: Date.parse("2020-01-01T12:00:00Z") / 1000 })}`;
const token = `${claims}.${sign("sha256", Buffer.from(claims), { key: privateKey, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;

const site = (name, settings, backend = "web", spec = {}) => {
  const annotations = Object.entries(settings).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  return ingress(name, { [`${name}.test/`]: backend }, spec, Object.fromEntries(annotations));
};
const pods = ["web", "auth", "next"];
const fixtures = {
  services: [...pods, "empty"].map((name) => service(name)),
  endpoints: pods.map((name) => endpointSlice(name, { endpoints: [{ addresses: ["192.0.2.9"] }] })),
  secrets: [
    secret("tls", await issue(["tls.test"])),
    { metadata: { name: "key" }, data: { "pubkey.pem": btoa(publicKey.export({ type: "spki", format: "pem" })) } },
  ],
  ingresses: [
    site("tls", {}, "web", { tls: [{ hosts: ["tls.test"], secretName: "tls" }] }),
    site("empty", {}, "empty"),
    site("office", { "allowlist-source-range": "10.0.0.0/8" }),
    site("limited", { "rate-limit-requests": "1", "rate-limit-period": "1ms" }),
    site("upload", { "max-request-body-size": "100k" }),
    site("token", { "jwt-secret": "key", "jwt-algorithm": "ES256", "jwt-leeway": "0s" }),
    site("http", { "auth-url": "http://auth.default.svc/check", "auth-headers-succeed": "x-user" }),
    site("self", { "auth-url": "http://web.default.svc/check" }),
    site("grpc", { "auth-url": "grpc://auth.default.svc:80" }),
    site("outside", { "auth-url": "https://sso.example.com/check" }),
    site("waf", { "waf-policy": "default", "auth-url": "http://auth.default.svc/check" }),
  ],
  gatewayclasses: [{ metadata: { name: "haptic" }, spec: { controllerName: "haproxy-haptic.org/controller" } }],
  gateways: [gateway("edge", [listener("http", "HTTP", 8000)])],
  httproutes: [
    route("api", [
      rule("/old", "web", {
        filters: [
          filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/new" } }),
          filter("RequestMirror", { backendRef: backendRef("next") }),
        ],
      }),
      rule("/auth", "web", { filters: [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth") })] }),
      rule({ path: { value: "/old" }, headers: [{ name: "x-next", value: "1" }] }, "next"),
      rule("/split", "web", { backendRefs: [backendRef("web"), backendRef("next")] }),
    ]),
  ],
};

const get = (url, expect, verdicts = [], request = {}) => ({
  type: "request",
  request: { url, ...request },
  expect,
  verdicts,
});
const says = (name, verdict, more = {}) => ({ service: name, verdict, ...more });
const bearer = { headers: { authorization: `Bearer ${token}` } };
const ann = { headers: { "x-user": "ann" } };
const asAnn = { backend: "web", requestHeaders: { "x-user": "ann" } };

const chunked = (size: number) => ({
  method: "POST",
  headers: { "transfer-encoding": "chunked" },
  body: "b".repeat(size),
});

const passing = [
  // The fixed clock refills no limit.
  get("limited.test", { backend: "web" }),
  get("limited.test", { status: 429, reason: "rate_limit" }),
  get("upload.test", { backend: "web" }, [], chunked(102_400)),
  get("upload.test", { status: 413, reason: "body_size" }, [], chunked(102_401)),
  get("https://tls.test/a?b", { status: 200, backend: "default/web", path: "/a?b" }),
  get("empty.test", { status: 503, reason: "no_endpoints" }),
  get("office.test", { status: 403, reason: "address_denied" }),
  get("office.test", { backend: "web" }, [], { client: "10.1.2.3" }),
  get("token.test", { backend: "web" }, [], bearer),
  ...["http.test", "grpc.test"].flatMap((url) => [
    get(url, asAnn, [says("auth", "allow", ann)], { headers: { "x-user": "forged" } }),
    get(url, { status: 403 }, [says("default/auth", "deny")]),
    get(url, { status: 401 }, [says("auth", "deny", { status: 401 })]),
    get(url, { status: 500, reason: "auth_service_unavailable" }, [says("auth", "unavailable")]),
  ]),
  get("self.test/page", { backend: "web", path: "/page" }, [says("web", "allow")]),
  get("outside.test", { backend: "web" }, [says("sso.example.com", "allow")]),
  get("waf.test", { status: 403, reason: "waf_denied" }, [says("waf", "deny")]),
  get("waf.test", { status: 503, reason: "waf_unavailable" }, [says("waf", "unavailable")]),
  get("waf.test", { backend: "web" }, [says("waf", "allow"), says("auth", "allow")]),
  get("api.test:8000/old/a", { backend: "web", path: "/new/a" }, [], { gateway: "edge" }),
  get("api.test:8000/old", { backend: "next" }, [], { headers: { "x-next": "1" } }),
  get("api.test:8000/auth", { status: 403 }, [says("auth", "deny")]),
  get("api.test:8000/split", { status: 200 }),
];
const failing = [
  [get("token.test", { status: 200 }, [], bearer), /^expected status 200, got 401$/],
  [get("http.test", { status: 500 }), /^not evaluated: the request needs the answer of default\/auth;/],
  [get("grpc.test", { status: 200 }), /^not evaluated: the request needs the answer of default\/auth;/],
  [get("outside.test", { status: 200 }), /^not evaluated: the request needs the answer of sso.example.com;/],
  [get("waf.test", { status: 200 }, [says("auth", "allow")]), /^not evaluated: the request needs the answer of waf;/],
  [
    get("https://tls.test", { status: 200 }, [says("auth", "allow")]),
    /^auth is listed in verdicts, but was not asked$/,
  ],
  [get("api.test:8000/split", { backend: "web" }), /^not evaluated: the route chooses its backend at random/],
];

const loaded = loadText(
  toYaml({
    ...config(),
    spec: {
      validationTests: {
        "own-before": { now: "2020-01-01T11:59:59Z", fixtures, assertions: passing },
        "own-after": { now: "2020-01-01T12:00:00Z", fixtures, assertions: failing.map(([assertion]) => assertion) },
      },
    },
  }),
  { bundled: ["default", "spoa-hub"] },
);

for (const version of haproxyVersions) {
  test(`${version}: requests meet the test's clock and verdicts, and a failure shows the trace`, async () => {
    const result = await runTests(loaded, { haproxy: testHaproxy(version), patterns: ["own-*"] });
    const summary = formatSummary(result);
    assert.equal(Object.keys(failures(result)), ["own-after"], summary);
    const { assertions } = result.tests[0];
    for (const [index, [, pattern]] of failing.entries()) assert.match(assertions[index].error, pattern, summary);
    assert.match(
      assertions[0].excerpt,
      /Rule: +Ingress default\/token[^]*from \S+\/jwt-\w+ of Ingress[^]*Clock: +2020-01-01T12/,
    );
    assert.not.match(summary, token);
  });
}

test("the request tests in the guides pass, and the maintenance window's fail if it ends too late", async () => {
  const read = (page, name) =>
    new RegExp(`^# ${name}\\.yaml\\n(.*?)^\`\`\``, "ms").exec(
      readFileSync(new URL(`../../../docs/guides/${page}.md`, import.meta.url), "utf8"),
    )[1];
  const run = async (text, pattern) => runTests(loadText(text, { bundled: ["default"] }), { patterns: [pattern] });
  assert.equal(failures(await run(read("validation-tests", "requests"), "shop-*")), {});
  const window = read("add-an-annotation", "maintenance");
  assert.equal(failures(await run(window, "maintenance-*")), {});
  assert.equal(failures(await run(window.replace('end: "2030-01-31T22:45', 'end: "2030-01-31T22:46'), "*-over")), {
    "maintenance-over": "expected status 200, got 503; expected backend web, but no pod answered",
  });
});

test("no bundled test sends a request, because each would start an HAProxy before the controller is ready", () => {
  const { isolatedTests, spec } = loaded.merged;
  assert.ok(isolatedTests.names.length > 0);
  const sends = (name) => spec.validationTests[name].assertions.some(({ type }) => type === "request");
  assert.equal(isolatedTests.names.filter(sends), []);
});

test.run();
