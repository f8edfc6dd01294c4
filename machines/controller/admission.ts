/**
 * Queues admission requests and reviews them in batches: requests that arrive during one review form the next batch.
 *
 * Runs as long as the process.
 * Reads nothing from the bus and emits nothing: the webhook server reports requests by id.
 *
 * A request is rejected at once if the queue is full. A request that times out or disconnects while it waits leaves the
 * queue.
 *
 * If a review fails because of objects that are already stored, it requests their isolation: a search that finds them
 * and keeps them out of renders. It waits only briefly, since all other requests wait with it; a longer search
 * continues in the background.
 */
import { assign, fromCallback, fromPromise, setup } from "xstate";

export type AdmissionEvent =
  | { readonly type: "REQUEST.RECEIVED"; readonly id: number }
  | { readonly type: "REQUEST.CLOSED"; readonly id: number }
  | { readonly type: "ISOLATION.REQUESTED" };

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
    quarantineInvalidStoredObjects: fromPromise<void>(() =>
      Promise.reject(new Error("the quarantineInvalidStoredObjects actor is provided by the wiring")),
    ),
  },
  actions: {
    enqueue: assign(({ context }, { id }: { id: number }) => ({ queue: [...context.queue, id] })),
    dequeue: assign(({ context }, { id }: { id: number }) => ({ queue: context.queue.filter((each) => each !== id) })),
    takeBatch: assign(({ context: { queue, maxBatch } }) => ({
      batch: queue.slice(0, maxBatch),
      queue: queue.slice(maxBatch),
    })),
    rejectAsOverloaded: (_args, _params: { id: number }) => {},
    failBatch: (_args, _params: Batch & { error: unknown }) => {},
    resumeReview: () => {},
    reportIsolationFailure: (_args, _params: { error: unknown }) => {},
  },
  guards: {
    isQueueFull: ({ context }) => context.queue.length >= context.maxQueued,
    hasQueuedRequests: ({ context }) => context.queue.length > 0,
  },
  delays: { retry: 1_000, isolationWait: 1_000 },
}).createMachine({
  id: "admission",
  context: ({ input }) => ({ ...input, queue: [], batch: [] }),
  initial: "serving",
  states: {
    serving: {
      invoke: { id: "requests", src: "requests", onError: "detached" },
      on: {
        "REQUEST.RECEIVED": [
          { guard: "isQueueFull", actions: { type: "rejectAsOverloaded", params: ({ event }) => ({ id: event.id }) } },
          { actions: { type: "enqueue", params: ({ event }) => ({ id: event.id }) } },
        ],
        "REQUEST.CLOSED": { actions: { type: "dequeue", params: ({ event }) => ({ id: event.id }) } },
      },
      type: "parallel",
      states: {
        queue: {
          initial: "idle",
          states: {
            idle: { always: { guard: "hasQueuedRequests", target: "reviewing" } },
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
        isolation: {
          initial: "idle",
          states: {
            idle: { on: { "ISOLATION.REQUESTED": "searching" } },
            searching: {
              invoke: {
                id: "isolate",
                src: "quarantineInvalidStoredObjects",
                onDone: "idle",
                onError: {
                  target: "idle",
                  actions: { type: "reportIsolationFailure", params: ({ event }) => ({ error: event.error }) },
                },
              },
              initial: "awaited",
              states: {
                awaited: { after: { isolationWait: "background" }, exit: "resumeReview" },
                background: { on: { "ISOLATION.REQUESTED": { actions: "resumeReview" } } },
              },
            },
          },
        },
      },
    },
    detached: { after: { retry: "serving" } },
  },
});
