/**
 * Decides whether a render may hold back all changes until the policies of an edit are confirmed. That keeps the
 * changes in order, so that a rename is deployed as a whole.
 *
 * Runs as long as the process.
 * Reads: RENDER.HELD, RENDER.ENDED, READ.FAILING, EDITS.SERVED, from the active configuration. Emits: nothing.
 *
 * Once a read has outlasted its hold and is overdue or fails, no render is held until no edit waits. Otherwise a series
 * of route edits would delay every endpoint change and revocation.
 */
import { setup } from "xstate";

export interface ChangeHoldEvent {
  readonly type: "RENDER.HELD" | "RENDER.ENDED" | "READ.FAILING" | "EDITS.SERVED";
}

/** The longest hold. A read that takes longer is overdue. */
export const HOLD_LIMIT_MS = 2_000;

export const changeHoldMachine = setup({
  types: { events: {} as ChangeHoldEvent },
  delays: { limit: HOLD_LIMIT_MS },
}).createMachine({
  id: "changeHold",
  initial: "enabled",
  states: {
    enabled: {
      on: { "READ.FAILING": "suspended" },
      initial: "idle",
      states: {
        idle: { on: { "RENDER.HELD": "holding" } },
        holding: { on: { "RENDER.ENDED": "idle" }, after: { limit: "expired" } },
        expired: { on: { "RENDER.ENDED": "idle" } },
      },
    },
    // This outlives the failing read, which each new revision of its object withdraws.
    suspended: { on: { "EDITS.SERVED": "enabled" } },
  },
});
