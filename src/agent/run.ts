/** The agent: `runAgent` serves one pod's HAProxy, `prepareStart` readies its files before HAProxy starts. */
import { mkdirSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { pino, type Logger } from "pino";
import manifest from "../../package.json" with { type: "json" };
import type { BodyTimeouts } from "./http/body-timeout.ts";
import { ApplyHandler } from "./apply/handler.ts";
import { readPlan, storePlan } from "./http/plan-requests.ts";
import { serveDrain, type DrainOptions } from "./lifecycle/drain.ts";
import { EjectionFile } from "./ejection/ejection-file.ts";
import { Ejector } from "./ejection/ejector.ts";
import { FailingServers } from "./ejection/failing-servers.ts";
import { connectWorker } from "../haproxy/index.ts";
import { startEjection } from "./ejection/wiring.ts";
import { StateStore } from "./state/state-store.ts";
import type { AgentIdentity } from "./auth/authenticate.ts";
import { parseListen } from "./http/listen-address.ts";
import { LocalLock } from "./http/control-socket.ts";
import { checkManifest } from "./manifest/validate.ts";
import { Memory } from "./gc.ts";
import { agentPaths, type PathFlags } from "./options.ts";
import { PlanStore } from "./state/plan-store.ts";
import type { Prepared, PrepareOptions } from "./lifecycle/prepare.ts";
import { ReloadLimiter, pacingDefaults, readOldWorkers, type ReloadLimits } from "./reload/rate-limit.ts";
import { wireOldWorkers } from "./reload/old-workers.ts";
import { readReloadTimings, type ReloadTimings } from "./reload/timings.ts";
import { createAgentServer, EarlyResponse, type StateQuery } from "./http/server.ts";
import { linkState } from "./state/state-link.ts";
import { PrepareHandler } from "./lifecycle/prepare-handler.ts";
import { stateOf, type AgentResponse } from "./apply/context.ts";
import { trackConfirmation } from "./lifecycle/confirmation.ts";
import { wireAgent } from "./wiring.ts";
import { AgentMonitor } from "./telemetry/monitor.ts";
import type { ApplyResult } from "./api.ts";

export type AgentOptions = AgentSettings & AgentIdentity;

export interface AgentSettings extends PathFlags {
  /** `host:port`, `:port` or `[v6]:port`. Port 0 chooses one. */
  readonly listen?: string;
  /** The metrics address, in the same form. Absent or "" disables metrics. */
  readonly metricsListen?: string;
  /** Minimum time between reloads, 0–60,000 ms; default 5,000. 0 disables the rate limit. */
  readonly reloadIntervalMs?: number;
  /** How much old workers may lengthen that interval. Default: `pacingDefaults`. */
  readonly pacing?: Partial<Omit<ReloadLimits, "leastMs">>;
  /** At most 60,000 ms; default 60,000. */
  readonly reloadTimeoutMs?: number;
  /** How long a removed server's streams may continue before they are closed. Default: until they end. */
  readonly removalGraceMs?: number | undefined;
  /** Lets a starting controller send files before their check. `/readyz` then also waits for a leader. */
  readonly allowsPreload?: boolean;
  /** Timeouts for request bodies. Default: `BODY_TIMES`. */
  readonly bodyTimes?: BodyTimeouts;
  /** Drain settings. Default: `drainDefaults`. */
  readonly drain?: Partial<DrainTiming>;
  readonly log?: Logger;
  /** Milliseconds since 1970, with fractions where the platform gives them: compared with HAProxy's start time. */
  readonly now: () => number;
  /** Monotonic clock in milliseconds. */
  readonly monotonic: () => number;
}

/** Prepares the files before HAProxy starts. Imported lazily, because a running agent does not need it. */
export async function prepareStart(options: PrepareOptions): Promise<Prepared> {
  return (await import("./lifecycle/prepare.ts")).prepareStart(options);
}

export type DrainTiming = Omit<DrainOptions, "workerSocket" | "masterSocket">;

/** Defaults for `haptic agent drain` and the agent's drain socket. */
export const drainDefaults: DrainTiming = { quietMs: 5_000, limitMs: 45_000, ignoredFrontends: [] };

export interface RunningAgent {
  /** For example `https://127.0.0.1:5555`. */
  readonly url: string;
  /** True from when HAProxy is connected and up to date with the agent's files, until it stops after a drain. */
  readonly isReady: () => boolean;
  /** 0 if metrics are not served. */
  readonly metricsPort: number;
  close(): Promise<void>;
}

/**
 * Starts the agent. Resolves when it listens; it becomes ready when HAProxy is found.
 * @throws AgentTreeError when another agent owns the base directory or the certificates cannot be read.
 */
export async function runAgent(options: AgentOptions): Promise<RunningAgent> {
  const paths = agentPaths(options);
  const log = options.log ?? pino({ level: process.env["LOG_LEVEL"]?.toLowerCase() ?? "info" });
  const { now, monotonic, allowsPreload = false } = options;
  const rules = { ...pacingDefaults, ...options.pacing };
  const reloadIntervalMs = options.reloadIntervalMs ?? rules.leastMs;
  const memory = new Memory({ collect: globalThis.gc, resident: () => process.memoryUsage.rss(), monotonic });
  const pacer = new ReloadLimiter({ ...rules, leastMs: reloadIntervalMs }, monotonic);
  const monitor = new AgentMonitor(log);
  mkdirSync(paths.baseDir, { recursive: true });
  const lock = await LocalLock.takeAfterWrapper(paths.localSocket);
  try {
    const { removalGraceMs } = options;
    const ejector: Ejector = new Ejector({
      session: () => store.session,
      monotonic,
      note: (note) => monitor.note(note),
      loadedMaps: () => store.inventory.maps,
      file: new EjectionFile(paths.workerSocket),
    });
    const failingServers = new FailingServers({
      connect: () => connectWorker(paths),
      monotonic,
      watched: () => ejector.listWatched(),
    });
    const store = new StateStore({
      ...paths,
      now,
      aroundOperations: (session, ops, run) => ejector.deploy(session, ops, run),
      note: (note) => monitor.note(note),
      ...(removalGraceMs !== undefined && { removalGraceMs }),
    });
    monitor.checkMounts(paths.baseDir);
    if (paths.stateFile !== undefined) {
      const why = linkState(paths.baseDir, paths.stateFile);
      if (why !== undefined)
        log.warn(
          { event: "agent.state_link_failed", stateFile: paths.stateFile, why },
          "Failed to link the state file",
        );
    }
    const plans = new PlanStore(store.tree, () => store.plansInUse);
    await plans.load();
    const starts = new PrepareHandler(store);
    const isConfirmed = trackConfirmation(store);
    let ready = false;
    let timings: ReloadTimings = {};
    const handler: ApplyHandler = new ApplyHandler({
      store,
      plans,
      get reloadTimeoutMs() {
        return timings.reload_timeout_ms ?? Math.min(options.reloadTimeoutMs ?? 60_000, 60_000);
      },
      now,
      monotonic,
      nextReloadAt: () => now() + pacer.restMs,
      onRemovals: () => actor.send({ type: "REMOVALS.QUEUED" }),
      onOwnReload: ({ reason, ok }) =>
        log.warn({ event: "agent.recovery_reload", reason, ok }, "Reloaded HAProxy to restore its state"),
    });
    const oldWorkers = wireOldWorkers(paths.masterSocket, log);
    const onWorkerReplaced = (): void => {
      // A reload can finish after the agent has begun to close.
      if (oldWorkers.getSnapshot().status === "active") oldWorkers.send({ type: "WORKER.REPLACED" });
    };
    const actor = wireAgent({
      store,
      handler,
      starts,
      reloadIntervalMs: () => pacer.minIntervalMs,
      onReady: () => {
        if (!ready)
          log.info({ event: "agent.ready", worker: store.session?.info.pid, plan: store.model.planId }, "ready");
        ready = true;
        onWorkerReplaced();
      },
      onFailure: (what, error) => log.error({ event: "agent.step_failed", err: error, what }, "step failed"),
      onHandover: () => log.debug({ event: "agent.worker_replaced" }, "the old worker closed its connection"),
      onReloadStarted: () => pacer.reloadBegins(),
      onReloaded: onWorkerReplaced,
      collectGarbage: () => memory.collectIfNeeded(),
      weigh: async () => {
        if (pacer.minIntervalMs === 0) return 0;
        const before = pacer.intervalMs;
        const old = await readOldWorkers(paths.masterSocket, store.session?.info.pid);
        const restMs = pacer.weigh(old);
        const { intervalMs } = pacer;
        if (intervalMs !== before)
          log.info(
            { event: "agent.reload_interval_changed", ...old, intervalMs },
            "Reload interval adjusted for old workers",
          );
        if (handler.reloadPendingAt !== undefined) handler.reloadPendingAt = now() + restMs;
        return restMs;
      },
    });
    store.onWorkerLost = () => {
      log.warn({ event: "agent.worker_lost" }, "HAProxy closed the runtime connection");
      actor.send({ type: "WORKER.LOST" });
    };
    const readState = async (query: StateQuery): Promise<AgentResponse> => {
      if (!store.recovered) return { status: 503, body: { error: "the agent has not loaded its state yet" } };
      if (query.verify) {
        // Write the files to disk only once the worker is up to date. Writing them empties the journal, which is the
        // only record of the operations that the worker lacks.
        if (ready)
          await store
            .checkpoint()
            .catch((error: unknown) =>
              log.error({ event: "agent.step_failed", err: error, what: "fold" }, "step failed"),
            );
        monitor.checkFiles(store, await store.checkFiles());
        await store.checkWorker();
      }
      const { planId } = store.model;
      const appliedPlan = query.plan ? await plans.readPublished(planId) : undefined;
      const extras = {
        agentVersion: manifest.version,
        allowsPreload,
        appliedPlan,
        planStored: plans.isPublished(planId),
        planRecorded: plans.describes(planId),
        includesWorker: query.worker,
        violation: monitor.broken,
        reloadPendingAt: handler.reloadPendingAt,
        ownReload: handler.ownReloads.last,
      };
      return { status: 200, body: stateOf(store, extras) };
    };
    const reserved = reservedNames(paths.baseDir, [
      paths.masterSocket,
      paths.workerSocket,
      paths.localSocket,
      ...[paths.drainSocket, paths.stateFile].filter((path) => path !== undefined),
    ]);
    const server = await createAgentServer({
      identity: options,
      monotonic,
      ...(options.bodyTimes !== undefined && { bodyTimes: options.bodyTimes }),
      onUnusable: (error) =>
        log.warn(
          { event: "tls.reload_failed", err: error },
          "Failed to load new certificates; keeping the previous ones",
        ),
      handlers: {
        isReady: () => ready && (!allowsPreload || isConfirmed()),
        state: readState,
        failingServers: () => failingServers.list(),
        preview: (candidate) => {
          checkManifest(candidate, reserved);
          const rejection = handler.preview(candidate);
          if (rejection !== undefined) throw new EarlyResponse(rejection);
          timings = readReloadTimings(candidate);
          pacer.minIntervalMs = timings.reload_interval_ms ?? reloadIntervalMs;
        },
        stagingPath: () => store.tree.stagingPath(),
        apply: async (body) => {
          const { id, response: promised } = handler.open(body);
          const before = monitor.observe(store);
          actor.send({ type: "APPLY.REQUESTED", id });
          const response = await promised;
          if (response.status === 200)
            monitor.checkInvariants(response.body as ApplyResult, before, monitor.observe(store));
          return response;
        },
        onApplied: (response) => monitor.recordResponse(response),
        readPlan: (planId) => readPlan(plans, planId),
        storePlan: (plan, blob) => storePlan(store, plans, plan, blob),
      },
    });
    lock.serve(async (method, url) => {
      if (method === "GET" && url.pathname === "/state") {
        const hasFlag = (name: string): boolean => url.searchParams.get(name) === "1";
        return readState({ verify: hasFlag("verify"), plan: hasFlag("plan"), worker: false });
      }
      if (method === "GET" && url.pathname === "/health") return { status: 200, body: { ok: true, ready } };
      if (method === "POST" && url.pathname === "/start") {
        const { id, done } = starts.open(url.searchParams.get("fallback") === "1");
        actor.send({ type: "START.REQUESTED", id });
        await done;
        return { status: 200, body: { ok: true } };
      }
      return { status: 404, body: { error: "not found" } };
    });
    actor.subscribe({
      error: (error) => log.fatal({ event: "agent.crashed", err: error }, "Agent state machine crashed"),
    });
    const { host, port } = parseListen("--listen", options.listen ?? ":5555");
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ port, ...(host === "" ? {} : { host }) }, resolve);
    });
    const drains =
      paths.drainSocket === undefined
        ? undefined
        : await serveDrain(
            paths.drainSocket,
            { ...drainDefaults, ...options.drain, workerSocket: paths.workerSocket, masterSocket: paths.masterSocket },
            () => {
              log.info({ event: "agent.detaching" }, "HAProxy is stopping; disconnecting");
              ready = false;
              store.detach();
              actor.send({ type: "WORKER.LOST" });
            },
          );
    const metricsListen = options.metricsListen ?? "";
    const exposition =
      metricsListen === ""
        ? undefined
        : await (
            await import("./telemetry/metrics-endpoint.ts")
          ).exposeMetrics({
            listen: metricsListen,
            tlsDir: options.tlsDir,
            store,
            pacer,
            isReady: () => ready,
            isReloadPending: () => handler.reloadPendingAt !== undefined,
            ejectedServers: () => ejector.ejectedServers,
            log,
          });
    monitor.countWith(exposition?.metrics);
    oldWorkers.start();
    actor.start();
    const bound = server.address() as AddressInfo;
    const scheme = options.basic === undefined ? "https" : "http";
    const url = `${scheme}://${host === "" ? "127.0.0.1" : host.includes(":") ? `[${host}]` : host}:${bound.port}`;
    // Failures are logged at debug level, because any reload can close the connection to HAProxy during an ejection
    // check.
    const ejection = startEjection(ejector, (err) =>
      log.debug({ event: "agent.ejection_failed", err }, "Ejection round failed"),
    );
    log.info({ event: "agent.listening", url, baseDir: paths.baseDir }, "listening");
    if (options.basic !== undefined)
      log.warn({ event: "tls.disabled" }, "TLS is off: the password, keys and files cross the network in clear text");
    return {
      url,
      isReady: () => ready,
      metricsPort: exposition?.port ?? 0,
      close: async () => {
        actor.stop();
        ejection.stop();
        oldWorkers.stop();
        await exposition?.close();
        await drains?.close();
        server.closeAllConnections();
        await new Promise<void>((resolve) => server.close(() => resolve()));
        if (ready)
          await store
            .checkpoint()
            .catch((error: unknown) =>
              log.error(
                { event: "agent.checkpoint_failed", err: error },
                "Failed to checkpoint the journal at shutdown",
              ),
            );
        store.close();
        await lock.release();
      },
    };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** The top-level names in the base directory that these paths occupy. Manifests may not use them. */
function reservedNames(baseDir: string, paths: readonly string[]): ReadonlySet<string> {
  const names = new Set<string>();
  for (const path of paths) {
    if (path.startsWith(`${baseDir}/`)) names.add(path.slice(baseDir.length + 1).split("/", 1)[0]!);
  }
  return names;
}
