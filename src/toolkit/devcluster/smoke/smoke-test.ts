/**
 * `haptic dev --once`: sends traffic through every pod while a service is scaled and a host is added. The result
 * depends on failed requests and reloads; timings are only reported.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { DevClusterError, messageOf } from "../../../common/errors.ts";
import type { DevCluster } from "../cluster.ts";
import type { PodSpec } from "../workloads/haproxy-pods.ts";
import type { DevSession } from "../session.ts";
import { type LoadResponse, type LoadGenerator, type LaneReport, startLane, sumOf } from "./load/index.ts";
import { countReloads, countReloadsOnceDeployed } from "./reloads.ts";
import { NEW_HOST, newWorkload, type Scenario, selectScenario } from "./scenarios.ts";

export interface SmokeTestResult {
  readonly ok: boolean;
  /** The HAProxy version. */
  readonly haproxy: string;
  readonly requests: number;
  readonly failed: number;
  readonly reloads: number;
  /**
   * The time from storing a change to the first response that reflects it, on the slowest pod. It includes the clients'
   * pause between requests.
   */
  readonly inForceMs: { readonly endpoint: number; readonly host: number };
  /** The time from process start to live traffic. */
  readonly startMs: number;
  /** The reasons why `ok` is false; absent on success. */
  readonly problems?: readonly string[];
}

const MIN_REQUESTS = 1_000;
/** The number of requests before the first change, so that the clients have their connections open. */
const FIRST_REQUESTS = 200;
/**
 * The pause between a client's requests. Clients, backends and the API share one process, and share the CPUs with the
 * controller. Without the pause they would saturate two slow cores and delay the changes being measured.
 */
const PAUSE_MS = 25;
/** Detects a hang. It is generous, so that a busy machine does not fail the test. */
const STEP_LIMIT_MS = 60_000;
const HTTP_PORT = 8080;
const HTTPS_PORT = 8443;

interface EndpointSliceShape {
  readonly endpoints?: readonly {
    readonly conditions?: { readonly ready?: boolean };
    readonly targetRef?: { readonly name?: string };
  }[];
}

/** The pause between polls doubles from 10 ms up to `maxPauseMs`. */
async function waitUntil<T>(
  what: string,
  poll: () => T | undefined | Promise<T | undefined>,
  maxPauseMs = 10,
): Promise<T> {
  const end = performance.now() + STEP_LIMIT_MS;
  for (let pauseMs = 10; ; pauseMs = Math.min(pauseMs * 2, maxPauseMs)) {
    const seen = await poll();
    if (seen !== undefined) return seen;
    if (performance.now() > end) {
      throw new DevClusterError(`timed out after ${STEP_LIMIT_MS / 1_000} s waiting for ${what}`);
    }
    await sleep(pauseMs);
  }
}

async function requestsMade(lanes: readonly LoadGenerator[], count: number): Promise<void> {
  await waitUntil(`${count} requests`, () => sumOf(lanes.map((lane) => lane.report())).requests >= count || undefined);
}

/** Runs the smoke test on a live cluster. Test failures are returned in `problems`, not thrown. */
export async function runSmokeTest(cluster: DevCluster, startMs: number): Promise<SmokeTestResult> {
  const { session } = cluster;
  const scenario = selectScenario(cluster);
  const problems: string[] = [];
  const reports: LaneReport[] = [];
  const inForceMs = { endpoint: -1, host: -1 };
  let reloads = -1;
  const lanes: LoadGenerator[] = [];
  try {
    await Promise.all(session.pods.map(({ spec }) => firstResponse(spec, scenario.host)));
    const before = await waitUntil("the first deployment", () => countReloadsOnceDeployed(session), 100);
    cluster.reporter.reloadReasons.clear();
    // Create the new host's workload before the scale-up. Watch events are ordered, so once the scale-up is served, the
    // controller also knows this workload's EndpointSlice.
    await createWorkload(session);
    const seen = new FirstResponses();
    for (const { spec } of session.pods) lanes.push(...startTraffic(spec.name, spec.address, scenario, seen));
    await requestsMade(lanes, FIRST_REQUESTS);
    inForceMs.endpoint = await scaleUp(cluster, scenario, seen);
    scale(cluster, scenario, 1);
    inForceMs.host = await addHost(cluster, scenario, reports);
    await requestsMade(lanes, MIN_REQUESTS);
    reloads = (await countReloads(session)) - before;
  } catch (error) {
    problems.push(messageOf(error));
  }
  reports.push(...(await Promise.all(lanes.map((lane) => lane.stop()))));
  const { requests, failed, failures } = sumOf(reports);
  if (failed > 0) problems.push(`${failed} of ${requests} requests failed: ${failures.slice(0, 5).join("; ")}`);
  const mayReload = /^3\.[0-3]\./.test(session.haproxy.version);
  if (reloads > 0 && !mayReload) problems.push(`${reloads} reloads: ${[...cluster.reporter.reloadReasons].join("; ")}`);
  return {
    ok: problems.length === 0,
    haproxy: session.haproxy.version,
    requests,
    failed,
    reloads,
    inForceMs,
    startMs: Math.round(startMs),
    ...(problems.length > 0 ? { problems } : {}),
  };
}

/** Records when each HAProxy pod first returned a response from each backend. */
class FirstResponses {
  readonly #at = new Map<string, number>();

  note(pod: string, response: LoadResponse): void {
    const key = `${pod} ${response.headers["x-served-by"] ?? ""}`;
    if (!this.#at.has(key)) this.#at.set(key, response.endedAt);
  }

  of(pod: string, backend: string): number | undefined {
    return this.#at.get(`${pod} ${backend}`);
  }
}

function startTraffic(pod: string, address: string, { host, tls }: Scenario, seen: FirstResponses): LoadGenerator[] {
  const common = {
    host,
    path: "/",
    workers: 2,
    pauseMs: PAUSE_MS,
    onResponse: (response: LoadResponse) => seen.note(pod, response),
  };
  const http = { address, port: HTTP_PORT };
  const kept = { ...common, target: http, protocol: "http/1.1", connection: "keep-alive", method: "GET" } as const;
  const shot = { ...common, target: http, protocol: "http/1.1", connection: "one-shot", method: "POST" } as const;
  const lanes = [
    startLane({ ...kept, name: `${pod} keep-alive` }),
    startLane({ ...shot, name: `${pod} one-shot`, body: Buffer.from("hello") }),
  ];
  if (tls) {
    const target = { address, port: HTTPS_PORT, tls: { servername: host } };
    lanes.push(startLane({ ...kept, name: `${pod} h2`, protocol: "h2", target, workers: 1 }));
  }
  return lanes;
}

/**
 * Waits until a pod serves a host, because endpoints arrive shortly after the pod is ready. Returns the backend's name.
 * Throws at once for a redirect or a refusal, because further requests would only disturb the user's own.
 */
export async function firstResponse(
  { address, httpPort }: Pick<PodSpec, "address" | "httpPort">,
  host: string,
): Promise<string> {
  const poll = async (): Promise<string | undefined> => {
    let response: LoadResponse | undefined;
    const lane = startLane({
      name: "first",
      target: { address, port: httpPort },
      protocol: "http/1.1",
      connection: "one-shot",
      method: "GET",
      host,
      path: "/",
      workers: 1,
      limit: 1,
      onResponse: (each) => void (response = each),
    });
    await lane.done;
    if (response === undefined || response.status === 404 || response.status >= 500) return undefined;
    if (response.status >= 300) throw new DevClusterError(`${host} answers ${response.status} to a request for /`);
    return response.headers["x-served-by"] ?? "";
  };
  return waitUntil(`a response from ${host} through ${address}`, poll, 2_000);
}

function scale({ session }: DevCluster, { deployment }: Scenario, replicas: number): void {
  session.api.objects.patch({ apiVersion: "apps/v1", kind: "Deployment", name: deployment }, { spec: { replicas } });
}

/** Doubles the demo's pods. Returns the longest time from storing a new endpoint to its first response. */
async function scaleUp(cluster: DevCluster, scenario: Scenario, seen: FirstResponses): Promise<number> {
  const { session } = cluster;
  const owner = `default/${scenario.deployment}`;
  const old = new Set(session.workloads.serving(owner));
  const storedAt = new Map<string, number>();
  session.api.onChange((resource, object) => {
    if (resource !== "endpointslices" || object.metadata.name !== `${scenario.deployment}-dev`) return;
    for (const { conditions, targetRef } of (object as unknown as EndpointSliceShape).endpoints ?? []) {
      const name = targetRef?.name ?? "";
      if (conditions?.ready === true && !old.has(name) && !storedAt.has(name)) storedAt.set(name, performance.now());
    }
  });
  scale(cluster, scenario, old.size * 2);
  await waitUntil("the new pods' endpoints", () => (storedAt.size === old.size ? true : undefined));
  const durationsMs = await waitUntil("a response from each new pod through each HAProxy", () => {
    const times = session.pods.flatMap(({ spec }) =>
      [...storedAt].map(([name, at]) => {
        const answered = seen.of(spec.name, name);
        return answered === undefined ? undefined : answered - at;
      }),
    );
    return times.every((time) => time !== undefined) ? times : undefined;
  });
  return rounded(Math.max(...durationsMs));
}

async function createWorkload(session: DevSession): Promise<void> {
  for (const object of newWorkload) session.api.objects.create(object);
  await waitUntil("the new workload's endpoint", () => {
    const slice = session.api.objects.get({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      name: "once-dev",
    });
    return (slice as unknown as EndpointSliceShape | undefined)?.endpoints?.length === 1 ? true : undefined;
  });
}

/** Adds a host with a new backend. Returns the time from storing the object to the first 200 on the slowest pod. */
async function addHost({ session }: DevCluster, scenario: Scenario, reports: LaneReport[]): Promise<number> {
  const first = new Map<string, number>();
  const lanes = session.pods.map(({ spec }) =>
    startLane({
      name: `${spec.name} new host`,
      target: { address: spec.address, port: HTTP_PORT },
      protocol: "http/1.1",
      connection: "keep-alive",
      method: "GET",
      host: NEW_HOST,
      path: "/",
      workers: 1,
      pauseMs: 5,
      // 404 is expected until the host is deployed.
      expect: [200, 404],
      onResponse: ({ status, endedAt }) => {
        if (status === 200 && !first.has(spec.name)) first.set(spec.name, endedAt);
      },
    }),
  );
  try {
    await waitUntil("a response for the new host before it is added", () =>
      lanes.every((lane) => lane.report().requests > 0) ? true : undefined,
    );
    const storedAt = performance.now();
    session.api.objects.create(scenario.newHost);
    await waitUntil("a response from the new host through each HAProxy", () =>
      first.size === session.pods.length ? true : undefined,
    );
    return rounded(Math.max(...[...first.values()].map((at) => at - storedAt)));
  } finally {
    reports.push(...(await Promise.all(lanes.map((lane) => lane.stop()))));
  }
}

function rounded(ms: number): number {
  return Math.round(ms * 10) / 10;
}
