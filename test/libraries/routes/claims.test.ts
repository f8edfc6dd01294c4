// runner: tier ci
/** Audiences with commas, and required headers that authentication sets. */
import * as assert from "uvu/assert";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { bearer, immutable, issuer, policy, uses, withKeySet } from "../policies/fixtures.ts";
import { clientOf, onBothApis, site, withEdge } from "./site.ts";

const NAME = "CN=billing,O=corp";
/** A setting, the audiences that pass, and some that do not. */
const AUDIENCES = [
  [NAME, [NAME, ["other", NAME]], ["O=corp", "CN=billing", ["CN=billing", "O=corp"]]],
  ["CN=billing, 2.5.4.10=corp", ["CN=billing, 2.5.4.10=corp"], ["CN=billing"]],
  ["CN=Doe\\, Jo,O=corp", ["CN=Doe\\, Jo,O=corp"], ["O=corp", "Jo"]],
  ['O="Acme, Inc.",C=US', ['O="Acme, Inc.",C=US'], ["C=US"]],
  ["shop, orders", ["shop", "orders", "shop, orders"], ["other", ""]],
  ["shop,app=orders", ["shop", "app=orders"], ["orders"]],
  ["app=a,app=b,", ["app=a", "app=b"], [""]],
  ["https://a.test/?v=1,https://b.test/?v=1", ["https://a.test/?v=1", "https://b.test/?v=1"], ["other"]],
];

const jwt = { "jwt-secret": "issuer", "jwt-algorithm": "ES256" };
const tenant = { ...jwt, "jwt-forward-claims": "tenant:X-Tenant", "require-headers": "X-Tenant" };
const auth = await startBackend("auth", {
  handle: ({ headers }, response) => headers["x-session"] && response.setHeader("x-tenant", headers["x-session"]),
});
const external = { "auth-url": "http://auth.default.svc/", "auth-headers-succeed": "X-Ten*" };

function withPolicy(name, spec, annotations = {}) {
  const [, route] = site(name, annotations);
  Object.assign(route.spec.rules[0], uses(name));
  return [route, policy(name, spec)];
}

const providers = [NAME, "CN=shop,O=corp"].map((audience) => ({ name: "corp", audience }));
const tenantPolicy = {
  request: { requiredHeaders: ["X-Tenant"] },
  authentication: {
    jwt: {
      secretRef: { name: "issuer" },
      algorithm: "ES256",
      forwardClaims: [{ claim: "tenant", header: "X-Tenant" }],
    },
  },
};
const objects = [
  workload(await startBackend("web")),
  workload(auth),
  issuer,
  immutable("keys", { keys: "key:acme" }),
  ...AUDIENCES.map(([audience], index) => site(`audience-${index}`, { ...jwt, "jwt-audience": audience })),
  site("named", { "jwt-providers": "corp corp=app=a corp=app=b", "jwt-algorithm": "ES256", "jwt-audience": NAME }),
  withPolicy("names", { authentication: { jwt: { algorithm: "ES256", providers } } }),
  site("tenant", tenant),
  site("both", { ...tenant, "require-headers": "X-Tenant, X-Version" }),
  site("any", { ...tenant, satisfy: "any", "allowlist-source-range": "127.0.1.1" }),
  site("fixed", { ...tenant, "fixed-response": true, "fixed-response-code": 410 }),
  site("open"),
  site("admin", tenant, "open.test/admin"),
  site("key", { "api-key-secret": "keys", "api-key-consumer-header": "X-Tenant", "require-headers": "X-Tenant" }),
  site("external", { ...external, "require-headers": "X-Tenant" }),
  site("credential", { ...external, "auth-headers-succeed": "Authorization", "require-headers": "Authorization" }),
  withPolicy("policy", tenantPolicy),
  withPolicy("layers", tenantPolicy, external),
];

const withToken = (claims, headers = {}) => ({ headers: { authorization: bearer(claims), ...headers } });
const FORGED = { "x-tenant": "forged" };
const tenantOf = ({ echo, status }) => echo?.headers["x-tenant"] ?? status;

async function assertAudiences(get, name, passing, failing): Promise<void> {
  for (const aud of [...passing, ...failing]) {
    const request = withToken({ aud });
    // Native rules answer the second request from the stored verdict.
    const outcomes = [(await get(name, request)).outcome, (await get(name, request)).outcome];
    assert.equal(outcomes, passing.includes(aud) ? ["web", "web"] : [401, 401], `${name}: ${aud}`);
  }
}

async function assertRequiresClaim(get, target): Promise<void> {
  const requests = [
    withToken({ tenant: "acme" }, FORGED),
    withToken({ tenant: "acme" }),
    withToken({}, FORGED),
    { headers: FORGED },
  ];
  for (const http2 of [false, true]) {
    const responses = await Promise.all(requests.map((request) => get(target, { ...request, http2 })));
    assert.equal(responses.map(tenantOf), ["acme", "acme", 400, 401], target);
  }
}

for (const nativeSteps of [true, false]) {
  const extraContext = { ...withKeySet.extraContext, nativeSteps };
  const build = (version) => withEdge({ version, ...withKeySet, extraContext }).put(...objects);
  trafficSuite(`claims ${nativeSteps ? "with" : "without"} native steps`, build, (test) => {
    const onBoth = onBothApis(test);

    onBoth("a distinguished name is one audience, and other commas separate", async (get) => {
      for (const [index, [, passing, failing]] of AUDIENCES.entries()) {
        await assertAudiences(get, `audience-${index}`, passing, failing);
      }
    });

    onBoth("a provider that is named several times keeps each audience apart", async (get, { api }) => {
      await assertAudiences(get, "named", [NAME, "app=a", "app=b"], ["O=corp"]);
      if (api === "HTTPRoute") await assertAudiences(get, "names", [NAME, "CN=shop,O=corp"], ["O=corp"]);
    });

    onBoth("a required header that a claim fills needs that claim, also through another route", async (get) => {
      for (const target of ["tenant", "any", "open/admin%2Fusers"]) await assertRequiresClaim(get, target);
      assert.is((await get("any", { headers: FORGED, from: "127.0.1.1" })).status, 400);
      assert.is((await get("fixed", withToken({}, FORGED))).status, 400);
      assert.is((await get("fixed", withToken({ tenant: "acme" }))).status, 410);
    });

    onBoth("an API key or an auth service can fill a required header", async (get) => {
      assert.is(tenantOf(await get("key", { headers: { "x-api-key": "key", ...FORGED } })), "acme");
      assert.is(tenantOf(await get("external", { headers: { "x-session": "acme" } })), "acme");
      assert.is(tenantOf(await get("external", { headers: FORGED })), 400);
    });

    onBoth("credentials and other required headers are checked before authentication", async (get) => {
      assert.is((await get("both")).status, 400);
      assert.is(tenantOf(await get("both", withToken({ tenant: "acme" }, { "x-version": "1" }))), "acme");
      assert.is((await get("credential")).status, 400);
      assert.is((await get("credential", withToken({}))).outcome, "web");
    });

    test("a policy requires its own claim, which a later auth service cannot supply", async (context) => {
      const get = clientOf(context, "HTTPRoute");
      await assertRequiresClaim(get, "policy");
      assert.is((await get("layers", withToken({}, { "x-session": "acme" }))).status, 400);
      assert.is((await get("layers", withToken({ tenant: "acme" }))).outcome, "web");
    });
  });
}
