/**
 * Asks the agents every few seconds which servers HAProxy cannot use: those that are down, ejected or do not accept
 * connections. It also asks what the recent requests got, and then finds the failing routes. The result only informs
 * operators, and never changes what is deployed.
 *
 * Runs during a leadership term.
 * Reads: nothing. Emits: SERVERS.CHANGED.
 */
import { emit, fromPromise, setup } from "xstate";
import type { ServerMonitorEmitted } from "../events.ts";
import { notProvided } from "../../actors.ts";

export const serverMonitorMachine = setup({
  types: { emitted: {} as ServerMonitorEmitted },
  actors: {
    /** Reads the failing servers and request outcomes of all pods. True if the result differs from the previous one. */
    poll: fromPromise<boolean>(notProvided),
    /** Updates the metrics and Events of failing routes and expiring certificates. */
    assess: fromPromise<void>(notProvided),
  },
  actions: { announceServersChanged: emit({ type: "SERVERS.CHANGED" }) },
  guards: { haveFailingServersChanged: (_, params: { readonly value: boolean }) => params.value },
  delays: { interval: 5_000 },
}).createMachine({
  id: "serverMonitor",
  initial: "idle",
  states: {
    idle: { after: { interval: "polling" } },
    polling: {
      invoke: {
        id: "poll",
        src: "poll",
        onDone: [
          {
            guard: { type: "haveFailingServersChanged", params: ({ event }) => ({ value: event.output }) },
            target: "assessing",
            actions: "announceServersChanged",
          },
          { target: "assessing" },
        ],
        onError: "idle",
      },
    },
    assessing: { invoke: { id: "assess", src: "assess", onDone: "idle", onError: "idle" } },
  },
});
