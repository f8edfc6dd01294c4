/** CPU time per request of HAProxy and the telemetry sidecar, against the default libraries without telemetry. */
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { Pool } from "undici";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ingress, Libraries, startBackend, workload } from "../libraries/harness/index.ts";
import { serve } from "../libraries/harness/proxy.ts";
import { startCollector } from "../libraries/telemetry/collector.ts";
import { connectMetrics, spawnSidecar } from "../libraries/telemetry/sidecar.ts";

const PORT = 15_564;
const REQUESTS = Number(process.env["HAPTIC_REQUESTS"] ?? 100_000);
const TARGET = 0.15;
const [web, { endpoint }] = [await startBackend("web"), await startCollector()];
const telemetry = { enabled: true, port: PORT };
const VARIANTS = {
  off: {},
  metrics: { telemetry },
  "metrics, 10 % traced": { telemetry, tracing: { enabled: true, sampleRate: 10, otlp: { endpoint } } },
};

/** Microseconds of CPU time of this process's descendants, which are HAProxy and the sidecar. */
function descendantsCpu(parent = process.pid): number {
  let total = 0;
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    let fields: string[];
    try {
      fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
    } catch {
      continue; // The process has exited.
    }
    if (Number(fields[1]) === parent)
      total += (Number(fields[11]) + Number(fields[12])) * 10_000 + descendantsCpu(Number(pid));
  }
  return total;
}

async function sendRequests(pool: Pool, count: number): Promise<void> {
  let left = count;
  const client = async () => {
    while (left-- > 0) {
      const { statusCode, body } = await pool.request({ method: "GET", path: "/", headers: { host: "shop.test" } });
      await body.dump();
      assert.is(statusCode, 200);
      web.requests.length = 0;
    }
  };
  await Promise.all(Array.from({ length: 32 }, client));
}

async function measure(extraContext): Promise<{ cpu: number; dropped: number }> {
  const libraries = new Libraries({ extraContext }).put(workload(web), ingress("shop", { "shop.test/": "web" }));
  const proxy = await serve(await libraries.render());
  const sidecar =
    extraContext.telemetry && spawnSidecar(PORT, ...(extraContext.tracing ? [`--otlp-endpoint=${endpoint}`] : []));
  const pool = new Pool(`http://${proxy.address}:8080`, { connections: 32 });
  try {
    const metrics = sidecar && (await connectMetrics(PORT));
    await sendRequests(pool, REQUESTS / 5);
    const before = descendantsCpu();
    await sendRequests(pool, REQUESTS);
    const dropped = (await metrics?.sum("haptic_telemetry_dropped_records_total")) ?? 0;
    return { cpu: (descendantsCpu() - before) / REQUESTS, dropped };
  } finally {
    await Promise.all([pool.close(), proxy.close(), sidecar?.kill() && once(sidecar, "exit")]);
  }
}

test("CPU time per request", async () => {
  let baseline: number | undefined;
  for (const [name, extraContext] of Object.entries(VARIANTS)) {
    const { cpu, dropped } = await measure(extraContext);
    baseline ??= cpu;
    const extra = ((cpu / baseline - 1) * 100).toFixed(0);
    console.log(
      `${name}: ${cpu.toFixed(1)} µs, ${extra} % more (target: ${TARGET * 100} %), ${dropped} records dropped`,
    );
  }
});

test.run();
