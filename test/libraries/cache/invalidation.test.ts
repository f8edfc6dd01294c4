// runner: tier full
/** What removes an entry before it expires. */
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { serve } from "../harness/proxy.ts";
import { APIS, clientOf } from "../routes/site.ts";
import { cached, cacheSuite, hooks, requestsFor, TOKEN } from "./fleet.ts";

const withUid = (uid, objects) => objects.map((each) => ({ ...each, metadata: { ...each.metadata, uid } }));
const objects = [
  cached("shop", { "cache-key": "consumer" }),
  cached("paged", { "custom-errors": "500", "default-backend": "web" }),
  cached("other"),
  withUid("first", [...cached("same"), ...cached("recreated"), ...cached("versioned", { "cache-version": "1" })]),
];
const consumers = Array.from({ length: 12 }, (_, i) => ({ headers: { authorization: `Bearer ${i}` } }));

cacheSuite("cache invalidation", objects, {}, (test) => {
  for (const api of APIS) {
    test(`a successful PUT, POST, PATCH or DELETE invalidates the cached URL for all users (${api})`, async ({
      get,
      results,
    }) => {
      const readers = consumers.map((options) => ({ ...options, api }));
      await results("shop/item", readers);
      for (const method of ["PUT", "DELETE", "POST", "PATCH"]) {
        assert.match(await results("shop/item", readers), /^HIT( HIT)*$/);
        await get("shop/item", { api, method });
        assert.match(await results("shop/item", readers), /^MISS( MISS)*$/, method);
      }
    });
  }

  test("a PUT invalidates the cached response for its URL even if the backend answers with Connection: close", async ({
    results,
  }) => {
    for (const target of ["shop/closing?connection=close", "paged/item"]) {
      assert.is(await results(target, [{}, {}, { method: "PUT" }, {}]), "MISS HIT BYPASS MISS", target);
    }
  });

  test("a cached URL is not invalidated by a failed DELETE, an OPTIONS request or a PUT to another URL", async ({
    get,
    results,
  }) => {
    hooks.set("/kept", ({ method }, response) => (response.statusCode = method === "DELETE" ? 403 : 200));
    await get("shop/kept");
    for (const method of ["DELETE", "OPTIONS"]) await get("shop/kept", { method });
    for (const target of ["shop/kept?page=2", "shop/kept/", "other/kept"]) await get(target, { method: "PUT" });
    assert.is(await results("shop/kept", [{}]), "HIT");
  });

  test("a response that was in flight during a PUT to its URL is not served from the cache afterwards", async ({
    get,
  }) => {
    const written = Promise.withResolvers();
    hooks.set("/raced", ({ method }) => method === "GET" && written.promise);
    const early = get("shop/raced");
    await eventually("the read has arrived", () => requestsFor("/raced").at(-1)?.method === "GET");
    await get("shop/raced", { method: "PUT" });
    written.resolve();
    const { serial } = await early;
    assert.is.not((await get("shop/raced")).serial, serial);
    await get("shop/raced", { method: "PUT" });
  });

  test("recreating a route or changing its cache-version invalidates its cached responses", async ({ get, render }) => {
    const rendered = await render([
      withUid("first", [...cached("same"), ...cached("versioned", { "cache-version": "2" })]),
      withUid("second", cached("recreated")),
    ]);
    const proxy = await serve(rendered, { HAPTIC_CACHE_TOKEN: TOKEN });
    try {
      for (const api of APIS) {
        const results = [];
        for (const name of ["same", "recreated", "versioned"]) {
          await get(name, { api });
          results.push((await clientOf({ proxy, rendered }, api)(name)).headers["x-cache"]);
        }
        assert.equal(results, ["HIT", "MISS", "MISS"], api);
      }
    } finally {
      await proxy.close();
    }
  });

  test("a PUT on a cached route reaches the backend while a Varnish instance hangs", async ({ get, shards }) => {
    shards[0].signal("SIGSTOP");
    assert.is((await get("shop/item", { method: "PUT" })).outcome, "web");
  });
});
