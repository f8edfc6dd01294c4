/** Many pods: the leader's CPU time for an endpoint change, and its writes while the pods are replaced one by one. */
import { setTimeout as sleep } from "node:timers/promises";
import { countWrites } from "../api.ts";
import { range } from "../objects.ts";
import { options } from "../options.ts";
import { HaproxyPod } from "../pods.ts";
import { timeEndpointChanges } from "../probes.ts";
import { PAUSE_MS, timeUntil } from "../timing.ts";
import { cpuMs } from "../usage.ts";

/** The time that a rollout takes for each pod, unless the pod starts more slowly. */
const STEP_MS = 5_000;
/** The statuses of files are written a minute after the last pod has changed. */
const AFTERMATH_MS = 90_000;

async function addPod({ release }, index: number): Promise<HaproxyPod> {
  const pod = new HaproxyPod(release, index);
  await pod.start();
  await pod.create();
  await pod.report(false);
  await timeUntil(pod.name, pod.isReady);
  await pod.report(true);
  return pod;
}

export async function measureFleet(haptic) {
  const { leader } = haptic;
  const pods = [haptic.pod];
  while (pods.length < options.pods) pods.push(await addPod(haptic, pods.length));
  await sleep(AFTERMATH_MS);

  const cpuBefore = cpuMs(leader.process);
  await timeEndpointChanges(PAUSE_MS, (count) => count < options.rounds);
  const cpuPerChange = (cpuMs(leader.process) - cpuBefore) / options.rounds;
  await sleep(4 * STEP_MS);

  const writesBefore = await countWrites("haproxy-haptic.org");
  for (const index of range(pods.length)) {
    const [successor] = await Promise.all([addPod(haptic, pods.length + index), sleep(STEP_MS)]);
    await pods[index].delete();
    haptic.pod = successor;
  }
  await sleep(AFTERMATH_MS);
  return {
    "fleet: pods": pods.length,
    "fleet: leader's CPU time for an endpoint change": cpuPerChange,
    "fleet: writes of a rollout": (await countWrites("haproxy-haptic.org")) - writesBefore,
  };
}
