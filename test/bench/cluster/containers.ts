/** The installation's containers: their memory, its peak, and the chart's limits. */
import { pssMiB, volumeMiB } from "./usage.ts";

const SAMPLE_INTERVAL_MS = 50;

export function limitMiB({ resources }): number {
  const [, amount, unit] = /^(\d+)(Mi|Gi)$/.exec(resources.limits.memory);
  return Number(amount) * (unit === "Gi" ? 1024 : 1);
}

export const controllersByRole = ({ controllers: [leader, standby] }) =>
  Object.entries({ leader, standby }).filter(([, controller]) => controller !== undefined);

export const containersOf = ({ pod, ...haptic }) => [
  ...controllersByRole(haptic).map(([name, { process, volume, container }]) => ({ name, process, volume, container })),
  { name: "agent", process: pod.agent, volume: pod.volume, container: pod.agentContainer },
  { name: "HAProxy", process: pod.haproxy, container: pod.container },
];

/** Files in a memory volume count towards the limit of the container that wrote them. */
export const containerMiB = ({ process, volume }): number => pssMiB(process) + (volume ? volumeMiB(volume) : 0);

/** Each container's peak in MiB during `action`, by name. Containers may come and go meanwhile. */
export async function samplePeaks(listContainers, action: () => Promise<unknown>): Promise<Record<string, number>> {
  const peaks = {};
  const sampler = setInterval(() => {
    for (const each of listContainers().filter(({ process }) => process !== undefined)) {
      peaks[each.name] = Math.max(peaks[each.name] ?? 0, containerMiB(each));
    }
  }, SAMPLE_INTERVAL_MS);
  await action().finally(() => clearInterval(sampler));
  return peaks;
}
