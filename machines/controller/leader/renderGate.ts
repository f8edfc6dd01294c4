/**
 * Runs `haproxy -c` on the plan that the plan store selects. In `checkFirst` a deployment waits for the result, so the
 * check starts at once and a newer selection cancels it, but only a few times in a row. In `open` the plan is already
 * released: the check starts after `settle`, runs to its end, and is followed by a pause of eight times its CPU time.
 * Background checks therefore use about a ninth of one CPU, and only they run at idle priority. While only servers
 * change, the pause is up to four times as long.
 *
 * Runs during a leadership term.
 * Reads: CHECK.SELECTED, PUBLICATION.REQUESTED (starts the pending check at once, at normal priority).
 * Emits: CHECK.STARTED, CHECK.COMPLETED, CHECK.ERRORED (the check could not run).
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, CheckSelection, RenderGateEmitted, Verdict } from "../events.ts";
import { notProvided } from "../../actors.ts";

export interface CheckVerdict extends Verdict {
  /** `message` with the input that HAProxy quotes. It must not be reported. */
  readonly unmasked?: () => string;
  readonly tookMs: number;
  /**
   * The duration without the time spent waiting for a CPU. A low-priority check on a busy node mostly waits, which must
   * not lengthen the pause after it.
   */
  readonly costMs?: number;
}

export const renderGateReads = ["CHECK.SELECTED", "PUBLICATION.REQUESTED"] as const;

interface RenderGateContext {
  /** After this many cancellations in a row, a check runs to its end. */
  readonly maxCancelled: number;
  readonly cancelled: number;
  /** The plan to check next; "" if there is none. */
  readonly selected: string;
  readonly checking: string;
  readonly lastCheckMs: number;
  /** The pauses since the last check, including the current one. */
  readonly rests: number;
}

const MAX_RESTS = 4;
/** Limits one pause, and all pauses between two checks together. */
const MAX_REST_MS = 60_000;

const restMs = ({ lastCheckMs }: RenderGateContext): number => Math.min(MAX_REST_MS, 8 * lastCheckMs);

const selection = ({ event }: { event: CheckSelection }): CheckSelection => event;
const select = { type: "storeSelection", params: selection } as const;
const check = (isBlocking: boolean) =>
  ({
    id: "check",
    src: "check",
    input: ({ context }: { context: RenderGateContext }) => ({ planId: context.checking, isBlocking }),
  }) as const;
const verdict = ({ event }: { event: { output: CheckVerdict } }): CheckVerdict => event.output;
const complete = [
  { type: "storeDuration", params: verdict },
  { type: "announceVerdict", params: verdict },
] as const;
const announceError = {
  type: "announceCheckError",
  params: ({ event }: { event: { error: unknown } }) => ({ message: String(event.error) }),
} as const;

export const renderGateMachine = setup({
  types: {
    context: {} as RenderGateContext,
    events: {} as BusEventOf<(typeof renderGateReads)[number]>,
    input: {} as Pick<RenderGateContext, "maxCancelled">,
    emitted: {} as RenderGateEmitted,
  },
  actors: {
    check: fromPromise<CheckVerdict, CheckSelection>(notProvided),
  },
  actions: {
    storeSelection: assign((_, { planId }: CheckSelection) => ({ selected: planId })),
    takeSelection: assign(({ context }) => ({ checking: context.selected, rests: 0 })),
    countRest: assign(({ context }) => ({ rests: context.rests + 1 })),
    countCancelledCheck: assign(({ context }) => ({ cancelled: context.cancelled + 1 })),
    storeDuration: assign((_, { costMs, tookMs }: CheckVerdict) => ({ lastCheckMs: costMs ?? tookMs, cancelled: 0 })),
    postponeNextCheck: assign({ lastCheckMs: 2_500, cancelled: 0 }),
    announceStarted: emit(({ context }) => ({ type: "CHECK.STARTED", planId: context.checking })),
    announceVerdict: emit(({ context }, { passed, message }: Verdict) => ({
      type: "CHECK.COMPLETED",
      planId: context.checking,
      passed,
      message,
    })),
    announceCheckError: emit(({ context }, { message }: { message: string }) => ({
      type: "CHECK.ERRORED",
      planId: context.checking,
      message,
    })),
  },
  guards: {
    isBlocking: (_, { isBlocking }: CheckSelection) => isBlocking,
    isNotBlocking: (_, { isBlocking }: CheckSelection) => !isBlocking,
    isBeingCheckedOrTooManyCancelled: ({ context }, { planId }: CheckSelection) =>
      planId === context.checking || context.cancelled >= context.maxCancelled,
    hasPlanToCheck: ({ context }) => context.selected !== "",
    hasNoPlanToCheck: ({ context }) => context.selected === "",
    isRestLimitReached: ({ context }) =>
      context.rests >= MAX_RESTS || (context.rests + 1) * restMs(context) > MAX_REST_MS,
    haveOnlyServersChanged: () => false,
  },
  delays: {
    settle: ({ context }) => Math.min(5_000, Math.max(20, 2 * context.lastCheckMs)),
    rest: ({ context }) => restMs(context),
    checkRetry: 5_000,
  },
}).createMachine({
  id: "renderGate",
  context: ({ input }) => ({ ...input, cancelled: 0, selected: "", checking: "", lastCheckMs: 0, rests: 0 }),
  initial: "checkFirst",
  states: {
    checkFirst: {
      initial: "idle",
      on: {
        "CHECK.SELECTED": [
          { guard: { type: "isNotBlocking", params: selection }, target: "open", actions: select },
          { target: ".deciding", actions: select },
        ],
      },
      states: {
        idle: {},
        deciding: { always: [{ guard: "hasPlanToCheck", target: "checking" }, { target: "idle" }] },
        checking: {
          entry: ["takeSelection", "announceStarted"],
          invoke: {
            ...check(true),
            onDone: { target: "idle", actions: complete },
            onError: { target: "retrying", actions: announceError },
          },
          on: {
            "CHECK.SELECTED": [
              { guard: { type: "isNotBlocking", params: selection }, target: "#renderGate.open", actions: select },
              { guard: { type: "isBeingCheckedOrTooManyCancelled", params: selection }, actions: select },
              { target: "deciding", actions: [select, "countCancelledCheck"] },
            ],
          },
        },
        retrying: { after: { checkRetry: "deciding" } },
      },
    },
    open: {
      initial: "idle",
      on: {
        "CHECK.SELECTED": [
          { guard: { type: "isBlocking", params: selection }, target: "checkFirst.deciding", actions: select },
          { actions: select },
        ],
        "PUBLICATION.REQUESTED": { guard: "hasPlanToCheck", target: ".checkingUrgently" },
      },
      states: {
        idle: { always: { guard: "hasPlanToCheck", target: "settling" } },
        settling: { always: { guard: "hasNoPlanToCheck", target: "idle" }, after: { settle: "checking" } },
        checking: {
          entry: ["takeSelection", "announceStarted"],
          invoke: {
            ...check(false),
            onDone: { target: "resting", actions: complete },
            onError: [
              { guard: "hasPlanToCheck", target: "settling", actions: [announceError, "postponeNextCheck"] },
              { target: "idle" },
            ],
          },
        },
        checkingUrgently: {
          entry: ["takeSelection", "announceStarted"],
          invoke: {
            ...check(true),
            onDone: { target: "resting", actions: complete },
            onError: { target: "idle", actions: [announceError, "postponeNextCheck"] },
          },
        },
        resting: {
          entry: "countRest",
          after: {
            rest: [
              { guard: "hasNoPlanToCheck", target: "idle" },
              { guard: "isRestLimitReached", target: "checking" },
              { guard: "haveOnlyServersChanged", target: "resting", reenter: true },
              { target: "checking" },
            ],
          },
        },
      },
    },
  },
});
