/** Runs inside the API server's network namespace. Grows the cluster to each size, then measures one proxy after the other. */
import { writeFileSync } from "node:fs";
import { create, createAll, remove, replace } from "./api.ts";
import { probeObjects, routePort, timeChanges, timeWriteToWatch } from "./changes.ts";
import { hostOf, installation, pod, PORTS, routeObjects } from "./objects.ts";
import { options } from "./options.ts";
import {
  isInstalled,
  memoryMiB,
  readMetric,
  startBaselines,
  startHaptic,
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

async function measure(size, processes) {
  const { controller, agent } = processes;
  const port = options.tls && !options.gateway ? PORTS.https : routePort;
  const figures = { "cold start": await timeUntil("cold start", () => isServed(hostOf(size - 1), port)) };
  await untilIdle(controller);
  const reloads = agent && (await readMetric(9090, "haptic_haproxy_reloads_total"));
  const created = [];
  const samples = await timeChanges(created);
  for (const [name, times] of Object.entries(samples)) figures[name] = median(times);
  figures["slowest change"] = Math.max(...Object.values(samples).flat());
  figures.rounds = samples["new Ingress"].length;
  figures["controller MiB"] = memoryMiB(controller, "VmRSS");
  figures["controller peak MiB"] = memoryMiB(controller, "VmHWM");
  if (agent) {
    figures["agent MiB"] = memoryMiB(agent, "VmRSS");
    figures.reloads = (await readMetric(9090, "haptic_haproxy_reloads_total")) - reloads;
    figures["published objects"] = await readMetric(9090, "haptic_publish_objects");
    // A pending `haproxy -c` would compete with the traffic.
    await stop({ controller });
    if (isInstalled("wrk")) Object.assign(figures, await measureThroughput());
    figures["API write to watch"] = median(await timeWriteToWatch());
  }
  await stop(processes);
  await Promise.all(created.map(remove));
  return figures;
}

startBaselines();
await createAll([...installation(), ...probeObjects()]);
await replace({ ...(await create(pod)), status: pod.status }, "/status");

const results = {};
for (const [index, size] of options.sizes.entries()) {
  const present = options.sizes[index - 1] ?? 0;
  console.error(`Creating ${size - present} routes`);
  await createAll(Array.from({ length: size - present }, (_, i) => routeObjects(present + i)).flat());
  results[size] = { haptic: await measure(size, await startHaptic()) };
  try {
    if (options.traefik && !options.gateway && isInstalled("traefik"))
      results[size].traefik = await measure(size, startTraefik());
  } finally {
    printFigures(size, results[size]);
  }
}
printTargets(results);
if (options.json) writeFileSync(options.json, `${JSON.stringify({ options, results }, null, 2)}\n`);
process.exit(0);
