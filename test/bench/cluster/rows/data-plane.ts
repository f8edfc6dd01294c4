/** Requests per second of CPU time and the 99th percentile at a fixed rate: of each proxy alone, and while routes and endpoints change. */
import { truncateSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { BROWSER_HEADERS } from "../../requests/peers.ts";
import { create, remove } from "../api.ts";
import { hostOf, ingress, PORTS, range } from "../objects.ts";
import { options } from "../options.ts";
import { endpointChange, prepareRoutes } from "../probes.ts";
import { accessLogPath, stop } from "../processes.ts";
import { startHandWrittenHaproxy, startNginx, startTraefik } from "../reference-proxies.ts";
import { median, timeUntil } from "../timing.ts";
import { isServed } from "../traffic.ts";
import { cpuMs, pssMiB, untilIdle } from "../usage.ts";
import { sendLoad } from "../vegeta.ts";
import { ALONE, CHANGING, WORKLOADS } from "../workloads.ts";

const [ROUNDS, SECONDS] = [Math.min(3, options.rounds), 4];
/** A run of one workload gets one route change and one endpoint change. */
const CHANGE_INTERVAL_MS = (SECONDS * 1000) / 2;
/** More paths than HAProxy's pattern cache holds. */
const PATHS = range(20_000).map((n) => `/items/${n}`);

/** Creates or deletes a route and moves the endpoint of the loaded route, in turn, until `signal` aborts. */
async function keepChanging(id: number, signal: AbortSignal): Promise<void> {
  let route;
  for (let turn = 0; !signal.aborted; turn++) {
    if (turn % 2 === 1) await endpointChange().write();
    else route = route ? void (await remove(route)) : await create(ingress(id, true));
    await sleep(CHANGE_INTERVAL_MS);
  }
  if (route) await remove(route);
}

/** `changedId` is the route to create and delete meanwhile, if any. */
async function run({ name, address, processes }, { tls, flags, rate }, changedId?: number) {
  const port = tls ? PORTS.https : PORTS.http;
  const load = { host: hostOf(0), paths: PATHS, headers: BROWSER_HEADERS, address, port, tls, flags, seconds: SECONDS };
  const done = new AbortController();
  const changes = changedId !== undefined && keepChanging(changedId, done.signal);
  try {
    const before = cpuMs(...processes);
    const saturated = await sendLoad(load);
    const perCore = (saturated.served * 1000) / (cpuMs(...processes) - before);
    const paced = await sendLoad({ ...load, rate });
    return { perCore, p99: paced.p99, failed: saturated.failed + paced.failed };
  } finally {
    done.abort();
    await changes;
    truncateSync(accessLogPath(name));
  }
}

/** A subject's `processes` work for the traffic and the changes, and each replica needs those of `pod`. */
function startSubjects({ pod, leader }) {
  const peers = [
    options.traefik && startTraefik("10.123.2.1"),
    startHandWrittenHaproxy("10.123.2.2"),
    startNginx("10.123.2.3"),
  ].filter(Boolean);
  const own = { key: "haptic", name: pod.name, address: pod.address, pod: [pod.haproxy, pod.agent] };
  return [
    { ...own, processes: [...own.pod, leader.process] },
    ...peers.map((peer) => ({ ...peer, key: peer.name, pod: [peer.process], processes: [peer.process] })),
  ];
}

/** Returns the figures of each proxy. The proxies take turns, so that the machine's drift affects all alike. */
export async function measureDataPlane(haptic) {
  const [changedId] = await prepareRoutes(1);
  await haptic.untilIdle();
  const reloads = await haptic.reloads();
  const subjects = startSubjects(haptic).map((subject) => ({ ...subject, samples: {}, failed: 0 }));
  const traefik = subjects.find(({ key }) => key === "traefik");
  const turns = subjects.flatMap((subject) =>
    (["haptic", "traefik"].includes(subject.key) ? [ALONE, CHANGING] : [ALONE]).map((mode) => ({ subject, mode })),
  );
  try {
    for (const { name, address } of subjects) await timeUntil(name, () => isServed(hostOf(0), PORTS.https, address));
    for (let round = 0; round < ROUNDS; round++)
      for (const workload of WORKLOADS)
        for (const { subject, mode } of round % 2 === 0 ? turns : turns.toReversed()) {
          // Traefik would take much of a core for the changes of another proxy's turn.
          traefik?.process.kill(subject === traefik ? "SIGCONT" : "SIGSTOP");
          await Promise.all([haptic.untilIdle(), untilIdle(...subject.processes)]);
          const { perCore, p99, failed } = await run(subject, workload, mode === CHANGING ? changedId : undefined);
          (subject.samples[`${workload.name}, ${mode}: requests/s per core`] ??= []).push(perCore);
          (subject.samples[`${workload.name}, ${mode}: p99`] ??= []).push(p99);
          subject.failed += failed;
        }
    const figures = Object.fromEntries(
      subjects.map(({ key, samples, failed, pod }) => [
        key,
        {
          ...Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)])),
          "data plane: failed requests": failed,
          "data plane: proxy pod PSS, MiB": pssMiB(...pod),
        },
      ]),
    );
    figures.haptic["data plane: reloads"] = (await haptic.reloads()) - reloads;
    return figures;
  } finally {
    for (const { process } of subjects.slice(1)) await stop(process, "SIGKILL");
  }
}
