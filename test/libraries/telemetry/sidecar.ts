/** Runs the telemetry sidecar in this process, on simulated time. Each test file has its own port. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { pino } from "pino";
import { SimulatedClock } from "xstate";
import { runTelemetry } from "../../../src/sidecars/telemetry/index.ts";
import { until } from "../../support/poll.ts";

export async function startSidecar(port: number, options = {}) {
  const clock = new SimulatedClock();
  const sidecar = await runTelemetry({
    port,
    metricsAddress: { host: "127.0.0.1", port },
    mapsDir: "/nonexistent",
    maxRoutes: 100,
    log: pino({ level: "silent" }),
    clock,
    ...options,
  });
  return { ...sidecar, clock, ...(await connectMetrics(port)) };
}

/** Waits for the sidecar's metrics port. */
export async function connectMetrics(port: number) {
  const scrape = async () =>
    (await fetch(`http://127.0.0.1:${port}/metrics`, { headers: { connection: "close" } })).text();
  await until("the sidecar listens", () => scrape().then(Boolean, () => false));
  /** The sum of the samples whose line contains all the parts. */
  const sum = async (...parts: string[]) =>
    (await scrape())
      .split("\n")
      .filter((line) => !line.startsWith("#") && parts.every((part) => line.includes(part)))
      .reduce((total, line) => total + Number(line.split(" ").at(-1)), 0);
  const reaches = (count: number, ...parts: string[]) =>
    until(`${parts.join(" ")} is ${count}`, async () => (await sum(...parts)) === count, 60_000);
  return { scrape, sum, reaches };
}

/** Runs the command, as the chart does. */
export function spawnSidecar(port: number, ...flags: string[]) {
  const program = join(import.meta.dirname, "../../../bin/haptic.mjs");
  const args = [program, "telemetry", `--port=${port}`, `--metrics-port=${port}`, "--metrics-host=127.0.0.1", ...flags];
  const env = { ...process.env, MALLOC_MMAP_THRESHOLD_: "262144" };
  const child = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"], env });
  process.on("exit", () => child.kill());
  return child;
}
