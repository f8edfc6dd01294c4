/**
 * Keeps one bad object from blocking the others: searches for it after a failure, and retries quarantined objects after
 * changes. A sweep retries all quarantined objects, not only those that changed.
 *
 * Runs as long as the process.
 * Reads: RENDER.FAILED, GRAPH.FAILED, PLAN.REJECTED, POD.FAILED, PLAN.RENDERED, GRAPH.WARMED, RESOURCES.CHANGED,
 * HTTP.CHANGED, ITERATION.ACCEPTED.
 * Emits: PLAN.ABANDONED (no valid plan will follow soon, so pods must revert the rejected one), ISOLATION.FAILED (no
 * object is to blame).
 * Its actors publish QUARANTINE.CHANGED.
 *
 * An object is quarantined while its newest revision is kept out of renders. A search cancels a running retry. After a
 * retry, the next one waits for a multiple of its duration, so a bad object cannot take a whole CPU. Sweeps are needed
 * because an object can conflict with one that its templates never read. They run only after a change, so an idle
 * cluster causes no `haproxy -c`.
 */
import { assign, emit, enqueueActions, fromPromise, setup } from "xstate";
import type { BusEventOf, IsolatorEmitted, PodFailure } from "./events.ts";
import { notProvided } from "../actors.ts";

export const isolatorReads = [
  "RENDER.FAILED",
  "GRAPH.FAILED",
  "PLAN.REJECTED",
  "POD.FAILED",
  "PLAN.RENDERED",
  "GRAPH.WARMED",
  "RESOURCES.CHANGED",
  "HTTP.CHANGED",
  "ITERATION.ACCEPTED",
] as const;

export interface IsolationReport {
  /** False if the render or its validation still fails and no object could be identified as the cause. */
  readonly isValid: boolean;
  readonly tookMs: number;
}

export interface IsolatorInput {
  readonly hasRejections: () => boolean;
  readonly plansToRevert: () => readonly string[];
}

interface IsolatorContext extends IsolatorInput {
  readonly isSearchRequested: boolean;
  readonly isRetryRequested: boolean;
  readonly isSweepRequested: boolean;
  readonly tookMs: number;
}

const noteDuration = {
  type: "storeDuration",
  params: ({ event }: { event: { output: IsolationReport } }) => event.output,
} as const;
const logError = {
  type: "logError",
  params: ({ event }: { event: { error: unknown } }) => ({ error: event.error }),
} as const;

export const isolatorMachine = setup({
  types: {
    context: {} as IsolatorContext,
    events: {} as BusEventOf<(typeof isolatorReads)[number]>,
    input: {} as IsolatorInput,
    emitted: {} as IsolatorEmitted,
  },
  actors: {
    isolate: fromPromise<IsolationReport, undefined>(notProvided),
    retry: fromPromise<IsolationReport, { all: boolean }>(notProvided),
  },
  actions: {
    requestSearch: assign({ isSearchRequested: true }),
    requestRetry: assign({ isRetryRequested: true }),
    requestSweep: assign({ isSweepRequested: true }),
    clearSearchRequest: assign({ isSearchRequested: false }),
    clearRetryRequest: assign({ isRetryRequested: false }),
    clearSweepAndRetryRequests: assign({ isSweepRequested: false, isRetryRequested: false }),
    requestRevertOfRejectedPlans: enqueueActions(({ context, enqueue }) => {
      for (const planId of context.plansToRevert()) enqueue.emit({ type: "PLAN.ABANDONED", planId });
    }),
    announceFailure: emit({ type: "ISOLATION.FAILED" }),
    storeDuration: assign((_, { tookMs }: IsolationReport) => ({ tookMs })),
    logError: (_args, _params: { error: unknown }) => {},
  },
  guards: {
    isSearchRequested: ({ context }) => context.isSearchRequested,
    isRetryRequested: ({ context }) => context.isRetryRequested,
    isSweepRequested: ({ context }) => context.isSweepRequested,
    hasQuarantinedObjects: ({ context }) => context.hasRejections(),
    doesRenderPassAfterIsolation: (_, report: IsolationReport) => report.isValid,
    didHAProxyRejectConfig: (_, { cause }: PodFailure) => cause === "configRejected",
  },
  delays: {
    rest: ({ context }) => Math.min(10_000, Math.max(100, 3 * context.tookMs)),
    sweep: ({ context }) => Math.max(15_000, 20 * context.tookMs),
    backoff: ({ context }) => Math.min(30_000, Math.max(2_000, 3 * context.tookMs)),
    revertDeadline: 60_000,
  },
}).createMachine({
  id: "isolator",
  context: ({ input }) => ({
    ...input,
    isSearchRequested: false,
    isRetryRequested: false,
    isSweepRequested: false,
    tookMs: 0,
  }),
  type: "parallel",
  on: {
    "RENDER.FAILED": { actions: "requestSearch" },
    "GRAPH.FAILED": { actions: "requestSearch" },
    "PLAN.REJECTED": { actions: "requestSearch" },
    // A pod's reload can reject a plan long before the controller's next `haproxy -c` does.
    "POD.FAILED": { guard: { type: "didHAProxyRejectConfig", params: ({ event }) => event }, actions: "requestSearch" },
    "PLAN.RENDERED": { guard: "hasQuarantinedObjects", actions: "requestRetry" },
    "GRAPH.WARMED": { guard: "hasQuarantinedObjects", actions: "requestRetry" },
    // Retry even if nothing is quarantined yet, because a running search may be about to quarantine an object for lack
    // of this fetched content.
    "HTTP.CHANGED": { actions: "requestSweep" },
    "ITERATION.ACCEPTED": { guard: "hasQuarantinedObjects", actions: "requestSweep" },
  },
  states: {
    work: {
      initial: "background",
      states: {
        background: {
          always: { guard: "isSearchRequested", target: "searching" },
          initial: "idle",
          states: {
            idle: {
              always: [
                { guard: "isSweepRequested", target: "sweeping" },
                { guard: "isRetryRequested", target: "retrying" },
              ],
            },
            retrying: {
              entry: "clearRetryRequest",
              invoke: {
                id: "retry",
                src: "retry",
                input: { all: false },
                onDone: { target: "resting", actions: noteDuration },
                onError: { target: "#isolator.work.backingOff", actions: [logError, "requestRetry"] },
              },
            },
            sweeping: {
              entry: "clearSweepAndRetryRequests",
              invoke: {
                id: "sweep",
                src: "retry",
                input: { all: true },
                onDone: { target: "resting", actions: noteDuration },
                onError: { target: "#isolator.work.backingOff", actions: [logError, "requestSweep"] },
              },
            },
            resting: { after: { rest: "idle" } },
          },
        },
        searching: {
          entry: "clearSearchRequest",
          after: { revertDeadline: { actions: "requestRevertOfRejectedPlans" } },
          invoke: {
            id: "isolate",
            src: "isolate",
            onDone: [
              {
                guard: { type: "doesRenderPassAfterIsolation", params: ({ event }) => event.output },
                target: "background",
                actions: "requestRetry",
              },
              { target: "backingOff", actions: [noteDuration, "requestRevertOfRejectedPlans", "announceFailure"] },
            ],
            onError: { target: "backingOff", actions: [logError, "requestRevertOfRejectedPlans", "requestSearch"] },
          },
        },
        backingOff: { after: { backoff: "background" } },
      },
    },
    inputs: {
      initial: "unchanged",
      states: {
        unchanged: { on: { "RESOURCES.CHANGED": "changed" } },
        changed: { after: { sweep: { target: "unchanged", actions: "requestSweep" } } },
      },
    },
  },
});
