/**
 * Writes queued Kubernetes Events in batches, and repeats active warnings, because the API server deletes Events after
 * an hour.
 *
 * Runs during a leadership term.
 * Reads: EVENTS.QUEUED from its queue. Emits: EVENTS.RECORDED, EVENTS.FAILED.
 */
import { assign, emit, fromCallback, fromPromise, setup } from "xstate";
import type { EventRecorderEmitted } from "../events.ts";
import { notProvided } from "../../actors.ts";

export interface Batch {
  /** Number of Events written. */
  readonly count: number;
  /** More Events are waiting. */
  readonly isFull: boolean;
}

export interface EventRecorderInput {
  readonly hasWork: () => boolean;
  readonly backoffMs: (attempt: number) => number;
}

export const eventRecorderMachine = setup({
  types: {
    context: {} as EventRecorderInput & { readonly attempt: number },
    events: {} as { readonly type: "EVENTS.QUEUED" },
    input: {} as EventRecorderInput,
    emitted: {} as EventRecorderEmitted,
  },
  actors: {
    /** Sends EVENTS.QUEUED when the empty queue gets work. */
    queue: fromCallback<{ type: "unused" }, undefined>(() => {}),
    record: fromPromise<Batch>(notProvided),
  },
  actions: {
    announceRecorded: emit((_, params: { count: number }) => ({ type: "EVENTS.RECORDED", count: params.count })),
    announceFailed: emit((_, params: { message: string }) => ({ type: "EVENTS.FAILED", message: params.message })),
    resetAttempts: assign({ attempt: 0 }),
    countAttempt: assign(({ context }) => ({ attempt: context.attempt + 1 })),
    requeueActiveWarnings: () => {},
  },
  guards: { hasQueuedEvents: ({ context }) => context.hasWork(), isBatchFull: (_, batch: Batch) => batch.isFull },
  delays: { backoff: ({ context }) => context.backoffMs(context.attempt), pause: 1_000, repeat: 300_000 },
}).createMachine({
  id: "eventRecorder",
  context: ({ input }) => ({ ...input, attempt: 0 }),
  type: "parallel",
  invoke: {
    id: "queue",
    src: "queue",
    onError: { actions: { type: "announceFailed", params: ({ event }) => ({ message: String(event.error) }) } },
  },
  states: {
    writer: {
      initial: "deciding",
      states: {
        deciding: { always: [{ guard: "hasQueuedEvents", target: "recording" }, { target: "idle" }] },
        idle: { on: { "EVENTS.QUEUED": "deciding" } },
        recording: {
          invoke: {
            id: "record",
            src: "record",
            onDone: [
              {
                guard: { type: "isBatchFull", params: ({ event }) => event.output },
                target: "pausing",
                actions: ["resetAttempts", { type: "announceRecorded", params: ({ event }) => event.output }],
              },
              {
                target: "deciding",
                actions: ["resetAttempts", { type: "announceRecorded", params: ({ event }) => event.output }],
              },
            ],
            onError: {
              target: "backingOff",
              actions: { type: "announceFailed", params: ({ event }) => ({ message: String(event.error) }) },
            },
          },
        },
        pausing: { after: { pause: "deciding" } },
        backingOff: { entry: "countAttempt", after: { backoff: "deciding" } },
      },
    },
    repeater: {
      initial: "waiting",
      states: {
        waiting: { after: { repeat: { target: "waiting", reenter: true, actions: "requeueActiveWarnings" } } },
      },
    },
  },
});
