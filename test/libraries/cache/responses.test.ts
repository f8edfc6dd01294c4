/** What is stored and for how long, and what passes through unchanged. */
import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { startBackend, workload } from "../harness/index.ts";
import { APIS, outcomes, site } from "../routes/site.ts";
import { cached, cacheSuite, hooks, requestsFor, web } from "./fleet.ts";

const changes = {
  "path-rewrite": String.raw`^/(.*) /v1/\1`,
  "request-set-header": "X-Added: 1",
  "set-host": "inner.test",
  "response-set-header": "X-Edge: 1",
  "response-location-rewrite-from": "/",
  "response-location-rewrite-to": "/outer/",
  "cors-enable": "true",
  "cors-allow-origin": "https://a.test, https://b.test",
};
const brief = { "cache-ttl": "1", "cache-stale-while-revalidate": "0" };
const h2c = await startBackend("h2c", { h2c: true });
const objects = [
  workload(h2c, { appProtocol: "kubernetes.io/h2c" }),
  cached("h2c", {}, "h2c.test/", "h2c"),
  cached("fixed"),
  cached("auto", { "cache-ttl": "auto" }),
  cached("negative", { "cache-negative-ttl": "600" }),
  cached("strip", { "cache-strip-set-cookie": "true" }),
  cached("small", { "cache-max-object-size": "1k" }),
  cached("except", { "cache-exclude-paths": "/api", "cache-exclude-content-types": "text/html, image/svg+xml" }),
  cached("brief", brief),
  cached("refreshed", { "cache-ttl": "1", "cache-stale-while-revalidate": "600" }),
  cached("resilient", { ...brief, "cache-stale-if-error": "600" }),
  cached("revalidated", { ...brief, "cache-revalidate": "600" }),
  cached("compressed", { "compress-enable": "true" }),
  cached("changed", changes),
  cached("paged", { "custom-errors": "500", "default-backend": "web" }),
  site("uncached", changes),
];

const open = ({ proxies }, path, headers) =>
  request({
    host: proxies[0].address,
    port: 8080,
    path,
    agent: false,
    headers: { host: "fixed.test", ...headers },
  }).end();

cacheSuite("cached responses", objects, { shards: 1, responseTimeoutMs: 1500 }, (test) => {
  async function assertStored({ results }, expected) {
    const actual = {};
    for (const target of Object.keys(expected)) actual[target] = (await results(target)) === "MISS HIT";
    assert.equal(actual, expected);
  }

  test("a response with a header such as Set-Cookie or Cache-Control: no-store is not cached, even if the route sets a fixed TTL", (fleet) =>
    assertStored(fleet, {
      "fixed/?cache-control=public": true,
      "fixed/?set-cookie=a": false,
      "fixed/?cache-control=Private": false,
      "fixed/?cache-control=max-age=60&cache-control=no-store": false,
      "fixed/?cache-control=no-cache": false,
      "fixed/?vary=*": false,
      "fixed/?vary=accept&vary=*": false,
    }));

  test("error and redirect responses are not cached, except 404 and 410 if negative caching is configured", (fleet) =>
    assertStored(fleet, {
      "fixed/?status=404": false,
      "fixed/?status=301&cache-control=max-age=60": false,
      "negative/?status=404": true,
      "negative/?status=410": true,
      "negative/?status=404&set-cookie=a": false,
      "negative/?status=403": false,
      "negative/?status=500": false,
    }));

  test("with the cache TTL set to auto, Cache-Control and Expires decide whether a response is cached", (fleet) =>
    assertStored(fleet, {
      "auto/": false,
      "auto/?cache-control=max-age=60": true,
      "auto/?cache-control=max-age=60,s-maxage=0": false,
      "auto/?expires=Fri,%2001%20Jan%202100%2000:00:00%20GMT": true,
    }));

  test("responses over the size limit, or with an excluded path or media type, are not cached", async (fleet) => {
    for (const [path, size] of Object.entries({ "/fits": 1024, "/large": 1025 })) {
      hooks.set(path, (_, response) => response.end("x".repeat(size)));
    }
    hooks.set("/chunked", (_, response) => response.write(" "));
    hooks.set("/chunked-large", (_, response) => response.write(" ".repeat(1024)));
    for (const [path, type] of Object.entries({ "/page": "Text/HTML; charset=utf-8", "/svg": "image/svg+xml" })) {
      hooks.set(path, (_, response) => response.setHeader("content-type", type));
    }
    await assertStored(fleet, {
      "small/fits": true,
      "small/large": false,
      "small/chunked": true,
      "small/chunked-large": false,
      "fixed/chunked": true,
      "except/": true,
      "except/api/users": false,
      "except/%61pi": false,
      "except/page": false,
      "except/svg": false,
    });
  });

  test("a cache configured to strip cookies removes Set-Cookie, except from responses with Cache-Control: private", async ({
    get,
  }) => {
    for (const expected of ["MISS", "HIT"]) {
      const { cache, headers } = await get("strip/?set-cookie=a");
      assert.equal([cache, headers["set-cookie"]], [expected, undefined]);
    }
    assert.equal((await get("strip/?set-cookie=a&cache-control=private")).headers["set-cookie"], ["a"]);
  });

  test("responses are cached separately for each value of a Vary header and for each content encoding", async ({
    results,
    get,
  }) => {
    const languages = ["de", "en", "de"].map((language) => ({ headers: { "accept-language": language } }));
    assert.is(await results("fixed/?vary=accept-language", languages), "MISS MISS HIT");
    hooks.set("/text", (_, response) => response.end("text ".repeat(1000)));
    const encodings = [];
    for (const encoding of ["gzip", "identity", "gzip", "identity"]) {
      const { cache, headers } = await get("compressed/text", { headers: { "accept-encoding": encoding } });
      encodings.push(`${cache} ${headers["content-encoding"]}`);
    }
    assert.equal(encodings, ["MISS gzip", "MISS undefined", "HIT gzip", "HIT undefined"]);
  });

  test("POST requests, Range requests and GET requests with a body bypass the cache", async (fleet) => {
    const target = "fixed/methods?etag=%22a%22";
    const requests = [
      { method: "HEAD" },
      {},
      { method: "POST" },
      { body: "x", headers: { "content-length": 1 } },
      { headers: { range: "bytes=0-1" } },
    ];
    assert.is(await fleet.results(target, requests), "MISS HIT BYPASS BYPASS BYPASS");
    assert.is((await fleet.get(target, { headers: { "if-none-match": '"a"' } })).status, 304);
  });

  test("HTTP/2 requests are cached, and a GET body sent after a delay cannot poison the cache entry", async ({
    proxies,
    get,
  }) => {
    const session = connect(`http://${proxies[0].address}:8080`);
    try {
      const stream = session.request({ ":authority": "h2c.test", ":path": "/" }, { endStream: false });
      await sleep(200);
      const echo = JSON.parse(await text(stream.end("poison")));
      assert.is(echo.httpVersion, "2.0");
      await get("h2c");
      const hit = await get("h2c");
      assert.equal([hit.cache, hit.echo.body], ["HIT", ""]);
      const [headers] = await once(session.request({ ":authority": "h2c.test", ":path": "/" }), "response");
      assert.is(headers["x-cache"], "HIT");
    } finally {
      session.destroy();
    }
  });

  test("requests with very large or very many headers bypass the cache and are still served", async ({ get }) => {
    const many = Object.fromEntries(Array.from({ length: 240 }, (_, i) => [`h${i}`, "1"]));
    for (const [headers, expected] of [
      [{ large: "x".repeat(11_000) }, "MISS"],
      [{ large: "x".repeat(23_500) }, "BYPASS"],
      [many, "BYPASS"],
    ]) {
      const { outcome, cache } = await get("fixed/headers", { headers });
      assert.equal([outcome, cache], ["web", expected]);
    }
  });

  test("when the backend returns 500, an expired cached response is served only on a route that allows stale responses", async ({
    get,
  }) => {
    const before = {};
    for (const name of ["brief", "refreshed", "resilient", "revalidated"]) {
      before[name] = await get(`${name}/${name}?etag=%22a%22`);
    }
    const again = (name) => get(`${name}/${name}?etag=%22a%22`);
    for (const path of ["/brief", "/resilient"]) hooks.set(path, (_, response) => (response.statusCode = 500));
    hooks.set("/revalidated", ({ headers }, response) =>
      response.writeHead(headers["if-none-match"] ? 304 : 500).end(),
    );
    await sleep(1100);

    assert.is((await again("brief")).status, 500);
    for (const name of ["refreshed", "resilient"]) {
      const { cache, serial, status } = await again(name);
      assert.equal([cache, serial, status], ["STALE", before[name].serial, 200], name);
    }
    await eventually("it is refreshed", async () => (await again("refreshed")).serial !== before.refreshed.serial);
    const { status, body } = await again("revalidated");
    assert.equal([status, body], [200, before.revalidated.body]);
    assert.is(requestsFor("/resilient").length, 2);
    hooks.clear();
    assert.is((await again("resilient")).cache, "MISS");
  });

  test("a stale cache entry is served only if Cache-Control or the route's settings allow it", async ({ get }) => {
    const expected = {
      "auto/expired?cache-control=max-age=1": "MISS 200",
      "auto/expired?cache-control=s-maxage=1": "MISS 200",
      "auto/expired?cache-control=max-age=1,stale-while-revalidate=600": "STALE 200",
      "brief/expired?cache-control=max-age=1,stale-while-revalidate=600": "MISS 200",
      "refreshed/expired?cache-control=s-maxage=1": "MISS 200",
      "refreshed/expired?cache-control=must-revalidate": "MISS 200",
      "auto/failing?cache-control=max-age=1": "MISS 500",
      "auto/failing?cache-control=max-age=1,stale-if-error=600": "STALE 200",
      "resilient/failing?cache-control=s-maxage=1": "MISS 500",
    };
    hooks.delete("/failing");
    for (const target of Object.keys(expected)) await get(target);
    hooks.set("/failing", (_, response) => (response.statusCode = 500));
    await sleep(1100);
    assert.equal(await outcomes(get, expected, {}, ({ cache, status }) => `${cache} ${status}`), expected);
  });

  for (const api of APIS) {
    test(`rewrites and header changes give the same result on a cache hit, a miss and without a cache (${api})`, async ({
      get,
    }) => {
      const seen = async (name, origin) => {
        const { echo, headers, cache } = await get(`${name}/a%20b?location=/next`, { api, headers: { origin } });
        const { connection: _, origin: __, "x-forwarded-host": host, ...received } = echo.headers;
        const sent = ["x-edge", "location", "vary", "access-control-allow-origin"].map((header) => headers[header]);
        return [cache, { url: echo.url, received, sent, isOwnHost: host === `${name}.test` }];
      };
      for (const [expected, origin] of Object.entries({ MISS: "https://a.test", HIT: "https://b.test" })) {
        const [, plain] = await seen("uncached", origin);
        assert.equal([plain.url, plain.sent], ["/v1/a%20b?location=/next", ["1", "/outer/next", "Origin", origin]]);
        assert.equal(await seen("changed", origin), [expected, plain]);
      }
    });
  }

  test("a WebSocket works on a cached route", async (fleet) => {
    web.server.once("upgrade", (_, socket) => {
      socket.write("HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n");
      socket.write("sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n");
      socket.on("error", () => {}).pipe(socket);
    });
    const headers = { connection: "upgrade", upgrade: "websocket", "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==" };
    const [, socket] = await once(open(fleet, "/socket", headers), "upgrade", {
      signal: AbortSignal.timeout(scaled(10_000)),
    });
    socket.write("ping");
    assert.is(String(await once(socket, "data")), "ping");
    socket.destroy();
  });

  test("server-sent events are streamed, outlast the cache's response timeout and are not cached", async (fleet) => {
    const read = async (path, headers) => {
      const end = Promise.withResolvers();
      hooks.set(path, async (_, response) => {
        response.setHeader("content-type", "text/event-stream").write("first");
        await end.promise;
        response.end("last");
      });
      const [response] = await once(open(fleet, path, headers), "response");
      const pieces = [];
      for await (const piece of response) {
        if (pieces.push(String(piece)) === 1) setTimeout(end.resolve, 2000);
      }
      return [response.headers["x-cache"], ...pieces];
    };
    assert.equal(await Promise.all([read("/announced", { accept: "text/event-stream" }), read("/unannounced")]), [
      ["BYPASS", "first", "last"],
      ["MISS", "first", "last"],
    ]);
    assert.is((await fleet.get("fixed/unannounced")).cache, "BYPASS");
  });

  test("a route with custom error pages caches successful responses and serves the error page for a 500", async ({
    get,
    results,
  }) => {
    assert.is(await results("paged/"), "MISS HIT");
    const { status, echo } = await get("paged/?status=500");
    assert.equal([status, echo.headers["x-code"]], [500, "500"]);
  });

  test("on a cached route, a backend's 503 or 425 reaches the client without a retry", async ({ get }) => {
    const before = web.requests.length;
    for (const status of [503, 425]) assert.is((await get(`fixed/error?status=${status}`)).status, status);
    assert.is(web.requests.length - before, 2);
  });
});
