/** Which edits of an application team reload HAProxy 3.4. docs/concepts/reloads.md lists those that do. */
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { opaque } from "../annotations/fixtures.ts";
import { backendRef, filter, routeProblems } from "../gateway/objects.ts";
import { issue, service } from "../harness/index.ts";
import { immutable, issuer, policy, serviceOf, site as policySite } from "../policies/fixtures.ts";
import { BCRYPT, httpRoute, site, withEdge } from "../routes/site.ts";

const pod = [{ name: "web", address: "192.0.2.1", port: 8080 }];
const live = withEdge({ version: "3.4" }).put(
  serviceOf("web", pod),
  serviceOf("other", pod),
  service("external", { type: "ExternalName", externalName: "example.com", ports: [{ port: 80 }] }),
  issuer,
  immutable("keys", { keys: "key" }),
  immutable("apr1", { auth: "ann:$apr1$abcdefgh$0123456789abcdefghijkl" }),
  immutable("bcrypt", { auth: `ann:${BCRYPT}` }),
  opaque("ca", { "ca.crt": (await issue(["client"])).ca }),
  site("neighbour"),
);
const options = { haproxyVersion: "3.4", agentOps: new Set(agentOpsForVersion("3.4")) };

/** The reasons of each reload for making the edit as the first in the cluster, and for undoing it. */
async function reloadsFor([plain, edited]) {
  const renders = [];
  for (const objects of [plain, edited, plain]) renders.push(await live.put(objects).render());
  live.remove(plain, edited);
  assert.equal(renders[1].events, []);
  if (renders[1].status("HTTPRoute", "app") !== undefined) assert.is(routeProblems(renders[1], "app"), "");
  const [before, during, after] = renders.map(({ result }) => result.plan);
  assert.is.not(during.id, before.id, "the edit has an effect");
  const diffs = [diffPlans(during, before, options), diffPlans(after, during, options)];
  return diffs.filter(({ verdict }) => verdict === "reload").map(({ reasons }) => reasons.join("; "));
}

const annotations = (values) => [JSON.stringify(values), [site("app")[0], site("app", values)[0]]];
const spec = (fields) => [JSON.stringify(fields), [[policy("app", {}), policySite("app")], [policy("app", fields)]]];
const rules = (fields) => [httpRoute("app", "app.test", [{ backendRefs: [backendRef("web")], ...fields }])];
const rule = (fields) => [JSON.stringify(fields), [rules({}), rules(fields)]];

const WITHOUT_RELOAD = [
  ...[
    ...["connect", "server", "queue", "tunnel"].map((name) => ({ [`timeout-${name}`]: "7s" })),
    { "timeout-connect": "1s", "timeout-server": "1h", "timeout-tunnel": "2h", "request-buffering": true, retries: 2 },
    { "timeout-tunnel": "2h", "backend-protocol": "grpc" },
    ...[0, 1, 2, 3, 5].map((retries) => ({ retries })),
    { "retry-on": "none" },
    { "retry-on": "504,503,502,empty-response,conn-failure", retries: 2 },
    { "request-buffering": true },
    ...["leastconn", "random", "source"].map((algorithm) => ({ "load-balance": algorithm })),
    { "consistent-hash-by": "$http_x_user" },
    { "maxconn-server": 10, "maxqueue-server": 10, "proxy-protocol": "v2" },
    { "health-check-interval": "5s" },
    { "backend-protocol": "https" },
    { "backend-ca-secret": "ca" },
    { "rate-limit-rps": 10 },
    { "rate-limit-requests": 10, "rate-limit-period": "1h", "rate-limit-connections": 5 },
    { "jwt-secret": "issuer", "jwt-algorithm": "ES256" },
    { "api-key-secret": "keys" },
    { "auth-type": "basic", "auth-secret": "apr1" },
    { "auth-url": "http://other.default.svc.cluster.local/check" },
    { "auth-url": "grpc://other.default.svc", "auth-forward-body": "8k" },
    { "auth-url": "grpcs://other.default.svc:80" },
    { "allowlist-source-range": "10.0.0.0/8", "allowed-methods": "GET", "max-request-body-size": "1m" },
    { "cors-enable": true, hsts: true, "request-id": true, "response-set-header": "X-A: b" },
    { "path-rewrite": "/new", "set-host": "inner.test" },
    { "permanent-redirect": "https://other.test/" },
    { "fixed-response": true },
  ].map(annotations),
  ...[
    { backend: { timeouts: { connect: "1s", server: "2m", queue: "3s", tunnel: "2h" } } },
    { backend: { retry: { attempts: 2 } } },
    { authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256" } } },
    { rateLimit: { requests: 5, period: "1m" } },
  ].map(spec),
  ...[
    { timeouts: { request: "5s", backendRequest: "2s" } },
    { retry: {} },
    { retry: { attempts: 2 }, timeouts: { request: "5s", backendRequest: "2s" } },
    { retry: { attempts: 2, codes: [503] } },
    { retry: { attempts: 5, codes: [504, 502, 503] }, timeouts: { backendRequest: "1s" } },
    { sessionPersistence: {} },
    ...["HTTP", "GRPC"].map((protocol) => ({
      filters: [
        filter("ExternalAuth", {
          protocol,
          backendRef: backendRef("other"),
          forwardBody: { maxSize: 99 },
          ...(protocol === "HTTP" && { http: { allowedResponseHeaders: ["X-User"] } }),
        }),
      ],
    })),
  ].map(rule),
];

/** By the text with which the manual names each. */
const WITH_RELOAD = {
  "`retries`": annotations({ retries: 7 }),
  "`retry-on`": annotations({ "retry-on": "404" }),
  "`sessionPersistence`": rule({ sessionPersistence: {}, retry: { attempts: 2 } }),
  "`ssl-passthrough`": annotations({ "ssl-passthrough": true }),
  "`timeout-client`": annotations({ "timeout-client": "9m" }),
  "`timeout-check`": annotations({ "timeout-check": "1s" }),
  "`timeout-server-fin`": annotations({ "timeout-server-fin": "1s" }),
  "`abort-on-close`": annotations({ "abort-on-close": true }),
  "`fullconn`": annotations({ fullconn: 10 }),
  "`load-balance`": annotations({ "load-balance": "hdr(x-user)" }),
  "`affinity`": annotations({ affinity: "cookie" }),
  "`health-check-uri`": annotations({ "health-check-uri": "/health" }),
  "`compress-enable`": annotations({ "compress-enable": true }),
  "`download-bandwidth-limit`": annotations({ "download-bandwidth-limit": "1m" }),
  "`rate-limit-size`": annotations({ "rate-limit-rps": 1, "rate-limit-size": 500_000 }),
  bcrypt: annotations({ "auth-type": "basic", "auth-secret": "bcrypt" }),
  "`auth-url`": annotations({ "auth-url": "https://auth.example.com/check" }),
  "`auth-tls-secret`": annotations({ "auth-tls-secret": "ca" }),
  "`custom-errors`": annotations({ "custom-errors": "404", "default-backend": "other" }),
  "`request-capture`": annotations({ "request-capture": "hdr(x-a)" }),
  "`forwardfor`": annotations({ forwardfor: "update" }),
  "`access-log`": annotations({ "access-log": false }),
  ExternalName: rule({ backendRefs: [backendRef("external")] }),
};

test("common edits to routes and their annotations need no reload on HAProxy 3.4", async () => {
  const reloading = [];
  for (const [name, edit] of WITHOUT_RELOAD) {
    for (const reason of await reloadsFor(edit)) reloading.push(`${name}: ${reason}`);
  }
  assert.equal(reloading, []);
});

test("each edit known to need a reload causes one and is listed in docs/concepts/reloads.md", async () => {
  const page = readFileSync(new URL("../../../docs/concepts/reloads.md", import.meta.url), "utf8");
  const section = page.split(/^## /m).find((text) => text.startsWith("Edits that still reload")) ?? "";
  const wrong = [];
  for (const [name, [, edit]] of Object.entries(WITH_RELOAD)) {
    if ((await reloadsFor(edit)).length === 0) wrong.push(`${name} does not reload`);
    if (!section.includes(name)) wrong.push(`${name} is not listed`);
  }
  assert.equal(wrong, []);
});

test.run();
