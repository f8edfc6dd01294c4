/**
 * Queues admission requests and reviews them in batches: whatever arrives during one review forms the next.
 *
 * Lives with the process.
 * Reads nothing from the bus and emits nothing: the webhook server reports requests by id.
 *
 * A request that finds the queue full is turned away at once. One that is closed while it waits frees its place.
 */
import { assign, fromCallback, fromPromise, setup } from "xstate";

export interface AdmissionEvent {
  readonly type: "REQUEST.RECEIVED" | "REQUEST.CLOSED";
  readonly id: number;
}

interface AdmissionInput {
  readonly maxQueued: number;
  readonly maxBatch: number;
}

export interface Batch {
  readonly ids: readonly number[];
}

export const admissionMachine = setup({
  types: {
    context: {} as AdmissionInput & { readonly queue: readonly number[]; readonly batch: readonly number[] },
    events: {} as AdmissionEvent,
    input: {} as AdmissionInput,
  },
  actors: {
    requests: fromCallback<AdmissionEvent>(() => {}),
    review: fromPromise<void, Batch>(() => Promise.reject(new Error("the review actor is provided by the wiring"))),
  },
  actions: {
    enqueue: assign(({ context, event }) => ({ queue: [...context.queue, event.id] })),
    dequeue: assign(({ context, event }) => ({ queue: context.queue.filter((id) => id !== event.id) })),
    takeBatch: assign(({ context: { queue, maxBatch } }) => ({
      batch: queue.slice(0, maxBatch),
      queue: queue.slice(maxBatch),
    })),
    shed: (_args, _params: { id: number }) => {},
    failBatch: (_args, _params: Batch & { error: unknown }) => {},
  },
  guards: {
    isFull: ({ context }) => context.queue.length >= context.maxQueued,
    hasQueued: ({ context }) => context.queue.length > 0,
  },
  delays: { retry: 1_000 },
}).createMachine({
  id: "admission",
  context: ({ input }) => ({ ...input, queue: [], batch: [] }),
  initial: "serving",
  states: {
    serving: {
      invoke: { id: "requests", src: "requests", onError: "detached" },
      on: {
        "REQUEST.RECEIVED": [
          { guard: "isFull", actions: { type: "shed", params: ({ event }) => ({ id: event.id }) } },
          { actions: "enqueue" },
        ],
        "REQUEST.CLOSED": { actions: "dequeue" },
      },
      initial: "idle",
      states: {
        idle: { always: { guard: "hasQueued", target: "reviewing" } },
        reviewing: {
          entry: "takeBatch",
          invoke: {
            id: "review",
            src: "review",
            input: ({ context }) => ({ ids: context.batch }),
            onDone: "idle",
            onError: {
              target: "idle",
              actions: {
                type: "failBatch",
                params: ({ context, event }) => ({ ids: context.batch, error: event.error }),
              },
            },
          },
        },
      },
    },
    detached: { after: { retry: "serving" } },
  },
});
