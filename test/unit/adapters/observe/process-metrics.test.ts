import { stat } from "node:fs/promises";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { Registry } from "@prometheus-io/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { addProcessMetrics } from "../../../../src/adapters/observe/process-metrics.ts";

const STALL_MS = 80;
const registry = new Registry();
addProcessMetrics(registry);

async function scrape(): Promise<Record<string, number>> {
  const lines = (await registry.metrics()).matchAll(/^nodejs_eventloop_lag_(\w+)_seconds (\S+)$/gm);
  return Object.fromEntries(lines.map(([, name, seconds]) => [name, Number(seconds) * 1000]));
}

const phases = {
  "a timer": () => sleep(1),
  "an I/O callback": () => stat("."),
  "an immediate": () => setImmediate(),
};

for (const [name, enter] of Object.entries(phases)) {
  test(`the event loop lag shows a stall in ${name}`, async () => {
    await sleep(5);
    await scrape();
    await sleep(5);
    await enter();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
    await sleep(5);
    await sleep(5);
    const { max } = await scrape();
    assert.ok(max >= STALL_MS - 1, `the maximum is ${max} ms`);
  });
}

test("the metrics do not keep an idle event loop turning", async () => {
  const countTurns = (): number => performance.nodeTiming.uvMetricsInfo.loopCount;
  const before = countTurns();
  await sleep(500);
  const turns = countTurns() - before;
  assert.ok(turns < 25, `${turns} turns`);
});

test.run();
