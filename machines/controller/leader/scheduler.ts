/**
 * Paces the deployer: one deployment runs at a time, and the next takes the plan that the plan store names by then.
 * There is no rate limit here, because the agents limit reloads.
 *
 * Runs during a leadership term.
 * Reads: PLAN.RELEASED, PLAN.EXPEDITED, PODS.CHANGED, DEPLOYMENT.COMPLETED.
 * Emits: DEPLOYMENT.SCHEDULED.
 *
 * A plan that all pods already have is scheduled again only for a drift check, which compares the pods' files with it,
 * or when the set of pods changes. Pods that have it then do nothing. Another plan does not wait for a drift check.
 */
import { assign, emit, setup } from "xstate";
import type { BusEventOf, Release, SchedulerEmitted } from "../events.ts";
import { isConverged, nextDeployment } from "../plans/queries.ts";
import type { PlanState } from "../plans/state.ts";

export const schedulerReads = ["PLAN.RELEASED", "PLAN.EXPEDITED", "PODS.CHANGED", "DEPLOYMENT.COMPLETED"] as const;

interface SchedulerContext {
  readonly planState: () => PlanState;
  /** Number of the newest deployment. */
  readonly deployment: number;
  readonly isDue: boolean;
  /** The next deployment is a drift check. */
  readonly verify: boolean;
  /** The running deployment is a drift check. */
  readonly isVerifying: boolean;
}

const isDriftCheck = ({ reasons }: Release): boolean => reasons.includes("drift_prevention");

export const schedulerMachine = setup({
  types: {
    context: {} as SchedulerContext,
    events: {} as BusEventOf<(typeof schedulerReads)[number]>,
    input: {} as Pick<SchedulerContext, "planState">,
    emitted: {} as SchedulerEmitted,
  },
  actions: {
    requestDeployment: assign({ isDue: true }),
    storeDriftCheck: assign(({ context }, release: Release) => ({ verify: context.verify || isDriftCheck(release) })),
    incrementDeploymentNumber: assign(({ context }) => ({ deployment: context.deployment + 1 })),
    announceScheduled: emit(({ context: { deployment, planState, verify } }) => {
      const { planId = "", seq = 0 } = nextDeployment(planState()) ?? {};
      return { type: "DEPLOYMENT.SCHEDULED", deployment, planId, seq, verify };
    }),
    takeRequest: assign(({ context }) => ({ isDue: false, verify: false, isVerifying: context.verify })),
  },
  guards: {
    isDueAndHasPlanAndPods: ({ context }) => context.isDue && nextDeployment(context.planState()) !== undefined,
    isDriftCheckOrNotOnAllPods: ({ context }, release: Release) =>
      isDriftCheck(release) || !isConverged(context.planState()),
    isOtherPlanDueDuringDriftCheck: ({ context: { isDue, isVerifying, planState } }) =>
      isDue && isVerifying && planState().desired?.planId !== planState().deployment.planId,
    isCurrentDeployment: ({ context }, params: { deployment: number }) => params.deployment === context.deployment,
  },
}).createMachine({
  id: "scheduler",
  context: ({ input }) => ({ ...input, deployment: 0, isDue: false, verify: false, isVerifying: false }),
  initial: "idle",
  on: {
    "PLAN.RELEASED": {
      guard: { type: "isDriftCheckOrNotOnAllPods", params: ({ event }) => event },
      actions: ["requestDeployment", { type: "storeDriftCheck", params: ({ event }) => event }],
    },
    "PLAN.EXPEDITED": { actions: "requestDeployment" },
    "PODS.CHANGED": { actions: "requestDeployment" },
  },
  states: {
    idle: { always: { guard: "isDueAndHasPlanAndPods", target: "deploying" } },
    deploying: {
      entry: ["incrementDeploymentNumber", "announceScheduled", "takeRequest"],
      always: { guard: "isOtherPlanDueDuringDriftCheck", target: "idle" },
      on: {
        "DEPLOYMENT.COMPLETED": {
          guard: { type: "isCurrentDeployment", params: ({ event }) => event },
          target: "idle",
        },
      },
    },
  },
});
