/**
 * Paces the deployer: one deployment runs at a time, and the latest plan wins. Any number of requests during a
 * deployment make it `superseded`, and one more follows with the plan that the plan store names by then. There is no
 * rate limit here, because the agents limit reloads.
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
  /** The next deployment is a drift check. */
  readonly verify: boolean;
  /** The running deployment is a drift check. */
  readonly isVerifying: boolean;
}

const isDriftCheck = ({ reasons }: Release): boolean => reasons.includes("drift_prevention");

const fromEvent = <E>({ event }: { event: E }): E => event;
const storeDriftCheck = { type: "storeDriftCheck", params: fromEvent } as const;
const isCurrentDeployment = { type: "isCurrentDeployment", params: fromEvent } as const;

/** The transitions for the events that request a deployment. */
const onRequest = (target: string) =>
  ({
    "PLAN.RELEASED": {
      guard: { type: "isDriftCheckOrNotOnAllPods", params: fromEvent },
      target,
      actions: storeDriftCheck,
    },
    "PLAN.EXPEDITED": target,
    "PODS.CHANGED": target,
  }) as const;

export const schedulerMachine = setup({
  types: {
    context: {} as SchedulerContext,
    events: {} as BusEventOf<(typeof schedulerReads)[number]>,
    input: {} as Pick<SchedulerContext, "planState">,
    emitted: {} as SchedulerEmitted,
  },
  actions: {
    storeDriftCheck: assign(({ context }, release: Release) => ({ verify: context.verify || isDriftCheck(release) })),
    incrementDeploymentNumber: assign(({ context }) => ({ deployment: context.deployment + 1 })),
    announceScheduled: emit(({ context: { deployment, planState, verify } }) => {
      const { planId = "", seq = 0 } = nextDeployment(planState()) ?? {};
      return { type: "DEPLOYMENT.SCHEDULED", deployment, planId, seq, verify };
    }),
    takeDriftCheck: assign(({ context }) => ({ verify: false, isVerifying: context.verify })),
  },
  guards: {
    hasPlanAndPods: ({ context }) => nextDeployment(context.planState()) !== undefined,
    isDriftCheckOrNotOnAllPods: ({ context }, release: Release) =>
      isDriftCheck(release) || !isConverged(context.planState()),
    isOtherPlanDueDuringDriftCheck: ({ context: { isVerifying, planState } }) =>
      isVerifying && planState().desired?.planId !== planState().deployment.planId,
    isCurrentDeployment: ({ context }, params: { deployment: number }) => params.deployment === context.deployment,
  },
}).createMachine({
  id: "scheduler",
  context: ({ input }) => ({ ...input, deployment: 0, verify: false, isVerifying: false }),
  initial: "idle",
  // A request that finds another one waiting joins it. XState evaluates the `always` guards after every event.
  on: { "PLAN.RELEASED": { actions: storeDriftCheck } },
  states: {
    idle: { on: onRequest("requested") },
    requested: { always: { guard: "hasPlanAndPods", target: "deploying" } },
    deploying: {
      entry: ["incrementDeploymentNumber", "announceScheduled", "takeDriftCheck"],
      initial: "current",
      states: {
        current: {
          on: {
            ...onRequest("superseded"),
            "DEPLOYMENT.COMPLETED": { guard: isCurrentDeployment, target: "#scheduler.idle" },
          },
        },
        superseded: {
          always: { guard: "isOtherPlanDueDuringDriftCheck", target: "#scheduler.requested" },
          on: { "DEPLOYMENT.COMPLETED": { guard: isCurrentDeployment, target: "#scheduler.requested" } },
        },
      },
    },
  },
});
