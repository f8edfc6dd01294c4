/**
 * Fetches the sources of `http.Fetch` and validates new content, without blocking reconciliation. Content that no
 * template uses any more is dropped. While templates use key sets, the leader asks the agents every second whether
 * HAProxy has missed a key.
 *
 * Runs as long as the process.
 * Reads: PLAN.RENDERED, GRAPH.WARMED, ITERATION.ACCEPTED, TERM.ENDED; SOURCES.CHANGED from its own actor.
 * Emits: nothing. Its actors publish HTTP.FETCHED, HTTP.OFFERED, HTTP.VALIDATED and HTTP.CHANGED.
 *
 * One validation runs at a time, and the next waits for a multiple of its duration, so a URL whose content keeps
 * changing cannot take a whole CPU.
 */
import { assign, fromCallback, fromPromise, setup } from "xstate";
import type { BusEventOf } from "./events.ts";
import { notProvided } from "../actors.ts";

export const httpContentReads = ["PLAN.RENDERED", "GRAPH.WARMED", "ITERATION.ACCEPTED", "TERM.ENDED"] as const;

interface HttpContentInput {
  /** Whether there is content to validate or to drop. Promotion makes validated content visible to renders. */
  readonly isPromotionDue: () => boolean;
  /** Whether a template calls `http.KeySet`, which fetches the keys that verify JWTs. */
  readonly usesKeySets: () => boolean;
}

const outputMs = ({ event }: { event: { output: number } }) => ({ ms: event.output });
const logError = { type: "logError", params: ({ event }: { event: { error: unknown } }) => event } as const;

export const httpContentMachine = setup({
  types: {
    context: {} as HttpContentInput & { readonly dueMs: number; readonly tookMs: number },
    events: {} as BusEventOf<(typeof httpContentReads)[number]> | { readonly type: "SOURCES.CHANGED" },
    input: {} as HttpContentInput,
  },
  actors: {
    /** Sends SOURCES.CHANGED. */
    sources: fromCallback(() => {}),
    /** Starts the downloads that are due. Resolves to the milliseconds until the next one, or Infinity. */
    schedule: fromPromise<number>(notProvided),
    /** Validates new content, and accepts it if it passes. Resolves to the milliseconds that this took. */
    promote: fromPromise<number>(notProvided),
  },
  actions: {
    // Wait at most a day, because timers overflow after 24 days.
    storeNextFetchDelay: assign((_, { ms }: { ms: number }) => ({ dueMs: Math.min(Math.ceil(ms), 86_400_000) })),
    storeDuration: assign((_, { ms }: { ms: number }) => ({ tookMs: ms })),
    /** Asks the agents for the key sets in which HAProxy has missed a key. */
    pollRefreshRequests: () => {},
    disconnectAgents: () => {},
    logError: (_args, _params: { error: unknown }) => {},
  },
  guards: {
    hasUnvalidatedOrUnusedContent: ({ context }) => context.isPromotionDue(),
    usesKeySets: ({ context }) => context.usesKeySets(),
    isFetchScheduled: (_, { ms }: { ms: number }) => Number.isFinite(ms),
  },
  delays: {
    poll: 1_000,
    due: ({ context }) => context.dueMs,
    rest: ({ context }) => Math.min(30_000, Math.max(100, 3 * context.tookMs)),
  },
}).createMachine({
  id: "httpContent",
  context: ({ input }) => ({ ...input, dueMs: 0, tookMs: 0 }),
  invoke: { id: "sources", src: "sources", onError: { actions: logError } },
  type: "parallel",
  states: {
    downloads: {
      initial: "scheduling",
      on: { "SOURCES.CHANGED": ".scheduling", "ITERATION.ACCEPTED": ".scheduling" },
      states: {
        scheduling: {
          invoke: {
            id: "schedule",
            src: "schedule",
            onDone: [
              {
                guard: { type: "isFetchScheduled", params: outputMs },
                target: "waiting",
                actions: { type: "storeNextFetchDelay", params: outputMs },
              },
              { target: "idle" },
            ],
            onError: { target: "waiting", actions: [logError, { type: "storeNextFetchDelay", params: { ms: 5_000 } }] },
          },
        },
        waiting: { after: { due: "scheduling" } },
        idle: {},
      },
    },
    unknownKeys: {
      initial: "off",
      states: {
        // Only the leader renders plans.
        off: { entry: "disconnectAgents", on: { "PLAN.RENDERED": "deciding" } },
        polling: {
          on: { "TERM.ENDED": "off" },
          after: { poll: { target: "deciding", actions: "pollRefreshRequests" } },
        },
        deciding: { always: [{ guard: "usesKeySets", target: "polling" }, { target: "off" }] },
      },
    },
    content: {
      initial: "idle",
      states: {
        idle: { on: { "SOURCES.CHANGED": "deciding", "PLAN.RENDERED": "deciding", "GRAPH.WARMED": "deciding" } },
        deciding: { always: [{ guard: "hasUnvalidatedOrUnusedContent", target: "validating" }, { target: "idle" }] },
        validating: {
          invoke: {
            id: "promote",
            src: "promote",
            onDone: { target: "resting", actions: { type: "storeDuration", params: outputMs } },
            onError: { target: "resting", actions: [logError, { type: "storeDuration", params: { ms: 1_000 } }] },
          },
        },
        resting: { after: { rest: "deciding" } },
      },
    },
  },
});
