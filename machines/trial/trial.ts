/**
 * Tries a release on one additional HAProxy pod, before Helm applies it. Every path ends with the removal of that pod,
 * and the trial's controller keeps it current until it has drained.
 *
 * Runs as long as `haptic trial`, unless the trial is skipped. Reads: TRIAL.STOPPED. Emits: nothing.
 * `recordResult` reports the result.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export interface TrialResult {
  readonly result: "Passed" | "Withdrawn" | "Inconclusive" | "Skipped";
  readonly message: string;
}

/** Once a trial has `settled`, it has seen which groups of client addresses there are. */
export type TrialProgress = "early" | "settled" | "over";

export interface TrialInput {
  readonly durationMs: number;
  /** The longest time that the pod may take to drain. */
  readonly leaveLimitMs: number;
}

interface Context extends TrialInput {
  readonly progress: TrialProgress;
  /** Why the trial pod does not serve yet. */
  readonly obstacle: string;
  /** The number of checks in a row that have failed. */
  readonly failures: number;
}

const MAX_FAILURES = 3;

const inconclusive = (message: string): TrialResult => ({ result: "Inconclusive", message });
const describeFailure = (error: unknown): TrialResult =>
  inconclusive(error instanceof Error ? error.message : String(error));

export const trialMachine = setup({
  types: { context: {} as Context, input: {} as TrialInput, events: {} as { readonly type: "TRIAL.STOPPED" } },
  actors: {
    /** Creates the pod once the controller has loaded the release. Resolves with the obstacle until the pod is ready. */
    join: fromPromise<string | undefined>(notProvided),
    /** Reads all pods' counts. Rejects if the trial pod may lack a change. Undefined while the trial goes on. */
    compare: fromPromise<TrialResult | undefined, TrialProgress>(notProvided),
    /** Deletes the pod. Resolves with true once it has stopped. */
    removePod: fromPromise<boolean>(notProvided),
  },
  actions: {
    recordResult: (_args, _result: TrialResult) => {},
    storeObstacle: assign({ obstacle: (_args, params: { readonly obstacle: string }) => params.obstacle }),
    countFailure: assign({ failures: ({ context }) => context.failures + 1 }),
    resetFailures: assign({ failures: 0 }),
    markSettled: assign({ progress: "settled" }),
    markOver: assign({ progress: "over" }),
  },
  guards: {
    isPodReady: (_args, params: { readonly obstacle: string | undefined }) => params.obstacle === undefined,
    hasResult: (_args, params: { readonly result: TrialResult | undefined }) => params.result !== undefined,
    hasFailedTooOften: ({ context }) => context.failures + 1 >= MAX_FAILURES,
    isEarly: ({ context }) => context.progress === "early",
    hasPodStopped: (_args, params: { readonly hasStopped: boolean }) => params.hasStopped,
  },
  delays: {
    startLimit: 300_000,
    podInterval: 2_000,
    compareInterval: 5_000,
    settlingTime: 60_000,
    duration: ({ context }) => context.durationMs,
    leaveLimit: ({ context }) => context.leaveLimitMs,
  },
}).createMachine({
  id: "trial",
  description: "One additional pod serves the new release, and its answers are compared with the other pods'.",
  context: ({ input }) => ({ ...input, progress: "early", obstacle: "no check has finished", failures: 0 }),
  initial: "trying",
  states: {
    trying: {
      initial: "joining",
      on: {
        "TRIAL.STOPPED": {
          target: "leaving",
          actions: { type: "recordResult", params: inconclusive("The Job was stopped.") },
        },
      },
      states: {
        joining: {
          initial: "checking",
          after: {
            startLimit: {
              target: "#trial.leaving",
              actions: {
                type: "recordResult",
                params: ({ context }) => inconclusive(`The trial pod did not become ready: ${context.obstacle}.`),
              },
            },
          },
          states: {
            checking: {
              invoke: {
                id: "join",
                src: "join",
                onDone: [
                  {
                    guard: { type: "isPodReady", params: ({ event }) => ({ obstacle: event.output }) },
                    target: "#trial.trying.comparing",
                    actions: "resetFailures",
                  },
                  {
                    target: "waiting",
                    actions: [
                      "resetFailures",
                      { type: "storeObstacle", params: ({ event }) => ({ obstacle: event.output! }) },
                    ],
                  },
                ],
                onError: [
                  {
                    guard: "hasFailedTooOften",
                    target: "#trial.leaving",
                    actions: { type: "recordResult", params: ({ event }) => describeFailure(event.error) },
                  },
                  { target: "waiting", actions: "countFailure" },
                ],
              },
            },
            waiting: { after: { podInterval: "checking" } },
          },
        },
        comparing: {
          description: "The first comparison after the duration always has a result.",
          initial: "waiting",
          after: { settlingTime: { guard: "isEarly", actions: "markSettled" }, duration: { actions: "markOver" } },
          states: {
            waiting: { after: { compareInterval: "reading" } },
            reading: {
              invoke: {
                id: "compare",
                src: "compare",
                input: ({ context }) => context.progress,
                onDone: [
                  {
                    guard: { type: "hasResult", params: ({ event }) => ({ result: event.output }) },
                    target: "#trial.leaving",
                    actions: { type: "recordResult", params: ({ event }) => event.output! },
                  },
                  { target: "waiting", actions: "resetFailures" },
                ],
                onError: [
                  {
                    guard: "hasFailedTooOften",
                    target: "#trial.leaving",
                    actions: { type: "recordResult", params: ({ event }) => describeFailure(event.error) },
                  },
                  { target: "waiting", actions: "countFailure" },
                ],
              },
            },
          },
        },
      },
    },
    leaving: {
      description: "If the pod cannot be deleted, its agent stops it, because nothing reads its counts any more.",
      initial: "removing",
      after: { leaveLimit: "ended" },
      states: {
        removing: {
          invoke: {
            id: "removePod",
            src: "removePod",
            onDone: [
              {
                guard: { type: "hasPodStopped", params: ({ event }) => ({ hasStopped: event.output }) },
                target: "#trial.ended",
              },
              { target: "waiting" },
            ],
            onError: "waiting",
          },
        },
        waiting: { after: { podInterval: "removing" } },
      },
    },
    ended: { type: "final" },
  },
});
