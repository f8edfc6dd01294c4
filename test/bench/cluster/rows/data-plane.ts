/** Requests per second of CPU time and the 99th percentile at a fixed rate: of each proxy alone, and while routes and endpoints change. */
import { truncateSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { BROWSER_HEADERS } from "../../requests/peers.ts";
import { create, remove } from "../api.ts";
import { EXPECTED_HEADERS, ORIGIN } from "../features.ts";
import { endpointSlice, hostOf, ingress, plainIngress, PORTS, range, service } from "../objects.ts";
import { options } from "../options.ts";
import { HaproxyPod } from "../pods.ts";
import { endpointChange, prepareRoutes } from "../probes.ts";
import { accessLogPath, stop } from "../processes.ts";
import { startHandWrittenHaproxy, startNginx, startTraefik } from "../reference-proxies.ts";
import { median, timeUntil } from "../timing.ts";
import { isServed, request } from "../traffic.ts";
import { cpuMs, pssMiB, untilIdle } from "../usage.ts";
import { sendLoad } from "../vegeta.ts";
import { ALONE, CHANGING, PLAIN_ROUTE, WORKLOADS } from "../workloads.ts";

const ROUNDS = Math.min(3, options.rounds);
const SECONDS = 4;
/** A run of one workload gets one route change and one endpoint change. */
const CHANGE_INTERVAL_MS = (SECONDS * 1000) / 2;
/** More paths than HAProxy's pattern cache holds. */
const PATHS = range(20_000).map((n) => `/items/${n}`);
const HEADERS = { ...BROWSER_HEADERS, origin: ORIGIN };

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

function portFor({ plainPort = PORTS.http }, { route, tls }): number {
  if (tls) return PORTS.https;
  return route === PLAIN_ROUTE ? plainPort : PORTS.http;
}

async function isReady(subject, workload): Promise<boolean> {
  const host = hostOf(workload.route);
  if (workload.route !== PLAIN_ROUTE) return isServed(host, PORTS.https, subject.address);
  const { endpoint, headers } = await request(host, portFor(subject, workload), subject.address);
  return endpoint !== undefined && Object.keys(EXPECTED_HEADERS).every((name) => !(name in headers));
}

/** `changedId` is the route to create and delete meanwhile, if any. */
async function run(subject, workload, changedId?: number) {
  const { name, address, processes } = subject;
  const { route, tls, flags, rate } = workload;
  const port = portFor(subject, workload);
  const load = { host: hostOf(route), paths: PATHS, headers: HEADERS, address, port, tls, flags, seconds: SECONDS };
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

/** A subject's `processes` work for the traffic and the changes, and each replica needs those of `pod`, the proxy first. */
const podSubject = (key: string, { name, address, haproxy, agent }, leader) => ({
  key,
  name,
  address,
  pod: [haproxy, agent],
  processes: [haproxy, agent, leader.process],
});

const peerSubject = (peer) => ({ ...peer, key: peer.name, pod: [peer.process], processes: [peer.process] });

function takesTurn(key: string, workload, mode: string): boolean {
  if (key === "haptic" || key === "traefik") return true;
  return mode === ALONE && (key !== "awsLc" || workload.tls);
}

/** Adds to each proxy's `figures`. The proxies take turns, so that the machine's drift affects all alike. */
async function measureWorkload(workload, subjects, { haptic, changedId, figures }): Promise<void> {
  const traefik = subjects.find(({ key }) => key === "traefik");
  const turns = subjects.flatMap((subject) =>
    workload.modes
      .filter((mode) => takesTurn(subject.key, workload, mode))
      .map((mode) => ({ subject, mode, runs: [] })),
  );
  for (let round = 0; round < ROUNDS; round++) {
    for (const { subject, mode, runs } of round % 2 === 0 ? turns : turns.toReversed()) {
      // Traefik would take much of a core for the changes of another proxy's turn.
      traefik?.process.kill(subject === traefik ? "SIGCONT" : "SIGSTOP");
      await timeUntil(subject.name, () => isReady(subject, workload));
      await Promise.all([haptic.untilIdle(), untilIdle(...subject.processes)]);
      runs.push(await run(subject, workload, mode === CHANGING ? changedId : undefined));
    }
  }
  for (const { subject, mode, runs } of turns) {
    const own = (figures[subject.key] ??= { "data plane: failed requests": 0 });
    own[`${workload.name}, ${mode}: requests/s per core`] = median(runs.map(({ perCore }) => perCore));
    own[`${workload.name}, ${mode}: p99`] = median(runs.map(({ p99 }) => p99));
    own["data plane: proxy pod PSS, MiB"] = pssMiB(...subject.pod);
    own["data plane: proxy PSS, MiB"] = pssMiB(subject.pod[0]);
    for (const { failed } of runs) own["data plane: failed requests"] += failed;
  }
}

async function startAwsLcPod({ release }): Promise<HaproxyPod> {
  const pod = new HaproxyPod(release, 2, options["aws-lc"]);
  await pod.start();
  await pod.create();
  await pod.report(true);
  return pod;
}

/** Returns the figures of each proxy. */
export async function measureDataPlane(haptic) {
  const [changedId] = await prepareRoutes(1);
  for (const build of [service, endpointSlice, plainIngress]) await create(build(PLAIN_ROUTE));
  await haptic.untilIdle();
  const reloads = await haptic.reloads();
  const figures = {};
  const awsLc = options["aws-lc"] && (await startAwsLcPod(haptic));
  const traefik = options.traefik && startTraefik("10.123.2.1");
  const byHand = [startHandWrittenHaproxy("equal", "10.123.2.4"), startHandWrittenHaproxy("haproxy", "10.123.2.2")];
  const subjects = [
    podSubject("haptic", haptic.pod, haptic.leader),
    awsLc && podSubject("awsLc", awsLc, haptic.leader),
    traefik && peerSubject(traefik),
    ...byHand.map(peerSubject),
  ].filter(Boolean);
  try {
    for (const workload of WORKLOADS) {
      const nginx = startNginx("10.123.2.3", workload.route);
      const all = nginx ? [...subjects, peerSubject(nginx)] : subjects;
      await measureWorkload(workload, all, { haptic, changedId, figures }).finally(() => nginx && stop(nginx.process));
    }
    figures.haptic["data plane: reloads"] = (await haptic.reloads()) - reloads;
    return figures;
  } finally {
    for (const { process } of byHand) await stop(process);
    if (traefik) await stop(traefik.process, "SIGKILL");
    if (awsLc) await awsLc.delete();
  }
}
