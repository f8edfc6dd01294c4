/**
 * Deletes servers and backends from the worker once their streams have ended. Runs while the agent is connected to
 * HAProxy's worker, and starts with the deletions that an earlier agent process left.
 *
 * Reads: REMOVALS.QUEUED (an update removed more servers or backends). Emits: nothing.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export type AgentRemovalsEvent = { readonly type: "REMOVALS.QUEUED" };

export const agentRemovalsMachine = setup({
  types: { context: {} as { readonly delayMs: number }, events: {} as AgentRemovalsEvent },
  actors: {
    /** Tries the deletions that are due. Returns the milliseconds until the next one, or undefined if none is left. */
    remove: fromPromise<number | undefined>(notProvided),
  },
  actions: {
    setRetryDelay: assign({ delayMs: (_args, params: { delayMs: number }) => params.delayMs }),
  },
  guards: {
    hasPendingRemovals: (_args, params: { delayMs: number | undefined }) => params.delayMs !== undefined,
  },
  delays: { removalSettle: 100, nextAttempt: ({ context }) => context.delayMs },
}).createMachine({
  id: "agentRemovals",
  description: "Streams keep their server until they end, or until an explicit grace period is over.",
  context: { delayMs: 0 },
  initial: "removing",
  states: {
    idle: { on: { "REMOVALS.QUEUED": "settling" } },
    settling: {
      description: "Later removals do not extend the wait.",
      after: { removalSettle: "removing" },
    },
    removing: {
      on: { "REMOVALS.QUEUED": "settling" },
      invoke: {
        id: "remove",
        src: "remove",
        onDone: [
          {
            guard: { type: "hasPendingRemovals", params: ({ event }) => ({ delayMs: event.output }) },
            target: "draining",
            actions: { type: "setRetryDelay", params: ({ event }) => ({ delayMs: event.output ?? 0 }) },
          },
          { target: "idle" },
        ],
        onError: { target: "draining", actions: { type: "setRetryDelay", params: { delayMs: 2_000 } } },
      },
    },
    draining: { on: { "REMOVALS.QUEUED": "settling" }, after: { nextAttempt: "removing" } },
  },
});
