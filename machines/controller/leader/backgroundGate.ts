/**
 * Holds back background work while a change is rendered and deployed, so that it gets the CPU: status writes, Events,
 * publishing, snapshots, the search for failing routes and the preparation of background checks. The gate then stays
 * open for as long as it may stay closed, which leaves them at least half of the time under constant change.
 *
 * Runs during a leadership term.
 * Reads: RECONCILE.TRIGGERED, DEPLOYMENT.COMPLETED. Emits: nothing.
 */
import { fromCallback, setup } from "xstate";
import type { BusEventOf } from "../events.ts";

export const backgroundGateReads = ["RECONCILE.TRIGGERED", "DEPLOYMENT.COMPLETED"] as const;

export const backgroundGateMachine = setup({
  types: { events: {} as BusEventOf<(typeof backgroundGateReads)[number]> },
  actors: {
    /** Background work waits for as long as this actor runs. */
    holdBackgroundWork: fromCallback(() => {}),
  },
  delays: { maxClosed: 50, minOpen: 50 },
}).createMachine({
  id: "backgroundGate",
  initial: "open",
  states: {
    open: { on: { "RECONCILE.TRIGGERED": "closed" } },
    closed: {
      invoke: { id: "hold", src: "holdBackgroundWork", onError: "keptOpen" },
      on: { "DEPLOYMENT.COMPLETED": "keptOpen" },
      after: { maxClosed: "keptOpen" },
    },
    keptOpen: { after: { minOpen: "open" } },
  },
});
