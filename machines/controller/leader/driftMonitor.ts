/**
 * Requests a drift check of every pod when no deployment has completed for the configured interval. A drift check
 * compares a pod's files with those that were deployed to it.
 *
 * Runs during a leadership term.
 * Reads: DEPLOYMENT.COMPLETED (restarts the timer), ITERATION.ACCEPTED (sets the interval).
 * Emits: DRIFT.FIRED.
 */
import { assign, emit, setup } from "xstate";
import type { BusEventOf, DriftMonitorEmitted } from "../events.ts";

export const driftMonitorReads = ["DEPLOYMENT.COMPLETED", "ITERATION.ACCEPTED"] as const;

export const driftMonitorMachine = setup({
  types: {
    context: {} as { readonly intervalMs: number },
    events: {} as BusEventOf<(typeof driftMonitorReads)[number]>,
    /** `spec.dataplane.driftPreventionInterval` in ms; 0 = never. */
    input: {} as { readonly intervalMs: number },
    emitted: {} as DriftMonitorEmitted,
  },
  actions: {
    requestDriftCheck: emit({ type: "DRIFT.FIRED" }),
    storeInterval: assign((_, params: { intervalMs: number }) => ({ intervalMs: params.intervalMs })),
  },
  guards: {
    isDriftCheckDisabled: ({ context }) => context.intervalMs === 0,
  },
  delays: { interval: ({ context }) => context.intervalMs },
}).createMachine({
  id: "driftMonitor",
  context: ({ input }) => input,
  initial: "choosing",
  on: {
    "ITERATION.ACCEPTED": {
      target: ".choosing",
      actions: { type: "storeInterval", params: ({ event }) => ({ intervalMs: event.driftIntervalMs }) },
    },
  },
  states: {
    choosing: { always: [{ guard: "isDriftCheckDisabled", target: "off" }, { target: "waiting" }] },
    off: {},
    waiting: {
      on: { "DEPLOYMENT.COMPLETED": { target: "waiting", reenter: true } },
      after: { interval: { target: "waiting", reenter: true, actions: "requestDriftCheck" } },
    },
  },
});
