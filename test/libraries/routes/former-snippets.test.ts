/** Replacements of snippets under the names of earlier releases. Most are that release's text with one edit. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { snippetsOf } from "../../support/released-snippets.ts";
import { client, site as ingressSite, native, repeat } from "../annotations/fixtures.ts";
import { rule } from "../gateway/objects.ts";
import { issue, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { bearer, immutable, issuer, policy, uses } from "../policies/fixtures.ts";
import { basic, BCRYPT, clientOf, httpRoute, site, withEdge } from "./site.ts";

const [v2, v3, v4] = await Promise.all([snippetsOf("0.2.0"), snippetsOf("0.3.0"), snippetsOf("0.4.0")]);

const OFFICE = "127.0.1.9";
const MONITOR = "127.0.1.10";
const OUTSIDE = "127.0.1.11";
const identity = await issue(["pod.internal"]);
const authority = await createAuthority("clients", new Date());
const { certificate, key } = await authority.issue(["ann"], "client");
const secure = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });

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
const scoped = { ...jwt, "jwt-required-scopes": "admin" };
const commonName = native({ "auth-tls-secret": "clients", "auth-tls-cn-header": "X-Name" });

const objects = [
  [await startBackend("web"), secure].map((backend) => workload(backend)),
  [issuer, immutable("users", { auth: `ann:${BCRYPT}`, staff: `bob:${BCRYPT}` }), immutable("keys", { keys: "key" })],
  immutable("clients", { "ca.crt": authority.certificate }),
  guarded("list", list, { sourceAddress }),
  guarded("basic", { "auth-secret": "users" }, { authentication: { basic: secretRef("users") } }),
  guarded("key", { "api-key-secret": "keys" }, { authentication: { apiKey: secretRef("keys") } }),
  guarded("jwt", jwt, { authentication: { jwt: jwtPolicy } }),
  guarded("scoped", scoped, { authentication: { jwt: { ...jwtPolicy, requiredScopes: ["admin"] } } }),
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
  site("scoped-any", { ...scoped, satisfy: "any" }),
  site("hooked", { ...list, satisfy: "any" }),
  ["named", "unnamed"].map((name) => ingressSite(name, commonName)),
  ["passed", "declined", "late"].map((name) => ingressSite(name, native({ "ssl-passthrough": true }), "secure")),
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
const addresses = [OFFICE, MONITOR, OUTSIDE].map((from) => ({ from }));
const token = (claims) => ({ headers: { authorization: bearer(claims) } });
const apiKeys = [{ headers: { "x-key": "key" } }, { headers: { "x-api-key": "key" } }];

const IMPORTS = `{%- import "util-address-lists" for AddressList -%}{%- import "util-route-access" for AllowStep -%}`;

const for030 = {
  "route-guard-request-900-allow-list": `${IMPORTS}{%%-
    if networks := toStringSlice(s["allowlist-source-range"]); networks {
      show AllowStep(AddressList("monitors " + join(networks, " "), append(networks, "${MONITOR}")))
    } -%%}`,
  "annotation-policy-350-office": `${IMPORTS}{%%-
    if ingress.metadata.name == "hooked" { show AllowStep(AddressList("office", []string{"${OFFICE}"})) } -%%}`,
  "ingress-route-zzzz-badge": `{%%-
    if route.host == "late.test" { route["policy"] = route.policy + "require_headers,x-badge!" } -%%}`,
  ...v3("annotation-policy-580-common-name", `name != ""`, `name != "" and route.host == "named.test"`),
  ...v3("ingress-route-zzz-passthrough", "if ", `if route.host != "declined.test" and `),
  ...v3("route-guard-auth-200-api-key", "X-API-Key", "X-Key"),
};

trafficSuite("replacements for 0.3.0", withSnippets(for030), (test) => {
  test("a replaced allow list admits a monitor", (context) =>
    assertOutcomes(context, "list", addresses, ["web", "web", 403]));

  test("with satisfy: any it is an alternative to a password, but not to a hook's check", async (context) => {
    await assertOutcomes(context, "either", [...addresses, basic("ann")], ["web", "web", 401, "web"]);
    assert.equal(await repeat(3, (i) => client(context.proxy)("hooked", addresses[i])), ["web", 403, 403]);
  });

  test("a replaced API key check can use that release's functions", (context) =>
    assertOutcomes(context, "key", apiKeys, ["web", 401]));

  test("a replacement decides which pods get the common name, and none gets the client's header", async ({ proxy }) => {
    const get = client(proxy, { cert: certificate, key });
    const nameAt = async (host) => (await get(host, { headers: { "x-name": "forged" } })).echo.headers["x-name"];
    assert.equal([await nameAt("named"), await nameAt("unnamed")], ["ann", undefined]);
  });

  test("a replacement decides which hosts pass through, and a later hook's guard closes one", async ({ proxy }) => {
    const hosts = ["passed", "declined", "late"];
    assert.equal(await repeat(3, (i) => client(proxy, true)(hosts[i])), ["secure", 421, 503]);
  });
});

const for020 = {
  ...v2("annotation-auth-100-basic", `data["auth"]`, `data["staff"]`),
  "annotation-auth-200-api-key": `{%- import "util-annotation-references" for CredentialsOf -%}
    {%- import "util-route-credentials" for APIKey, APIKeyList, APIKeyStep -%}
    {%%- if s["api-key-secret"] {
      list := APIKeyList(CredentialsOf(a, "api-key-secret", rank), map[string]string{"key": "ann"})
      show APIKeyStep(APIKey{List: list, Header: "X-Key"})
    } -%%}`,
  ...v2("annotation-auth-300-jwt", `s["jwt-audience"]`, `""`),
  ...v2("annotation-rate-limits", "name]) * burst", "name]) * 2"),
};

trafficSuite("replacements for 0.2.0", withSnippets(for020), (test) => {
  test("a replaced password check takes the place of the bundled one", (context) =>
    assertOutcomes(context, "basic", [basic("bob"), basic("ann"), {}], ["web", 401, 401]));

  test("a replaced API key check does too", (context) => assertOutcomes(context, "key", apiKeys, ["web", 401]));

  test("a replaced JWT check admits another audience", (context) =>
    assertOutcomes(context, "jwt", [token({ aud: "other" }), {}], ["web", 401]));

  test("JWT settings that the replacement cannot know still apply", async (context) => {
    await assertOutcomes(context, "scoped", [token({ scope: "admin" }), token({})], ["web", 403]);
    assert.is((await client(context.proxy)("scoped-any", token({}))).outcome, 503);
  });

  test("a replaced rate limit doubles the budget", (context) =>
    assertOutcomes(context, "limit", [{}, {}, {}], ["web", "web", 429]));
});

const stages = (release) => ({
  ...release("annotation-policy-300-rate-limits"),
  ...release("annotation-policy-400-authorize"),
});
const for040 = {
  ...stages(v4),
  ...v4("util-route-guards"),
  ...v4("util-route-authorization"),
  ...v4("route-guard-auth-100-basic"),
  ...v4("route-guard-limit-500-rates"),
  // A leftover beside its replaced successor has no effect.
  "annotation-rate-limits": "{# no limits #}",
};

for (const [release, snippets] of Object.entries({ "0.2.0": stages(v2), "0.4.0": for040 })) {
  const edited = { ...snippets, ...v4("route-guard-auth-200-api-key", "X-API-Key", "X-Key") };
  trafficSuite(`copies of the stages of ${release}`, withSnippets(edited), (test) => {
    test("every guard applies", async (context) => {
      await assertOutcomes(context, "list", addresses, ["web", 403, 403]);
      await assertOutcomes(context, "basic", [basic("ann"), {}], ["web", 401]);
      await assertOutcomes(context, "either", [...addresses, basic("ann")], ["web", 401, 401, "web"]);
      await assertOutcomes(context, "key", apiKeys, ["web", 401]);
      await assertOutcomes(context, "limit", [{}, {}], ["web", 429]);
    });
  });
}
