// runner: tier fast
/** The fields of an HAProxyRoutePolicy that admit or reject requests. */
import { once } from "node:events";
import * as assert from "uvu/assert";
import { native, repeat } from "../annotations/fixtures.ts";
import { backendRef, filter, gateway, listener, route, rule } from "../gateway/objects.ts";
import { trafficSuite } from "../harness/index.ts";
import { annotated, basic, BCRYPT, withEdge } from "../routes/site.ts";
import {
  apiKey,
  bearer,
  guarded,
  immutable,
  immutableMap,
  issuer,
  manifests,
  on,
  onKinds,
  policy,
  serviceOf,
  site,
  startPod,
  target,
  uses,
} from "./fixtures.ts";

const held = new EventTarget();
const web = await startPod("web", {
  handle({ url }) {
    if (url !== "/hold") return undefined;
    held.dispatchEvent(new Event("arrived"));
    return once(held, "release");
  },
});
const jwt = (more) => ({ jwt: { secretRef: { name: "issuer" }, algorithm: "ES256", ...more } });
const daily = (requests, more) => ({ rateLimit: { requests, period: "1d", ...more } });
const token = (claims, more) => ({ headers: { authorization: bearer(claims), ...more } });
const cors = filter("CORS", { allowOrigins: ["https://app.test"], allowMethods: ["PUT"] });

const objects = [
  manifests("orders", "branches", "staff", "partners", "tools", "limited"),
  serviceOf("web", web),
  issuer,
  immutable("users", { auth: `ann:${BCRYPT}` }),
  immutable("user-map", { ann: BCRYPT }),
  immutable("keys", { keys: "key:acme\nsecond:acme\nbare\nother" }),
  immutableMap("lists", { own: "deny: [127.0.1.9]" }),
  immutableMap("document", { own: '{"resource": "https://own.test/ä"}' }),
  site("orders")[1],
  ["branches", "staff", "partners", "limited"].flatMap((name) => site(name)),
  site("limited-too", "web", uses("limited")),
  route("tools", [rule("/mcp", "web", uses("tools"))], on("edge", "tools")),
  site("tools")[1],
  guarded("inline", { sourceAddress: { allow: ["127.0.1.0/24"], deny: ["127.0.1.9"] } }),
  guarded("keyed", { sourceAddress: { configMapRef: { name: "lists", key: "own" } } }),
  guarded("map", { authentication: { basic: { secretRef: { name: "user-map" }, format: "auth-map" } } }),
  guarded("query", { authentication: { apiKey: { secretRef: { name: "keys" }, queryParameter: "key" } } }),
  guarded("either", {
    sourceAddress: { allow: ["127.0.1.0/24"], deny: ["127.0.1.9"] },
    authentication: { ...apiKey("keys").authentication, satisfy: "any" },
  }),
  guarded("groups", { authentication: jwt({ allowedGroups: ["CN=a b,OU=c", "d"] }) }),
  guarded("own", {
    sourceAddress: { deny: ["127.0.1.9"] },
    request: { requiredHeaders: ["X-Tenant"] },
    authentication: jwt({ resourceMetadata: { configMapRef: { name: "document", key: "own" } } }),
  }),
  guarded("by-key", { ...apiKey("keys"), ...daily(1, { key: "consumer" }) }),
  guarded("by-subject", {
    authentication: { ...apiKey("keys").authentication, ...jwt() },
    ...daily(1, { key: "consumer" }),
  }),
  guarded(
    "by-header",
    daily(1, { key: "$http_x_tenant", statusCode: 503, exempt: ["127.0.1.9"], maxClients: 200_000 }),
  ),
  site("annotated", "web", { filters: [] }).map((each) =>
    annotated(
      each,
      native({
        "jwt-secret": "issuer",
        "jwt-algorithm": "ES256",
        "jwt-allowed-groups": "a\nb",
        "jwt-groups-claim": "roles",
        "rate-limit-requests": 1,
        "rate-limit-period": "1d",
        "rate-limit-key": "consumer",
      }),
    ),
  ),
  guarded("concurrent", { rateLimit: { concurrentRequests: 1 } }),
  gateway("capped", [listener("http", "HTTP", 80)]),
  policy("capped", { ...target("capped"), rateLimit: { concurrentRequests: 2 } }),
  guarded(
    "by-tenant",
    { rateLimit: { concurrentRequests: 1, key: "$http_x_tenant", statusCode: 503 } },
    "web",
    {},
    "capped",
  ),
  annotated(
    site("annotated-cap", "web", { filters: [] }, "capped")[0],
    native({ "rate-limit-connections": 1, "rate-limit-key": "$http_x_tenant", "rate-limit-status-code": 503 }),
  ),
  guarded("cors", { sourceAddress: { allow: ["127.0.1.1"] }, ...apiKey("keys") })[0],
  route("cors", [{ backendRefs: [backendRef("web")], filters: [cors, ...uses("cors").filters] }], on("edge", "cors")),
];

trafficSuite(
  "guards of route policies",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const both = onKinds(suite);
    const http = onKinds(suite, ["HTTPRoute"]);
    const fromEach = (get, name, addresses) => repeat(addresses.length, (i) => get(name, { from: addresses[i] }));

    both(
      "a policy's IP allow and deny lists, inline or from a ConfigMap, give excluded clients 403",
      async ({ get }) => {
        const addresses = ["127.0.1.1", "127.0.1.9", "127.0.2.1"];
        assert.equal(await fromEach(get, "inline", addresses), ["web", 403, 403]);
        assert.equal(await fromEach(get, "branches", addresses), ["web", 403, 403]);
        assert.equal(await fromEach(get, "keyed", addresses), ["web", 403, "web"]);
      },
    );

    http("a CORS preflight must pass the IP allow list, but needs no authentication", async ({ outcome }) => {
      const headers = { origin: "https://app.test", "access-control-request-method": "PUT" };
      assert.is(await outcome("cors", { method: "OPTIONS", headers, from: "127.0.1.1" }), 204);
      assert.is(await outcome("cors", { method: "OPTIONS", headers, from: "127.0.1.2" }), 403);
      assert.is(await outcome("cors", { headers, from: "127.0.1.1" }), 401);
    });

    both(
      "a request gets a 4xx status if it breaks a route policy's rules on headers, method, Content-Type or body size",
      async ({ get, outcome }) => {
        const post = (type, body, more = { "x-tenant": "a" }) => ({
          method: "POST",
          body,
          headers: { ...more, "content-type": type, "content-length": body.length },
        });
        assert.is((await get("orders/orders/7", post("application/json", "{}"))).echo.url, "/v2/order/7");
        assert.is(await outcome("orders", post("application/json", "{}", {})), 400);
        assert.is(await outcome("orders", { ...post("application/json", "{}"), method: "DELETE" }), 405);
        assert.is(await outcome("orders", post("text/plain", "{}")), 415);
        assert.is(await outcome("orders", post("application/json", " ".repeat(1025))), 413);
      },
    );

    both("basic authentication names its realm and accepts only the right password", async ({ get, outcome }) => {
      assert.match((await get("staff")).headers["www-authenticate"], 'realm="Staff"');
      for (const name of ["staff", "map"]) {
        assert.is(await outcome(name, basic("ann", "wrong")), 401);
        assert.is(await outcome(name, basic("ann")), "web");
      }
    });

    both(
      "a policy with both API key and JWT authentication answers 401 unless both are valid",
      async ({ get, outcome }) => {
        const sent = (claims, key = "key") => token(claims, { "x-key": key, "x-consumer": "other" });
        const { echo } = await get("partners", sent({}));
        assert.equal([echo.headers["x-consumer"], echo.headers["x-user"]], ["acme", "ann"]);
        assert.is((await get("partners", sent({}, "bare"))).echo.headers["x-consumer"], undefined);
        assert.is(await outcome("partners", sent({}, "wrong")), 401);
        for (const claims of [{ iss: "other" }, { aud: "other" }, { sub: undefined }, { exp: 1 }]) {
          assert.is(await outcome("partners", sent(claims)), 401);
        }
      },
    );

    both(
      "a route policy that reads the API key from a query parameter admits a valid key and answers 401 to a wrong key",
      async ({ outcome }) => {
        assert.equal([await outcome("query/?key=key"), await outcome("query/?key=wrong")], ["web", 401]);
      },
    );

    both(
      "with satisfy any, an allowed IP address needs no API key, and a denied one gets 403 even with a key",
      async ({ get }) => {
        const addresses = ["127.0.1.1", "127.0.1.9", "127.0.2.1"];
        assert.equal(await fromEach(get, "either", addresses), ["web", 403, 401]);
        const withKey = (name, options) => get(name, { ...options, headers: { "x-api-key": "key" } });
        assert.equal(await fromEach(withKey, "either", addresses), ["web", 403, "web"]);
      },
    );

    both(
      "a valid JWT gets 403 unless its groups claim has one of the policy's allowed groups",
      async ({ get, outcome }) => {
        const groups = ["d", ["x", "CN=a b,OU=c"], "CN=a b", ["x"], { d: "d" }, [["d"]], undefined];
        const outcomes = await repeat(groups.length, (i) => get("groups", token({ groups: groups[i] })));
        assert.equal(outcomes, ["web", "web", 403, 403, 403, 403, 403]);
        assert.is(await outcome("groups", token({ groups: "d", exp: 1 })), 401);
        assert.is(await outcome("tools/mcp", token({ realm: { roles: ["operators"] } })), "web");
        assert.is(await outcome("tools/mcp", token({ groups: ["operators"] })), 403);
      },
    );

    both(
      "a request without a valid JWT gets a WWW-Authenticate header with the URL of the route's OAuth resource metadata",
      async ({ get, kind }) => {
        const host = kind === "HTTPRoute" ? "tools.test" : "tools.rpc.test";
        const link = `resource_metadata="http://${host}/.well-known/oauth-protected-resource/mcp"`;
        const challenge = async (options) => (await get("tools/mcp", options)).headers["www-authenticate"];
        assert.is(await challenge(), `Bearer ${link}`);
        assert.is(await challenge(token({ exp: 1 })), `Bearer error="invalid_token", ${link}`);
        assert.is(await challenge(token({})), `Bearer error="insufficient_scope", ${link}`);
      },
    );

    http(
      "OAuth protected resource metadata is served without a token or a route rule for its path",
      async ({ get, outcome }) => {
        const path = "/.well-known/oauth-protected-resource";
        for (const name of ["tools", "tools.rpc"]) {
          const { status, headers, body } = await get(`${name}${path}/mcp`);
          assert.equal([status, headers["content-type"]], [200, "application/json"]);
          assert.equal(JSON.parse(body).authorization_servers, ["https://idp.test"]);
        }
        assert.is(await outcome(`tools${path}/mcp`, { method: "HEAD" }), 200);
        assert.is(await outcome(`tools${path}/mcp`, { method: "POST" }), 405);
        assert.is(await outcome(`tools${path}/mcp/other`), 404);
        assert.is(JSON.parse((await get(`own${path}`)).body).resource, "https://own.test/ä");
        assert.is(await outcome(`own${path}`, { from: "127.0.1.9" }), 403);
        assert.is(await outcome(`own${path}/other`, { headers: { "x-tenant": "a" } }), 401);
      },
    );

    both(
      "a client's requests to all routes with the same policy count against one rate limit",
      async ({ get, outcome, kind }) => {
        const from = kind === "HTTPRoute" ? "127.0.1.1" : "127.0.1.2";
        assert.equal(await repeat(4, () => get("limited", { from })), ["web", "web", "web", 429]);
        assert.is(await outcome("limited-too", { from }), 429);
      },
    );

    both("a per-consumer rate limit keeps one counter for each JWT subject or API key owner", async ({ get, kind }) => {
      const [first, second] = kind === "HTTPRoute" ? ["key", "second"] : ["bare", "bare"];
      const keys = ["wrong", "wrong", first, second];
      const keyed = await repeat(4, (i) =>
        get("by-key", { headers: { "x-api-key": keys[i] }, from: `127.0.1.${i + 1}` }),
      );
      assert.equal(keyed, [401, 401, "web", 429]);
      const subjects = [`ann ${kind}`, `bob ${kind}`, `ann ${kind}`, undefined, undefined];
      const sent = (i) => token({ sub: subjects[i], jti: i }, { "x-api-key": first });
      assert.equal(await repeat(5, (i) => get("by-subject", sent(i))), ["web", "web", 429, "web", 429]);
    });

    both(
      "a rate limit keyed by a header rejects with the configured status and skips exempt IP addresses",
      async ({ get, outcome, kind }) => {
        const as = (tenant, from) => ({ headers: { "x-tenant": kind + tenant }, from });
        assert.equal(await repeat(3, (i) => get("by-header", as("aba"[i]))), ["web", "web", 503]);
        assert.is(await outcome("by-header", as("a", "127.0.1.9")), "web");
      },
    );

    both("route annotations can require a JWT group and limit the request rate per JWT subject", async ({ get }) => {
      const claims = [{ roles: "c" }, { roles: "b" }, { roles: "a" }, { roles: "a", sub: "bob" }];
      assert.equal(await repeat(4, (i) => get("annotated", token(claims[i]))), [403, "web", 429, "web"]);
    });

    both(
      "a route policy's limit on concurrent requests gives 429 only to the client IP that exceeds the limit",
      async ({ outcome, kind }) => {
        const from = kind === "HTTPRoute" ? "127.0.1.1" : "127.0.1.2";
        const arrived = once(held, "arrived");
        const first = outcome("concurrent/hold", { from });
        await Promise.race([arrived, first]);
        assert.is(await outcome("concurrent", { from }), 429);
        assert.is(await outcome("concurrent", { from: from.replace(".1.", ".2.") }), "web");
        held.dispatchEvent(new Event("release"));
        assert.is(await first, "web");
      },
    );

    http("a Gateway's and a route's limits on concurrent requests both apply", async ({ outcome }) => {
      for (const [name, from] of [
        ["by-tenant", "127.0.3.1"],
        ["annotated-cap", "127.0.3.2"],
      ]) {
        const send = (path, tenant) => outcome(name + path, { via: "capped", from, headers: { "x-tenant": tenant } });
        const running: Promise<unknown>[] = [];
        async function hold(tenant) {
          const arrived = once(held, "arrived");
          const request = send("/hold", tenant);
          running.push(request);
          await Promise.race([arrived, request]);
        }
        await hold("a");
        assert.is(await send("/", "a"), 503);
        await hold("b");
        assert.is(await send("/", "c"), 429);
        held.dispatchEvent(new Event("release"));
        assert.equal(await Promise.all(running), ["web", "web"]);
      }
    });
  },
);
