// runner: tier ci
/** What a change of an HAProxyRoutePolicy costs. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { native } from "../annotations/fixtures.ts";
import { routeProblems } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
import { apiKey, immutable, immutableMap, issuer, policy, routeTarget, serviceOf, site, target } from "./fixtures.ts";

const pod = [{ name: "web", address: "192.0.2.1", port: 8080 }];
const jwt = (more) => ({ authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256", ...more } } });
const dependencies = [1, 2].flatMap((n) => [
  immutable(`data-${n}`, { keys: `key-${n}`, auth: `ann:{PLAIN}${n}` }),
  immutableMap(`data-${n}`, {
    "source-address.yaml": `allow: [10.0.0.${n}]`,
    "metadata.json": `{"resource": "https://${n}.test"}`,
    "policies.yaml": `strict: {level: ${n}}`,
  }),
]);

/** Each gives a spec for the values 1 and 2. */
const GUARDS_AND_TRAFFIC = [
  (n) => ({ sourceAddress: { allow: [`10.0.0.${n}`], deny: [`10.0.1.${n}`] } }),
  (n) => ({ sourceAddress: { configMapRef: { name: `data-${n}` } } }),
  (n) => apiKey(`data-${n}`),
  (n) => ({ authentication: { basic: { secretRef: { name: `data-${n}` }, realm: `r${n}` } } }),
  (n) => jwt({ issuer: `i${n}`, allowedGroups: [`g${n}`], forwardClaims: [{ claim: "sub", header: `X-${n}` }] }),
  (n) => jwt({ resourceMetadata: { configMapRef: { name: `data-${n}` }, path: `/metadata/${n}` } }),
  (n) => ({ rateLimit: { requests: n, period: `${n}m`, burst: n, concurrentRequests: n, key: `$http_x_${n}` } }),
  (n) => ({ request: { maxBodySize: `${n}k`, requiredHeaders: [`X-${n}`] } }),
  (n) => ({ waf: { policy: "strict", catalogRef: { name: `data-${n}` } } }),
  (n) => ({ rewrites: [{ pattern: "^/a", replacement: `/${n}` }], requestID: { header: `X-${n}` } }),
  (n) => ({ responseRewrites: { cookiePath: { from: "/", to: `/${n}` } }, fixedResponse: { body: `${n}` } }),
  (n) => ({ accessLog: { capture: [`hdr(X-${n})`] }, forwardedFor: ["add", "update"][n - 1] }),
];

/** The same setting as a policy's `backend` and as annotations. */
const BACKENDS = [
  (n) => [{ timeouts: { server: `${n}s` } }, { "timeout-server": `${n}s` }],
  (n) => [{ timeouts: { tunnel: `${n}s` } }, { "timeout-tunnel": `${n}s` }],
  (n) => [{ timeouts: { connect: `${n}s` } }, { "timeout-connect": `${n}s` }],
  (n) => [{ timeouts: { queue: `${n}s` } }, { "timeout-queue": `${n}s` }],
  (n) => [{ hashKey: `$http_x_${n}` }, { "consistent-hash-by": `$http_x_${n}` }],
  (n) => [{ maxConnections: n }, { "maxconn-server": n }],
  (n) => [{ initialWeight: n }, { "initial-weight": n }],
  (n) => [{ healthCheck: { interval: `${n}s` } }, { "health-check-interval": `${n}s` }],
  (n) => [{ proxyProtocol: `v${n}` }, { "proxy-protocol": `v${n}` }],
];

for (const version of ["3.0", "3.4"]) {
  const live = withEdge({ version, libraries: ["spoa-hub"], extraContext: { spoaHub: { allowCatalogs: true } } });
  live.put(serviceOf("web", pod), issuer, dependencies, site("app"), site("other", "web", { filters: [] }));

  async function verdictOf(make) {
    const before = await live.put(make(1)).render();
    const after = await live.put(make(2)).render();
    assert.is(routeProblems(after, "app"), "");
    const options = { haproxyVersion: version, agentOps: new Set(agentOpsForVersion(version)) };
    return diffPlans(after.result.plan, before.result.plan, options).verdict;
  }

  test(`a route policy's access controls and traffic settings change without a reload on HAProxy ${version}`, async () => {
    for (const more of [{}, target("edge"), routeTarget("other")]) {
      for (const spec of GUARDS_AND_TRAFFIC) {
        assert.is(await verdictOf((n) => policy("app", { ...spec(n), ...more })), "runtime", String(spec));
      }
    }
  });

  test(`a policy's backend setting needs a reload only if the equivalent annotation does on HAProxy ${version}`, async () => {
    const verdicts = [];
    for (const setting of BACKENDS) {
      const annotated = (n) => ingress("app", { "ingress.test/": "web" }, {}, native(setting(n)[1]));
      const expected = await verdictOf(annotated);
      live.remove(annotated(2));
      assert.is(await verdictOf((n) => policy("app", { backend: setting(n)[0] })), expected, String(setting));
      verdicts.push(expected);
    }
    assert.equal(verdicts.slice(0, 2), ["runtime", "runtime"]);
  });
}

test("a route policy's healthCheck.address and agentCheck.address appear as addr and agent-addr in haproxy.cfg", async () => {
  const backend = { healthCheck: { address: "192.0.2.8" }, agentCheck: { port: 1, address: "192.0.2.9" } };
  const cluster = withEdge({ extraContext: { checkAddresses: ["192.0.2.8", "192.0.2.9"] } });
  const { cfg } = await cluster.put(serviceOf("web", pod), policy("app", { backend }), site("app")).render();
  assert.match(cfg, / check addr 192\.0\.2\.8 agent-check agent-addr 192\.0\.2\.9 /);
});

test.run();
