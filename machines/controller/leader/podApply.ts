/**
 * Deploys plans to one HAProxy pod. It also uploads the serialized plan (the blob), and promotes a
 * validated plan to be the pod's rollback target.
 *
 * Child of `deployer`, one for each admitted pod.
 * Reads from its parent: POD.APPLY, POD.PROMOTE, POD.REVERT, POD.READIED. Reports to its parent: POD.SETTLED, POD.DEPOSED.
 *
 * The pod's state is cached from each response, so an ordinary change is a single POST with the difference. The state
 * is read only for a new pod, after a failed request, after a conflict, and for a drift check, which compares the pod's
 * files with its plan. A newer plan replaces the waiting one and ends a backoff.
 *
 * An agent that does not respond in time is reported as failed, but the request continues: a slow reload cannot be told
 * from a frozen agent. Only a pod that turns ready again gets new connections at once, because after a network partition
 * TCP can wait a minute before it retransmits. The agent finishes an apply whose connection has closed.
 *
 * Each apply carries the plan as a delta. The blob replaces the deltas once they take much of the agent's space for them.
 * A newer plan does not interrupt its upload.
 */
import { assign, enqueueActions, fromPromise, sendParent, setup } from "xstate";
import type { PodApplied, PodFailure, PodReadied } from "../events.ts";
import { notProvided } from "../../actors.ts";

/** The state that the pod last reported. The strings are plan ids; "" if unknown. */
export interface KnownState {
  readonly applied: string;
  /** The worker serves the applied plan in full. */
  readonly isLoaded: boolean;
  readonly lastGood: string;
  /** The pod cannot describe its plan, or has many deltas. */
  readonly needsBlob: boolean;
  /** The pod's files differ from its applied plan. Only a drift check sets this. */
  readonly drifted: boolean;
  /** The worker gets closer to the applied plan only if that plan is sent again. */
  readonly needsRepeat: boolean;
}

/**
 * `delta` sends the difference from the pod's known state. `full` sends the whole file set, with the content of missing
 * files, and reloads.
 */
export type ApplyForm = "delta" | "full";

export type ApplyReply =
  | { readonly kind: "applied"; readonly mode: PodApplied["mode"]; readonly known: KnownState }
  /** The agent or HAProxy rejected the request. `known` is the pod's resulting state, if the agent reported it. */
  | ({ readonly kind: "rejected"; readonly known?: KnownState } & PodFailure)
  /** A conflict: the pod's state differs from the cached one. */
  | { readonly kind: "moved" }
  /** The pod cannot apply a delta, because it lacks the base plan or some file content. */
  | { readonly kind: "baseline_unknown" }
  /** The agent has seen a newer leader, whose election number (epoch) is higher than ours. */
  | { readonly kind: "deposed"; readonly epoch: number };

export type PodApplyCommand =
  | { readonly type: "POD.APPLY"; readonly planId: string; readonly seq: number; readonly verify: boolean }
  | { readonly type: "POD.PROMOTE"; readonly planId: string }
  | { readonly type: "POD.REVERT"; readonly planId: string };

export type PodApplyEvent =
  | PodApplyCommand
  | PodReadied
  | { readonly type: "BLOB.STALE" }
  /** Raised internally when the cached pod state has been updated. */
  | { readonly type: "STATE.UPDATED" };

type Outcome =
  | ({ readonly outcome: "applied" } & PodApplied)
  | ({ readonly outcome: "failed" } & PodFailure)
  | { readonly outcome: "reverted" };

export type PodApplyReport =
  | ({ readonly type: "POD.SETTLED"; readonly pod: string; readonly planId: string } & Outcome)
  | { readonly type: "POD.DEPOSED"; readonly pod: string; readonly epoch: number };

export interface PodApplyInput {
  readonly pod: string;
  /** Returns the jittered backoff in ms before a retry. The first retry is attempt 1. */
  readonly backoffMs: (attempt: number) => number;
}

interface PodApplyContext extends PodApplyInput {
  /** The newest requested plan; "" if there is none or it was rejected. */
  readonly wanted: string;
  readonly seq: number;
  readonly verify: boolean;
  /** The parent waits for a report about `wanted`. */
  readonly isReportPending: boolean;
  readonly known: KnownState | undefined;
  /** Plan that is being sent. */
  readonly inFlight: string;
  readonly form: ApplyForm;
  /** Number of retries since the last success. */
  readonly attempt: number;
  /** Number of state reads caused by conflicts since the last success. */
  readonly rereads: number;
  /** The last plan that passed validation. It is promoted once it is the pod's applied plan. */
  readonly validated: string;
  /** The last plan that failed validation. The pod reverts it if it was applied without a reload. */
  readonly rejected: string;
}

interface ReadRequest {
  readonly pod: string;
  readonly verify: boolean;
}

export interface SendRequest {
  readonly pod: string;
  readonly planId: string;
  readonly seq: number;
  readonly form: ApplyForm;
}

const SILENT = { cause: "other", message: "the agent has not responded for 8 s; still waiting" } as const;

const settled = (pod: string, planId: string, outcome: Outcome): PodApplyReport => ({
  type: "POD.SETTLED",
  pod,
  planId,
  ...outcome,
});

const failureOf = (reply: ApplyReply): PodFailure =>
  reply.kind === "rejected" ? reply : { cause: "other", message: `the agent answered ${reply.kind}` };

const reportError = {
  type: "reportFailed",
  params: ({ event }: { event: { error: unknown } }): PodFailure => ({ cause: "other", message: String(event.error) }),
} as const;

const mayHaveBeenCutOff = { type: "mayHaveBeenCutOff", params: ({ event }: { event: PodReadied }) => event } as const;

/** Starts over with a delta, because the agent may have finished an interrupted full apply and its reload. */
const retryOnNewConnections = {
  guard: mayHaveBeenCutOff,
  target: "deciding",
  actions: ["dropConnections", "clearPodState", "resetRetryState"],
} as const;

const isUpToDate = ({ form, known, wanted }: PodApplyContext): boolean =>
  form === "delta" && known?.applied === wanted && !known.needsRepeat;

export const podApplyMachine = setup({
  types: {
    context: {} as PodApplyContext,
    events: {} as PodApplyEvent,
    input: {} as PodApplyInput,
  },
  actors: {
    readState: fromPromise<KnownState, ReadRequest>(notProvided),
    send: fromPromise<ApplyReply, SendRequest>(notProvided),
    promote: fromPromise<ApplyReply, { pod: string; planId: string }>(notProvided),
    revert: fromPromise<ApplyReply, { pod: string; planId: string }>(notProvided),
    storeBlob: fromPromise<void, { pod: string; planId: string }>(notProvided),
  },
  actions: {
    setDesiredPlan: assign(({ context }, params: { planId: string; seq: number; verify: boolean }) => ({
      wanted: params.planId,
      seq: params.seq,
      verify: context.verify || params.verify,
      isReportPending: true,
    })),
    storeValidatedPlan: assign((_, params: { planId: string }) => ({ validated: params.planId })),
    storeRejectedPlan: assign(({ context }, params: { planId: string }) => ({
      rejected: params.planId,
      wanted: context.wanted === params.planId ? "" : context.wanted,
      isReportPending: context.wanted === params.planId ? false : context.isReportPending,
    })),
    storePodState: enqueueActions(({ context, enqueue }, params: { known: KnownState }) => {
      enqueue.assign({
        known: params.known,
        verify: false,
        form: params.known.drifted ? "full" : context.form,
      });
      enqueue.raise({ type: "STATE.UPDATED" });
      if (params.known.applied !== "" && params.known.needsBlob) enqueue.raise({ type: "BLOB.STALE" });
    }),
    /** Caches the pod state from the agent's response. A response without a state clears the cache. */
    storePodStateFromReply: enqueueActions(({ enqueue }, params: { reply: ApplyReply }) => {
      const known = "known" in params.reply ? params.reply.known : undefined;
      enqueue.assign({ known });
      if (known === undefined) return;
      enqueue.raise({ type: "STATE.UPDATED" });
      if (known.applied !== "" && known.needsBlob) enqueue.raise({ type: "BLOB.STALE" });
    }),
    markPlanInFlight: assign(({ context }) => ({ inFlight: context.wanted })),
    resetRetryState: assign({ attempt: 0, rereads: 0, form: "delta" }),
    /** The agent still finishes its drift check, and reports damaged files at a later request. */
    skipCheck: assign((_, { planId, seq, verify }: { planId: string; seq: number; verify: boolean }) => ({
      wanted: planId,
      seq,
      verify,
      isReportPending: true,
    })),
    /** Provided by the wiring. */
    dropConnections: (_args) => {},
    clearPodState: assign({ known: undefined }),
    countAttempt: assign(({ context }) => ({ attempt: context.attempt + 1 })),
    countReread: assign(({ context }) => ({ rereads: context.rereads + 1 })),
    switchToFullApply: assign({ form: "full" }),
    reportApplied: sendParent(({ context }, { mode }: Pick<PodApplied, "mode">) =>
      settled(context.pod, context.inFlight, { outcome: "applied", mode, isLoaded: context.known?.isLoaded === true }),
    ),
    reportUnchanged: sendParent(({ context: { pod, wanted, known } }) =>
      settled(pod, wanted, { outcome: "applied", mode: "noop", isLoaded: known?.isLoaded === true }),
    ),
    reportFailed: sendParent(({ context }, { cause, message }: PodFailure) =>
      settled(context.pod, context.wanted, { outcome: "failed", cause, message }),
    ),
    reportReverted: sendParent(({ context }) => settled(context.pod, context.rejected, { outcome: "reverted" })),
    reportDeposed: sendParent(({ context }, params: { epoch: number }) => ({
      type: "POD.DEPOSED",
      pod: context.pod,
      epoch: params.epoch,
    })),
    markSentPlanReported: assign(({ context }) => ({ isReportPending: context.wanted !== context.inFlight })),
    markDesiredPlanReported: assign({ isReportPending: false }),
    clearRejectedPlan: assign({ rejected: "" }),
    storeLastGoodPlan: assign(({ context: { known } }, { reply }: { reply: ApplyReply }) => ({
      known: known === undefined || reply.kind !== "applied" ? known : { ...known, lastGood: reply.known.lastGood },
    })),
  },
  guards: {
    /** A starting pod turns ready during its first applies, which continue unless one has failed. */
    mayHaveBeenCutOff: ({ context }, { isReturn }: PodReadied) => isReturn || context.attempt > 0,
    isPodStateUnknownOrDriftCheckRequested: ({ context }) => context.known === undefined || context.verify,
    /**
     * The pod applied the rejected plan without a reload. A successful reload would have made it the last good plan.
     */
    hasAppliedRejectedPlanWithoutReload: ({ context: { known, rejected } }) =>
      rejected !== "" && known !== undefined && known.applied === rejected && known.lastGood !== rejected,
    /** While reading, the state is known only if the read is a drift check. */
    isNewPlan: ({ context: { known, wanted } }, { planId }: { planId: string }) =>
      known?.applied === wanted && planId !== wanted,
    hasNoDesiredPlan: ({ context }) => context.wanted === "",
    isUpToDate: ({ context }) => isUpToDate(context),
    isAppliedPlanValidatedButNotLastGood: ({ context: { known, validated } }) =>
      validated !== "" && known !== undefined && known.applied === validated && known.lastGood !== validated,
    isUpToDateButUnreported: ({ context }) => isUpToDate(context) && context.isReportPending,
    wasPlanApplied: (_, params: { reply: ApplyReply }) => params.reply.kind === "applied",
    hasNewerLeader: (_, params: { reply: ApplyReply }) => params.reply.kind === "deposed",
    isCachedPodStateStaleAndCanRetry: ({ context }, params: { reply: ApplyReply }) =>
      params.reply.kind === "moved" && context.rereads < 3,
    isDeltaBaselineUnknownToPod: ({ context }, params: { reply: ApplyReply }) =>
      params.reply.kind === "baseline_unknown" && context.form === "delta",
  },
  delays: {
    backoff: ({ context }) => context.backoffMs(context.attempt),
    responseOverdue: 8_000,
    promotionSettle: 250,
    blobSettle: 500,
    blobRetry: 5_000,
  },
}).createMachine({
  id: "podApply",
  context: ({ input }) => ({
    ...input,
    wanted: "",
    seq: 0,
    verify: false,
    isReportPending: false,
    known: undefined,
    inFlight: "",
    form: "delta",
    attempt: 0,
    rereads: 0,
    validated: "",
    rejected: "",
  }),
  type: "parallel",
  on: {
    "POD.APPLY": { actions: { type: "setDesiredPlan", params: ({ event }) => event } },
    "POD.PROMOTE": { actions: { type: "storeValidatedPlan", params: ({ event }) => ({ planId: event.planId }) } },
    "POD.REVERT": { actions: { type: "storeRejectedPlan", params: ({ event }) => ({ planId: event.planId }) } },
  },
  states: {
    work: {
      initial: "idle",
      states: {
        idle: {
          on: {
            "POD.READIED": { guard: mayHaveBeenCutOff, actions: "dropConnections" },
            "POD.APPLY": { target: "deciding", actions: { type: "setDesiredPlan", params: ({ event }) => event } },
            "POD.REVERT": {
              target: "deciding",
              actions: { type: "storeRejectedPlan", params: ({ event }) => ({ planId: event.planId }) },
            },
          },
        },
        deciding: {
          always: [
            { guard: "isPodStateUnknownOrDriftCheckRequested", target: "reading" },
            { guard: "hasAppliedRejectedPlanWithoutReload", target: "reverting" },
            { guard: "hasNoDesiredPlan", target: "idle" },
            {
              guard: "isUpToDateButUnreported",
              target: "idle",
              actions: ["reportUnchanged", "markDesiredPlanReported"],
            },
            { guard: "isUpToDate", target: "idle" },
            { target: "sending" },
          ],
        },
        reading: {
          on: {
            "POD.READIED": retryOnNewConnections,
            "POD.APPLY": {
              guard: { type: "isNewPlan", params: ({ event }) => event },
              target: "deciding",
              actions: { type: "skipCheck", params: ({ event }) => event },
            },
          },
          after: { responseOverdue: { actions: { type: "reportFailed", params: SILENT } } },
          invoke: {
            id: "readState",
            src: "readState",
            input: ({ context }) => ({ pod: context.pod, verify: context.verify }),
            onDone: {
              target: "deciding",
              actions: { type: "storePodState", params: ({ event }) => ({ known: event.output }) },
            },
            onError: {
              target: "backingOff",
              actions: reportError,
            },
          },
        },
        sending: {
          entry: "markPlanInFlight",
          on: { "POD.READIED": retryOnNewConnections },
          after: { responseOverdue: { actions: { type: "reportFailed", params: SILENT } } },
          invoke: {
            id: "send",
            src: "send",
            input: ({ context }) => ({
              pod: context.pod,
              planId: context.wanted,
              seq: context.seq,
              form: context.form,
            }),
            onDone: [
              {
                guard: { type: "wasPlanApplied", params: ({ event }) => ({ reply: event.output }) },
                target: "deciding",
                actions: [
                  { type: "storePodStateFromReply", params: ({ event }) => ({ reply: event.output }) },
                  "resetRetryState",
                  {
                    type: "reportApplied",
                    params: ({ event }) => ({ mode: event.output.kind === "applied" ? event.output.mode : "noop" }),
                  },
                  "markSentPlanReported",
                ],
              },
              {
                guard: { type: "hasNewerLeader", params: ({ event }) => ({ reply: event.output }) },
                target: "deposed",
                actions: {
                  type: "reportDeposed",
                  params: ({ event }) => ({ epoch: event.output.kind === "deposed" ? event.output.epoch : 0 }),
                },
              },
              {
                guard: { type: "isCachedPodStateStaleAndCanRetry", params: ({ event }) => ({ reply: event.output }) },
                target: "deciding",
                actions: ["clearPodState", "countReread"],
              },
              {
                guard: { type: "isDeltaBaselineUnknownToPod", params: ({ event }) => ({ reply: event.output }) },
                target: "deciding",
                actions: ["clearPodState", "switchToFullApply"],
              },
              {
                target: "backingOff",
                actions: ["clearPodState", { type: "reportFailed", params: ({ event }) => failureOf(event.output) }],
              },
            ],
            onError: {
              target: "backingOff",
              actions: ["clearPodState", reportError],
            },
          },
        },
        reverting: {
          on: { "POD.READIED": retryOnNewConnections },
          invoke: {
            id: "revert",
            src: "revert",
            input: ({ context }) => ({ pod: context.pod, planId: context.rejected }),
            onDone: {
              target: "deciding",
              actions: [
                { type: "storePodStateFromReply", params: ({ event }) => ({ reply: event.output }) },
                "reportReverted",
                "clearRejectedPlan",
              ],
            },
            onError: { target: "backingOff", actions: "clearPodState" },
          },
        },
        backingOff: {
          entry: "countAttempt",
          on: {
            "POD.READIED": retryOnNewConnections,
            "POD.APPLY": { target: "deciding", actions: { type: "setDesiredPlan", params: ({ event }) => event } },
          },
          after: { backoff: "deciding" },
        },
        deposed: {},
      },
    },
    // Promotions and blob uploads run in their own regions, so that they never delay the next apply.
    promotion: {
      initial: "none",
      // The partition or the dropped connections may have failed a promotion.
      on: { "POD.READIED": { guard: mayHaveBeenCutOff, target: ".settling" } },
      states: {
        none: {
          on: {
            "POD.PROMOTE": {
              target: "settling",
              actions: { type: "storeValidatedPlan", params: ({ event }) => ({ planId: event.planId }) },
            },
            "STATE.UPDATED": { guard: "isAppliedPlanValidatedButNotLastGood", target: "settling" },
          },
        },
        settling: {
          after: {
            promotionSettle: [
              { guard: "isAppliedPlanValidatedButNotLastGood", target: "promoting" },
              { target: "none" },
            ],
          },
        },
        promoting: {
          on: {
            "POD.PROMOTE": {
              target: "settling",
              actions: { type: "storeValidatedPlan", params: ({ event }) => ({ planId: event.planId }) },
            },
          },
          invoke: {
            id: "promote",
            src: "promote",
            input: ({ context }) => ({ pod: context.pod, planId: context.validated }),
            onDone: {
              target: "none",
              actions: { type: "storeLastGoodPlan", params: ({ event }) => ({ reply: event.output }) },
            },
            onError: "none",
          },
        },
      },
    },
    blob: {
      initial: "stored",
      states: {
        stored: { on: { "BLOB.STALE": "settling" } },
        settling: { after: { blobSettle: "storing" } },
        storing: {
          invoke: {
            id: "storeBlob",
            src: "storeBlob",
            input: ({ context }) => ({ pod: context.pod, planId: context.known?.applied ?? "" }),
            onDone: "stored",
            onError: "failed",
          },
        },
        failed: { on: { "BLOB.STALE": "settling" }, after: { blobRetry: "storing" } },
      },
    },
  },
});
