/**
 * The telemetry sidecar. It retries instead of exiting, because a pod with an exited sidecar is not ready and gets no
 * traffic.
 *
 * Lives as long as the process.
 * Reads: nothing. Emits: nothing.
 */
import { fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export const telemetryMachine = setup({
  types: { events: {} as { readonly type: "STOP.REQUESTED" } },
  actors: {
    /** Opens both the port for HAProxy's request records and the metrics port, or neither. */
    listen: fromPromise<void>(notProvided),
    /** Removes the series of deleted routes. */
    removeMetricsOfDeletedRoutes: fromPromise<void>(notProvided),
    /** Closes the ports and exports the remaining spans. */
    flush: fromPromise<void>(notProvided),
  },
  actions: {
    reportFailure: (_args, _params: { readonly step: string; readonly error: unknown }) => {},
  },
  delays: { retryDelay: 5_000, sweepInterval: 60_000, flushLimit: 5_000 },
}).createMachine({
  id: "telemetry",
  description: "Turns HAProxy's request records into metrics and spans.",
  initial: "active",
  states: {
    active: {
      initial: "starting",
      on: { "STOP.REQUESTED": "flushing" },
      states: {
        starting: {
          invoke: {
            id: "listen",
            src: "listen",
            onDone: "receiving",
            onError: {
              target: "waitingToRetry",
              actions: { type: "reportFailure", params: ({ event }) => ({ step: "listen", error: event.error }) },
            },
          },
        },
        waitingToRetry: { after: { retryDelay: "starting" } },
        receiving: { after: { sweepInterval: "sweeping" } },
        sweeping: {
          description: "Records are still received.",
          invoke: {
            id: "sweep",
            src: "removeMetricsOfDeletedRoutes",
            onDone: "receiving",
            onError: {
              target: "receiving",
              actions: { type: "reportFailure", params: ({ event }) => ({ step: "sweep", error: event.error }) },
            },
          },
        },
      },
    },
    flushing: {
      after: { flushLimit: "stopped" },
      invoke: {
        id: "flush",
        src: "flush",
        onDone: "stopped",
        onError: {
          target: "stopped",
          actions: { type: "reportFailure", params: ({ event }) => ({ step: "flush", error: event.error }) },
        },
      },
    },
    stopped: { type: "final" },
  },
});
