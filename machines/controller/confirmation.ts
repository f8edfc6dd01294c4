/**
 * Confirms that a watch has missed nothing in one namespace, before a route that its policies could guard is served. It
 * lists the objects beside the open watch, and waits until the watch has delivered the newest of them.
 *
 * Runs while changed objects wait for a kind in a namespace. One read serves all that arrived before it.
 * Reads: STREAM.OPENED, from the watch's stream. Emits: nothing.
 *
 * A dead connection looks like a quiet one, so a watch is reopened only after a read has shown that it is behind.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export interface ReadFailure {
  readonly message: string;
  /** The HTTP status, if the server answered. */
  readonly status?: number | undefined;
  readonly retryAfterMs?: number | undefined;
}

export interface Listing {
  /** The newest resourceVersion among the listed objects, if there are any. */
  readonly version?: string | undefined;
  /** The kind had no objects, is missing from discovery and answers 404. */
  readonly isUninstalled?: boolean;
}

interface ConfirmationContext {
  readonly version: string | undefined;
  readonly failures: number;
  readonly retryAfterMs: number;
}

const FIRST_RETRY_MS = 500;
const MAX_RETRY_MS = 4_000;

const fail = (message: string) => ({ type: "reportFailure", params: { message } }) as const;
const errorOf = ({ event }: { event: { error: unknown } }): ReadFailure => event.error as ReadFailure;

export const confirmationMachine = setup({
  types: { context: {} as ConfirmationContext, events: {} as { readonly type: "STREAM.OPENED" } },
  actors: {
    list: fromPromise<Listing>(notProvided),
    catchUp: fromPromise<void, { version: string | undefined }>(notProvided),
  },
  actions: {
    storeVersion: assign((_, { version }: Listing) => ({ version })),
    storeRetryAfter: assign((_, { retryAfterMs = 0 }: ReadFailure) => ({ retryAfterMs })),
    countFailure: assign(({ context }) => ({ failures: context.failures + 1 })),
    reportFailure: (_args, _params: ReadFailure) => {},
    reopenWatch: () => {},
  },
  guards: {
    isUnusedKindUninstalled: (_, { isUninstalled }: Listing) => isUninstalled === true,
  },
  delays: {
    limit: 2_000,
    backoff: ({ context: { failures, retryAfterMs } }) =>
      Math.max(retryAfterMs, Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** (failures - 1))),
  },
}).createMachine({
  id: "confirmation",
  context: { version: undefined, failures: 0, retryAfterMs: 0 },
  initial: "listing",
  states: {
    listing: {
      invoke: {
        id: "list",
        src: "list",
        onDone: [
          { guard: { type: "isUnusedKindUninstalled", params: ({ event }) => event.output }, target: "confirmed" },
          { target: "catchingUp", actions: { type: "storeVersion", params: ({ event }) => event.output } },
        ],
        onError: {
          target: "failed",
          actions: [
            { type: "storeRetryAfter", params: errorOf },
            { type: "reportFailure", params: errorOf },
          ],
        },
      },
      initial: "waiting",
      states: {
        waiting: { after: { limit: { target: "overdue", actions: fail("the API server has not answered in time") } } },
        // The list goes on, or a slow server would never confirm anything.
        overdue: {},
      },
    },
    catchingUp: {
      invoke: {
        id: "catchUp",
        src: "catchUp",
        input: ({ context }) => ({ version: context.version }),
        onDone: "confirmed",
        onError: { target: "failed", actions: { type: "reportFailure", params: errorOf } },
      },
      initial: "behind",
      states: {
        behind: { after: { limit: { target: "reopening", actions: "reopenWatch" } } },
        reopening: { after: { limit: { target: "#confirmation.failed", actions: fail("the watch is behind") } } },
      },
    },
    failed: { entry: "countFailure", on: { "STREAM.OPENED": "listing" }, after: { backoff: "listing" } },
    confirmed: { type: "final" },
  },
});
