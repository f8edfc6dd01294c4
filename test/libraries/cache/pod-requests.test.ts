// runner: tier full
/** Pods get no more requests than without the cache, and see those for unstored URLs unchanged. */
import { once } from "node:events";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { rule } from "../gateway/objects.ts";
import { httpRoute } from "../routes/site.ts";
import { cached, cacheSuite, hooks, requestsFor, web } from "./fleet.ts";

const objects = [
  cached("shop"),
  httpRoute("timed", "timed.test", [rule("/", "web", { timeouts: { request: "3s" } })], { "cache-enable": "true" }),
];
const burst = (get, target, options) => Promise.all(Array.from({ length: 20 }, () => get(target, options)));
const statusesOf = (responses) => [...new Set(responses.map(({ status }) => status))];
const open = ({ proxies }, path) =>
  request({ host: proxies[0].address, port: 8080, path, agent: false, headers: { host: "shop.test" } }).end();

cacheSuite("requests to the pods of a cached route", objects, { shards: 1, responseTimeoutMs: 1000 }, (test) => {
  test.before.each(() => void (web.requests.length = 0));

  test("concurrent requests for a slow page share one backend request only if the page is cacheable", async ({
    get,
  }) => {
    for (const path of ["/private", "/public"]) hooks.set(path, () => sleep(2200));
    const responses = await Promise.all([burst(get, "shop/private?cache-control=private"), burst(get, "shop/public")]);
    assert.equal(statusesOf(responses.flat()), [200]);
    assert.equal([requestsFor("/private").length, requestsFor("/public").length], [20, 1]);
  });

  test("on an HTTPRoute with caching and timeouts.request, concurrent requests for one slow URL each reach the backend", async ({
    get,
  }) => {
    hooks.set("/hanging", () => new Promise(() => {}));
    // This page is ready only once all requests have arrived, so none may wait for another.
    hooks.set("/slow", () => eventually("all have arrived", () => requestsFor("/slow").length >= 20));
    const [slow, hanging] = await Promise.all(
      ["slow", "hanging"].map((page) => burst(get, `timed/${page}`, { api: "HTTPRoute" })),
    );
    assert.equal([statusesOf(slow), statusesOf(hanging)], [[200], [504]]);
    assert.equal([requestsFor("/slow").length, requestsFor("/hanging").length], [20, 20]);
  });

  test("a response that follows 102 and 103 interim responses is cached", async ({ results }) => {
    hooks.set("/hinted", async (_, response) => {
      response.writeProcessing();
      response.writeEarlyHints({ link: "</a.css>; rel=preload" });
      await sleep(20);
      response.writeEarlyHints({ link: "</b.css>; rel=preload" });
    });
    for (const page of [1, 2, 3]) assert.is(await results(`shop/hinted?page=${page}`), "MISS HIT");
    assert.is(requestsFor("/hinted").length, 3);
  });

  test("HEAD and conditional requests for an uncacheable URL reach the pod unchanged", async ({ get }) => {
    const headers = { "if-none-match": '"a"', "cache-control": "no-cache" };
    for (const query of ["cache-control=private", "cache-control=no-store", "set-cookie=a", "status=404"]) {
      const target = `shop/unstored?${query}`;
      assert.is((await get(target, { headers })).echo.headers["cache-control"], "no-cache", query);
      assert.is((await get(target, { headers })).echo.headers["if-none-match"], '"a"', query);
      await get(target, { method: "HEAD" });
      assert.is(web.requests.at(-1).method, "HEAD", query);
    }
    assert.is(web.requests.length, 12);
  });

  test("the backend evaluates If-Match and If-Unmodified-Since, even for a cached URL", async ({ get, results }) => {
    hooks.set("/guarded", ({ headers }, response) => {
      if (headers["if-match"] || headers["if-unmodified-since"]) response.statusCode = 412;
    });
    assert.is(await results("shop/guarded"), "MISS HIT");
    for (const headers of [{ "if-match": '"old"' }, { "if-unmodified-since": new Date(0).toUTCString() }]) {
      assert.is((await get("shop/guarded", { headers })).status, 412);
    }
  });

  test("with caching enabled, the second request for a URL receives the backend's HTTP trailers and 103 Early Hints", async (fleet) => {
    hooks.set("/trailed", (_, response) => {
      response.writeEarlyHints({ link: "</a.css>; rel=preload" });
      response.setHeader("trailer", "x-sum").write("body");
      response.addTrailers({ "x-sum": "1" });
      response.end();
    });
    assert.is((await fleet.get("shop/trailed")).body, "body");
    const sent = open(fleet, "/trailed");
    const [[hint], [response]] = await Promise.all([once(sent, "information"), once(sent, "response")]);
    assert.equal([hint.statusCode, await text(response), response.trailers["x-sum"]], [103, "body", "1"]);
  });

  test("a cacheable chunked response starts to reach the client before the backend has finished it", async (fleet) => {
    for (const size of [10, 100_000]) {
      const end = Promise.withResolvers();
      hooks.set("/endless", (_, response) => (response.write("x".repeat(size)), end.promise));
      const [response] = await once(open(fleet, `/endless?size=${size}`), "response");
      await once(response, "readable");
      end.resolve();
      assert.match(await text(response), new RegExp(`^x{${size}}\\{"service"`));
    }
    assert.is(web.requests.length, 2);
  });

  test("the access log does not flag a cache outage when an uncacheable URL bypasses the cache", async ({
    proxies: [proxy],
  }) => {
    const path = "/ordinary?cache-control=private";
    await proxy.request({ host: "shop.test", path });
    await proxy.request({ host: "shop.test", path, from: "127.0.0.77" });
    const { cache, cache_degraded } = JSON.parse(await proxy.logLine("127.0.0.77"));
    assert.equal([cache, Number(cache_degraded ?? 0)], ["BYPASS", 0]);
  });
});
