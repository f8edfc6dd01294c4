/**
 * Stores the list of quarantined objects (those kept out of renders because they break the configuration) after it
 * changes, so that a restarted or newly elected controller excludes the same objects. The last good key sets and address
 * lists, and the state of the watches, are stored too.
 *
 * Runs during a leadership term.
 * Reads: PLAN.RENDERED, RENDER.FAILED, WATCH.FAULTED, HTTP.FETCHED. Every change leads to one of them. A new leader's
 * catch-up restores the stored quarantine, so it is never overwritten before it has been read.
 */
import { assign, fromPromise, setup } from "xstate";
import type { BusEventOf } from "../events.ts";
import { notProvided } from "../../actors.ts";

export const quarantineWriterReads = ["PLAN.RENDERED", "RENDER.FAILED", "WATCH.FAULTED", "HTTP.FETCHED"] as const;

export interface QuarantineWriterInput {
  readonly hasUnsavedChanges: () => boolean;
  readonly backoffMs: (attempt: number) => number;
}

export const quarantineWriterMachine = setup({
  types: {
    context: {} as QuarantineWriterInput & { readonly failures: number },
    events: {} as BusEventOf<(typeof quarantineWriterReads)[number]>,
    input: {} as QuarantineWriterInput,
  },
  actors: { write: fromPromise<void>(notProvided) },
  actions: {
    countFailure: assign(({ context }) => ({ failures: context.failures + 1 })),
    resetFailures: assign({ failures: 0 }),
    reportFailure: (_args, _params: { error: unknown }) => {},
  },
  guards: { hasUnsavedChanges: ({ context }) => context.hasUnsavedChanges() },
  delays: { rest: 250, backoff: ({ context }) => context.backoffMs(context.failures) },
}).createMachine({
  id: "quarantineWriter",
  context: ({ input }) => ({ ...input, failures: 0 }),
  initial: "idle",
  states: {
    idle: {
      on: {
        "PLAN.RENDERED": "comparing",
        "RENDER.FAILED": "comparing",
        "WATCH.FAULTED": "comparing",
        "HTTP.FETCHED": "comparing",
      },
    },
    comparing: { always: [{ guard: "hasUnsavedChanges", target: "writing" }, { target: "idle" }] },
    writing: {
      invoke: {
        id: "write",
        src: "write",
        onDone: { target: "resting", actions: "resetFailures" },
        onError: {
          target: "backingOff",
          actions: ["countFailure", { type: "reportFailure", params: ({ event }) => ({ error: event.error }) }],
        },
      },
    },
    resting: { after: { rest: "comparing" } },
    backingOff: { after: { backoff: "writing" } },
  },
});
