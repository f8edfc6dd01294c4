/** Memory at rest, and each container's peak against the chart's limit. */
import { patch } from "../api.ts";
import { CONFIG } from "../chart.ts";
import { timeUntil } from "../timing.ts";
import { pssMiB, rssMiB, volumeMiB } from "../usage.ts";

const SAMPLE_INTERVAL_MS = 50;

const controllersByRole = ({ controllers: [leader, standby] }) =>
  Object.entries({ leader, ...(standby && { standby }) });

export function measureSteadyMemory(haptic) {
  const { leader, pod } = haptic;
  const figures = {};
  for (const [role, { process }] of controllersByRole(haptic)) {
    figures[`memory: ${role} RSS, MiB`] = rssMiB(process);
    figures[`memory: ${role} peak RSS at startup, MiB`] = rssMiB(process, "VmHWM");
  }
  const parts = { leader: leader.process, agent: pod.agent, HAProxy: pod.haproxy };
  for (const [name, process] of Object.entries(parts)) figures[`memory: ${name} PSS, MiB`] = pssMiB(process);
  return { ...figures, "memory: total PSS, MiB": pssMiB(...Object.values(parts)) };
}

function limitMiB({ resources }): number {
  const [, amount, unit] = /^(\d+)(Mi|Gi)$/.exec(resources.limits.memory);
  return Number(amount) * (unit === "Gi" ? 1024 : 1);
}

/** Changes a global setting, for which every controller renders and checks the whole configuration and HAProxy reloads. */
async function checkAndReload(haptic): Promise<void> {
  const countAccepted = (controller) => controller.metric("haptic_controller_reinitializations_total");
  const accepted = await Promise.all(haptic.controllers.map(countAccepted));
  const reloads = await haptic.reloads();
  const maxconn = haptic.release.config.spec.templatingSettings.extraContext.maxconn - 1;
  await patch(CONFIG, { spec: { templatingSettings: { extraContext: { maxconn } } } });
  for (const [index, controller] of haptic.controllers.entries())
    await timeUntil("the new configuration", async () => (await countAccepted(controller)) > accepted[index]);
  await timeUntil("the reload", async () => (await haptic.reloads()) > reloads);
  await haptic.untilIdle();
}

export async function measurePeakMemory(haptic) {
  const { pod } = haptic;
  // Files in a memory volume count towards the limit of the container that wrote them.
  const containers = [
    ...controllersByRole(haptic).map(([name, { process, volume, container }]) => ({
      name,
      process,
      volume,
      container,
    })),
    { name: "agent", process: pod.agent, volume: pod.volume, container: pod.agentContainer },
    { name: "HAProxy", process: pod.haproxy, container: pod.container },
  ];
  const peaks = containers.map(() => 0);
  const sampler = setInterval(() => {
    for (const [index, { process, volume }] of containers.entries())
      peaks[index] = Math.max(peaks[index], pssMiB(process) + (volume ? volumeMiB(volume) : 0));
  }, SAMPLE_INTERVAL_MS);
  await checkAndReload(haptic).finally(() => clearInterval(sampler));
  return Object.fromEntries(
    containers.flatMap(({ name, container }, index) => [
      [`memory: ${name} container peak, MiB`, peaks[index]],
      [`memory: ${name} container limit, MiB`, limitMiB(container)],
    ]),
  );
}
