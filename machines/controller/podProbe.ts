/**
 * Requests the HAProxy version from one candidate pod's agent, and retries until it responds. A leaving pod is probed
 * for as long as it is listed, because the kubelet of a dead node never reports that its agent has stopped.
 *
 * Child of `discovery`, one for each candidate pod. It is stopped when the candidate is gone.
 * Reports to its parent: POD.ADMITTED, POD.REJECTED.
 */
import { assign, fromPromise, sendParent, setup } from "xstate";
import { notProvided } from "../actors.ts";

export interface ProbeReply {
  /** HAProxy's version; "" = HAProxy is not up yet. */
  readonly version: string;
}

export type PodProbeReport =
  | { readonly type: "POD.ADMITTED"; readonly pod: string; readonly version: string }
  /** `failures` counts the probes that have failed in a row. */
  | { readonly type: "POD.REJECTED"; readonly pod: string; readonly message: string; readonly failures: number };

const RECHECK_INTERVAL_MS = 5_000;

export interface PodProbeInput {
  readonly pod: string;
  readonly address: string;
  readonly isLeaving: boolean;
  readonly backoffMs: (attempt: number) => number;
}

export const podProbeMachine = setup({
  types: {
    context: {} as PodProbeInput & { readonly attempt: number },
    input: {} as PodProbeInput,
  },
  actors: {
    probe: fromPromise<ProbeReply, { pod: string; address: string }>(notProvided),
  },
  actions: {
    reportAdmitted: sendParent(({ context }, params: ProbeReply) => ({
      type: "POD.ADMITTED",
      pod: context.pod,
      version: params.version,
    })),
    reportRejected: sendParent(({ context }, params: { message: string }) => ({
      type: "POD.REJECTED",
      pod: context.pod,
      message: params.message,
      failures: context.attempt + 1,
    })),
    countAttempt: assign(({ context }) => ({ attempt: context.attempt + 1 })),
    resetAttempts: assign({ attempt: 0 }),
  },
  guards: { isLeaving: ({ context }) => context.isLeaving },
  delays: {
    // A leaving pod that returns may never turn ready, so only a probe notices it.
    backoff: ({ context: { backoffMs, attempt, isLeaving } }) =>
      isLeaving ? Math.min(backoffMs(attempt), RECHECK_INTERVAL_MS) : backoffMs(attempt),
    recheckInterval: RECHECK_INTERVAL_MS,
  },
}).createMachine({
  id: "podProbe",
  context: ({ input }) => ({ ...input, attempt: 0 }),
  initial: "probing",
  states: {
    probing: {
      invoke: {
        id: "probe",
        src: "probe",
        input: ({ context }) => ({ pod: context.pod, address: context.address }),
        onDone: { target: "admitted", actions: { type: "reportAdmitted", params: ({ event }) => event.output } },
        onError: {
          target: "waiting",
          actions: { type: "reportRejected", params: ({ event }) => ({ message: String(event.error) }) },
        },
      },
    },
    waiting: { entry: "countAttempt", after: { backoff: "probing" } },
    admitted: { always: { guard: "isLeaving", target: "monitoring" } },
    monitoring: { entry: "resetAttempts", after: { recheckInterval: "probing" } },
  },
});
