/** Runs inside the API server's network namespace. Grows the cluster to each size, then measures one proxy after the other. */
import { writeFileSync } from "node:fs";
import { create, createAll, read, remove, replace } from "./api.ts";
import { isDenied, probeObjects, routePort, timeBurst, timeChanges, timeDenials, timeWriteToWatch } from "./changes.ts";
import {
  hostOf,
  httpRoute,
  ingress,
  installation,
  loadBalancer,
  pod,
  PORTS,
  routeObjects,
  webhookConfiguration,
} from "./objects.ts";
import { options } from "./options.ts";
import {
  cpuMs,
  isInstalled,
  memoryMiB,
  readMetric,
  startBaselines,
  startHaptic,
  startStandbys,
  startTraefik,
  stop,
  untilIdle,
} from "./processes.ts";
import { printFigures, printTargets } from "./report.ts";
import { isServed, requestsPerSecond, timeUntil } from "./traffic.ts";

const median = (samples) => samples.toSorted((a, b) => a - b)[samples.length >> 1];

async function measureThroughput() {
  const [own, minimal] = [[], []];
  for (let round = 0; round < 3; round++) {
    own.push(await requestsPerSecond(hostOf(0), routePort));
    minimal.push(await requestsPerSecond(hostOf(0), PORTS.minimal));
  }
  return { "requests/s": median(own), "requests/s, minimal HAProxy": median(minimal) };
}

/** Status writes are spread over time, so a sample of routes is polled. */
async function untilStatusIsWritten(size) {
  const ids = Array.from({ length: 20 }, (_, index) => Math.floor(((index + 1) * size) / 20 - 1)).filter(
    (id) => id >= 0,
  );
  for (const id of ids) {
    await timeUntil("a route's status", async () => {
      const { status } = await read(options.gateway ? httpRoute(id) : ingress(id, false));
      return (status?.parents ?? status?.loadBalancer?.ingress)?.length > 0;
    });
  }
}

async function measureAdmission(controller, created) {
  const denials = await timeDenials();
  const cpuBefore = cpuMs(controller);
  const burst = await timeBurst(created);
  return {
    "denied write": median(denials),
    "burst: admitted": burst.length,
    "burst: write": median(burst) ?? Number.NaN,
    "burst: slowest write": Math.max(...burst),
    "burst: controller CPU per write": (cpuMs(controller) - cpuBefore) / burst.length,
  };
}

async function measure(size, processes) {
  const { controller, agent } = processes;
  const port = options.tls && !options.gateway ? PORTS.https : routePort;
  const started = performance.now();
  const figures = { "cold start": await timeUntil("cold start", () => isServed(hostOf(size - 1), port)) };
  let standbys = {};
  if (agent) {
    const written = untilStatusIsWritten(size).then(() => performance.now() - started);
    [standbys, figures["cold start, with status"]] = await Promise.all([startStandbys(), written]);
    await create(webhookConfiguration);
    await timeUntil("the webhook", isDenied);
  }
  for (const each of [controller, ...Object.values(standbys)]) await untilIdle(each);
  const reloads = agent && (await readMetric(9090, "haptic_haproxy_reloads_total"));
  const created = [];
  const samples = await timeChanges(created, agent !== undefined);
  for (const [name, times] of Object.entries(samples)) figures[name] = median(times);
  figures["slowest change"] = Math.max(...Object.values(samples).flat());
  figures.rounds = samples["new Ingress"].length;
  if (agent) Object.assign(figures, await measureAdmission(controller, created));
  figures["controller MiB"] = memoryMiB(controller, "VmRSS");
  figures["controller peak MiB"] = memoryMiB(controller, "VmHWM");
  if (agent) {
    figures["agent MiB"] = memoryMiB(agent, "VmRSS");
    figures.reloads = (await readMetric(9090, "haptic_haproxy_reloads_total")) - reloads;
    figures["published objects"] = await readMetric(9090, "haptic_publish_objects");
    await remove(webhookConfiguration);
    // A pending `haproxy -c` would compete with the traffic.
    await stop({ ...standbys, controller });
  }
  if (agent && !options.onlyAdmission) {
    if (isInstalled("wrk")) Object.assign(figures, await measureThroughput());
    figures["API write to watch"] = median(await timeWriteToWatch());
  }
  await stop(processes);
  await Promise.all(created.map(remove));
  return figures;
}

startBaselines();
await createAll([...installation(), ...probeObjects()]);
for (const each of [pod, loadBalancer]) await replace({ ...(await create(each)), status: each.status }, "/status");

const results = {};
for (const [index, size] of options.sizes.entries()) {
  const present = options.sizes[index - 1] ?? 0;
  console.error(`Creating ${size - present} routes`);
  await createAll(Array.from({ length: size - present }, (_, i) => routeObjects(present + i)).flat());
  results[size] = { haptic: await measure(size, await startHaptic()) };
  try {
    if (options.traefik && !options.gateway && !options.onlyAdmission && isInstalled("traefik"))
      results[size].traefik = await measure(size, startTraefik());
  } finally {
    printFigures(size, results[size]);
  }
}
printTargets(results);
if (options.json) writeFileSync(options.json, `${JSON.stringify({ options, results }, null, 2)}\n`);
process.exit(0);
