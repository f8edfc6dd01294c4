/**
 * Validates plans (render outputs) with `haproxy -c`. While checks pass (`open`), plans are deployed at once and
 * checked in the background. In all other states a plan must pass before it is deployed. The candidate is the newest
 * rendered plan. The gate is pinned once two different plans in a row were rejected: no new plan is released until one
 * passes. A plan may crash HAProxy if a line has an unclosed quote.
 *
 * Runs during a leadership term.
 * Reads: PLAN.RENDERED, POD.FAILED.
 * Emits: PLAN.RELEASED (may be deployed), PLAN.PASSED (agents may make it their rollback target), PLAN.REFUSED (the
 * isolator looks for the cause), PLAN.UNPROVEN (the check could not run), GATE.HELD, GATE.PINNED, GATE.RECOVERED.
 *
 * `closed`: no plan has passed in this term, the configuration changed, a pod's HAProxy rejected a plan, or the plan
 * could crash HAProxy on reload.
 *
 * `open`: a check starts after `settle`, and runs to its end even if a newer plan arrives. The gate then rests for
 * eight times the check's CPU time, at most a minute, and checks only the newest plan. So checks use about a ninth of
 * one CPU and do not slow down deployments.
 *
 * `holding`: HAProxy rejected the newest plan. `pinned`: it rejected two in a row.
 *
 * In `closed`, `holding` and `pinned`, a newer plan cancels the running check. After `maxSuperseded` cancellations in a
 * row, the check runs to its end.
 *
 * Results are cached by plan content, so the same plan is not checked twice.
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, PodFailure, Release, RenderGateEmitted, TriggerReason } from "../events.ts";

export interface CheckVerdict {
  readonly passed: boolean;
  /** HAProxy's error output; "" if the check passed. */
  readonly message: string;
  readonly tookMs: number;
  /**
   * The duration without the time spent waiting for a CPU. A low-priority check on a busy node mostly waits, which must
   * not lengthen the pause after it.
   */
  readonly costMs?: number;
}

export const renderGateReads = ["PLAN.RENDERED", "POD.FAILED"] as const;

type Rendered = BusEventOf<"PLAN.RENDERED">;

export interface RenderGateInput {
  /**
   * Returns a plan's cached check result. Results outlive the term, because they depend only on the plan and the
   * HAProxy binary.
   */
  readonly verdictOf: (planId: string) => CheckVerdict | undefined;
  /** Whether reloading this plan could crash HAProxy. */
  readonly isRisky: (planId: string) => boolean;
  readonly maxSuperseded: number;
}

interface RenderGateContext extends RenderGateInput {
  /** The newest render. */
  readonly candidate: Release;
  /** The plan that is being checked, or whose result was handled last. */
  readonly checking: string;
  /** The last plan that HAProxy rejected. */
  readonly refused: string;
  /** Number of consecutive checks that a newer plan cancelled. */
  readonly superseded: number;
  readonly lastCheckMs: number;
  /** The newest check result, kept here in case the cache evicts it. */
  readonly last: (CheckVerdict & { readonly planId: string }) | undefined;
}

const verdictFor = ({ last, verdictOf }: RenderGateContext, planId: string): CheckVerdict | undefined =>
  last?.planId === planId ? last : verdictOf(planId);

const NOTHING: Release = { planId: "", seq: 0, iteration: 0, reasons: [] };

const gate = setup({
  types: {
    context: {} as RenderGateContext,
    events: {} as BusEventOf<(typeof renderGateReads)[number]>,
    input: {} as RenderGateInput,
    emitted: {} as RenderGateEmitted,
  },
  actors: {
    check: fromPromise<CheckVerdict, { planId: string }>(() =>
      Promise.reject(new Error("the check actor is provided by the wiring")),
    ),
  },
  actions: {
    setCandidate: assign((_, { planId, seq, iteration, reasons }: Release) => ({
      candidate: { planId, seq, iteration, reasons },
    })),
    releaseCandidate: emit(({ context }) => ({ type: "PLAN.RELEASED", ...context.candidate })),
    selectCandidateForCheck: assign(({ context }) => ({ checking: context.candidate.planId })),
    countCancelledCheck: assign(({ context }) => ({ superseded: context.superseded + 1 })),
    /** Stores the result of a finished check, and resets the count of cancelled checks. */
    storeCheckResult: assign(({ context }, { verdict }: { verdict: CheckVerdict }) => ({
      last: { ...verdict, planId: context.checking },
      lastCheckMs: verdict.costMs ?? verdict.tookMs,
      superseded: 0,
    })),
    /** Delays the next attempt after a check could not run. */
    postponeNextCheck: assign({ lastCheckMs: 2_500, superseded: 0 }),
    storeRejectedPlan: assign(({ context }) => ({ refused: context.checking })),
    announcePassed: emit(({ context }) => ({ type: "PLAN.PASSED", planId: context.checking })),
    announceRefused: emit(({ context }) => ({
      type: "PLAN.REFUSED",
      planId: context.checking,
      iteration: context.candidate.iteration,
      message: verdictFor(context, context.checking)?.message ?? "",
    })),
    announceCheckError: emit(({ context }, params: { message: string }) => ({
      type: "PLAN.UNPROVEN",
      planId: context.checking,
      message: params.message,
    })),
    announceHeld: emit(({ context }) => ({ type: "GATE.HELD", planId: context.checking })),
    announcePinned: emit(({ context }) => ({ type: "GATE.PINNED", planId: context.checking })),
    announceRecovered: emit(({ context }) => ({ type: "GATE.RECOVERED", planId: context.checking })),
  },
  guards: {
    hasCheckResult: ({ context }) => verdictFor(context, context.checking) !== undefined,
    didCheckPass: ({ context }) => verdictFor(context, context.checking)?.passed === true,
    hasCandidatePassed: ({ context }) => verdictFor(context, context.candidate.planId)?.passed === true,
    hasCandidateFailed: ({ context }) => verdictFor(context, context.candidate.planId)?.passed === false,
    isIncomingPlanAlreadyChecked: ({ context }, params: { planId: string }) =>
      verdictFor(context, params.planId) !== undefined,
    hasIncomingPlanPassed: ({ context }, params: { planId: string }) =>
      verdictFor(context, params.planId)?.passed === true,
    isIncomingPlanBeingChecked: ({ context }, params: { planId: string }) => context.checking === params.planId,
    isIncomingPlanFromNewTemplatesOrMayCrashHAProxy: (
      { context },
      params: { planId: string; reasons: readonly TriggerReason[] },
    ) => params.reasons.includes("configuration") || context.isRisky(params.planId),
    isCandidateFromNewTemplatesOrMayCrashHAProxy: ({ context: { candidate, isRisky } }) =>
      candidate.reasons.includes("configuration") || isRisky(candidate.planId),
    didHAProxyRejectConfigWhileCandidateUnchecked: ({ context }, { cause }: PodFailure) =>
      cause === "configRejected" && verdictFor(context, context.candidate.planId) === undefined,
    tooManyChecksCancelled: ({ context }) => context.superseded >= context.maxSuperseded,
    hasNewerCandidate: ({ context }) => context.candidate.planId !== context.checking,
    isSamePlanRejectedAgain: ({ context }) => context.refused === context.checking,
  },
  delays: {
    settle: ({ context }) => Math.min(5_000, Math.max(20, 2 * context.lastCheckMs)),
    rest: ({ context }) => Math.min(60_000, 8 * context.lastCheckMs),
    checkRetry: 5_000,
  },
});

const propose = { type: "setCandidate", params: ({ event }: { event: Rendered }) => event } as const;
const inCheck = {
  type: "isIncomingPlanBeingChecked",
  params: ({ event }: { event: Rendered }) => ({ planId: event.planId }),
} as const;
const check = {
  id: "check",
  src: "check",
  input: ({ context }: { context: RenderGateContext }) => ({ planId: context.checking }),
} as const;
const storeCheckResult = {
  type: "storeCheckResult",
  params: ({ event }: { event: { output: CheckVerdict } }) => ({ verdict: event.output }),
} as const;
const announceCheckError = {
  type: "announceCheckError",
  params: ({ event }: { event: { error: unknown } }) => ({ message: String(event.error) }),
} as const;
/**
 * For states that check before deploying: a newer plan cancels the running check, unless too many were cancelled in a
 * row.
 */
const replaceUnlessStarving = [
  { guard: inCheck, actions: propose },
  { guard: "tooManyChecksCancelled", actions: propose },
  { target: "deciding", actions: [propose, "countCancelledCheck"] },
] as const;
const refuse = ["announceRefused", "announceHeld", "storeRejectedPlan"] as const;
const pin = ["announceRefused", "announcePinned", "storeRejectedPlan"] as const;

const hasPassed = {
  guard: { type: "hasIncomingPlanPassed", params: ({ event }: { event: Rendered }) => ({ planId: event.planId }) },
} as const;

/** For the `open` state: releases a new plan at once, unless it must be checked first or already has a result. */
const releaseUnchecked = [
  {
    guard: {
      type: "isIncomingPlanFromNewTemplatesOrMayCrashHAProxy",
      params: ({ event }: { event: Rendered }) => event,
    },
    target: "deciding",
    actions: propose,
  },
  {
    guard: {
      type: "isIncomingPlanAlreadyChecked",
      params: ({ event }: { event: Rendered }) => ({ planId: event.planId }),
    },
    target: "deciding",
    actions: propose,
  },
  { actions: [propose, "releaseCandidate"] },
] as const;

/** The states that `closed`, `holding` and `pinned` share. They differ only in how they handle the result. */
const checkFirst = {
  idle: { on: { "PLAN.RENDERED": { target: "deciding", actions: propose } } },
  deciding: {
    entry: "selectCandidateForCheck",
    always: [{ guard: "hasCheckResult", target: "judged" }, { target: "checking" }],
  },
  checking: {
    invoke: {
      ...check,
      onDone: { target: "judged", actions: storeCheckResult },
      onError: { target: "retrying", actions: announceCheckError },
    },
    on: { "PLAN.RENDERED": replaceUnlessStarving },
  },
  retrying: {
    on: { "PLAN.RENDERED": { target: "deciding", actions: propose } },
    after: { checkRetry: "deciding" },
  },
} as const;

export const renderGateMachine = gate.createMachine({
  id: "renderGate",
  context: ({ input }) => ({
    ...input,
    candidate: NOTHING,
    checking: "",
    refused: "",
    superseded: 0,
    lastCheckMs: 0,
    last: undefined,
  }),
  initial: "closed",
  states: {
    closed: {
      initial: "idle",
      states: {
        ...checkFirst,
        judged: {
          always: [
            { guard: "didCheckPass", target: "#renderGate.open" },
            { guard: "hasNewerCandidate", target: "#renderGate.holding.deciding", actions: refuse },
            { target: "#renderGate.holding", actions: refuse },
          ],
        },
      },
    },
    open: {
      initial: "deciding",
      on: {
        "PLAN.RENDERED": { target: ".deciding", actions: propose },
        // A pod's HAProxy rejected a plan, so check before deploying more. Later plans would fail there too, and their
        // endpoint changes would be lost with them.
        "POD.FAILED": {
          guard: { type: "didHAProxyRejectConfigWhileCandidateUnchecked", params: ({ event }) => event },
          target: "closed.deciding",
        },
      },
      states: {
        deciding: {
          always: [
            {
              guard: "hasCandidateFailed",
              target: "#renderGate.holding",
              actions: ["selectCandidateForCheck", ...refuse],
            },
            {
              guard: "hasCandidatePassed",
              target: "idle",
              actions: ["selectCandidateForCheck", "releaseCandidate", "announcePassed"],
            },
            // The candidate arrived while an older plan was being checked, and that plan has passed.
            { guard: "isCandidateFromNewTemplatesOrMayCrashHAProxy", target: "#renderGate.closed.deciding" },
            { target: "settling", actions: "releaseCandidate" },
          ],
        },
        idle: {},
        settling: { on: { "PLAN.RENDERED": releaseUnchecked }, after: { settle: "checking" } },
        checking: {
          entry: "selectCandidateForCheck",
          invoke: {
            ...check,
            onDone: { target: "judged", actions: storeCheckResult },
            onError: { target: "settling", actions: [announceCheckError, "postponeNextCheck"] },
          },
          on: {
            // Release a plan that has already passed, but keep the running check. Otherwise a plan that alternates with
            // a valid one would never be checked.
            "PLAN.RENDERED": [{ ...hasPassed, actions: [propose, "releaseCandidate"] }, ...releaseUnchecked],
          },
        },
        judged: {
          always: [
            { guard: "didCheckPass", target: "resting", actions: "announcePassed" },
            { guard: "hasNewerCandidate", target: "#renderGate.holding.deciding", actions: refuse },
            { target: "#renderGate.holding", actions: refuse },
          ],
        },
        resting: {
          on: {
            "PLAN.RENDERED": [
              { ...hasPassed, actions: [propose, "selectCandidateForCheck", "releaseCandidate", "announcePassed"] },
              ...releaseUnchecked,
            ],
          },
          after: { rest: [{ guard: "hasNewerCandidate", target: "checking" }, { target: "idle" }] },
        },
      },
    },
    holding: {
      initial: "idle",
      states: {
        ...checkFirst,
        judged: {
          always: [
            { guard: "didCheckPass", target: "#renderGate.open", actions: "announceRecovered" },
            { guard: "isSamePlanRejectedAgain", target: "idle" },
            { guard: "hasNewerCandidate", target: "#renderGate.pinned.deciding", actions: pin },
            { target: "#renderGate.pinned", actions: pin },
          ],
        },
      },
    },
    pinned: {
      initial: "idle",
      states: {
        ...checkFirst,
        judged: {
          always: [
            { guard: "didCheckPass", target: "#renderGate.open", actions: "announceRecovered" },
            { guard: "isSamePlanRejectedAgain", target: "idle" },
            { guard: "hasNewerCandidate", target: "deciding", actions: ["announceRefused", "storeRejectedPlan"] },
            { target: "idle", actions: ["announceRefused", "storeRejectedPlan"] },
          ],
        },
      },
    },
  },
});
