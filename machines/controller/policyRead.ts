/**
 * Follows the read of one kind of policy in one namespace, which a batch of edits needs: its answer, and how far the
 * render of those edits has gone without it. A `confirmation` actor sends the requests.
 *
 * Runs until each of the edits is served or replaced.
 * Reads: READ.CONFIRMED, READ.FAILED, from the confirmation; RENDER.MISSED, RENDER.ENDED, from the active configuration.
 * Emits: RENDER.NEEDED, to the active configuration.
 */
import { emit, raise, setup } from "xstate";
import { HOLD_LIMIT_MS } from "./changeHold.ts";

export interface PolicyReadEvent {
  readonly type: "READ.CONFIRMED" | "READ.FAILED" | "RENDER.MISSED" | "RENDER.ENDED" | "ANSWER.CHANGED";
}

export const policyReadMachine = setup({
  types: { events: {} as PolicyReadEvent, emitted: {} as { readonly type: "RENDER.NEEDED" } },
  actions: { announceAnswer: raise({ type: "ANSWER.CHANGED" }), requestRender: emit({ type: "RENDER.NEEDED" }) },
  delays: { limit: HOLD_LIMIT_MS },
}).createMachine({
  id: "policyRead",
  type: "parallel",
  states: {
    answer: {
      initial: "pending",
      states: {
        pending: {
          on: { "READ.CONFIRMED": "confirmed", "READ.FAILED": "failed" },
          initial: "timely",
          states: {
            timely: { after: { limit: "overdue" } },
            // It need not have failed: it may queue behind another list, or wait for a watch that lags.
            overdue: {},
          },
        },
        failed: { entry: "announceAnswer", on: { "READ.CONFIRMED": "confirmed" } },
        confirmed: { entry: "announceAnswer" },
      },
    },
    render: {
      initial: "waiting",
      states: {
        waiting: { on: { "RENDER.MISSED": "missed", "RENDER.ENDED": "overtaken" } },
        // A template has gone on without the answer.
        missed: { on: { "RENDER.ENDED": "overtaken", "ANSWER.CHANGED": { actions: "requestRender" } } },
        // The changes that came with the edits have gone ahead, so holding later ones would keep nothing together.
        overtaken: { on: { "ANSWER.CHANGED": { actions: "requestRender" } } },
      },
    },
  },
});
