/**
 * Decides after each pass of a render whether its result is released, or held until the policies of its edits are
 * confirmed and then rendered again. That keeps the changes in order, so that a rename is deployed as a whole.
 *
 * Runs as long as the process.
 * Reads: PASS.ENDED, RENDER.ENDED, EDITS.SERVED, from the active configuration. Emits: nothing.
 *
 * Once a read has outlasted its hold and is overdue or fails, no render is held until no edit waits. Otherwise a series
 * of route edits would delay every endpoint change and revocation. While no watch is connected, no such change can
 * arrive, so a hold then lasts as long as the outage.
 */
import { fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export interface PassResult {
  /** The pass went without a read that this render has not been held for. */
  readonly needsNewRead: boolean;
  /** The read of an earlier render is overdue or fails. */
  readonly hasFailingRead: boolean;
  /** The pass has a newly waiting edit, and no watch is connected. */
  readonly isCutOff: boolean;
}

export type ChangeHoldEvent =
  | ({ readonly type: "PASS.ENDED" } & PassResult)
  | { readonly type: "RENDER.ENDED" | "EDITS.SERVED" };

/** The longest hold. A read that takes longer is overdue. */
export const HOLD_LIMIT_MS = 2_000;

const passHas =
  (field: keyof PassResult) =>
  ({ event }: { event: ChangeHoldEvent }): boolean =>
    event.type === "PASS.ENDED" && event[field];

const holdIfCutOff = { guard: "isCutOff", target: "#changeHold.enabled.disconnected" } as const;
const suspendIfFailing = { guard: "hasFailingRead", target: "#changeHold.suspended" } as const;

export const changeHoldMachine = setup({
  types: { events: {} as ChangeHoldEvent, tags: {} as "holdsResult" },
  actors: {
    /** Each read of the render has succeeded or failed. */
    awaitAnswers: fromPromise<unknown>(notProvided),
    awaitConfirmations: fromPromise<unknown>(notProvided),
    awaitConnection: fromPromise<unknown>(notProvided),
  },
  guards: {
    needsNewRead: passHas("needsNewRead"),
    hasFailingRead: passHas("hasFailingRead"),
    isCutOff: passHas("isCutOff"),
  },
  delays: { limit: HOLD_LIMIT_MS },
}).createMachine({
  id: "changeHold",
  initial: "enabled",
  states: {
    enabled: {
      on: { "PASS.ENDED": [holdIfCutOff, suspendIfFailing], "RENDER.ENDED": ".idle" },
      initial: "idle",
      states: {
        idle: { on: { "PASS.ENDED": [holdIfCutOff, suspendIfFailing, { guard: "needsNewRead", target: "holding" }] } },
        holding: {
          after: { limit: "expired" },
          initial: "awaitingAnswers",
          states: {
            awaitingAnswers: {
              tags: "holdsResult",
              invoke: { id: "awaitAnswers", src: "awaitAnswers", onDone: "repeating", onError: "repeating" },
            },
            // After an outage, the reads have failed already and are about to be retried.
            awaitingRetries: {
              tags: "holdsResult",
              invoke: { id: "awaitRetries", src: "awaitConfirmations", onDone: "repeating", onError: "repeating" },
              on: { "RENDER.ENDED": "#changeHold.enabled.interrupted" },
            },
            repeating: {
              on: {
                "PASS.ENDED": [holdIfCutOff, suspendIfFailing, { guard: "needsNewRead", target: "awaitingAnswers" }],
              },
            },
          },
        },
        expired: {},
        disconnected: {
          tags: "holdsResult",
          invoke: {
            id: "awaitConnection",
            src: "awaitConnection",
            onDone: "holding.awaitingRetries",
            onError: "expired",
          },
          on: { "RENDER.ENDED": "interrupted" },
        },
        // A long outage ends the leadership, and with it the render. The next one takes up its hold.
        interrupted: {
          on: {
            "PASS.ENDED": [
              holdIfCutOff,
              { guard: "needsNewRead", target: "holding.awaitingRetries" },
              { target: "idle" },
            ],
          },
        },
      },
    },
    // This outlives the failing read, which each new revision of its object withdraws.
    suspended: { on: { "PASS.ENDED": holdIfCutOff, "EDITS.SERVED": "enabled" } },
  },
});
