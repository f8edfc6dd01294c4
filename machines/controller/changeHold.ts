/**
 * Decides whether a render may hold back all changes until the policies of an edit are confirmed. That keeps the
 * changes in order, so that a rename is deployed as a whole.
 *
 * Runs as long as the process.
 * Reads: RENDER.HELD, RENDER.ENDED, from the active configuration; READ.FAILED, READS.RECOVERED, from its reads of
 * policies. Emits: nothing.
 *
 * While a read is overdue or failing, and for 30 seconds after, no render is held. Otherwise a series of route edits
 * would delay every endpoint change and revocation.
 */
import { setup } from "xstate";

export interface ChangeHoldEvent {
  readonly type: "RENDER.HELD" | "RENDER.ENDED" | "READ.FAILED" | "READS.RECOVERED";
}

/** The longest hold. A read that takes longer is overdue. */
export const HOLD_LIMIT_MS = 2_000;

export const changeHoldMachine = setup({
  types: { events: {} as ChangeHoldEvent },
  delays: { limit: HOLD_LIMIT_MS, recovery: 30_000 },
}).createMachine({
  id: "changeHold",
  initial: "enabled",
  states: {
    enabled: {
      on: { "READ.FAILED": "suspended" },
      initial: "idle",
      states: {
        idle: { on: { "RENDER.HELD": "holding" } },
        holding: { on: { "RENDER.ENDED": "idle" }, after: { limit: "expired" } },
        expired: { on: { "RENDER.ENDED": "idle" } },
      },
    },
    suspended: { on: { "READS.RECOVERED": "recovering" } },
    recovering: { on: { "READ.FAILED": "suspended" }, after: { recovery: "enabled" } },
  },
});
