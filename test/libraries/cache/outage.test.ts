// runner: tier full
/** No failure of the cache fails a request. */
import { once } from "node:events";
import { Agent, get as httpGet } from "node:http";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { cached, cacheSuite, web } from "./fleet.ts";

let page = 0;

/** Requests new pages concurrently. Returns the distinct results, and requires each response to be the pod's. */
async function load({ get }) {
  const paths = Array.from({ length: 40 }, () => `/${page++}`);
  const responses = await Promise.all(paths.map((path) => get(`shop${path}`)));
  assert.equal(
    responses.map(({ status, echo }) => `${status} ${echo?.url}`),
    paths.map((path) => `200 /v1${path}`),
  );
  return [...new Set(responses.map(({ cache }) => cache))].sort().join(" ");
}

const objects = [cached("shop", { "path-rewrite": String.raw`^/(.*) /v1/\1` })];

cacheSuite("cache outages", objects, { responseTimeoutMs: 1500 }, (test) => {
  test("a hanging Varnish instance is bypassed, then marked down, and marked up again when it recovers", async (fleet) => {
    fleet.shards[0].signal("SIGSTOP");
    assert.is(await load(fleet), "BYPASS MISS");
    await fleet.untilUp(1);
    assert.is(await load(fleet), "MISS");
    fleet.shards[0].signal("SIGCONT");
    await fleet.untilUp(2);
    assert.is(await load(fleet), "MISS");
  });

  test("requests bypass the cache while Varnish cannot connect to HAProxy to fetch misses", async (fleet) => {
    const { targets, sockets } = fleet.originService;
    fleet.originService.targets = [];
    for (const socket of sockets) socket.destroy();
    assert.is(await load(fleet), "BYPASS");
    fleet.originService.targets = targets;
    assert.is(await load(fleet), "MISS");
  });

  test("a terminating HAProxy pod bypasses the cache", async (fleet) => {
    await fleet.command("experimental-mode on; set var proc.haptic.closing bool(true)");
    assert.is(await load(fleet), "BYPASS");
    await fleet.command("experimental-mode on; set var proc.haptic.closing bool(false)");
  });

  test("no request fails when a Varnish instance is killed under load", async (fleet) => {
    web.server.once("request", () => fleet.shards[0].signal("SIGKILL"));
    assert.match(await load(fleet), "BYPASS");
    await load(fleet);
    await fleet.untilUp(1);
    assert.is(await load(fleet), "MISS");
  });

  test("with all Varnish instances down, the backend serves requests and the access log flags the cache outage", async (fleet) => {
    fleet.shards[1].signal("SIGKILL");
    for (const path of ["/failing", "/down"]) {
      for (const proxy of fleet.proxies) assert.is((await proxy.request({ host: "shop.test", path })).outcome, "web");
      const { cache, cache_degraded } = JSON.parse(await fleet.proxies[0].logLine(path));
      assert.equal([cache, Number(cache_degraded)], ["BYPASS", 1]);
      await fleet.untilUp(0);
      assert.is(await load(fleet), "BYPASS");
    }
  });

  test("if one of two Varnish instances has the wrong auth token, HAProxy sends requests to the correctly configured instance", async (fleet) => {
    fleet.shards[0].start("another");
    fleet.shards[1].start();
    await fleet.untilUp(1);
    assert.is(await load(fleet), "MISS");
  });

  test("a draining HAProxy pod uses the cache until it stops, and then bypasses it on a keep-alive connection", async (fleet) => {
    const [proxy] = fleet.proxies;
    const options = { host: proxy.address, port: 8080, path: "/last", headers: { host: "shop.test" } };
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const request = async () => {
      const [response] = await once(httpGet({ ...options, agent }), "response");
      await text(response);
      return `${response.statusCode} ${response.headers["x-cache"]}`;
    };
    await proxy.runtime("experimental-mode on; set var proc.haptic.draining bool(true)");
    assert.equal([await request(), await request()], ["200 MISS", "200 HIT"]);
    proxy.stop();
    await until("HAProxy has stopped listening", () =>
      proxy.request({}).then(
        () => false,
        () => true,
      ),
    );
    assert.is(await request(), "200 BYPASS");
  });
});
