/** Guards still apply with the copies of released snippets that compat/released-copies.yaml serves. */
import * as assert from "uvu/assert";
import { snippetsOf } from "../../support/released-snippets.ts";
import { repeat } from "../annotations/fixtures.ts";
import { rule } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { bearer, immutable, issuer, policy, uses } from "../policies/fixtures.ts";
import { basic, BCRYPT, clientOf, httpRoute, site, withEdge } from "./site.ts";

const [v2, v7] = await Promise.all([snippetsOf("0.2.0"), snippetsOf("0.7.0")]);

const OFFICE = "127.0.1.9";
const OUTSIDE = "127.0.1.11";

/** The hosts NAME.test with annotations, and NAME-policy.test with a policy. */
const guarded = (name, annotations, spec) => [
  ...site(name, annotations),
  policy(name, spec),
  httpRoute(`${name}-policy`, `${name}-policy.test`, [rule("/", "web", uses(name))]),
];
const secretRef = (name) => ({ secretRef: { name } });
const list = { "allowlist-source-range": OFFICE };
const sourceAddress = { allow: [OFFICE] };
const jwt = { "jwt-secret": "issuer", "jwt-algorithm": "ES256", "jwt-audience": "shop" };
const jwtPolicy = { ...secretRef("issuer"), algorithm: "ES256", audience: "shop" };

const objects = [
  workload(await startBackend("web")),
  [issuer, immutable("users", { auth: `ann:${BCRYPT}` }), immutable("keys", { keys: "key" })],
  guarded("list", list, { sourceAddress }),
  guarded("basic", { "auth-secret": "users" }, { authentication: { basic: secretRef("users") } }),
  guarded("key", { "api-key-secret": "keys" }, { authentication: { apiKey: secretRef("keys") } }),
  guarded("jwt", jwt, { authentication: { jwt: jwtPolicy } }),
  guarded(
    "either",
    { ...list, "auth-secret": "users", satisfy: "any" },
    { sourceAddress, authentication: { basic: secretRef("users"), satisfy: "any" } },
  ),
  guarded(
    "limit",
    { "rate-limit-requests": 1, "rate-limit-period": "1d" },
    { rateLimit: { requests: 1, period: "1d" } },
  ),
];
const withSnippets = (snippets) => (version) => withEdge({ version, snippets }).put(...objects);

/** Asserts the outcomes of the requests for an Ingress, an HTTPRoute and a policy. */
async function assertOutcomes(context, name: string, requests: object[], expected: unknown[]): Promise<void> {
  for (const [api, host] of [
    ["Ingress", name],
    ["HTTPRoute", name],
    ["HTTPRoute", `${name}-policy`],
  ]) {
    const actual = await repeat(requests.length, (i) => clientOf(context, api)(host, requests[i]));
    assert.equal(actual, expected, `${api} ${host}`);
  }
}
const addresses = [OFFICE, OUTSIDE].map((from) => ({ from }));
const token = (claims) => ({ headers: { authorization: bearer(claims) } });

const copiesOfGuards = [
  "route-guard-auth-100-basic",
  "route-guard-auth-200-api-key",
  "route-guard-auth-300-jwt",
  "route-guard-limit-500-rates",
  "util-route-authorization",
  "util-route-guards",
  "util-route-policy-guards",
].map((name) => v7(name));

const COPIES = {
  "copies of the guards of 0.7.0": Object.assign({}, ...copiesOfGuards),
  "a copy of the authorization stage of 0.2.0": v2("annotation-policy-400-authorize"),
};

for (const [title, snippets] of Object.entries(COPIES)) {
  trafficSuite(title, withSnippets(snippets), (test) => {
    test("every guard applies", async (context) => {
      await assertOutcomes(context, "list", addresses, ["web", 403]);
      await assertOutcomes(context, "basic", [basic("ann"), {}], ["web", 401]);
      await assertOutcomes(context, "either", [...addresses, basic("ann")], ["web", 401, "web"]);
      await assertOutcomes(context, "key", [{ headers: { "x-api-key": "key" } }, {}], ["web", 401]);
      await assertOutcomes(context, "jwt", [token({}), token({ aud: "other" }), {}], ["web", 401, 401]);
      await assertOutcomes(context, "limit", [{}, {}], ["web", 429]);
    });
  });
}
