// runner: tier full
// runner: needs haproxy, varnish
/** One shard with more connections than a container's default limit of open files allows. */
import * as assert from "uvu/assert";
import { cached, cacheSuite, hooks } from "./fleet.ts";

const MISSES = 600;

cacheSuite("a busy cache", [cached("busy")], { shards: 1, responseTimeoutMs: 60_000 }, (test) => {
  test(`${MISSES} concurrent misses all pass through Varnish`, async ({ get }) => {
    const released = Promise.withResolvers();
    let arrival;
    hooks.set("/held", () => {
      arrival.resolve();
      return released.promise;
    });
    const responses: ReturnType<typeof get>[] = [];
    for (let i = 0; i < MISSES; i++) {
      arrival = Promise.withResolvers();
      responses.push(get(`busy/held?x-key=${i}`));
      await Promise.race([arrival.promise, responses[i]]);
    }
    released.resolve();
    const outcomes = (await Promise.all(responses)).map(({ status, cache }) => `${status} ${cache}`);
    assert.equal([...new Set(outcomes)], ["200 MISS"]);
  });
});
