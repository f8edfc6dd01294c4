/** Memory and CPU at rest, and each container's peak against the chart's limit. */
import { setTimeout as sleep } from "node:timers/promises";
import { patch } from "../api.ts";
import { CONFIG } from "../chart.ts";
import { timeUntil } from "../timing.ts";
import { cpuMs, pssMiB, rssMiB, volumeMiB } from "../usage.ts";

const SAMPLE_INTERVAL_MS = 50;
const REST_SECONDS = 30;
const REST_ATTEMPTS = 3;

const controllersByRole = ({ controllers: [leader, standby] }) =>
  Object.entries({ leader, ...(standby && { standby }) });

const containersOf = ({ pod, ...haptic }) => [
  ...controllersByRole(haptic).map(([name, { process, volume, container }]) => ({ name, process, volume, container })),
  { name: "agent", process: pod.agent, volume: pod.volume, container: pod.agentContainer },
  { name: "HAProxy", process: pod.haproxy, container: pod.container },
];

/** Files in a memory volume count towards the limit of the container that wrote them. */
const containerMiB = ({ process, volume }): number => pssMiB(process) + (volume ? volumeMiB(volume) : 0);

/** The background check of the last change can start a minute after it, so a period with a check is repeated. */
async function measureRest(haptic) {
  const countChecks = () => haptic.leader.metric("haptic_haproxy_checks_total");
  for (let attempt = 0; attempt < REST_ATTEMPTS; attempt++) {
    const checks = await countChecks();
    const figures = await measurePeriod(containersOf(haptic));
    await haptic.untilIdle();
    if ((await countChecks()) === checks) return figures;
    console.error("A background check ran during the rest, so the measurement is repeated.");
  }
  throw new Error("the leader keeps checking the configuration at rest");
}

async function measurePeriod(containers) {
  const before = containers.map(({ process }) => cpuMs(process));
  await sleep(REST_SECONDS * 1000);
  return Object.fromEntries(
    containers.flatMap((each, index) => [
      [`at rest: ${each.name} container, millicores`, (cpuMs(each.process) - before[index]) / REST_SECONDS],
      [`at rest: ${each.name} container, MiB`, containerMiB(each)],
    ]),
  );
}

export async function measureSteadyMemory(haptic) {
  const { leader, pod } = haptic;
  const figures = {};
  for (const [role, { process }] of controllersByRole(haptic)) {
    figures[`memory: ${role} RSS, MiB`] = rssMiB(process);
    figures[`memory: ${role} peak RSS at startup, MiB`] = rssMiB(process, "VmHWM");
  }
  const parts = { leader: leader.process, agent: pod.agent, HAProxy: pod.haproxy };
  for (const [name, process] of Object.entries(parts)) figures[`memory: ${name} PSS, MiB`] = pssMiB(process);
  return {
    ...figures,
    "memory: total PSS, MiB": pssMiB(...Object.values(parts)),
    ...(await measureRest(haptic)),
  };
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
  for (const [index, controller] of haptic.controllers.entries()) {
    await timeUntil("the new configuration", async () => (await countAccepted(controller)) > accepted[index]);
  }
  await timeUntil("the reload", async () => (await haptic.reloads()) > reloads);
  await haptic.untilIdle();
}

export async function measurePeakMemory(haptic) {
  const containers = containersOf(haptic);
  const peaks = containers.map(() => 0);
  const sampler = setInterval(() => {
    for (const [index, each] of containers.entries()) peaks[index] = Math.max(peaks[index], containerMiB(each));
  }, SAMPLE_INTERVAL_MS);
  await checkAndReload(haptic).finally(() => clearInterval(sampler));
  return Object.fromEntries(
    containers.flatMap(({ name, container }, index) => [
      [`memory: ${name} container peak, MiB`, peaks[index]],
      [`memory: ${name} container limit, MiB`, limitMiB(container)],
    ]),
  );
}
