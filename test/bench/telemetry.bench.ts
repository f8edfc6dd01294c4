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

const REQUESTS = Number(process.env["HAPTIC_REQUESTS"] ?? 15_000);
const ROUNDS = 5;
const TARGET = 0.15;
const web = await startBackend("web");
const { endpoint } = await startCollector();
const VARIANTS = {
  off: {},
  metrics: { telemetry: { enabled: true, port: 15_564 } },
  "metrics, 10 % traced": {
    telemetry: { enabled: true, port: 15_565 },
    tracing: { enabled: true, sampleRate: 10, otlp: { endpoint } },
  },
};

/** Microseconds of CPU time of this process's descendants. */
function descendantsCpu(parent = process.pid, total = { haproxy: 0, sidecar: 0 }) {
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    let stat: string;
    try {
      stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    } catch {
      continue; // The process has exited.
    }
    const fields = stat.split(") ").at(-1).split(" ");
    if (Number(fields[1]) !== parent) continue;
    total[stat.includes("(haproxy)") ? "haproxy" : "sidecar"] += (Number(fields[11]) + Number(fields[12])) * 10_000;
    descendantsCpu(Number(pid), total);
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

async function startVariant(name, extraContext) {
  const { telemetry, tracing } = extraContext;
  const libraries = new Libraries({ extraContext }).put(workload(web), ingress("shop", { "shop.test/": "web" }));
  const proxy = await serve(await libraries.render());
  const sidecar = telemetry && spawnSidecar(telemetry.port, ...(tracing ? [`--otlp-endpoint=${endpoint}`] : []));
  const metrics = sidecar && (await connectMetrics(telemetry.port));
  const pool = new Pool(`http://${proxy.address}:8080`, { connections: 32 });
  const close = () => Promise.all([pool.close(), proxy.close(), sidecar?.kill() && once(sidecar, "exit")]);
  return { name, pool, metrics, close, rounds: [] };
}

async function measure(pool: Pool) {
  const before = descendantsCpu();
  await sendRequests(pool, REQUESTS);
  const after = descendantsCpu();
  const [haproxy, sidecar] = ["haproxy", "sidecar"].map((part) => (after[part] - before[part]) / REQUESTS);
  return { haproxy, sidecar, total: haproxy + sidecar };
}

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1];

test("the CPU time that telemetry adds to a request is measured", async () => {
  const variants = [];
  try {
    for (const [name, extraContext] of Object.entries(VARIANTS)) variants.push(await startVariant(name, extraContext));
    for (const { pool } of variants) await sendRequests(pool, 2 * REQUESTS);
    // The variants take turns, so that a change in the machine's speed affects all of them.
    for (let round = 0; round < ROUNDS; round++) {
      for (const { pool, rounds } of variants) rounds.push(await measure(pool));
    }
    console.log();
    for (const { name, rounds, metrics } of variants) {
      const cpu = (part) => `${median(rounds.map((each) => each[part])).toFixed(1)} µs`;
      const extra = median(rounds.map(({ total }, round) => total / variants[0].rounds[round].total - 1));
      const dropped = (await metrics?.sum("haptic_telemetry_dropped_records_total")) ?? 0;
      console.log(
        `  note: ${name}: HAProxy ${cpu("haproxy")}, sidecar ${cpu("sidecar")}, ` +
          `${(extra * 100).toFixed(0)} % more (target: ${TARGET * 100} %), ${dropped} records dropped`,
      );
      await metrics?.reaches((2 + ROUNDS) * REQUESTS - dropped, "haptic_route_requests_total");
    }
  } finally {
    await Promise.all(variants.map(({ close }) => close()));
  }
});

test.run();
