/** Runs the telemetry sidecar in this process, on simulated time. Each test file has its own port. */
import { pino } from "pino";
import { SimulatedClock } from "xstate";
import { runTelemetry } from "../../../src/telemetry/index.ts";
import { until } from "../lifecycle/pod.ts";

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
    until(`${parts.join(" ")} is ${count}`, async () => (await sum(...parts)) === count);
  return { ...sidecar, clock, scrape, sum, reaches };
}
