/**
 * Queues admission requests and reviews them in batches: requests that arrive during one review form the next batch.
 *
 * Runs as long as the process.
 * Reads nothing from the bus and emits nothing: the webhook server reports requests by id.
 *
 * Large objects have batches of their own, so a small one waits for at most one of those.
 *
 * A request is rejected at once if the queue is full. A request that times out or disconnects while it waits leaves the
 * queue.
 *
 * If a review fails because of objects that are already stored, it requests their isolation: a search that finds them
 * and keeps them out of renders. It waits only briefly, since all other requests wait with it; a longer search
 * continues in the background.
 */
import { assign, fromCallback, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

interface QueuedRequest {
  readonly id: number;
  /** The size of its object. */
  readonly bytes: number;
}

export type AdmissionEvent =
  | ({ readonly type: "REQUEST.RECEIVED" } & QueuedRequest)
  | { readonly type: "REQUEST.CLOSED"; readonly id: number }
  | { readonly type: "ISOLATION.REQUESTED" };

interface AdmissionInput {
  readonly maxQueued: number;
  readonly maxBatch: number;
  /** An object above this size is large. */
  readonly largeBytes: number;
  /** Large objects share a review only up to this size in all. */
  readonly maxLargeBatchBytes: number;
}

interface AdmissionContext extends AdmissionInput {
  readonly queue: readonly QueuedRequest[];
  readonly batch: readonly QueuedRequest[];
}

export interface Batch {
  readonly ids: readonly number[];
}

/** Small and large objects take turns. Otherwise the oldest request decides. */
function selectBatch({ queue, batch, maxBatch, largeBytes, maxLargeBatchBytes }: AdmissionContext): QueuedRequest[] {
  const isLarge = ({ bytes }: QueuedRequest): boolean => bytes > largeBytes;
  const small = queue.filter((request) => !isLarge(request)).slice(0, maxBatch);
  if (small.length > 0 && (batch.some(isLarge) || small[0] === queue[0])) return small;
  let total = 0;
  return queue.filter(isLarge).filter(({ bytes }, index) => (total += bytes) <= maxLargeBatchBytes || index === 0);
}

const idsOf = (requests: readonly QueuedRequest[]): number[] => requests.map(({ id }) => id);

export const admissionMachine = setup({
  types: {
    context: {} as AdmissionContext,
    events: {} as AdmissionEvent,
    input: {} as AdmissionInput,
  },
  actors: {
    requests: fromCallback<AdmissionEvent>(() => {}),
    review: fromPromise<void, Batch>(notProvided),
    quarantineInvalidStoredObjects: fromPromise<void>(notProvided),
  },
  actions: {
    enqueue: assign(({ context }, request: QueuedRequest) => ({ queue: [...context.queue, request] })),
    dequeue: assign(({ context }, { id }: { id: number }) => ({
      queue: context.queue.filter((each) => each.id !== id),
    })),
    takeBatch: assign(({ context }) => {
      const batch = selectBatch(context);
      return { batch, queue: context.queue.filter((request) => !batch.includes(request)) };
    }),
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
          { actions: { type: "enqueue", params: ({ event: { id, bytes } }) => ({ id, bytes }) } },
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
                input: ({ context }) => ({ ids: idsOf(context.batch) }),
                onDone: "idle",
                onError: {
                  target: "idle",
                  actions: {
                    type: "failBatch",
                    params: ({ context, event }) => ({ ids: idsOf(context.batch), error: event.error }),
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
