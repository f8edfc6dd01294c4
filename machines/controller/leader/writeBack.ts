/**
 * Processes a queue of writes to the cluster. Runs as `statusPatcher`, `resourceApplier` and `endpointUpdater`.
 *
 * Runs during a leadership term.
 * Reads: the outcomes of renders and deployments (writeBackReads); WORK.QUEUED from its own watches. Emits: nothing.
 *
 * Nothing waits for this component, so slow writes never delay a deployment. A failed write returns to the queue with a
 * delay. Stopping cancels the writes in flight and removes nothing from the cluster.
 */
import { fromCallback, fromPromise, setup } from "xstate";
import type { BusEventOf } from "../events.ts";

export const writeBackReads = [
  "PLAN.RENDERED",
  "RENDER.FAILED",
  "PLAN.PASSED",
  "PLAN.REJECTED",
  "DEPLOYMENT.COMPLETED",
  "POD.APPLIED",
  "POD.FAILED",
  "PODS.LISTED",
  "ROLLOUT.CHANGED",
] as const;

export type WriteBackEvent = BusEventOf<(typeof writeBackReads)[number]> | { readonly type: "WORK.QUEUED" };

export interface WriteBackInput {
  /** Queues the objects whose desired state has changed. */
  readonly refresh: () => void;
  /** Starts the watches; returns the function that stops them. */
  readonly watch: (onQueued: () => void) => () => void;
  /** Time until the next write is due; Infinity for an empty queue. */
  readonly dueInMs: () => number;
  /** Resolves when no write is due or in flight. */
  readonly drain: (signal: AbortSignal) => Promise<void>;
}

export const writeBackMachine = setup({
  types: { context: {} as WriteBackInput, events: {} as WriteBackEvent, input: {} as WriteBackInput },
  actors: {
    watches: fromCallback<{ type: "unused" }, WriteBackInput>(({ input, sendBack }) =>
      input.watch(() => sendBack({ type: "WORK.QUEUED" })),
    ),
    write: fromPromise<void, WriteBackInput>(({ input, signal }) => input.drain(signal)),
  },
  actions: {
    queueChangedObjects: ({ context }) => context.refresh(),
    reportFailure: (_args, _params: { message: string }) => {},
  },
  guards: {
    isWriteDue: ({ context }) => context.dueInMs() === 0,
    isQueueEmpty: ({ context }) => context.dueInMs() === Infinity,
  },
  delays: { nextDue: ({ context }) => context.dueInMs(), restart: 1_000 },
}).createMachine({
  id: "writeBack",
  context: ({ input }) => input,
  initial: "running",
  states: {
    running: {
      entry: "queueChangedObjects",
      invoke: {
        id: "watches",
        src: "watches",
        input: ({ context }) => context,
        onError: {
          target: "failed",
          actions: { type: "reportFailure", params: ({ event }) => ({ message: String(event.error) }) },
        },
      },
      on: {
        "PLAN.RENDERED": { actions: "queueChangedObjects" },
        "RENDER.FAILED": { actions: "queueChangedObjects" },
        "PLAN.PASSED": { actions: "queueChangedObjects" },
        "PLAN.REJECTED": { actions: "queueChangedObjects" },
        "DEPLOYMENT.COMPLETED": { actions: "queueChangedObjects" },
        "POD.APPLIED": { actions: "queueChangedObjects" },
        "POD.FAILED": { actions: "queueChangedObjects" },
        "PODS.LISTED": { actions: "queueChangedObjects" },
        "ROLLOUT.CHANGED": { actions: "queueChangedObjects" },
      },
      initial: "writing",
      states: {
        writing: {
          invoke: {
            id: "write",
            src: "write",
            input: ({ context }) => context,
            onDone: "deciding",
            onError: {
              target: "#writeBack.failed",
              actions: { type: "reportFailure", params: ({ event }) => ({ message: String(event.error) }) },
            },
          },
        },
        deciding: {
          always: [
            { guard: "isWriteDue", target: "writing" },
            { guard: "isQueueEmpty", target: "idle" },
            { target: "waiting" },
          ],
        },
        idle: { on: { "WORK.QUEUED": "deciding" } },
        waiting: { on: { "WORK.QUEUED": "deciding" }, after: { nextDue: "writing" } },
      },
    },
    failed: { after: { restart: "running" } },
  },
});
