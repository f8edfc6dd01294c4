/**
 * The agent's root machine. It owns the files and runtime sockets of one HAProxy pod. It recovers from a crash,
 * connects to the worker and brings it up to date, then runs one apply (an update from the controller) at a time.
 * Changes go to a journal first and are written to the files later, at checkpoints (`fold`). Reloads are rate limited.
 *
 * Reads: APPLY.REQUESTED (from the HTTP server), START.REQUESTED (from the local socket), WORKER.LOST (the connection
 * to the worker closed), REMOVALS.QUEUED (an apply left servers or backends to remove).
 * Emits: nothing. Its actions and actors respond to the requests.
 */
import { assign, fromPromise, raise, sendTo, setup, stateIn } from "xstate";
import { agentApplyMachine, type NextStep } from "./agentApply.ts";
import { agentReloadMachine } from "./agentReload.ts";
import { agentRemovalsMachine } from "./agentRemovals.ts";
import { notProvided } from "../actors.ts";

export type AgentEvent =
  | { readonly type: "APPLY.REQUESTED"; readonly id: number }
  /** The command that starts HAProxy needs all journaled changes written to the files first. */
  | { readonly type: "START.REQUESTED"; readonly id: number }
  | { readonly type: "WORKER.LOST" }
  | { readonly type: "REMOVALS.QUEUED" }
  | { readonly type: "FILES.CHANGED" }
  | { readonly type: "RELOAD.STARTED" }
  | { readonly type: "RELOAD.POSTPONED" }
  | { readonly type: "RELOAD.WANTED" }
  | { readonly type: "RELOAD.REQUIRED" };

/**
 * The result of a checkpoint, which writes the journaled changes to the files.
 * `whole`: the files are up to date.
 * `more`: new changes arrived meanwhile.
 * `diverged`: runtime operations did not leave the worker in the expected state, so it needs a reload.
 * `reloadPending`: a reload is pending for any reason.
 */
export type CheckpointResult = "whole" | "more" | "diverged" | "reloadPending";

export interface AgentInput {
  /** Minimum time between two reloads, in milliseconds; 0 for no limit. Running old workers can extend it. */
  readonly reloadIntervalMs: number;
  /** Maximum number of queued applies. It can be small: there is one leader, and it sends one apply at a time. */
  readonly maxWaiting: number;
  /** Maximum number of reload attempts, 20 ms apart, before HAProxy counts as unreachable. */
  readonly reloadAttempts: number;
}

interface AgentContext extends AgentInput {
  /** Ids of the queued requests, oldest first. */
  readonly applies: readonly number[];
  readonly starts: readonly number[];
  readonly current: number | undefined;
  /** Extra delay before the next reload because old workers still run, in milliseconds. */
  readonly restMs: number;
}

interface ById {
  readonly id: number;
}

export const agentMachine = setup({
  types: {
    context: {} as AgentContext,
    events: {} as AgentEvent,
    input: {} as AgentInput,
  },
  actors: {
    recover: fromPromise<void, undefined>(notProvided),
    attach: fromPromise<void, undefined>(notProvided),
    /**
     * Repeats the runtime operations that the worker may have missed. Resolves to true if only a reload can bring it in
     * line with the files.
     */
    reconcile: fromPromise<boolean, undefined>(notProvided),
    apply: agentApplyMachine,
    /** Accepts the new files but postpones their reload. Runs the operations that work without it, and responds. */
    acceptApplyAndPostponeReload: fromPromise<void, ById>(notProvided),
    reload: agentReloadMachine,
    /** Verifies the effect of runtime operations on the worker, then writes the journaled changes to the files. */
    verifyWorkerAndWriteFiles: fromPromise<CheckpointResult, undefined>(notProvided),
    /**
     * Writes the journaled changes, restores the last good files if requested, and responds to the command that starts
     * HAProxy.
     */
    writeFilesForHAProxyStart: fromPromise<void, ById>(notProvided),
    removals: agentRemovalsMachine,
    /**
     * Inspects the old workers of earlier reloads. Resolves to the time that the next reload must still wait, in
     * milliseconds.
     */
    computeReloadDelayForOldWorkers: fromPromise<number, undefined>(notProvided),
  },
  actions: {
    enqueueApply: assign({
      applies: ({ context, event }) =>
        event.type === "APPLY.REQUESTED" ? [...context.applies, event.id] : context.applies,
    }),
    enqueueStart: assign({
      starts: ({ context, event }) =>
        event.type === "START.REQUESTED" ? [...context.starts, event.id] : context.starts,
    }),
    dequeueApply: assign(({ context }) => ({ current: context.applies[0], applies: context.applies.slice(1) })),
    dequeueStart: assign(({ context }) => ({ current: context.starts[0], starts: context.starts.slice(1) })),
    forwardToRemovals: sendTo("removals", { type: "REMOVALS.QUEUED" }),
    clearCurrentRequest: assign({ current: undefined }),
    storeExtraReloadDelay: assign({ restMs: (_args, params: { readonly restMs: number }) => params.restMs }),
    clearApplyQueue: assign({ applies: [], current: undefined }),
    /** Responds with 503 to the request that just arrived. */
    rejectAsBusy: (_args, _params: ById) => {},
    /** Responds with 503 to the given applies, because HAProxy is not running. */
    rejectAsUnavailable: (_args, _params: { readonly ids: readonly number[] }) => {},
    /** Responds with 500 to one request. */
    respondWithError: (_args, _params: { readonly id: number | undefined; readonly error: unknown }) => {},
    /** Records that the old worker's connection closed during a reload. */
    logOldWorkerDisconnected: () => {},
    /** Starts the rate limit's interval without a reload. */
    startInterval: () => {},
    /** The agent accepts applies once this has run for the first time. */
    markReady: () => {},
    /** Frees the memory of recent applies while no request is waiting, to make room for the next one. */
    freeMemoryOfRecentApplies: () => {},
    logFailure: (_args, _params: { readonly what: string; readonly error: unknown }) => {},
  },
  guards: {
    isApplyQueueFull: ({ context }) => context.applies.length >= context.maxWaiting,
    hasQueuedApply: ({ context }) => context.applies.length > 0,
    hasQueuedStart: ({ context }) => context.starts.length > 0,
    doesWorkerDifferFromAppliedPlan: (_args, params: { end: CheckpointResult }) => params.end === "diverged",
    hasUnwrittenChanges: (_args, params: { end: CheckpointResult }) => params.end === "more",
    doWrittenFilesStillNeedReload: (_args, params: { end: CheckpointResult }) => params.end === "reloadPending",
    workerNeedsReload: (_args, params: { value: boolean }) => params.value,
    applyNeedsReload: (_args, params: { next: NextStep }) => params.next === "reload",
    mustReloadWaitForRepeat: (_args, params: { next: NextStep }) => params.next === "postpone",
    isHAProxyUnreachable: (_args, params: { end: "loaded" | "refused" | "lost" }) => params.end === "lost",
    isReloadAllowedAndNoneDue: stateIn({ ready: { pacing: "open" } }),
    isReloadRequestedAndIntervalOver: stateIn({ ready: { pacing: "due" } }),
    wasReloadRequested: stateIn({ ready: { pacing: { quiet: { wish: "pending" } } } }),
    mustReloadWaitForOldWorkers: (_args, params: { restMs: number }) => params.restMs > 0,
  },
  delays: {
    reloadInterval: ({ context }) => context.reloadIntervalMs,
    // Check again after at most 5 s, because an old worker may have exited.
    oldWorkerRecheck: ({ context }) => Math.min(context.restMs, 5_000),
    attachRetry: 100,
    recoverRetry: 1_000,
    foldDelay: 200,
    foldRetry: 2_000,
  },
}).createMachine({
  id: "agent",
  description: "Owns the files and the runtime sockets of one HAProxy; decides nothing about their content.",
  context: ({ input }) => ({ ...input, applies: [], starts: [], current: undefined, restMs: 0 }),
  initial: "recovering",
  on: {
    "APPLY.REQUESTED": [
      { guard: "isApplyQueueFull", actions: { type: "rejectAsBusy", params: ({ event }) => ({ id: event.id }) } },
      { actions: "enqueueApply" },
    ],
    "START.REQUESTED": { actions: "enqueueStart" },
  },
  states: {
    recovering: {
      invoke: {
        id: "recover",
        src: "recover",
        onDone: "detached",
        onError: {
          target: "broken",
          actions: { type: "logFailure", params: ({ event }) => ({ what: "recover", error: event.error }) },
        },
      },
    },
    broken: {
      description: "The tree cannot be read or written.",
      after: { recoverRetry: "recovering" },
    },
    detached: {
      description: "HAProxy is not running or its worker is unknown. The journal is checkpointed only for a start.",
      entry: [{ type: "rejectAsUnavailable", params: ({ context }) => ({ ids: waiting(context) }) }, "clearApplyQueue"],
      initial: "choosing",
      on: {
        "APPLY.REQUESTED": { actions: { type: "rejectAsUnavailable", params: ({ event }) => ({ ids: [event.id] }) } },
      },
      states: {
        choosing: { always: [{ guard: "hasQueuedStart", target: "starting" }, { target: "attaching" }] },
        attaching: {
          on: { "START.REQUESTED": { target: "choosing", actions: "enqueueStart" } },
          invoke: {
            id: "attach",
            src: "attach",
            onDone: "#agent.reconciling",
            onError: "pausing",
          },
        },
        pausing: {
          on: { "START.REQUESTED": { target: "choosing", actions: "enqueueStart" } },
          after: { attachRetry: "choosing" },
        },
        starting: {
          entry: "dequeueStart",
          invoke: {
            id: "prepareStart",
            src: "writeFilesForHAProxyStart",
            input: ({ context }) => ({ id: context.current ?? 0 }),
            onDone: { target: "pausing", actions: "clearCurrentRequest" },
            onError: {
              target: "pausing",
              actions: [
                {
                  type: "respondWithError",
                  params: ({ context, event }) => ({ id: context.current, error: event.error }),
                },
                "clearCurrentRequest",
              ],
            },
          },
        },
      },
    },
    reconciling: {
      on: { "WORKER.LOST": "detached" },
      invoke: {
        id: "reconcile",
        src: "reconcile",
        onDone: [
          {
            guard: { type: "workerNeedsReload", params: ({ event }) => ({ value: event.output }) },
            target: "ready",
            actions: raise({ type: "RELOAD.WANTED" }),
          },
          { target: "ready" },
        ],
        onError: {
          target: "detached",
          actions: { type: "logFailure", params: ({ event }) => ({ what: "reconcile", error: event.error }) },
        },
      },
    },
    ready: {
      entry: "markReady",
      type: "parallel",
      invoke: {
        id: "removals",
        src: "removals",
        onError: { actions: { type: "logFailure", params: ({ event }) => ({ what: "removals", error: event.error }) } },
      },
      on: { "WORKER.LOST": "detached", "REMOVALS.QUEUED": { actions: "forwardToRemovals" } },
      states: {
        work: {
          initial: "idle",
          states: {
            idle: {
              entry: "clearCurrentRequest",
              // A reload is pending but none is running, because its files could not be prepared earlier. Other states
              // can ignore this event, because they end by writing the files, which raises it again.
              on: { "RELOAD.REQUIRED": { actions: raise({ type: "RELOAD.WANTED" }) } },
              always: [
                { guard: "hasQueuedStart", target: "starting" },
                { guard: "isReloadRequestedAndIntervalOver", target: "reloading" },
                { guard: "hasQueuedApply", target: "applying" },
              ],
            },
            applying: {
              entry: "dequeueApply",
              invoke: {
                id: "apply",
                src: "apply",
                input: ({ context }) => ({ id: context.current ?? 0 }),
                onDone: [
                  {
                    guard: { type: "applyNeedsReload", params: ({ event }) => ({ next: event.output.next }) },
                    target: "deciding",
                  },
                  {
                    guard: { type: "mustReloadWaitForRepeat", params: ({ event }) => ({ next: event.output.next }) },
                    target: "scheduling",
                    actions: raise({ type: "RELOAD.POSTPONED" }),
                  },
                  { target: "idle", actions: raise({ type: "FILES.CHANGED" }) },
                ],
                onError: {
                  target: "idle",
                  actions: [
                    {
                      type: "respondWithError",
                      params: ({ context, event }) => ({ id: context.current, error: event.error }),
                    },
                  ],
                },
              },
            },
            deciding: {
              always: [{ guard: "isReloadAllowedAndNoneDue", target: "reloading" }, { target: "scheduling" }],
            },
            scheduling: {
              entry: raise({ type: "RELOAD.WANTED" }),
              exit: raise({ type: "FILES.CHANGED" }),
              invoke: {
                id: "schedule",
                src: "acceptApplyAndPostponeReload",
                input: ({ context }) => ({ id: context.current ?? 0 }),
                onDone: "idle",
                onError: {
                  target: "idle",
                  actions: {
                    type: "respondWithError",
                    params: ({ context, event }) => ({ id: context.current, error: event.error }),
                  },
                },
              },
            },
            reloading: {
              entry: raise({ type: "RELOAD.STARTED" }),
              exit: raise({ type: "FILES.CHANGED" }),
              // The reload itself ends the connection to the old worker.
              on: { "WORKER.LOST": { actions: "logOldWorkerDisconnected" } },
              invoke: {
                id: "reload",
                src: "reload",
                input: ({ context }) => ({ id: context.current, attempts: context.reloadAttempts }),
                onDone: [
                  {
                    guard: { type: "isHAProxyUnreachable", params: ({ event }) => ({ end: event.output.end }) },
                    target: "#agent.detached",
                  },
                  { target: "idle" },
                ],
                onError: {
                  target: "#agent.detached",
                  actions: { type: "logFailure", params: ({ event }) => ({ what: "reload", error: event.error }) },
                },
              },
            },
            starting: {
              entry: "dequeueStart",
              invoke: {
                id: "prepareStart",
                src: "writeFilesForHAProxyStart",
                input: ({ context }) => ({ id: context.current ?? 0 }),
                onDone: "idle",
                onError: {
                  target: "idle",
                  actions: {
                    type: "respondWithError",
                    params: ({ context, event }) => ({ id: context.current, error: event.error }),
                  },
                },
              },
            },
          },
        },
        files: {
          initial: "clean",
          states: {
            clean: { on: { "FILES.CHANGED": "dirty" } },
            dirty: { after: { foldDelay: "folding" } },
            folding: {
              description: "Runtime changes are verified first; a reload repairs any difference.",
              exit: "freeMemoryOfRecentApplies",
              invoke: {
                id: "fold",
                src: "verifyWorkerAndWriteFiles",
                onDone: [
                  {
                    guard: { type: "doesWorkerDifferFromAppliedPlan", params: ({ event }) => ({ end: event.output }) },
                    target: "dirty",
                    actions: raise({ type: "RELOAD.WANTED" }),
                  },
                  {
                    guard: { type: "hasUnwrittenChanges", params: ({ event }) => ({ end: event.output }) },
                    target: "dirty",
                  },
                  {
                    guard: { type: "doWrittenFilesStillNeedReload", params: ({ event }) => ({ end: event.output }) },
                    target: "clean",
                    actions: raise({ type: "RELOAD.REQUIRED" }),
                  },
                  { target: "clean" },
                ],
                onError: {
                  target: "unfoldable",
                  actions: { type: "logFailure", params: ({ event }) => ({ what: "fold", error: event.error }) },
                },
              },
            },
            unfoldable: {
              description: "The file system is full or read-only. The journal keeps the unwritten changes.",
              after: { foldRetry: "refolding" },
            },
            refolding: {
              description: "Retries the write. A reload may still be pending.",
              invoke: {
                id: "fold",
                src: "verifyWorkerAndWriteFiles",
                onDone: [
                  {
                    guard: { type: "hasUnwrittenChanges", params: ({ event }) => ({ end: event.output }) },
                    target: "dirty",
                    actions: raise({ type: "RELOAD.WANTED" }),
                  },
                  { target: "clean", actions: raise({ type: "RELOAD.WANTED" }) },
                ],
                onError: {
                  target: "unfoldable",
                  actions: { type: "logFailure", params: ({ event }) => ({ what: "fold", error: event.error }) },
                },
              },
            },
          },
        },
        pacing: {
          description: "The first reload is immediate. Later ones are rate limited, and the newest file set wins.",
          initial: "open",
          states: {
            open: {
              on: {
                "RELOAD.STARTED": "quiet",
                "RELOAD.POSTPONED": { target: "quiet", actions: "startInterval" },
                "RELOAD.WANTED": "due",
              },
            },
            quiet: {
              description: "The interval starts at the last reload.",
              type: "parallel",
              states: {
                wish: {
                  initial: "content",
                  states: { content: { on: { "RELOAD.WANTED": "pending" } }, pending: {} },
                },
                wait: {
                  initial: "least",
                  states: {
                    least: { after: { reloadInterval: "weighing" } },
                    weighing: {
                      invoke: {
                        id: "weigh",
                        src: "computeReloadDelayForOldWorkers",
                        onDone: [
                          {
                            guard: {
                              type: "mustReloadWaitForOldWorkers",
                              params: ({ event }) => ({ restMs: event.output }),
                            },
                            target: "stretched",
                            actions: {
                              type: "storeExtraReloadDelay",
                              params: ({ event }) => ({ restMs: event.output }),
                            },
                          },
                          { guard: "wasReloadRequested", target: "#agent.ready.pacing.due" },
                          { target: "#agent.ready.pacing.open" },
                        ],
                        onError: [
                          { guard: "wasReloadRequested", target: "#agent.ready.pacing.due" },
                          { target: "#agent.ready.pacing.open" },
                        ],
                      },
                    },
                    stretched: {
                      description: "Old workers could exhaust the pod's memory.",
                      after: { oldWorkerRecheck: "weighing" },
                    },
                  },
                },
              },
            },
            due: { on: { "RELOAD.STARTED": "quiet" } },
          },
        },
      },
    },
  },
});

function waiting(context: AgentContext): readonly number[] {
  return context.current === undefined ? context.applies : [context.current, ...context.applies];
}
