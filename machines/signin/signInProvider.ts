/**
 * The sign-in sidecar's view of one OpenID provider. Each provider has its own actor, so a slow or broken one affects
 * only its own routes. Requests wait during `discovering`, use the provider in `ready`, and get 503 at once in
 * `unavailable`. A provider that no request needs is never contacted.
 *
 * Reads: nothing. Emits: nothing.
 */
import type { ServerMetadata } from "openid-client";
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

type ProviderEvent = { readonly type: "PROVIDER.NEEDED" } | { readonly type: "CALL.FAILED" };

interface ProviderContext {
  /** The last discovery document. */
  readonly metadata: ServerMetadata | undefined;
  /** Failed discoveries since the provider was last ready. */
  readonly failures: number;
  readonly backoffMs: (attempt: number) => number;
}

export const signInProviderMachine = setup({
  types: {
    context: {} as ProviderContext,
    events: {} as ProviderEvent,
    input: {} as Pick<ProviderContext, "backoffMs">,
  },
  actors: {
    /** Fetches and checks the discovery document, within the sidecar's timeout. */
    discover: fromPromise<ServerMetadata>(notProvided),
  },
  actions: {
    storeMetadata: assign((_, metadata: ServerMetadata) => ({ metadata, failures: 0 })),
    countFailure: assign({ failures: ({ context }) => context.failures + 1 }),
    reportReady: () => {},
    reportUnavailable: () => {},
  },
  delays: {
    maxAge: 600_000,
    backoff: ({ context }) => context.backoffMs(context.failures),
  },
}).createMachine({
  id: "signInProvider",
  description: "Keeps a provider's discovery document, and stops calling the provider while it fails.",
  context: ({ input }) => ({ ...input, metadata: undefined, failures: 0 }),
  initial: "idle",
  states: {
    idle: {
      on: { "PROVIDER.NEEDED": "discovering" },
    },
    discovering: {
      invoke: {
        id: "discover",
        src: "discover",
        onDone: { target: "ready", actions: { type: "storeMetadata", params: ({ event }) => event.output } },
        onError: "unavailable",
      },
    },
    ready: {
      description: "A call that times out or gets a 5xx status only starts a discovery, which decides about an outage.",
      entry: "reportReady",
      on: { "CALL.FAILED": "discovering" },
      initial: "fresh",
      states: {
        fresh: {
          after: { maxAge: "stale" },
        },
        stale: {
          on: { "PROVIDER.NEEDED": "updating" },
        },
        updating: {
          description: "Requests use the old document meanwhile, and also if the update fails.",
          invoke: {
            id: "update",
            src: "discover",
            onDone: { target: "fresh", actions: { type: "storeMetadata", params: ({ event }) => event.output } },
            onError: "fresh",
          },
        },
      },
    },
    unavailable: {
      entry: ["countFailure", "reportUnavailable"],
      after: { backoff: "idle" },
    },
  },
});
