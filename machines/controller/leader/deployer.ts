/**
 * Sends each deployment to all HAProxy pods and collects the results. It runs one `podApply` child for each pod.
 *
 * Runs during a leadership term.
 * Reads: DEPLOYMENT.SCHEDULED, PLAN.PASSED, PLAN.ABANDONED, PODS.CHANGED, POD.READIED; POD.SETTLED and POD.DEPOSED from
 * its children.
 * Emits: DEPLOYMENT.COMPLETED, POD.APPLIED, POD.FAILED, POD.REVERTED, TERM.DEPOSED.
 *
 * A deployment is complete when each pod has applied the plan or failed. A pod that does
 * neither within `slowPodTimeout` counts as pending: its apply continues, but does not delay newer plans for the other
 * pods. Later deployments wait for such a late pod only if no other has reported, until it has caught up.
 */
import { assign, emit, enqueueActions, setup } from "xstate";
import type { BusEventOf, DeployerEmitted, PodRef } from "../events.ts";
import { podApplyMachine } from "./podApply.ts";
import type { PodApplyReport } from "./podApply.ts";
import { type ChildFailed } from "../../actors.ts";

export const deployerReads = [
  "DEPLOYMENT.SCHEDULED",
  "PLAN.PASSED",
  "PLAN.ABANDONED",
  "PODS.CHANGED",
  "POD.READIED",
] as const;

interface DeployerContext {
  readonly deployment: number;
  readonly planId: string;
  readonly pods: readonly PodRef[];
  /** Pods that have not yet reported a result for the current deployment. */
  readonly waiting: readonly string[];
  /** Pods that were pending when a deployment ended, and have not applied the newest plan since. */
  readonly late: readonly string[];
  readonly succeeded: number;
  readonly failed: number;
}

const childId = (pod: string): string => `podApply:${pod}`;
type Settled = Extract<PodApplyReport, { type: "POD.SETTLED" }>;
export interface DeployerInput {
  /** The pods that were discovered before this replica became leader. */
  readonly admitted: readonly PodRef[];
  /** Returns the jittered backoff in ms before a pod is retried. The first retry is attempt 1. */
  readonly backoffMs: (attempt: number) => number;
}

export const deployerMachine = setup({
  types: {
    context: {} as DeployerContext & DeployerInput,
    events: {} as BusEventOf<(typeof deployerReads)[number]> | PodApplyReport | ChildFailed,
    input: {} as DeployerInput,
    emitted: {} as DeployerEmitted,
  },
  actors: { podApply: podApplyMachine },
  actions: {
    /**
     * Starts and stops children to match the pods. A pod gets a new id, and so a new child, when its UID or agent
     * container changes.
     */
    syncChildrenWithPods: enqueueActions(({ context, enqueue }, params: { pods: readonly PodRef[] }) => {
      const wanted = new Set(params.pods.map((pod) => pod.id));
      const known = new Set(context.pods.map((pod) => pod.id));
      for (const id of known) if (!wanted.has(id)) enqueue.stopChild(childId(id));
      for (const pod of params.pods) {
        if (known.has(pod.id)) continue;
        enqueue.spawnChild("podApply", { id: childId(pod.id), input: { pod: pod.id, backoffMs: context.backoffMs } });
      }
      enqueue.assign({
        pods: params.pods,
        waiting: context.waiting.filter((id) => wanted.has(id)),
        late: context.late.filter((id) => wanted.has(id)),
      });
    }),
    sendPlanToPods: enqueueActions(
      ({ context, enqueue }, params: { deployment: number; planId: string; seq: number; verify: boolean }) => {
        enqueue.assign({
          deployment: params.deployment,
          planId: params.planId,
          waiting: context.pods.map((pod) => pod.id),
          succeeded: 0,
          failed: 0,
        });
        for (const pod of context.pods) {
          enqueue.sendTo(childId(pod.id), {
            type: "POD.APPLY",
            planId: params.planId,
            seq: params.seq,
            verify: params.verify,
          });
        }
      },
    ),
    sendPromoteToPods: enqueueActions(({ context, enqueue }, params: { planId: string }) => {
      for (const pod of context.pods) enqueue.sendTo(childId(pod.id), { type: "POD.PROMOTE", planId: params.planId });
    }),
    sendRevertToPods: enqueueActions(({ context, enqueue }, params: { planId: string }) => {
      for (const pod of context.pods) enqueue.sendTo(childId(pod.id), { type: "POD.REVERT", planId: params.planId });
    }),
    forwardToPod: enqueueActions(({ context, enqueue }, event: BusEventOf<"POD.READIED">) => {
      if (context.pods.some(({ id }) => id === event.pod)) enqueue.sendTo(childId(event.pod), event);
    }),
    countPodResult: assign(({ context }, { report }: { report: Settled }) => ({
      waiting: context.waiting.filter((id) => id !== report.pod),
      succeeded: context.succeeded + (report.outcome === "failed" ? 0 : 1),
      failed: context.failed + (report.outcome === "failed" ? 1 : 0),
    })),
    markPendingPodsAsLate: assign(({ context }) => ({ late: [...new Set([...context.late, ...context.waiting])] })),
    noteIfPodCaughtUp: assign(({ context }, { report }: { report: Settled }) => {
      const hasCaughtUp = report.outcome === "applied" && report.planId === context.planId;
      return { late: context.late.filter((id) => !hasCaughtUp || id !== report.pod) };
    }),
    announcePodResult: emit((_, { report }: { report: Settled }) => {
      const { pod, planId } = report;
      if (report.outcome === "reverted") return { type: "POD.REVERTED", pod, planId };
      return report.outcome === "applied"
        ? { type: "POD.APPLIED", pod, planId, mode: report.mode, isLoaded: report.isLoaded }
        : { type: "POD.FAILED", pod, planId, cause: report.cause, message: report.message };
    }),
    announceCompleted: emit(({ context }) => ({
      type: "DEPLOYMENT.COMPLETED",
      deployment: context.deployment,
      planId: context.planId,
      total: context.succeeded + context.failed + context.waiting.length,
      succeeded: context.succeeded,
      failed: context.failed,
      pending: context.waiting.length,
    })),
    announceDeposed: emit((_, params: { epoch: number }) => ({ type: "TERM.DEPOSED", epoch: params.epoch })),
    announceChildFailed: emit(({ context }, params: { child: string; message: string }) => ({
      type: "POD.FAILED",
      pod: params.child.replace("podApply:", ""),
      planId: context.planId,
      cause: "other" as const,
      message: params.message,
    })),
    /** Replaces a crashed child. The new one starts without any knowledge of the pod's state. */
    restartChild: enqueueActions(({ context, enqueue }, params: { child: string }) => {
      const pod = params.child.replace("podApply:", "");
      enqueue.stopChild(params.child);
      if (context.pods.some((known) => known.id === pod)) {
        enqueue.spawnChild("podApply", { id: params.child, input: { pod, backoffMs: context.backoffMs } });
      }
      enqueue.assign({
        waiting: context.waiting.filter((id) => id !== pod),
        failed: context.failed + (context.waiting.includes(pod) ? 1 : 0),
      });
    }),
  },
  guards: {
    allPunctualPodsReported: ({ context: { waiting, late, succeeded, failed } }) =>
      waiting.length === 0 || (succeeded + failed > 0 && waiting.every((id) => late.includes(id))),
    isAwaitedResultOfCurrentDeployment: ({ context }, { report }: { report: Settled }) =>
      report.planId === context.planId && report.outcome !== "reverted" && context.waiting.includes(report.pod),
  },
  delays: { slowPodTimeout: 1_000 },
}).createMachine({
  id: "deployer",
  context: ({ input }) => ({
    ...input,
    deployment: 0,
    planId: "",
    pods: [],
    waiting: [],
    late: [],
    succeeded: 0,
    failed: 0,
  }),
  initial: "idle",
  entry: { type: "syncChildrenWithPods", params: ({ context }) => ({ pods: context.admitted }) },
  on: {
    "PODS.CHANGED": { actions: { type: "syncChildrenWithPods", params: ({ event }) => ({ pods: event.pods }) } },
    "POD.READIED": { actions: { type: "forwardToPod", params: ({ event }) => event } },
    "PLAN.PASSED": { actions: { type: "sendPromoteToPods", params: ({ event }) => ({ planId: event.planId }) } },
    "PLAN.ABANDONED": { actions: { type: "sendRevertToPods", params: ({ event }) => ({ planId: event.planId }) } },
    "POD.SETTLED": {
      actions: [
        { type: "noteIfPodCaughtUp", params: ({ event }) => ({ report: event }) },
        { type: "announcePodResult", params: ({ event }) => ({ report: event }) },
      ],
    },
    "POD.DEPOSED": { actions: { type: "announceDeposed", params: ({ event }) => ({ epoch: event.epoch }) } },
    "xstate.error.actor.*": {
      actions: [
        {
          type: "announceChildFailed",
          params: ({ event }) => ({ child: event.actorId, message: String(event.error) }),
        },
        { type: "restartChild", params: ({ event }) => ({ child: event.actorId }) },
      ],
    },
  },
  states: {
    idle: {
      on: {
        "DEPLOYMENT.SCHEDULED": {
          target: "deploying",
          actions: { type: "sendPlanToPods", params: ({ event }) => event },
        },
      },
    },
    deploying: {
      on: {
        "DEPLOYMENT.SCHEDULED": {
          target: "deploying",
          reenter: true,
          actions: { type: "sendPlanToPods", params: ({ event }) => event },
        },
        "POD.SETTLED": [
          {
            guard: { type: "isAwaitedResultOfCurrentDeployment", params: ({ event }) => ({ report: event }) },
            actions: [
              { type: "countPodResult", params: ({ event }) => ({ report: event }) },
              { type: "noteIfPodCaughtUp", params: ({ event }) => ({ report: event }) },
              { type: "announcePodResult", params: ({ event }) => ({ report: event }) },
            ],
          },
        ],
      },
      always: { guard: "allPunctualPodsReported", target: "idle", actions: "announceCompleted" },
      after: { slowPodTimeout: { target: "idle", actions: ["markPendingPodsAsLate", "announceCompleted"] } },
    },
  },
});
