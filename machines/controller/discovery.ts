/**
 * Finds the HAProxy pods that can be deployed to.
 *
 * Runs as long as the process.
 * Reads: PODS.LISTED (the candidate pods, after each change of the pod watch); POD.ADMITTED and POD.REJECTED from its
 * children.
 * Emits: PODS.CHANGED (the pods whose agent has responded, their addresses or versions changed), POD.UNREACHABLE,
 * POD.READIED, and PODS.SETTLED (once, when every initial candidate has been probed or `settleLimit` has passed).
 */
import { assign, emit, enqueueActions, setup } from "xstate";
import type { DiscoveryEmitted, PodCandidate, PodRef, PodsListed } from "./events.ts";
import { podProbeMachine } from "./podProbe.ts";
import type { PodProbeReport } from "./podProbe.ts";
import { type ChildFailed } from "../actors.ts";

export type DiscoveryEvent = PodsListed | PodProbeReport | ChildFailed;

export const discoveryReads = ["PODS.LISTED"] as const;

export interface DiscoveryInput {
  /** Returns the jittered backoff in ms before a probe is retried. The first retry is attempt 1. */
  readonly backoffMs: (attempt: number) => number;
}

interface DiscoveryContext extends DiscoveryInput {
  readonly candidates: readonly PodCandidate[];
  /** The HAProxy version of each admitted pod (one whose agent has responded), by pod id. */
  readonly admitted: Readonly<Record<string, string>>;
  /** Candidates with at least one finished probe, successful or not. */
  readonly probed: readonly string[];
  /** Candidates that are ready or have been. */
  readonly everReady: readonly string[];
}

/** A draining pod on a busy node can miss a probe's connect timeout while its open connections still work. */
const FAILURE_THRESHOLD = 3;

const childId = (pod: string): string => `podProbe:${pod}`;
const probeOptions = ({ id, address, isLeaving }: PodCandidate, { backoffMs }: DiscoveryInput) => ({
  id: childId(id),
  input: { pod: id, address, isLeaving, backoffMs },
});
const admittedPods = (context: Pick<DiscoveryContext, "candidates" | "admitted">): readonly PodRef[] =>
  context.candidates
    .filter((pod) => Object.hasOwn(context.admitted, pod.id))
    .map(({ id, namespace, name, address }) => ({ id, namespace, name, address, version: context.admitted[id] ?? "" }));

export const discoveryMachine = setup({
  types: {
    context: {} as DiscoveryContext,
    events: {} as DiscoveryEvent,
    input: {} as DiscoveryInput,
    emitted: {} as DiscoveryEmitted,
  },
  actors: { podProbe: podProbeMachine },
  actions: {
    syncProbesWithCandidates: enqueueActions(
      ({ context, enqueue }, params: { candidates: readonly PodCandidate[] }) => {
        const wanted = new Map(params.candidates.map((pod) => [pod.id, pod]));
        const before = new Map(context.candidates.map((pod) => [pod.id, pod]));
        let gone = false;
        for (const pod of context.candidates) {
          if (wanted.get(pod.id)?.address === pod.address) continue;
          enqueue.stopChild(childId(pod.id));
          gone ||= Object.hasOwn(context.admitted, pod.id);
        }
        const stays = (id: string): boolean => wanted.has(id) && wanted.get(id)?.address === before.get(id)?.address;
        for (const pod of params.candidates) {
          if (!stays(pod.id)) enqueue.spawnChild("podProbe", probeOptions(pod, context));
        }
        const admitted = Object.fromEntries(Object.entries(context.admitted).filter(([id]) => stays(id)));
        const { candidates } = params;
        enqueue.assign({ candidates, admitted, probed: context.probed.filter(stays) });
        if (gone) enqueue.emit({ type: "PODS.CHANGED", pods: admittedPods({ candidates, admitted }) });
      },
    ),
    /** Compares with the previous candidates, so it runs before `syncProbesWithCandidates`. */
    followReadiness: enqueueActions(({ context, enqueue }, { candidates }: Pick<PodsListed, "candidates">) => {
      const before = new Map(context.candidates.map((pod) => [pod.id, pod]));
      const everReady = new Set(context.everReady);
      for (const pod of candidates) {
        const previous = before.get(pod.id);
        if (previous?.address !== pod.address) continue;
        const isAdmitted = Object.hasOwn(context.admitted, pod.id);
        const hasTurnedReady = pod.isReady && !previous.isReady;
        if (hasTurnedReady && isAdmitted) {
          enqueue.emit({ type: "POD.READIED", pod: pod.id, isReturn: everReady.has(pod.id) });
        }
        const needsProbeNow = (hasTurnedReady && !isAdmitted) || pod.isLeaving !== previous.isLeaving;
        if (needsProbeNow) {
          enqueue.stopChild(childId(pod.id));
          enqueue.spawnChild("podProbe", probeOptions(pod, context));
        }
      }
      enqueue.assign({
        everReady: candidates.filter((pod) => pod.isReady || everReady.has(pod.id)).map(({ id }) => id),
      });
    }),
    withdrawPodAfterRepeatedFailures: enqueueActions(
      ({ context, enqueue }, params: { pod: string; failures: number }) => {
        if (params.failures < FAILURE_THRESHOLD || !Object.hasOwn(context.admitted, params.pod)) return;
        const admitted = Object.fromEntries(Object.entries(context.admitted).filter(([id]) => id !== params.pod));
        enqueue.assign({ admitted });
        enqueue.emit({ type: "PODS.CHANGED", pods: admittedPods({ ...context, admitted }) });
      },
    ),
    markPodAdmitted: assign(({ context }, params: { pod: string; version: string }) => ({
      admitted: { ...context.admitted, [params.pod]: params.version },
      probed: [...context.probed.filter((id) => id !== params.pod), params.pod],
    })),
    markPodProbed: assign(({ context }, params: { pod: string }) => ({
      probed: [...context.probed.filter((id) => id !== params.pod), params.pod],
    })),
    announcePodsChanged: emit(({ context }) => ({ type: "PODS.CHANGED", pods: admittedPods(context) })),
    announceSettled: emit({ type: "PODS.SETTLED" }),
    announceUnreachableUnlessLeaving: enqueueActions(
      ({ context, enqueue }, params: { pod: string; message: string }) => {
        const pod = context.candidates.find(({ id }) => id === params.pod);
        if (pod === undefined || pod.isLeaving) return;
        enqueue.emit({ type: "POD.UNREACHABLE", pod: pod.id, message: params.message, name: pod.name });
      },
    ),
    restartProbe: enqueueActions(({ context, enqueue }, params: { child: string }) => {
      const pod = context.candidates.find(({ id }) => childId(id) === params.child);
      enqueue.stopChild(params.child);
      if (pod === undefined) return;
      enqueue.spawnChild("podProbe", probeOptions(pod, context));
    }),
  },
  guards: {
    allListedPodsProbed: ({ context }) => context.candidates.every((pod) => context.probed.includes(pod.id)),
    isPodListedButNotAdmitted: ({ context }, params: { pod: string }) =>
      context.candidates.some((pod) => pod.id === params.pod) && !Object.hasOwn(context.admitted, params.pod),
    isPodStillListed: ({ context }, params: { pod: string }) => context.candidates.some((pod) => pod.id === params.pod),
  },
  delays: { settleLimit: 5_000 },
}).createMachine({
  id: "discovery",
  context: ({ input }) => ({ ...input, candidates: [], admitted: {}, probed: [], everReady: [] }),
  initial: "listing",
  on: {
    "PODS.LISTED": {
      actions: [
        { type: "followReadiness", params: ({ event }) => event },
        { type: "syncProbesWithCandidates", params: ({ event }) => event },
      ],
    },
    "POD.ADMITTED": {
      guard: { type: "isPodListedButNotAdmitted", params: ({ event }) => ({ pod: event.pod }) },
      actions: [
        { type: "markPodAdmitted", params: ({ event }) => ({ pod: event.pod, version: event.version }) },
        "announcePodsChanged",
      ],
    },
    "POD.REJECTED": {
      guard: { type: "isPodStillListed", params: ({ event }) => ({ pod: event.pod }) },
      actions: [
        { type: "markPodProbed", params: ({ event }) => ({ pod: event.pod }) },
        { type: "withdrawPodAfterRepeatedFailures", params: ({ event }) => event },
        {
          type: "announceUnreachableUnlessLeaving",
          params: ({ event }) => ({ pod: event.pod, message: event.message }),
        },
      ],
    },
    "xstate.error.actor.*": { actions: { type: "restartProbe", params: ({ event }) => ({ child: event.actorId }) } },
  },
  states: {
    listing: {
      on: {
        "PODS.LISTED": {
          target: "meeting",
          actions: [
            { type: "followReadiness", params: ({ event }) => event },
            { type: "syncProbesWithCandidates", params: ({ event }) => event },
          ],
        },
      },
    },
    meeting: {
      always: { guard: "allListedPodsProbed", target: "following" },
      after: { settleLimit: "following" },
    },
    following: { entry: "announceSettled" },
  },
});
