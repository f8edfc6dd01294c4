/**
 * Follows a deployment until every ready pod enforces its plan, which means that the pod's
 * HAProxy worker serves it. An agent that has to delay a reload acknowledges the update first, so it is probed until
 * the reload is done.
 *
 * Runs during a leadership term.
 * Reads: PLAN.RELEASED, DEPLOYMENT.SCHEDULED, PODS.CHANGED, PODS.LISTED. Emits: ROLLOUT.CHANGED.
 */
import { assign, emit, fromPromise, setup } from "xstate";
import type { BusEventOf, RolloutMonitorEmitted } from "../events.ts";
import { notProvided } from "../../actors.ts";

export const rolloutMonitorReads = ["PLAN.RELEASED", "DEPLOYMENT.SCHEDULED", "PODS.CHANGED", "PODS.LISTED"] as const;

export interface RolloutState {
  /** The newest plan that every ready pod enforces; "" = none in this term. */
  readonly enforced: string;
  /** Ready pods that have made no progress for a while. */
  readonly lagging: readonly string[];
}

export interface RolloutMonitorInput {
  /** A ready pod does not enforce the last scheduled deployment. */
  readonly isBehind: () => boolean;
  readonly read: () => RolloutState;
}

export const rolloutMonitorMachine = setup({
  types: {
    context: {} as RolloutMonitorInput & { readonly announced: RolloutState },
    events: {} as BusEventOf<(typeof rolloutMonitorReads)[number]>,
    input: {} as RolloutMonitorInput,
    emitted: {} as RolloutMonitorEmitted,
  },
  actors: {
    /** Asks the agents with a pending reload which plan their worker serves. */
    probe: fromPromise<void>(notProvided),
  },
  actions: {
    storeRolloutState: assign(({ context }) => ({ announced: context.read() })),
    announceRolloutChanged: emit(({ context }) => ({ type: "ROLLOUT.CHANGED", ...context.announced })),
  },
  guards: {
    isAnyPodBehind: ({ context }) => context.isBehind(),
    hasRolloutChanged: ({ context }) => JSON.stringify(context.read()) !== JSON.stringify(context.announced),
    hasAnyReadyPodStoppedProgressing: ({ context }) => context.announced.lagging.length > 0,
  },
  delays: { interval: 200, slowInterval: 1_000, probeTimeout: 5_000 },
}).createMachine({
  id: "rolloutMonitor",
  context: ({ input }) => ({ ...input, announced: { enforced: "", lagging: [] } }),
  initial: "deciding",
  states: {
    deciding: {
      always: [
        { guard: "hasAnyReadyPodStoppedProgressing", target: "lagging" },
        { guard: "isAnyPodBehind", target: "rollingOut" },
        { target: "converged" },
      ],
    },
    converged: {
      on: {
        "PLAN.RELEASED": "deciding",
        "DEPLOYMENT.SCHEDULED": "deciding",
        "PODS.CHANGED": "deciding",
        "PODS.LISTED": "deciding",
      },
    },
    rollingOut: { after: { interval: "probing" } },
    lagging: { after: { slowInterval: "probing" } },
    probing: {
      invoke: { id: "probe", src: "probe", onDone: "comparing", onError: "comparing" },
      after: { probeTimeout: "comparing" },
    },
    comparing: {
      always: [
        { guard: "hasRolloutChanged", target: "deciding", actions: ["storeRolloutState", "announceRolloutChanged"] },
        { target: "deciding" },
      ],
    },
  },
});
