/**
 * Repeats the read of one object of an on-demand store, such as a Secret, until it succeeds or the object is deleted.
 * Its `content` shows what templates get meanwhile.
 *
 * Runs from the first failure, or from the moment that a render goes on without the object. A read that succeeds in
 * time has no actor.
 * Reads: OBJECT.MISSED, from its store. Emits: nothing.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export interface ObjectReadInput {
  /** `namespace/name`. */
  readonly object: string;
  readonly backoffMs: (failures: number) => number;
}

interface Failure {
  readonly problem: string;
  /** A 429, a 5xx or a timeout, which may end without anyone's action. */
  readonly isTransient: boolean;
}

/** `changed`: the read succeeded, but the watch has reported a newer revision. */
export type ReadReply = { readonly kind: "done" | "changed" } | ({ readonly kind: "failed" } & Failure);

/** A render goes on without the newest content. */
export interface ObjectMissed {
  readonly type: "OBJECT.MISSED";
  readonly hasContent: boolean;
  /** For how long the earlier content still counts as current. */
  readonly graceMs: number;
}

export const NO_RESPONSE = "the API server does not respond";

const replyOf = ({ event }: { event: { output: ReadReply } }): ReadReply => event.output;

export const objectReadMachine = setup({
  types: {
    context: {} as ObjectReadInput & Failure & { readonly failures: number; readonly missed?: ObjectMissed },
    events: {} as ObjectMissed,
    input: {} as ObjectReadInput,
  },
  actors: {
    /** The first attempt is already under way when the machine starts. */
    read: fromPromise<ReadReply, { object: string; isRetry: boolean }>(notProvided),
  },
  actions: {
    storeFailure: assign((_, reply: ReadReply) =>
      reply.kind === "failed" ? { problem: reply.problem, isTransient: reply.isTransient } : {},
    ),
    countFailure: assign(({ context }) => ({ failures: context.failures + 1 })),
    storeContentAge: assign(({ event }) => ({ missed: event })),
    reportUnreadable: () => {},
    rerunReaders: () => {},
    /** Ends the report, and reruns the templates that have missed the object. */
    releaseObject: () => {},
  },
  guards: {
    isReadOrDeleted: (_, { kind }: ReadReply) => kind === "done",
    hasNoContent: ({ context }) => !context.missed!.hasContent,
    hasChangedRecently: ({ context }) => context.missed!.graceMs > 0,
  },
  delays: {
    backoff: ({ context }) => context.backoffMs(context.failures - 1),
    grace: ({ context }) => context.missed!.graceMs,
  },
}).createMachine({
  id: "objectRead",
  context: ({ input }) => ({ ...input, problem: NO_RESPONSE, isTransient: true, failures: 0 }),
  initial: "unread",
  states: {
    unread: {
      type: "parallel",
      states: {
        request: {
          initial: "reading",
          states: {
            reading: {
              invoke: {
                id: "read",
                src: "read",
                input: ({ context: { object, failures } }) => ({ object, isRetry: failures > 0 }),
                onDone: [
                  { guard: { type: "isReadOrDeleted", params: replyOf }, target: "#objectRead.done" },
                  { target: "backingOff", actions: { type: "storeFailure", params: replyOf } },
                ],
                onError: "backingOff",
              },
            },
            backingOff: { entry: "countFailure", after: { backoff: "reading" } },
          },
        },
        content: {
          initial: "awaited",
          states: {
            awaited: {
              on: { "OBJECT.MISSED": { target: "missed", actions: ["storeContentAge", "reportUnreadable"] } },
            },
            missed: {
              on: { "OBJECT.MISSED": { target: ".choosing", actions: "storeContentAge" } },
              initial: "choosing",
              states: {
                choosing: {
                  always: [
                    { guard: "hasNoContent", target: "unknown" },
                    { guard: "hasChangedRecently", target: "current" },
                    { target: "stale" },
                  ],
                },
                current: { after: { grace: { target: "stale", actions: "rerunReaders" } } },
                stale: { tags: "closesRoutes" },
                unknown: { tags: "closesRoutes" },
              },
            },
          },
        },
      },
    },
    done: { type: "final", entry: "releaseObject" },
  },
});
