/** Creates the parts of an agent and connects them to its state machine. Nothing is started. */
import type { Logger } from "pino";
import { ApplyHandler } from "./apply/handler.ts";
import { EjectionFile } from "./ejection/ejection-file.ts";
import { Ejector } from "./ejection/ejector.ts";
import { Memory } from "./gc.ts";
import { PrepareHandler } from "./lifecycle/prepare-handler.ts";
import type { AgentPaths } from "./options.ts";
import { wireOldWorkers } from "./reload/old-workers.ts";
import { pacingDefaults, readOldWorkers, ReloadLimiter } from "./reload/rate-limit.ts";
import type { ReloadTimings } from "./reload/timings.ts";
import type { AgentOptions } from "./settings.ts";
import { PlanStore } from "./state/plan-store.ts";
import { StateStore } from "./state/state-store.ts";
import { AgentMonitor } from "./observe/monitor.ts";
import { type AgentActor, wireAgent } from "./wiring.ts";

export class AgentServices {
  readonly options: AgentOptions;
  readonly paths: AgentPaths;
  readonly log: Logger;
  readonly monitor: AgentMonitor;
  readonly pacer: ReloadLimiter;
  readonly ejector: Ejector;
  readonly store: StateStore;
  readonly plans: PlanStore;
  readonly starts: PrepareHandler;
  readonly handler: ApplyHandler;
  readonly oldWorkers: ReturnType<typeof wireOldWorkers>;
  readonly actor: AgentActor;
  /** See `RunningAgent.isReady`. */
  isReady = false;
  readonly #reloadIntervalMs: number;
  #timings: ReloadTimings = {};

  constructor(options: AgentOptions, paths: AgentPaths, log: Logger) {
    const { now, monotonic, removalGraceMs } = options;
    this.options = options;
    this.paths = paths;
    this.log = log;
    this.monitor = new AgentMonitor(log);
    this.#reloadIntervalMs = options.reloadIntervalMs ?? pacingDefaults.leastMs;
    this.pacer = new ReloadLimiter(
      { ...pacingDefaults, ...options.pacing, leastMs: this.#reloadIntervalMs },
      monotonic,
    );
    this.ejector = new Ejector({
      session: () => this.store.session,
      monotonic,
      note: (note) => this.monitor.note(note),
      loadedMaps: () => this.store.inventory.maps,
      file: new EjectionFile(paths.workerSocket),
    });
    this.store = new StateStore({
      ...paths,
      now,
      aroundOperations: (session, ops, run) => this.ejector.deploy(session, ops, run),
      note: (note) => this.monitor.note(note),
      ...(removalGraceMs !== undefined && { removalGraceMs }),
    });
    this.store.onWorkerLost = () => {
      log.warn({ event: "agent.worker_lost" }, "HAProxy closed the runtime connection");
      this.actor.send({ type: "WORKER.LOST" });
    };
    this.plans = new PlanStore(this.store.tree, () => this.store.plansInUse);
    this.starts = new PrepareHandler(this.store);
    this.handler = this.#createHandler();
    this.oldWorkers = wireOldWorkers(paths.masterSocket, log);
    this.actor = this.#createActor();
  }

  /** A manifest's timings override the flags until the next apply. */
  setTimings(timings: ReloadTimings): void {
    this.#timings = timings;
    this.pacer.minIntervalMs = timings.reload_interval_ms ?? this.#reloadIntervalMs;
  }

  logFailure(what: string, error: unknown): void {
    this.log.error({ event: "agent.step_failed", err: error, what }, "step failed");
  }

  #createHandler(): ApplyHandler {
    const { now, monotonic, reloadTimeoutMs = 60_000 } = this.options;
    return new ApplyHandler({
      store: this.store,
      plans: this.plans,
      reloadTimeoutMs: () => this.#timings.reload_timeout_ms ?? Math.min(reloadTimeoutMs, 60_000),
      now,
      monotonic,
      nextReloadAt: () => now() + this.pacer.restMs,
      onRemovals: () => this.actor.send({ type: "REMOVALS.QUEUED" }),
      onOwnReload: ({ reason, ok }) =>
        this.log.warn({ event: "agent.recovery_reload", reason, ok }, "Reloaded HAProxy to restore its state"),
    });
  }

  #createActor(): AgentActor {
    const { store, handler, starts, pacer, oldWorkers, log } = this;
    const { monotonic } = this.options;
    const memory = new Memory({ collect: globalThis.gc, resident: () => process.memoryUsage.rss(), monotonic });
    const onWorkerReplaced = (): void => {
      // A reload can finish after the agent has begun to close.
      if (oldWorkers.getSnapshot().status === "active") oldWorkers.send({ type: "WORKER.REPLACED" });
    };
    return wireAgent({
      store,
      handler,
      starts,
      reloadIntervalMs: () => pacer.minIntervalMs,
      onReady: () => {
        if (!this.isReady) {
          log.info({ event: "agent.ready", worker: store.session?.info.pid, plan: store.model.planId }, "ready");
        }
        this.isReady = true;
        onWorkerReplaced();
      },
      onFailure: (what, error) => this.logFailure(what, error),
      onHandover: () => log.debug({ event: "agent.worker_replaced" }, "the old worker closed its connection"),
      startInterval: () => pacer.reloadBegins(),
      onReloaded: onWorkerReplaced,
      collectGarbage: () => memory.collectIfNeeded(),
      weigh: () => this.#computeReloadDelay(),
    });
  }

  async #computeReloadDelay(): Promise<number> {
    const { store, handler, pacer, paths, log } = this;
    if (pacer.minIntervalMs === 0) return 0;
    const before = pacer.intervalMs;
    const old = await readOldWorkers(paths.masterSocket, store.session?.info.pid).catch(() => undefined);
    // The master does not respond while it reloads, so the last interval stands.
    if (old === undefined) return pacer.restMs;
    const restMs = pacer.weigh(old);
    const { intervalMs } = pacer;
    if (intervalMs !== before) {
      log.info(
        { event: "agent.reload_interval_changed", ...old, intervalMs },
        "Reload interval adjusted for old workers",
      );
    }
    if (handler.reloadPendingAt !== undefined) handler.reloadPendingAt = this.options.now() + restMs;
    return restMs;
  }
}
