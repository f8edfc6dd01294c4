/**
 * The agent's root machine. It owns the files and runtime sockets of one HAProxy pod. It recovers from a crash,
 * connects to the worker and brings it up to date, then runs one apply at a time. Files are written later, at
 * checkpoints (`fold`), and reloads are rate limited.
 *
 * Reads: APPLY.REQUESTED and START.REQUESTED (the HTTP server and the local socket), WORKER.LOST (the connection ended),
 * REMOVALS.QUEUED (an apply left servers or backends to remove).
 * Emits: nothing; requests are answered by its actions and actors.
 */
import { assign, fromPromise, raise, sendTo, setup, stateIn } from "xstate";
import { agentApplyMachine } from "./agentApply.ts";
import { agentReloadMachine } from "./agentReload.ts";
import { agentRemovalsMachine } from "./agentRemovals.ts";

export type AgentEvent =
  | { readonly type: "APPLY.REQUESTED"; readonly id: number }
  /** The start wrapper of HAProxy wants the files to be whole. */
  | { readonly type: "START.REQUESTED"; readonly id: number }
  | { readonly type: "WORKER.LOST" }
  | { readonly type: "REMOVALS.QUEUED" }
  | { readonly type: "FILES.CHANGED" }
  | { readonly type: "RELOAD.STARTED" }
  | { readonly type: "RELOAD.WANTED" }
  | { readonly type: "RELOAD.OWED" };

/**
 * `more` came meanwhile; `diverged`: the worker is not what its operations were to make of it, and a reload is owed; `owed`: one
 * is owed, for whatever reason.
 */
export type FoldEnd = "whole" | "more" | "diverged" | "owed";

export interface AgentInput {
  /** Least time between two reloads, in milliseconds; 0 = none. Old workers stretch it. */
  readonly reloadIntervalMs: number;
  /** More waiting applies than this are refused: there is one leader, and it sends one at a time. */
  readonly maxWaiting: number;
  /** Tries of a reload, 20 ms apart, before HAProxy counts as lost. */
  readonly reloadAttempts: number;
}

interface AgentContext extends AgentInput {
  /** Waiting requests, oldest first. */
  readonly applies: readonly number[];
  readonly starts: readonly number[];
  readonly current: number | undefined;
  /** What old workers add to the interval, until they are looked at again, in milliseconds. */
  readonly restMs: number;
}

interface ById {
  readonly id: number;
}

const missing = <O, I>() => fromPromise<O, I>(() => Promise.reject(new Error("this actor is provided by the wiring")));

export const agentMachine = setup({
  types: {
    context: {} as AgentContext,
    events: {} as AgentEvent,
    input: {} as AgentInput,
  },
  actors: {
    recover: missing<void, undefined>(),
    attach: missing<void, undefined>(),
    /** Redoes what the worker may lack; true when only a reload makes it what the files say. */
    reconcile: missing<boolean, undefined>(),
    apply: agentApplyMachine,
    /** Takes the set without loading it; in-place operations run. Answers the request. */
    schedule: missing<void, ById>(),
    reload: agentReloadMachine,
    /** Reads back what operations have changed, then makes the files whole. */
    fold: missing<FoldEnd, undefined>(),
    /** Folds, falls back to last good if asked, answers the wrapper. */
    prepareStart: missing<void, ById>(),
    removals: agentRemovalsMachine,
    /** Looks at the workers that former reloads left; how long the next one has to wait for them still, in milliseconds. */
    weigh: missing<number, undefined>(),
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
    /** 503 to the sender of the event. */
    rejectAsBusy: (_args, _params: ById) => {},
    /** 503 to all who wait for an apply: HAProxy is not there. */
    rejectAsUnavailable: (_args, _params: { readonly ids: readonly number[] }) => {},
    /** 500 to one. */
    respondWithError: (_args, _params: { readonly id: number | undefined; readonly error: unknown }) => {},
    /** The old worker's connection ended while the new one is looked for. */
    recordWorkerHandover: () => {},
    /** From the first time on the agent accepts applies. */
    markReady: () => {},
    /** Lets go of what the last applies left in memory, while nobody waits: the next one finds room. */
    releaseMemory: () => {},
    logFailure: (_args, _params: { readonly what: string; readonly error: unknown }) => {},
  },
  guards: {
    isApplyQueueFull: ({ context }) => context.applies.length >= context.maxWaiting,
    hasQueuedApply: ({ context }) => context.applies.length > 0,
    hasQueuedStart: ({ context }) => context.starts.length > 0,
    hasWorkerDiverged: (_args, params: { end: FoldEnd }) => params.end === "diverged",
    hasUnwrittenChanges: (_args, params: { end: FoldEnd }) => params.end === "more",
    isReloadPending: (_args, params: { end: FoldEnd }) => params.end === "owed",
    workerNeedsReload: (_args, params: { value: boolean }) => params.value,
    applyNeedsReload: (_args, params: { next: "done" | "reload" }) => params.next === "reload",
    isWorkerLost: (_args, params: { end: "loaded" | "refused" | "lost" }) => params.end === "lost",
    isReloadAllowedNow: stateIn({ ready: { pacing: "open" } }),
    isReloadDue: stateIn({ ready: { pacing: "due" } }),
    wasReloadRequested: stateIn({ ready: { pacing: { quiet: { wish: "pending" } } } }),
    mustWaitForOldWorkers: (_args, params: { restMs: number }) => params.restMs > 0,
  },
  delays: {
    reloadInterval: ({ context }) => context.reloadIntervalMs,
    // Looked at again meanwhile: an old worker may have ended.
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
            src: "prepareStart",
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
              // Nobody is at it: the files could not be made ready for it at that moment. Else its end says so again.
              on: { "RELOAD.OWED": { actions: raise({ type: "RELOAD.WANTED" }) } },
              always: [
                { guard: "hasQueuedStart", target: "starting" },
                { guard: "isReloadDue", target: "reloading" },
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
              always: [{ guard: "isReloadAllowedNow", target: "reloading" }, { target: "scheduling" }],
            },
            scheduling: {
              entry: raise({ type: "RELOAD.WANTED" }),
              exit: raise({ type: "FILES.CHANGED" }),
              invoke: {
                id: "schedule",
                src: "schedule",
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
              on: { "WORKER.LOST": { actions: "recordWorkerHandover" } },
              invoke: {
                id: "reload",
                src: "reload",
                input: ({ context }) => ({ id: context.current, attempts: context.reloadAttempts }),
                onDone: [
                  {
                    guard: { type: "isWorkerLost", params: ({ event }) => ({ end: event.output.end }) },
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
                src: "prepareStart",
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
              exit: "releaseMemory",
              invoke: {
                id: "fold",
                src: "fold",
                onDone: [
                  {
                    guard: { type: "hasWorkerDiverged", params: ({ event }) => ({ end: event.output }) },
                    target: "dirty",
                    actions: raise({ type: "RELOAD.WANTED" }),
                  },
                  {
                    guard: { type: "hasUnwrittenChanges", params: ({ event }) => ({ end: event.output }) },
                    target: "dirty",
                  },
                  {
                    guard: { type: "isReloadPending", params: ({ event }) => ({ end: event.output }) },
                    target: "clean",
                    actions: raise({ type: "RELOAD.OWED" }),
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
                src: "fold",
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
            open: { on: { "RELOAD.STARTED": "quiet", "RELOAD.WANTED": "due" } },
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
                        src: "weigh",
                        onDone: [
                          {
                            guard: { type: "mustWaitForOldWorkers", params: ({ event }) => ({ restMs: event.output }) },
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
