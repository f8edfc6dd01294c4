/**
 * Takes failing servers out of the rotation and brings them back, in rounds. Runs as long as the agent. A round without
 * failures costs two runtime commands, however many backends there are.
 *
 * Reads: nothing. Emits: nothing.
 */
import { fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export const agentEjectionMachine = setup({
  actors: {
    /** Reads the counters of the backends that had a failure or have an ejected server. True if there are any. */
    inspect: fromPromise<boolean>(notProvided),
    /** Connects to the servers that had failures or are ejected, to see whether they respond. */
    probe: fromPromise<void>(notProvided),
    /** Ejects servers, lets ejected ones try single requests, restores servers, and ends requests to dead nodes. */
    apply: fromPromise<void>(notProvided),
  },
  actions: {
    logFailure: (_args, _params: { readonly error: unknown }) => {},
  },
  guards: {
    hasBackendsWithFailuresOrEjections: (_args, params: { readonly value: boolean }) => params.value,
  },
  delays: { roundInterval: 1_000 },
}).createMachine({
  id: "agentEjection",
  description: "Only backends with failures are read, and a backend's last server is never ejected.",
  initial: "waiting",
  states: {
    waiting: { after: { roundInterval: "inspecting" } },
    inspecting: {
      invoke: {
        id: "inspect",
        src: "inspect",
        onDone: [
          {
            guard: { type: "hasBackendsWithFailuresOrEjections", params: ({ event }) => ({ value: event.output }) },
            target: "probing",
          },
          { target: "waiting" },
        ],
        onError: {
          target: "waiting",
          actions: { type: "logFailure", params: ({ event }) => ({ error: event.error }) },
        },
      },
    },
    probing: {
      invoke: {
        id: "probe",
        src: "probe",
        onDone: "applying",
        onError: {
          target: "applying",
          actions: { type: "logFailure", params: ({ event }) => ({ error: event.error }) },
        },
      },
    },
    applying: {
      invoke: {
        id: "apply",
        src: "apply",
        onDone: "waiting",
        onError: {
          target: "waiting",
          actions: { type: "logFailure", params: ({ event }) => ({ error: event.error }) },
        },
      },
    },
  },
});
