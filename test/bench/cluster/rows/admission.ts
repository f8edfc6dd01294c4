/** The webhook's response times: for a denied write, and for writes at a steady rate. */
import { setTimeout as sleep } from "node:timers/promises";
import { create, forAll, remove } from "../api.ts";
import { isDenied } from "../installation.ts";
import { hostOf, ingress, PORTS } from "../objects.ts";
import { options } from "../options.ts";
import { prepareRoutes } from "../probes.ts";
import { median, PAUSE_MS, timeUntil } from "../timing.ts";
import { isServed } from "../traffic.ts";
import { cpuMs } from "../usage.ts";

const WRITE_INTERVAL_MS = 100;

async function timeDenials(): Promise<number[]> {
  const samples = [];
  for (let round = 0; round < Math.min(5, options.rounds); round++) {
    await sleep(PAUSE_MS);
    const start = performance.now();
    if (!(await isDenied())) throw new Error("an invalid Ingress was not denied");
    samples.push(performance.now() - start);
  }
  return samples;
}

/** Creates TLS Ingresses at a fixed rate. Returns those that were admitted with their response times, once they are served. */
async function timeWrites(ids: number[]) {
  const writes = ids.map(async (id, index) => {
    await sleep(index * WRITE_INTERVAL_MS);
    const start = performance.now();
    await create(ingress(id, true));
    return { id, ms: performance.now() - start };
  });
  const admitted = [];
  for (const { value, reason } of await Promise.allSettled(writes)) {
    if (reason) console.error(reason.message);
    else admitted.push(value);
  }
  for (const { id } of admitted) await timeUntil("an admitted Ingress", () => isServed(hostOf(id), PORTS.https));
  return admitted;
}

export async function measureAdmission(haptic) {
  const denials = await timeDenials();
  const ids = await prepareRoutes(Math.round(options.burst / 10));
  await haptic.untilIdle();
  const cpuBefore = cpuMs(haptic.leader.process);
  const admitted = await timeWrites(ids);
  const cpu = cpuMs(haptic.leader.process) - cpuBefore;
  await forAll(admitted, ({ id }) => remove(ingress(id, true)));
  const times = admitted.map(({ ms }) => ms);
  return {
    "admission: denied write": median(denials),
    "admission: write": median(times),
    "admission: slowest write": Math.max(...times),
    "admission: writes not admitted": ids.length - admitted.length,
    "admission: leader CPU per write": cpu / ids.length,
  };
}
