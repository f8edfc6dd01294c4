/**
 * The rate limiter's connection to Valkey. Valkey (the store) is used only in `ready`. In every other state requests
 * are answered at once without it, so that a hanging store delays only the requests that were already waiting for it.
 *
 * Reads: nothing. Emits: nothing.
 */
import { assertEvent, assign, fromPromise, setup } from "xstate";
import type { Address } from "../../src/common/valkey-sentinel.ts";
import { notProvided } from "../actors.ts";

type StoreEvent =
  | { readonly type: "COMMAND.FAILED" }
  | { readonly type: "CONNECTION.CLOSED" }
  | { readonly type: "PRIMARY.CHANGED"; readonly primary: Address };

interface StoreContext {
  /** Failures since the store was last ready. */
  readonly failures: number;
  readonly backoffMs: (attempt: number) => number;
}

export const rateLimitStoreMachine = setup({
  types: { context: {} as StoreContext, events: {} as StoreEvent, input: {} as Pick<StoreContext, "backoffMs"> },
  actors: {
    /** Opens a connection to the primary, through Sentinel if there is one. */
    connect: fromPromise<void>(notProvided),
    /** Tests that the store accepts writes, on a key that no rate limit uses. */
    probe: fromPromise<void>(notProvided),
    /** Connects to a new primary, and replaces the connection once that one accepts writes. */
    switchPrimary: fromPromise<void, Address>(notProvided),
  },
  actions: {
    countFailure: assign({ failures: ({ context }) => context.failures + 1 }),
    resetFailures: assign({ failures: 0 }),
    disconnect: () => {},
    reportReady: () => {},
    reportUnavailable: () => {},
  },
  delays: {
    connectTimeout: 5_000,
    probeTimeout: 1_000,
    backoff: ({ context }) => context.backoffMs(context.failures),
  },
}).createMachine({
  id: "rateLimitStore",
  description: "Keeps one connection to the store, and bypasses the store while it fails.",
  context: ({ input }) => ({ ...input, failures: 0 }),
  initial: "connecting",
  states: {
    connecting: {
      invoke: { id: "connect", src: "connect", onDone: "probing", onError: "unavailable" },
      after: { connectTimeout: "unavailable" },
      on: { "PRIMARY.CHANGED": "unavailable" },
    },
    probing: {
      description: "One slow response does not cost the connection.",
      invoke: { id: "probe", src: "probe", onDone: "ready", onError: "unavailable" },
      after: { probeTimeout: "unavailable" },
      on: { "PRIMARY.CHANGED": "unavailable" },
    },
    ready: {
      entry: ["resetFailures", "reportReady"],
      on: { "COMMAND.FAILED": "probing", "CONNECTION.CLOSED": "unavailable" },
      initial: "connected",
      states: {
        connected: { on: { "PRIMARY.CHANGED": "switching" } },
        switching: {
          description: "Requests use the former primary meanwhile, so a planned failover fails none.",
          invoke: {
            id: "switchPrimary",
            src: "switchPrimary",
            input: ({ event }) => {
              assertEvent(event, "PRIMARY.CHANGED");
              return event.primary;
            },
            onDone: "connected",
            onError: "#rateLimitStore.unavailable",
          },
          after: { connectTimeout: "#rateLimitStore.unavailable" },
        },
      },
    },
    unavailable: {
      entry: ["countFailure", "disconnect", "reportUnavailable"],
      after: { backoff: "connecting" },
    },
  },
});
