/** Answers the requests of the agent's API and of its local socket. */
import manifest from "../../../package.json" with { type: "json" };
import { connectWorker } from "../../adapters/haproxy/index.ts";
import type { ApplyResult } from "../api.ts";
import { type AgentResponse, stateOf } from "../apply/context.ts";
import { FailingServers } from "../ejection/failing-servers.ts";
import { trackConfirmation } from "../lifecycle/confirmation.ts";
import { checkManifest } from "../wire/validate.ts";
import { Outcomes } from "../outcomes/outcomes.ts";
import { readResponseTimes } from "../outcomes/response-times.ts";
import { readReloadTimings } from "../reload/timings.ts";
import type { AgentServices } from "../services.ts";
import { takeRefreshRequests } from "../worker/refresh-requests.ts";
import { readPlan, storePlan } from "./plan-requests.ts";
import { EarlyResponse, type ServerHandlers, type StateQuery } from "./server.ts";

/** `noteController` is called for the requests that show that a controller looks after this pod. */
export function createHandlers(services: AgentServices, noteController?: () => void): ServerHandlers {
  const { store, plans, handler, monitor, actor, ejector, paths } = services;
  const { monotonic, allowsPreload = false } = services.options;
  const isConfirmed = trackConfirmation(store);
  const failingServers = new FailingServers({
    connect: () => connectWorker(paths),
    monotonic,
    watched: () => ejector.listWatched(),
  });
  const outcomes = new Outcomes({ connect: () => connectWorker(paths), monotonic, wallClock: Date.now });
  const reserved = reservedNames(paths.baseDir, [
    paths.masterSocket,
    paths.workerSocket,
    paths.localSocket,
    ...[paths.drainSocket, paths.stateFile].filter((path) => path !== undefined),
  ]);
  return {
    isReady: () => services.isReady && (!allowsPreload || isConfirmed()),
    state: (query) => readState(services, query),
    failingServers: () => failingServers.list(),
    outcomes: (cursor) => {
      noteController?.();
      return outcomes.report(cursor);
    },
    responseTimes: async (backends) => readResponseTimes(await connectWorker(paths), backends),
    takeRefreshRequests: () => connectWorker(paths).then(takeRefreshRequests, () => []),
    preview: (candidate) => {
      checkManifest(candidate, reserved);
      const rejection = handler.preview(candidate);
      if (rejection !== undefined) throw new EarlyResponse(rejection);
      services.setTimings(readReloadTimings(candidate));
    },
    stagingPath: () => store.tree.stagingPath(),
    apply: async (body) => {
      noteController?.();
      const { id, response: promised } = handler.open(body);
      const before = monitor.observe(store);
      actor.send({ type: "APPLY.REQUESTED", id });
      const response = await promised;
      if (response.status === 200) {
        monitor.checkInvariants(response.body as ApplyResult, before, monitor.observe(store));
      }
      return response;
    },
    onApplied: (response) => monitor.recordResponse(response),
    readPlan: (planId) => readPlan(plans, planId),
    storePlan: (plan, blob) => storePlan(store, plans, plan, blob),
  };
}

export async function handleLocalRequest(services: AgentServices, method: string, url: URL): Promise<AgentResponse> {
  const { starts, actor, isReady: ready } = services;
  if (method === "GET" && url.pathname === "/state") {
    const hasFlag = (name: string): boolean => url.searchParams.get(name) === "1";
    return readState(services, { verify: hasFlag("verify"), plan: hasFlag("plan"), worker: false });
  }
  if (method === "GET" && url.pathname === "/health") return { status: 200, body: { ok: true, ready } };
  if (method === "POST" && url.pathname === "/start") {
    const { id, done } = starts.open(url.searchParams.get("fallback") === "1");
    actor.send({ type: "START.REQUESTED", id });
    await done;
    return { status: 200, body: { ok: true } };
  }
  return { status: 404, body: { error: "not found" } };
}

async function readState(services: AgentServices, query: StateQuery): Promise<AgentResponse> {
  const { store, plans, handler, monitor } = services;
  const { allowsPreload = false } = services.options;
  if (!store.recovered) return { status: 503, body: { error: "the agent has not loaded its state yet" } };
  if (query.verify) {
    // Write the files to disk only once the worker is up to date. Writing them empties the journal, which is the
    // only record of the operations that the worker lacks.
    if (services.isReady) await store.checkpoint().catch((error: unknown) => services.logFailure("fold", error));
    monitor.checkFiles(store, await store.checkFiles());
    await store.checkWorker();
  }
  const { planId } = store.model;
  const appliedPlan = query.plan ? await plans.readPublished(planId) : undefined;
  const extras = {
    agentVersion: manifest.version,
    allowsPreload,
    appliedPlan,
    appliedPlanBlobs: query.plan && appliedPlan === undefined ? plans.readChain(planId) : [],
    planStored: plans.isPublished(planId),
    planRecorded: plans.describes(planId),
    includesWorker: query.worker,
    violation: monitor.broken,
    reloadPendingAt: handler.reloadPendingAt,
    ownReload: handler.ownReloads.last,
  };
  return { status: 200, body: stateOf(store, extras) };
}

/** The top-level names in the base directory that these paths occupy. Manifests may not use them. */
function reservedNames(baseDir: string, paths: readonly string[]): ReadonlySet<string> {
  const names = new Set<string>();
  for (const path of paths) {
    if (path.startsWith(`${baseDir}/`)) names.add(path.slice(baseDir.length + 1).split("/", 1)[0]!);
  }
  return names;
}
