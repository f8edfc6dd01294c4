/**
 * Writes the conditions of the HAProxyTemplateConfig when they are out of date. Changes during a write are
 * merged into the next write.
 *
 * Runs during a leadership term.
 * Reads: every event that may change a condition (`statusWriterReads`).
 * Emits: STATUS.WRITTEN, STATUS.FAILED.
 */
import { assign, emit, enqueueActions, fromPromise, setup } from "xstate";
import type { BusEventOf, StatusWriterEmitted } from "../events.ts";
import { notProvided } from "../../actors.ts";

export const statusWriterReads = [
  "CONFIG.LOADED",
  "CONFIG.HELD",
  "CONFIG.INVALID",
  "ITERATION.ACCEPTED",
  "ITERATION.REJECTED",
  "PLAN.RENDERED",
  "RENDER.FAILED",
  "ISOLATION.FAILED",
  "PLAN.PASSED",
  "PLAN.REJECTED",
  "PLAN.RELEASED",
  "RENDER.DEFERRED",
  "DEPLOYMENT.COMPLETED",
  "ROLLOUT.CHANGED",
  "POD.FAILED",
  "PODS.CHANGED",
  "PODS.LISTED",
] as const;

export interface StatusWriterInput {
  /** Whether the wanted condition differs from the one that the live object carries. */
  readonly differs: () => boolean;
  readonly backoffMs: (attempt: number) => number;
}

export const statusWriterMachine = setup({
  types: {
    context: {} as StatusWriterInput & { readonly attempt: number },
    events: {} as BusEventOf<(typeof statusWriterReads)[number]>,
    input: {} as StatusWriterInput,
    emitted: {} as StatusWriterEmitted,
  },
  actors: {
    write: fromPromise<void>(notProvided),
  },
  actions: {
    announceWritten: emit({ type: "STATUS.WRITTEN" }),
    announceFailed: emit((_, params: { message: string }) => ({ type: "STATUS.FAILED", message: params.message })),
    /** A failed write needs no retry if only its response was lost, or if the condition has changed back. */
    resolveFailureIfAny: enqueueActions(({ context, enqueue }) => {
      if (context.attempt === 0) return;
      enqueue.assign({ attempt: 0 });
      enqueue.emit({ type: "STATUS.WRITTEN" });
    }),
    resetAttempts: assign({ attempt: 0 }),
    countAttempt: assign(({ context }) => ({ attempt: context.attempt + 1 })),
  },
  guards: { isAnyConditionOutdated: ({ context }) => context.differs() },
  delays: { backoff: ({ context }) => context.backoffMs(context.attempt) },
}).createMachine({
  id: "statusWriter",
  context: ({ input }) => ({ ...input, attempt: 0 }),
  initial: "looking",
  states: {
    looking: {
      always: [
        { guard: "isAnyConditionOutdated", target: "writing" },
        { target: "idle", actions: "resolveFailureIfAny" },
      ],
    },
    idle: {
      on: {
        "CONFIG.LOADED": "looking",
        "CONFIG.HELD": "looking",
        "CONFIG.INVALID": "looking",
        "ITERATION.ACCEPTED": "looking",
        "ITERATION.REJECTED": "looking",
        "PLAN.RENDERED": "looking",
        "RENDER.FAILED": "looking",
        "ISOLATION.FAILED": "looking",
        "PLAN.PASSED": "looking",
        "PLAN.REJECTED": "looking",
        "PLAN.RELEASED": "looking",
        "RENDER.DEFERRED": "looking",
        "DEPLOYMENT.COMPLETED": "looking",
        "ROLLOUT.CHANGED": "looking",
        "POD.FAILED": "looking",
        "PODS.CHANGED": "looking",
        "PODS.LISTED": "looking",
      },
    },
    writing: {
      invoke: {
        id: "write",
        src: "write",
        onDone: { target: "looking", actions: ["resetAttempts", "announceWritten"] },
        onError: {
          target: "backingOff",
          actions: { type: "announceFailed", params: ({ event }) => ({ message: String(event.error) }) },
        },
      },
    },
    backingOff: { entry: "countAttempt", after: { backoff: "looking" } },
  },
});
