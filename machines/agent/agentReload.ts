/**
 * Runs one reload in the agent: writes the files, asks the HAProxy master to reload, and connects to the new worker. If
 * HAProxy rejects the files, it restores the previous ones, and reloads those if the worker had already run runtime
 * operations of the rejected update.
 *
 * Reads and emits no events. Its output is the result of the reload.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

/** `lost` means that HAProxy did not respond. The reload stays pending until the agent reconnects to a worker. */
export type ReloadEnd = "loaded" | "refused" | "lost";

export interface ReloadInput {
  /** The request that needs the reload; undefined for a scheduled reload. */
  readonly id: number | undefined;
  /** Maximum number of attempts before HAProxy counts as unreachable. */
  readonly attempts: number;
}

export interface ReloadOutput {
  readonly id: number | undefined;
  readonly end: ReloadEnd;
}

interface ReloadContext {
  readonly id: number | undefined;
  readonly maxAttempts: number;
  readonly attempts: number;
  readonly end: ReloadEnd;
  readonly restored: boolean;
}

const missing = <O>() => fromPromise<O, { readonly id: number | undefined }>(notProvided);

export const agentReloadMachine = setup({
  types: {
    context: {} as ReloadContext,
    input: {} as ReloadInput,
    output: {} as ReloadOutput,
  },
  actors: {
    /**
     * Writes the new files and keeps the previous ones for a rollback. Resolves to false if no reload is pending any
     * more.
     */
    writeFilesKeepingPrevious: missing<boolean>(),
    /** Sends `reload` to the master. Resolves to true if HAProxy accepted the files. */
    load: missing<boolean>(),
    /** Connects to the new worker. Rejects while the old one still responds. */
    adopt: missing<void>(),
    /** Restores the previous files. Resolves to true if they must be reloaded. */
    restore: missing<boolean>(),
    /** Sends the result to the requester. */
    answer: fromPromise<void, ReloadOutput>(notProvided),
  },
  actions: {
    countAttempt: assign({ attempts: ({ context }) => context.attempts + 1 }),
    resetAttempts: assign({ attempts: 0 }),
    setResultRejectedIfRolledBackElseLoaded: assign({
      end: ({ context }) => (context.restored ? ("refused" as const) : ("loaded" as const)),
    }),
    setResultRejected: assign({ end: "refused" }),
    markRolledBack: assign({ restored: true, end: "refused" as const }),
    /** Responds with the error, when the files could not be prepared or the result could not be sent. */
    respondWithError: (_args, _params: { readonly id: number | undefined; readonly error: unknown }) => {},
  },
  guards: {
    doWrittenFilesStillNeedReload: (_args, params: { isPending: boolean }) => params.isPending,
    didReloadSucceed: (_args, params: { ok: boolean }) => params.ok,
    rollbackNeedsReload: (_args, params: { touched: boolean }) => params.touched,
    wasRolledBack: ({ context }) => context.restored,
    hasAttemptsLeft: ({ context }) => context.attempts < context.maxAttempts,
  },
  delays: { retryPause: 20 },
}).createMachine({
  id: "agentReload",
  description: "Loads the new file set, or rolls back if HAProxy rejects it.",
  context: ({ input }) => ({ id: input.id, maxAttempts: input.attempts, attempts: 0, end: "lost", restored: false }),
  initial: "taking",
  output: ({ context }) => ({ id: context.id, end: context.end }),
  states: {
    taking: {
      invoke: {
        id: "take",
        src: "writeFilesKeepingPrevious",
        input: ({ context }) => ({ id: context.id }),
        onDone: [
          {
            guard: { type: "doWrittenFilesStillNeedReload", params: ({ event }) => ({ isPending: event.output }) },
            target: "loading",
          },
          { target: "answering", actions: "setResultRejectedIfRolledBackElseLoaded" },
        ],
        onError: {
          target: "answering",
          actions: [
            { type: "respondWithError", params: ({ context, event }) => ({ id: context.id, error: event.error }) },
            "setResultRejected",
          ],
        },
      },
    },
    loading: {
      invoke: {
        id: "load",
        src: "load",
        input: ({ context }) => ({ id: context.id }),
        onDone: [
          {
            guard: { type: "didReloadSucceed", params: ({ event }) => ({ ok: event.output }) },
            target: "adopting",
            actions: "resetAttempts",
          },
          { guard: "wasRolledBack", target: "answering" },
          { target: "restoring" },
        ],
        onError: [
          { guard: "hasAttemptsLeft", target: "loadPausing", actions: "countAttempt" },
          { target: "answering" },
        ],
      },
    },
    loadPausing: { after: { retryPause: "loading" } },
    adopting: {
      invoke: {
        id: "adopt",
        src: "adopt",
        input: ({ context }) => ({ id: context.id }),
        onDone: { target: "answering", actions: "setResultRejectedIfRolledBackElseLoaded" },
        onError: [
          { guard: "hasAttemptsLeft", target: "adoptPausing", actions: "countAttempt" },
          { target: "answering" },
        ],
      },
    },
    adoptPausing: { after: { retryPause: "adopting" } },
    restoring: {
      invoke: {
        id: "restore",
        src: "restore",
        input: ({ context }) => ({ id: context.id }),
        onDone: [
          {
            guard: { type: "rollbackNeedsReload", params: ({ event }) => ({ touched: event.output }) },
            target: "loading",
            actions: "markRolledBack",
          },
          { target: "answering", actions: "setResultRejected" },
        ],
        onError: { target: "answering", actions: "setResultRejected" },
      },
    },
    answering: {
      invoke: {
        id: "answer",
        src: "answer",
        input: ({ context }) => ({ id: context.id, end: context.end }),
        onDone: "ended",
        onError: {
          target: "ended",
          actions: {
            type: "respondWithError",
            params: ({ context, event }) => ({ id: context.id, error: event.error }),
          },
        },
      },
    },
    ended: { type: "final" },
  },
});
