/** Provides the actors and actions of the agent's state machines. */
import { createActor, fromPromise, type ActorRefFrom } from "xstate";
import { agentApplyMachine } from "../../machines/agent/agentApply.ts";
import { agentReloadMachine } from "../../machines/agent/agentReload.ts";
import { agentRemovalsMachine } from "../../machines/agent/agentRemovals.ts";
import { agentMachine, type CheckpointResult } from "../../machines/agent/agent.ts";
import type { ApplyHandler } from "./apply/handler.ts";
import { isReloadWanted } from "./apply/steps.ts";
import type { StateStore } from "./state/state-store.ts";
import { readBack } from "./worker/verify.ts";
import { reconcile } from "./worker/reconcile.ts";
import { removePending } from "./worker/removals.ts";
import type { PrepareHandler } from "./lifecycle/prepare-handler.ts";

export interface AgentDeps {
  readonly store: StateStore;
  readonly handler: ApplyHandler;
  readonly starts: PrepareHandler;
  readonly reloadIntervalMs: () => number;
  readonly onReady: () => void;
  /** Reports that the step named `what` failed. The agent keeps running. */
  readonly onFailure: (what: string, error: unknown) => void;
  /** Starts the interval until the next reload. */
  readonly startInterval: () => void;
  readonly onReloaded: () => void;
  /** The old worker's connection ended during a reload. */
  readonly onHandover: () => void;
  /** Milliseconds that the next reload has to wait for old workers. */
  readonly weigh: () => Promise<number>;
  /** Called when the agent is idle after writing files. */
  readonly collectGarbage: () => void;
}

export type AgentActor = ActorRefFrom<typeof agentMachine>;

interface ById {
  readonly id: number;
}

interface ByReload {
  readonly id: number | undefined;
}

/** Creates the actor without starting it. */
export function wireAgent(deps: AgentDeps): AgentActor {
  const { store, handler, starts } = deps;
  const apply = agentApplyMachine.provide({
    actors: {
      stage: fromPromise(({ input }: { input: ById }) => handler.stage(input.id)),
      write: fromPromise(({ input }: { input: ById }) => handler.write(input.id)),
      operate: fromPromise(({ input }: { input: ById }) => handler.operate(input.id)),
      commit: fromPromise(({ input }: { input: ById }) => handler.commit(input.id)),
      acceptFilesAndRequireReload: fromPromise(
        async ({ input }: { input: ById }) => (await handler.requireReload(input.id)) && deps.reloadIntervalMs() > 0,
      ),
    },
    actions: {
      respondWithError: (_, { id, error }) => handler.fail(id, error),
      reportReloadCause: (_, { id, error }) => {
        deps.onFailure("apply", error);
        handler.recordFailure(id, error);
      },
    },
  });
  const reload = agentReloadMachine.provide({
    actors: {
      writeFilesKeepingPrevious: fromPromise(({ input }: { input: ByReload }) => {
        deps.startInterval();
        return handler.takeForReload(input.id);
      }),
      load: fromPromise(async ({ input }: { input: ByReload }) => {
        const ok = await handler.load(input.id);
        store.note({ what: "reload", result: ok ? "loaded" : "refused" });
        if (ok) deps.onReloaded();
        return ok;
      }),
      adopt: fromPromise(() => handler.adopt()),
      restore: fromPromise(async ({ input }: { input: ByReload }) => {
        // The master re-executes itself even for a rejected reload. That ends a runtime API connection that goes
        // through the master socket, so reconnect.
        if (store.session?.isRelayed === true) {
          await store.attach().catch((error: unknown) => deps.onFailure("attach", error));
        }
        store.note({ what: "rollback" });
        return handler.restore(input.id);
      }),
      answer: fromPromise(({ input }) => {
        if (input.end === "lost") store.note({ what: "reload", result: "lost" });
        return handler.endReload(input.id, input.end);
      }),
    },
    actions: { respondWithError: (_, { id, error }) => handler.fail(id, error) },
  });
  const removals = agentRemovalsMachine.provide({
    actors: {
      remove: fromPromise(({ signal }) => removePending(store, signal)),
    },
  });
  const machine = agentMachine.provide({
    delays: {
      reloadInterval: deps.reloadIntervalMs,
      // A checkpoint takes time for each file, changed or not, and delays the applies that arrive meanwhile.
      foldDelay: () => Math.min(2_000, Math.max(200, store.model.files.size)),
    },
    actors: {
      recover: fromPromise(async () => {
        await store.recover();
      }),
      attach: fromPromise(async () => {
        await store.attach();
      }),
      reconcile: fromPromise(() => reconcile(store)),
      apply,
      acceptApplyAndPostponeReload: fromPromise(({ input }: { input: ById }) => handler.schedule(input.id)),
      reload,
      verifyWorkerAndWriteFiles: fromPromise(async ({ signal }): Promise<CheckpointResult> => {
        // Detect a reload from outside the agent before writing the files to disk. Writing them empties the journal,
        // whose operations the new worker may lack. The check is not made right after the operations, because it would
        // then compete for HAProxy with clients that wait for the change.
        await store.checkWorker();
        if (signal.aborted) return "whole";
        // Verify the effect of the runtime operations so far. Those of an apply in progress are verified next time.
        const isOther = await readBack(store).catch((error: unknown) => {
          deps.onFailure("readBack", error);
          return false;
        });
        await store.checkpoint();
        if (isOther) return "diverged";
        if (store.dirty) return "more";
        return isReloadWanted(store.model) ? "reloadPending" : "whole";
      }),
      writeFilesForHAProxyStart: fromPromise(({ input }: { input: ById }) => starts.serve(input.id)),
      removals,
      computeReloadDelayForOldWorkers: fromPromise(() => deps.weigh()),
    },
    guards: { isHAProxyUnreachable: (_, { end }) => end === "lost" || store.session?.closed !== false },
    actions: {
      rejectAsBusy: (_, { id }) => handler.reject([id], "too many updates are waiting"),
      rejectAsUnavailable: (_, { ids }) => handler.reject(ids, "HAProxy is not running"),
      respondWithError: (_, { id, error }) => {
        handler.fail(id, error);
        if (id !== undefined) starts.fail(id, error);
      },
      logOldWorkerDisconnected: () => deps.onHandover(),
      freeMemoryOfRecentApplies: () => deps.collectGarbage(),
      startInterval: () => deps.startInterval(),
      markReady: () => deps.onReady(),
      logFailure: (_, { what, error }) => deps.onFailure(what, error),
    },
  });
  return createActor(machine, {
    input: { reloadIntervalMs: deps.reloadIntervalMs(), maxWaiting: 8, reloadAttempts: 500 },
  });
}
