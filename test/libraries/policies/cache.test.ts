// runner: tier full
// runner: needs haproxy, varnish
/** `spec.cache` of an HAProxyRoutePolicy, with Varnish. */
import { setTimeout } from "node:timers/promises";
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { cacheSuite, hooks } from "../cache/fleet.ts";
import { gateway, listener, podPort, routeProblems } from "../gateway/objects.ts";
import { annotated } from "../routes/site.ts";
import { bearer, guarded, issuer, manifests, policy, site, target } from "./fixtures.ts";

const inheriting = (name, annotations = {}) =>
  site(name, "web", { filters: [], backendRefs: [{ name: "web", port: 80 }] }, "shop").map((each) =>
    annotated(each, native(annotations)),
  );
const brief = { ttlSeconds: 1, staleWhileRevalidateSeconds: 0 };
const objects = [
  manifests("cached"),
  site("cached", "web", { backendRefs: [{ name: "web", port: 80 }] }),
  issuer,
  guarded("private", {
    cache: { ttlSeconds: 600 },
    authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256" } },
  }),
  guarded("origin", { cache: {} }),
  guarded("options", {
    cache: {
      ttlSeconds: 600,
      negativeTTLSeconds: 600,
      excludedPaths: ["/live"],
      excludedContentTypes: ["text/html"],
      stripSetCookie: true,
    },
  }),
  guarded("stale", { cache: { ttlSeconds: 1, staleWhileRevalidateSeconds: 600 } }),
  guarded("errors", { cache: { ...brief, staleIfErrorSeconds: 600 } }),
  guarded("conditional", { cache: { ...brief, revalidateSeconds: 600 } }),
  guarded("reserved", { cache: { varyHeaders: ["x-haptic-key"] } }),
  gateway("shop", [listener("http", "HTTP", 80)]),
  policy("shop", { ...target("shop"), cache: { ttlSeconds: 600 } }),
  inheriting("inherits"),
  inheriting("keyed", { "cache-key": "header:X-Tenant" }),
  inheriting("annotated", { "cache-enable": false }),
  guarded("disabled", { cache: { enabled: false } }, "web", {}, "shop"),
];

cacheSuite("the cache of route policies", objects, {}, (suite) => {
  const test = (name, run) =>
    suite(name, (fleet) => {
      const get = (address, options) => fleet.get(address, { api: "HTTPRoute", ...options });
      const isShared = async (address, first, second = first) => {
        const { serial } = await get(address, first);
        assert.ok(serial, address);
        return serial === (await get(address, second)).serial;
      };
      return run({ get, isShared, rendered: fleet.rendered });
    });

  test("a route policy with caching serves a repeated request from the cache, unless the response exceeds the size limit", async ({
    isShared,
  }) => {
    hooks.set("/large", (_, response) => response.end("x".repeat(100_001)));
    const language = (name) => ({ headers: { "accept-language": name } });
    assert.ok(await isShared("cached"));
    assert.not.ok(await isShared("cached/large"));
    assert.not.ok(await isShared("cached/page", language("de"), language("fr")));
    assert.not.ok(await isShared("origin"));
    assert.ok(await isShared("origin/?cache-control=max-age%3D600"));
  });

  test("responses are cached separately per JWT subject, and a request without a token still gets 401", async ({
    get,
    isShared,
  }) => {
    const [ann, bob] = ["ann", "bob"].map((sub) => ({ headers: { authorization: bearer({ sub }) } }));
    assert.ok(await isShared("private", ann));
    assert.not.ok(await isShared("private", ann, bob));
    assert.is((await get("private")).outcome, 401);
  });

  test("a 404 response is cached only if the route policy sets cache.negativeTTLSeconds", async ({ isShared }) => {
    hooks.set("/html", (_, response) => response.setHeader("content-type", "text/html"));
    for (const query of ["status=404", "set-cookie=a%3D1"]) {
      assert.ok(await isShared(`options/?${query}`), query);
      assert.not.ok(await isShared(`cached/?${query}`), query);
    }
    for (const path of ["live", "html"]) assert.not.ok(await isShared(`options/${path}`), path);
  });

  test("with cache.staleIfErrorSeconds in a route policy, an expired response is served when the backend answers 500", async ({
    get,
  }) => {
    const addresses = ["stale", "errors/failing", "conditional/tagged?etag=%22a%22"];
    const serials = [];
    for (const address of addresses) serials.push((await get(address)).serial);
    let condition;
    hooks.set("/failing", (_, response) => (response.statusCode = 500));
    hooks.set("/tagged", ({ headers }) => (condition = headers["if-none-match"]));
    await setTimeout(2100);
    assert.equal([(await get(addresses[0])).serial, (await get(addresses[1])).serial], serials.slice(0, 2));
    await get(addresses[2]);
    assert.is(condition, '"a"');
    for (const path of ["/failing", "/tagged"]) hooks.delete(path);
  });

  test("an HTTPRoute inherits caching from its Gateway's policy, unless the HTTPRoute disables caching", async ({
    isShared,
    rendered,
  }) => {
    const as = (tenant) => ({ port: podPort(rendered, 80, "shop"), headers: { "x-tenant": tenant } });
    assert.ok(await isShared("inherits", as("a"), as("b")));
    assert.ok(await isShared("keyed", as("a")));
    assert.not.ok(await isShared("keyed", as("a"), as("b")));
    for (const name of ["annotated", "disabled"]) assert.not.ok(await isShared(name, as("a")), name);
  });

  test("a GRPCRoute answers 503 and reports Accepted=False if it references a route policy that enables caching", async ({
    get,
    rendered,
  }) => {
    assert.equal([(await get("reserved")).status, (await get("cached.rpc")).status], [503, 503]);
    assert.equal(
      ["cached", "inherits"].map((name) => routeProblems(rendered, name, "GRPCRoute")),
      ["Accepted=False/UnsupportedValue", ""],
    );
  });
});
