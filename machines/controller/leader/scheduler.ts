/**
 * Schedules deployments: one runs at a time, and only the newest plan (render output) waits. There is no rate limit
 * here, because the agents limit reloads.
 *
 * Runs during a leadership term.
 * Reads: PLAN.RELEASED, PLAN.EXPEDITED, PLAN.REFUSED, PODS.CHANGED, DEPLOYMENT.COMPLETED.
 * Emits: DEPLOYMENT.SCHEDULED.
 *
 * A plan that all pods already have is scheduled again only for a drift check, which compares the pods' files with it.
 * When the set of pods changes, the newest plan that was released for deployment is scheduled again; pods that have it
 * do nothing.
 */
import { assign, emit, setup } from "xstate";
import type {
  DeployerEmitted,
  Deployment,
  FastLaneEmitted,
  PodsChanged,
  RenderGateEmitted,
  SchedulerEmitted,
} from "../events.ts";

export type SchedulerEvent =
  | Extract<RenderGateEmitted, { type: "PLAN.RELEASED" | "PLAN.REFUSED" }>
  | FastLaneEmitted
  | PodsChanged
  | Extract<DeployerEmitted, { type: "DEPLOYMENT.COMPLETED" }>;

export const schedulerReads = [
  "PLAN.RELEASED",
  "PLAN.EXPEDITED",
  "PLAN.REFUSED",
  "PODS.CHANGED",
  "DEPLOYMENT.COMPLETED",
] as const;

interface SchedulerContext {
  /** Number of the newest deployment. */
  readonly deployment: number;
  readonly pods: number;
  /** The newest released plan; undefined until there is one, or when HAProxy refused it. */
  readonly released: Deployment | undefined;
  readonly pending: Deployment | undefined;
  /** The plan of the last deployment, if it succeeded on every pod; otherwise "". */
  readonly deployed: string;
  readonly coalesced: number;
}

const newest = (older: Deployment | undefined, newer: Deployment): Deployment =>
  older === undefined ? newer : { ...newer, verify: newer.verify || older.verify };

export const schedulerMachine = setup({
  types: {
    context: {} as SchedulerContext,
    events: {} as SchedulerEvent,
    /** The number of pods that were discovered before this replica became leader. */
    input: {} as { readonly pods: number },
    emitted: {} as SchedulerEmitted,
  },
  actions: {
    queueDeployment: assign(({ context }, params: Deployment) => ({
      released: { ...params, verify: false },
      pending: newest(context.pending, params),
      coalesced: context.coalesced + (context.pending === undefined ? 0 : 1),
    })),
    storeReleasedPlan: assign((_, params: Deployment) => ({ released: { ...params, verify: false } })),
    storePodCount: assign((_, params: { pods: number }) => ({ pods: params.pods })),
    requeueReleasedPlan: assign(({ context }) => ({
      pending: context.released === undefined ? context.pending : newest(context.pending, context.released),
    })),
    incrementDeploymentNumber: assign(({ context }) => ({ deployment: context.deployment + 1 })),
    announceScheduled: emit(({ context: { deployment, pending } }) => ({
      type: "DEPLOYMENT.SCHEDULED",
      deployment,
      planId: pending?.planId ?? "",
      seq: pending?.seq ?? 0,
      verify: pending?.verify ?? false,
    })),
    clearPending: assign({ pending: undefined }),
    storeDeployedPlan: assign((_, params: { planId: string }) => ({ deployed: params.planId })),
    clearDeployedPlan: assign({ deployed: "" }),
    dropRejectedPlan: assign(({ context }, params: { planId: string }) => ({
      deployed: context.deployed === params.planId ? "" : context.deployed,
      released: context.released?.planId === params.planId ? undefined : context.released,
      pending: context.pending?.planId === params.planId ? undefined : context.pending,
    })),
  },
  guards: {
    hasPendingPlanAndPods: ({ context }) => context.pending !== undefined && context.pods > 0,
    isAlreadyDeployed: ({ context }, params: Deployment) =>
      !params.verify && context.pending === undefined && context.deployed === params.planId,
    isCurrentDeployment: ({ context }, params: { deployment: number }) => params.deployment === context.deployment,
    didCurrentDeploymentSucceedOnAllPods: ({ context }, params: { deployment: number; failed: number }) =>
      params.deployment === context.deployment && params.failed === 0,
  },
}).createMachine({
  id: "scheduler",
  context: ({ input }) => ({
    deployment: 0,
    pods: input.pods,
    released: undefined,
    pending: undefined,
    deployed: "",
    coalesced: 0,
  }),
  initial: "idle",
  on: {
    "PLAN.RELEASED": {
      actions: {
        type: "queueDeployment",
        params: ({ event }) => ({
          planId: event.planId,
          seq: event.seq,
          verify: event.reasons.includes("drift_prevention"),
        }),
      },
    },
    "PLAN.EXPEDITED": {
      actions: { type: "queueDeployment", params: ({ event: { planId, seq } }) => ({ planId, seq, verify: false }) },
    },
    "PLAN.REFUSED": { actions: { type: "dropRejectedPlan", params: ({ event }) => ({ planId: event.planId }) } },
    "PODS.CHANGED": {
      actions: [
        { type: "storePodCount", params: ({ event }) => ({ pods: event.pods.length }) },
        "clearDeployedPlan",
        "requeueReleasedPlan",
      ],
    },
  },
  states: {
    idle: {
      on: {
        "PLAN.RELEASED": [
          {
            guard: {
              type: "isAlreadyDeployed",
              params: ({ event }) => ({
                planId: event.planId,
                seq: event.seq,
                verify: event.reasons.includes("drift_prevention"),
              }),
            },
            actions: {
              type: "storeReleasedPlan",
              params: ({ event }) => ({ planId: event.planId, seq: event.seq, verify: false }),
            },
          },
        ],
      },
      always: { guard: "hasPendingPlanAndPods", target: "deploying" },
    },
    deploying: {
      entry: ["incrementDeploymentNumber", "announceScheduled", "clearPending"],
      on: {
        "DEPLOYMENT.COMPLETED": [
          {
            guard: {
              type: "didCurrentDeploymentSucceedOnAllPods",
              params: ({ event }) => ({ deployment: event.deployment, failed: event.failed + event.pending }),
            },
            target: "idle",
            actions: { type: "storeDeployedPlan", params: ({ event }) => ({ planId: event.planId }) },
          },
          {
            guard: { type: "isCurrentDeployment", params: ({ event }) => ({ deployment: event.deployment }) },
            target: "idle",
            actions: "clearDeployedPlan",
          },
        ],
      },
    },
  },
});
