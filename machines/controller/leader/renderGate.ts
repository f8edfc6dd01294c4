/**
 * Validates plans with `haproxy -c`. While checks pass (`open`), plans are deployed at once and checked in the
 * background. In all other states a plan must pass before it is deployed.
 *
 * Lives with a term.
 * Reads: PLAN.RENDERED, POD.FAILED.
 * Emits: PLAN.RELEASED (may be deployed), PLAN.PASSED (agents may promote it), PLAN.REFUSED (the isolator looks for its cause),
 * PLAN.UNPROVEN (HAProxy could not be asked), GATE.HELD, GATE.PINNED, GATE.RECOVERED.
 *
 * closed: nothing of this term is proven, a new configuration came, a pod's HAProxy rejected a plan, or a text at whose reload
 * HAProxy could die: validate before dispatch.
 * open: release at once, check beside. A check waits for `settle`, is let finish also when a newer plan comes, and then HAProxy is not
 * asked again for `rest`, eight times its CPU time (a minute at most): checks must not crowd out the deployments that they watch
 * over, so they get a ninth of one processor's time, however many plans there are. What came meanwhile is checked then, the newest only.
 * closed, holding and pinned: a newer plan kills the check of the older one, but not for ever: after `maxSuperseded` kills in a row the
 * running check is let finish.
 * holding: HAProxy refused the newest plan: validate before dispatch until one passes. pinned: it refused two in a row.
 *
 * A verdict belongs to the plan's content: the same plan is never checked twice.
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, Release, RenderGateEmitted, TriggerReason } from "../events.ts";

export interface CheckVerdict {
  readonly passed: boolean;
  /** HAProxy's own words; "" when it passed. */
  readonly message: string;
  readonly tookMs: number;
  /** Without the wait for a CPU. A niced check on a busy node mostly waits, which must not lengthen the pause after it. */
  readonly costMs?: number;
}

export const renderGateReads = ["PLAN.RENDERED", "POD.FAILED"] as const;

type Rendered = BusEventOf<"PLAN.RENDERED">;

export interface RenderGateInput {
  /** Remembered verdict of a plan; verdicts outlive the term: they belong to the content and to HAProxy's binary. */
  readonly verdictOf: (planId: string) => CheckVerdict | undefined;
  /** Its text could end HAProxy when it is reloaded. */
  readonly isRisky: (planId: string) => boolean;
  readonly maxSuperseded: number;
}

interface RenderGateContext extends RenderGateInput {
  /** The newest render. */
  readonly candidate: Release;
  /** Plan of the check that runs, ran last, or was remembered last. */
  readonly checking: string;
  /** The plan refused last. */
  readonly refused: string;
  /** Checks killed in a row because something newer came. */
  readonly superseded: number;
  readonly lastCheckMs: number;
  /** The verdict that came last, whatever the memory keeps. */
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
    /** A check came to its end: nothing is starving. */
    storeCheckResult: assign(({ context }, { verdict }: { verdict: CheckVerdict }) => ({
      last: { ...verdict, planId: context.checking },
      lastCheckMs: verdict.costMs ?? verdict.tookMs,
      superseded: 0,
    })),
    /** HAProxy could not be asked: the next attempt is not at once. */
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
    isNewPlanAlreadyChecked: ({ context }, params: { planId: string }) =>
      verdictFor(context, params.planId) !== undefined,
    hasNewPlanPassed: ({ context }, params: { planId: string }) => verdictFor(context, params.planId)?.passed === true,
    isNewPlanBeingChecked: ({ context }, params: { planId: string }) => context.checking === params.planId,
    newPlanNeedsCheckFirst: ({ context }, params: { planId: string; reasons: readonly TriggerReason[] }) =>
      params.reasons.includes("configuration") || context.isRisky(params.planId),
    candidateNeedsCheckFirst: ({ context: { candidate, isRisky } }) =>
      candidate.reasons.includes("configuration") || isRisky(candidate.planId),
    isAlertWhileCandidateUnchecked: ({ context }, { message }: { message: string }) =>
      message.includes("[ALERT]") && verdictFor(context, context.candidate.planId) === undefined,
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
  type: "isNewPlanBeingChecked",
  params: ({ event }: { event: Rendered }) => ({ planId: event.planId }),
} as const;
const check = {
  id: "check",
  src: "check",
  input: ({ context }: { context: RenderGateContext }) => ({ planId: context.checking }),
} as const;
const learn = {
  type: "storeCheckResult",
  params: ({ event }: { event: { output: CheckVerdict } }) => ({ verdict: event.output }),
} as const;
const unproven = {
  type: "announceCheckError",
  params: ({ event }: { event: { error: unknown } }) => ({ message: String(event.error) }),
} as const;
/** While HAProxy judges before the dispatch: a newer plan kills the check of the older one unless that has happened too often. */
const replaceUnlessStarving = [
  { guard: inCheck, actions: propose },
  { guard: "tooManyChecksCancelled", actions: propose },
  { target: "deciding", actions: [propose, "countCancelledCheck"] },
] as const;
const refuse = ["announceRefused", "announceHeld", "storeRejectedPlan"] as const;
const pin = ["announceRefused", "announcePinned", "storeRejectedPlan"] as const;

const hasPassed = {
  guard: { type: "hasNewPlanPassed", params: ({ event }: { event: Rendered }) => ({ planId: event.planId }) },
} as const;

/** While checks are under way or at rest: what needs no verdict first, and has none, is released. */
const releaseBeside = [
  {
    guard: { type: "newPlanNeedsCheckFirst", params: ({ event }: { event: Rendered }) => event },
    target: "deciding",
    actions: propose,
  },
  {
    guard: { type: "isNewPlanAlreadyChecked", params: ({ event }: { event: Rendered }) => ({ planId: event.planId }) },
    target: "deciding",
    actions: propose,
  },
  { actions: [propose, "releaseCandidate"] },
] as const;

/** The part that closed, holding and pinned have in common; they differ in what follows a verdict. */
const checkFirst = {
  idle: { on: { "PLAN.RENDERED": { target: "deciding", actions: propose } } },
  deciding: {
    entry: "selectCandidateForCheck",
    always: [{ guard: "hasCheckResult", target: "judged" }, { target: "checking" }],
  },
  checking: {
    invoke: {
      ...check,
      onDone: { target: "judged", actions: learn },
      onError: { target: "retrying", actions: unproven },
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
        // Later plans would fail there too, and take the endpoint changes with them.
        "POD.FAILED": {
          guard: { type: "isAlertWhileCandidateUnchecked", params: ({ event }) => event },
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
            // It came while the check of another one, which has passed, was let finish.
            { guard: "candidateNeedsCheckFirst", target: "#renderGate.closed.deciding" },
            { target: "settling", actions: "releaseCandidate" },
          ],
        },
        idle: {},
        settling: { on: { "PLAN.RENDERED": releaseBeside }, after: { settle: "checking" } },
        checking: {
          entry: "selectCandidateForCheck",
          invoke: {
            ...check,
            onDone: { target: "judged", actions: learn },
            onError: { target: "settling", actions: [unproven, "postponeNextCheck"] },
          },
          on: {
            // The check of another one goes on: a plan that comes and goes beside one that passed would never be judged.
            "PLAN.RENDERED": [{ ...hasPassed, actions: [propose, "releaseCandidate"] }, ...releaseBeside],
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
              ...releaseBeside,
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
