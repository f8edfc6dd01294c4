/** Compares limit-rps and limit-rpm with NGINX's limit_req. */
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { nginx, repeat, site } from "../annotations/fixtures.ts";
import { startBackend, workload } from "../harness/index.ts";
import { sendSequence } from "../ratelimit/leaky-bucket.ts";
import { oracleSuite } from "./oracle.ts";

const BUCKETS = {
  tight: { capacity: 6, intervalMs: 200, annotations: { "limit-rps": 5, "limit-burst-multiplier": 1 } },
  usual: { capacity: 16, intervalMs: 1_000 / 3, annotations: { "limit-rps": 3 } },
  minute: { capacity: 61, intervalMs: 1_000, annotations: { "limit-rpm": 60, "limit-burst-multiplier": 1 } },
};
const objects = [
  workload(await startBackend("web")),
  Object.entries(BUCKETS).map(([name, { annotations }]) => site(name, nginx(annotations))),
  site("slow", nginx({ "limit-rpm": 1, "limit-burst-multiplier": 2 })),
  site("patient", nginx({ "limit-rpm": 30 })),
];

oracleSuite("rate limits", objects, (test) => {
  test("the burst and the rejection are those of NGINX, without Retry-After", async ({ same }) => {
    assert.equal(await repeat(5, () => same("slow.test")), ["web", "web", "web", 503, 503]);
  });

  test("a client that has used up the burst of limit-rpm 30 is served two seconds later", async (context) => {
    const isServedAgain = async (server) => {
      const send = async () => (await server.request({ host: "patient.test" })).status;
      let admitted = 0;
      while (admitted < 1_000 && (await send()) === 200) admitted++;
      await sleep(2_050);
      return [admitted > 150 && admitted < 1_000, await send()];
    };
    for (const result of await Promise.all([context.nginx, context.proxy].map(isServedAgain))) {
      assert.equal(result, [true, 200]);
    }
  });

  test("NGINX and HAProxy decide seeded sequences as one leaky bucket does", async (context) => {
    const sequences = Object.entries(BUCKETS).flatMap(([name, bucket]) =>
      [1, 2].flatMap((client) => {
        const request = { host: `${name}.test`, from: `127.0.2.${client}` };
        const run = (server, model) =>
          sendSequence(() => server.request(request), model, testSeed(0) + client, isFullTier ? 25_000 : 3_000);
        const exactMs = 2 * (bucket.capacity - 1) * bucket.intervalMs;
        return [run(context.nginx, bucket), run(context.proxy, { ...bucket, exactMs })];
      }),
    );
    await Promise.all(sequences);
  });
});
