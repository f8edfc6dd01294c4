// runner: needs haproxy, valkey
/** The latency that a shared rate limit adds, with one request at a time on a kept-alive loopback connection. */
import { Client } from "undici";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { startFleet } from "../libraries/ratelimit/fleet.ts";
import { site } from "../libraries/routes/site.ts";

const ROUNDS = Number(process.env["HAPTIC_REQUESTS"] ?? 2_000);
const WARM_UP = 500;
const TARGET_MS = 1;

const limit = { "rate-limit-requests": "100000", "rate-limit-period": "1m" };
const VARIANTS = {
  unlimited: {},
  "per-pod": limit,
  gcra: { ...limit, "rate-limit-algorithm": "gcra" },
  "token-bucket": { ...limit, "rate-limit-algorithm": "token-bucket" },
};

test("the benchmark reports how much request latency each rate limit algorithm adds", async () => {
  const objects = Object.entries(VARIANTS).map(([name, annotations]) => site(name, annotations));
  // With failClosed, a request that skipped the store fails the benchmark.
  const fleet = await startFleet({ version: "3.4", failClosed: true, objects });
  const client = new Client(`http://${fleet.proxies[0].address}:8080`);
  const samples = new Map(Object.keys(VARIANTS).map((name) => [name, []]));
  try {
    fleet.startValkey("server");
    for (const pod of [0, 1]) fleet.startLimiter(pod);
    await fleet.untilShared();
    // The variants take turns, so that other load on the machine affects them alike.
    for (let round = -WARM_UP; round < ROUNDS; round++) {
      for (const [name, times] of samples) {
        const start = performance.now();
        const { statusCode, body } = await client.request({
          method: "GET",
          path: "/",
          headers: { host: `${name}.test` },
        });
        await body.dump();
        if (round >= 0) times.push(performance.now() - start);
        assert.is(statusCode, 200);
      }
    }
  } finally {
    await client.close();
    await fleet.close();
  }
  const quantile = (name, share) => samples.get(name).toSorted((a, b) => a - b)[Math.floor(ROUNDS * share)];
  console.log();
  for (const name of samples.keys()) {
    const [median, p99] = [0.5, 0.99].map((share) => quantile(name, share).toFixed(2));
    const added = (quantile(name, 0.5) - quantile("unlimited", 0.5)).toFixed(2);
    console.log(`  note: ${name}: median ${median} ms, p99 ${p99} ms, adds ${added} ms (target: ${TARGET_MS} ms)`);
  }
});

test.run();
