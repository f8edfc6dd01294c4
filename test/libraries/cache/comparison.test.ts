// runner: tier full
// runner: limit 600 s
/** A cached route answers as an uncached one does, with a small shard that is full. */
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { request } from "node:http";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { generator, whole } from "../../support/random.ts";
import { testSeed } from "../../support/tier.ts";
import { hasFullSize } from "../harness/index.ts";
import { APIS, site } from "../routes/site.ts";
import { cached, cacheSuite, hooks, web } from "./fleet.ts";

const MB = 1 << 20;
const SHARD_SIZE = 8 * MB;
const CONTENT = randomBytes(2 * SHARD_SIZE);
const digest = (bytes) => createHash("sha1").update(bytes).digest("hex");
const times = (count, run) => Promise.all(Array.from({ length: count }, (_, i) => run(i)));

/** The pod's resources by query, and the number of writes to each by host and query. */
const resources = new Map();
const versions = new Map();

function define(resource) {
  const query = `id=${resources.size}`;
  resources.set(query, { status: 200, headers: { "cache-control": "max-age=600" }, ...resource });
  return `/resource?${query}`;
}

async function respond({ method, url, headers }, response) {
  const query = url.split("?")[1];
  const { size, status, isChunked, delay, hasHints, headers: own } = resources.get(query);
  const version = versions.get(headers.host + query) ?? 0;
  const etag = `"${version}"`;
  if (hasHints) response.writeEarlyHints({ link: "</a.css>; rel=preload" });
  if (delay) await sleep(delay);
  if (headers["if-match"] && headers["if-match"] !== etag) return response.writeHead(412).end();
  if (method !== "GET" && method !== "HEAD") {
    versions.set(headers.host + query, version + 1);
    return response.writeHead(204).end();
  }
  if (status === 200 && headers["if-none-match"] === etag) return response.writeHead(304, { ...own, etag }).end();
  const body = CONTENT.subarray(version, version + size);
  if (status === 200 && headers.range && size > 9) {
    return response.writeHead(206, { ...own, etag, "content-range": `bytes 2-9/${size}` }).end(body.subarray(2, 10));
  }
  response.writeHead(status, { ...own, etag, ...(!isChunked && { "content-length": size }) });
  response.write(body.subarray(0, size >> 1));
  if (delay) await sleep(delay);
  response.end(body.subarray(size >> 1));
}

function randomScenario(random, version) {
  const pick = (...choices) => choices[whole(random, choices.length)];
  const storable = { "cache-control": "max-age=600" };
  const resource = {
    size: pick(0, 1, 900, 12_000, 30_000, 70_000, 400_000, 400_000, 600_000, pick(1.5 * MB, 1.2 * SHARD_SIZE) | 0),
    status: pick(200, 200, 200, 200, 200, pick(301, 404, 425, 500)),
    headers: pick(storable, storable, storable, {}, { "cache-control": "private" }, { ...storable, "set-cookie": "a" }),
    isChunked: pick(true, false),
    delay: pick(0, 0, 5, 30),
    // Debian's HAProxy 3.0.11 can truncate the response after an interim one, even with a minimal configuration.
    hasHints: pick(false, false, version !== "3.0"),
  };
  const condition = (name) => ({ [name]: `"${whole(random, 2)}"` });
  const read = () => ({
    method: pick("GET", "GET", "GET", "HEAD"),
    headers: pick({}, {}, {}, condition("if-none-match"), condition("if-match"), { range: "bytes=2-9" }),
  });
  const write = () => ({ method: pick("PUT", "POST", "DELETE"), headers: pick({}, condition("if-match")) });
  // The requests of one round run concurrently.
  const rounds = Array.from({ length: 4 }, () =>
    random() < 0.2 ? [write()] : Array.from({ length: resource.size > MB ? 2 : pick(1, 2, 6) }, read),
  );
  return { api: pick(...APIS), resource, rounds };
}

const objects = [
  cached("cached", { "cache-ttl": "auto" }),
  site("plain"),
  cached("roomy", { "cache-max-object-size": "1g" }),
];

cacheSuite("a full cache", objects, { shards: 1, malloc: `${SHARD_SIZE / MB}m` }, (test) => {
  async function fill({ get }, size) {
    const fetchMany = async () => {
      for (let sent = 0; sent < SHARD_SIZE / 8; sent += size) await get(`cached${define({ size })}`);
    };
    await times(8, fetchMany);
  }

  test("a full cache evicts old small entries and can still store a large response", async (fleet) => {
    hooks.set("/resource", respond);
    const oldest = `cached${define({ size: 12_000 })}`;
    await fleet.get(oldest);
    await fill(fleet, 12_000);
    assert.is((await fleet.get(oldest)).cache, "MISS");
    const large = `roomy${define({ size: 2 * MB })}`;
    for (const expected of ["MISS", "HIT"]) {
      const { cache, bytes } = await fleet.get(large);
      assert.equal([cache, digest(bytes)], [expected, digest(CONTENT.subarray(0, 2 * MB))]);
    }
  });

  test("a response larger than Varnish's memory arrives complete, with one backend request per download", async ({
    get,
  }) => {
    for (const [name, isChunked] of Object.entries({ roomy: false, cached: true })) {
      const target = `${name}${define({ size: CONTENT.length, isChunked })}`;
      const before = web.requests.length;
      for (const expected of ["MISS", "BYPASS"]) {
        const { cache, bytes } = await get(target);
        assert.equal([cache, digest(bytes)], [expected, digest(CONTENT)]);
      }
      assert.is(web.requests.length - before, 2);
    }
  });

  test("large chunked responses (40 kB and 400 kB) are cached with HAProxy 3.4, but bypass the cache with older versions", async ({
    results,
    version,
  }) => {
    const target = (size) => `cached${define({ size, isChunked: true, delay: 30 })}`;
    assert.is(await results(target(12_000)), "MISS HIT");
    for (const size of [40_000, 400_000]) {
      assert.is(await results(target(size)), version === "3.4" ? "MISS HIT" : "MISS BYPASS");
    }
  });

  test("concurrent downloads that together exceed Varnish's memory all arrive complete", async ({ proxies }) => {
    const size = SHARD_SIZE / 16;
    const responses = await times(24, async () => {
      const options = { port: 8080, path: define({ size, delay: 300 }), headers: { host: "cached.test" } };
      return (await once(request({ host: proxies[0].address, agent: false, ...options }).end(), "response"))[0];
    });
    for (const response of responses) assert.is(digest(await buffer(response)), digest(CONTENT.subarray(0, size)));
  });

  const seed = testSeed(1);
  test(`caching changes no response to random requests and adds no backend requests (seed ${seed})`, async (fleet) => {
    const random = generator(seed);
    let hits = 0;
    async function compare(scenario) {
      const { api, resource, rounds } = scenario;
      const path = define(resource);
      const run = async (name) => {
        const seen = [];
        for (const round of rounds) {
          for (const response of await Promise.all(round.map((each) => fleet.get(name + path, { api, ...each })))) {
            const { status, headers, bytes, cache } = response;
            seen.push([status, headers.etag, headers["set-cookie"], headers["content-range"], digest(bytes)]);
            if (cache === "HIT") hits++;
          }
        }
        return [
          seen,
          web.requests.filter(({ url, headers }) => url === path && headers.host === `${name}.test`).length,
        ];
      };
      const [[actual, withCache], [expected, without]] = await Promise.all([run("cached"), run("plain")]);
      assert.equal(actual, expected, JSON.stringify(scenario));
      assert.ok(
        Number(withCache) <= Number(without),
        `${withCache} requests instead of ${without}: ${JSON.stringify(scenario)}`,
      );
    }
    await fill(fleet, 100_000);
    for (let batch = 0; batch < (hasFullSize(fleet.version) ? 60 : 8); batch++) {
      await times(4, () => compare(randomScenario(random, fleet.version)));
    }
    assert.ok(hits > 0);
  });
});
