/** Spans that cannot be exported are counted. */
import { pino } from "pino";
import { Registry } from "@prometheus-io/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createSpanWriter } from "../../../../src/sidecars/telemetry/spans.ts";
import { startCollector } from "../../../libraries/telemetry/collector.ts";

const recordWith = (flags) => ({
  route: "ingress/ns/shop",
  service: "web",
  reason: "",
  status: 200,
  state: "--",
  delivery: "complete",
  durationMs: 3,
  rest: `${flags} ${"a".repeat(32)} - ${"b".repeat(16)} ${"c".repeat(16)} 1700000000000 0 10.0.0.1 80 http GET shop.test end=-- 200 - {}`,
});

async function countSpans(status, records, reply) {
  const registry = new Registry();
  const collector = await startCollector(status, reply);
  const writer = createSpanWriter(
    { url: collector.endpoint, serviceName: "edge" },
    registry,
    pino({ level: "silent" }),
  );
  for (const record of records) writer.write(record);
  await writer.close().catch(() => undefined);
  const { values } = await registry.getSingleMetric("haptic_telemetry_spans_total").get();
  return Object.fromEntries(values.map(({ labels, value }) => [labels.result, value]));
}

test("trace spans are sent only for sampled requests, and count as failed if the collector answers 400", async () => {
  assert.equal(await countSpans(400, ["00", "01", "02", "03"].map(recordWith)), { exported: 0, failed: 4, dropped: 0 });
});

test("spans that a collector rejects in a partial success count as failed", async () => {
  const rejectsThree = Buffer.from([0x0a, 2, 0x08, 3]);
  const counts = await countSpans(200, ["01", "01"].map(recordWith), rejectsThree);
  assert.equal(counts, { exported: 1, failed: 3, dropped: 0 });
});

test("spans that overflow the export queue are counted as dropped", async () => {
  assert.is((await countSpans(200, Array(2_050).fill(recordWith("01")))).dropped, 4);
});

test.run();
