/**
 * The controller's root machine. It starts, restarts and stops all components, and tests each new configuration before
 * activating it. An accepted configuration is called an iteration.
 *
 * Components by lifetime:
 * - the process: configLoader, discovery, leaderElection, and the reference-counted watchers;
 * - an iteration: reconciler;
 * - a leadership term: planStore, coordinator, renderGate, scheduler, deployer, driftMonitor and the features' own;
 * - standby, between terms: warmer, which renders only to keep the render cache warm.
 *
 * Reads: CONFIG.LOADED, RESOURCES.CHANGED, HTTP.OFFERED, PODS.CHANGED, PODS.SETTLED, TERM.BEGAN, TERM.ENDED,
 * ITERATION.OUTDATED, CONTROLLER.STOPPING.
 * Emits: ITERATION.ACCEPTED, ITERATION.REJECTED, CONTROLLER.STOPPED.
 *
 * A new configuration is tested while the active one keeps serving (compile, sync its watches, render, `haproxy -c`),
 * and replaces it only if it passes. If the rejection depends on watched objects, such as a template that fails on one,
 * the test is repeated after they change. Meanwhile, the active configuration is rebuilt when its APIs change.
 */
import { assign, emit, fromCallback, fromPromise, raise, setup } from "xstate";
import type { BusEventOf, ControllerEmitted, PodRef, RejectionReason } from "./events.ts";
import { configLoaderMachine } from "./configLoader.ts";
import { coordinatorMachine } from "./leader/coordinator.ts";
import { deployerMachine } from "./leader/deployer.ts";
import { discoveryMachine } from "./discovery.ts";
import { driftMonitorMachine } from "./leader/driftMonitor.ts";
import { leaderElectionMachine } from "./leaderElection.ts";
import { reconcilerMachine } from "./reconciler.ts";
import { renderGateMachine } from "./leader/renderGate.ts";
import { planStoreMachine, type PlanStorePorts } from "./leader/planStore.ts";
import type { PlanState } from "./plans/state.ts";
import { schedulerMachine } from "./leader/scheduler.ts";
import { warmerMachine } from "./warmer.ts";
import { notProvided } from "../actors.ts";

export type TrialReply =
  | {
      readonly kind: "accepted";
      readonly planId: string;
      readonly watches: readonly string[];
      readonly driftIntervalMs: number;
    }
  | {
      readonly kind: "rejected";
      readonly reason: RejectionReason;
      readonly message: string;
      /** The configuration might pass once the watched objects change. */
      readonly dependsOnInputs: boolean;
    };

export const controllerReads = [
  "CONFIG.LOADED",
  "ITERATION.OUTDATED",
  "RESOURCES.CHANGED",
  "HTTP.OFFERED",
  "PODS.CHANGED",
  "PODS.SETTLED",
  "TERM.BEGAN",
  "TERM.ENDED",
  "CONTROLLER.STOPPING",
] as const;

export interface ControllerInput {
  readonly backoffMs: (attempt: number) => number;
  readonly contestMs: (times: number) => number;
  readonly jitter: (ms: number) => number;
  readonly planStorePorts: PlanStorePorts;
  readonly planState: () => PlanState;
}

interface ControllerContext extends ControllerInput {
  readonly version: string;
  readonly generation: number;
  readonly iteration: number;
  readonly watches: readonly string[];
  readonly driftIntervalMs: number;
  readonly rejectionDependsOnInputs: boolean;
  readonly pods: readonly PodRef[];
  readonly podsSettled: boolean;
}

/** Builds the parameters of `reportCrash`. A component only crashes because of a bug, and is then restarted. */
const failure =
  (component: string) =>
  ({ event }: { event: { error: unknown } }) => ({ component, message: String(event.error) });

interface TrialDone {
  readonly event: { readonly output: TrialReply };
}

/** The actions that activate an accepted configuration. */
const install = (isRebuild: boolean) => [
  "activateIteration" as const,
  {
    type: "storeIteration" as const,
    params: ({ event: { output } }: TrialDone) =>
      output.kind === "accepted" ? output : { watches: [], driftIntervalMs: 0 },
  },
  {
    type: "announceAccepted" as const,
    params: ({ event: { output } }: TrialDone) => ({
      planId: output.kind === "accepted" ? output.planId : "",
      isRebuild,
    }),
  },
  "raiseIterationInstalled" as const,
];

const featureComponents = fromCallback(() => {});

export const controllerMachine = setup({
  types: {
    context: {} as ControllerContext,
    events: {} as BusEventOf<(typeof controllerReads)[number]> | { readonly type: "ITERATION.INSTALLED" },
    input: {} as ControllerInput,
    emitted: {} as ControllerEmitted,
  },
  actors: {
    configLoader: configLoaderMachine,
    discovery: discoveryMachine,
    leaderElection: leaderElectionMachine,
    trial: fromPromise<TrialReply, { version: string; generation: number }>(notProvided),
    rebuild: fromPromise<TrialReply>(notProvided),
    reconciler: reconcilerMachine,
    planStore: planStoreMachine,
    coordinator: coordinatorMachine,
    scheduler: schedulerMachine,
    deployer: deployerMachine,
    renderGate: renderGateMachine,
    driftMonitor: driftMonitorMachine,
    /**
     * The components of the registered features: those of the whole process, and those that run only on the leader.
     * Each runs under a `supervisor`.
     */
    processFeatures: featureComponents,
    termFeatures: featureComponents,
    warmer: warmerMachine,
  },
  actions: {
    storeConfigVersion: assign((_, params: { version: string; generation: number }) => params),
    storePods: assign((_, params: { pods: readonly PodRef[] }) => ({ pods: params.pods })),
    markPodsSettled: assign({ podsSettled: true }),
    /** Activates the tested configuration and releases the previous one. */
    activateIteration: () => {},
    storeIteration: assign(({ context }, params: { watches: readonly string[]; driftIntervalMs: number }) => ({
      iteration: context.iteration + 1,
      watches: params.watches,
      driftIntervalMs: params.driftIntervalMs,
    })),
    storeRejectionCause: assign((_, params: { dependsOnInputs: boolean }) => ({
      rejectionDependsOnInputs: params.dependsOnInputs,
    })),
    raiseIterationInstalled: raise({ type: "ITERATION.INSTALLED" }),
    announceAccepted: emit(({ context }, params: { planId: string; isRebuild?: boolean }) => ({
      type: "ITERATION.ACCEPTED",
      iteration: context.iteration,
      version: context.version,
      generation: context.generation,
      ...params,
      driftIntervalMs: context.driftIntervalMs,
    })),
    announceRejected: emit(({ context }, params: { reason: RejectionReason; message: string }) => ({
      type: "ITERATION.REJECTED",
      version: context.version,
      generation: context.generation,
      ...params,
    })),
    reloadConfig: () => {},
    /** The previous leader may have recorded other values in its maps than this replica derived. */
    consultPublishedMaps: () => {},
    announceStopped: emit({ type: "CONTROLLER.STOPPED" }),
    reportCrash: (_args, _params: { component: string; message: string }) => {},
  },
  guards: {
    isConfigAccepted: (_, params: { reply: TrialReply }) => params.reply.kind === "accepted",
    canResourcesOrHttpContentFixRejection: ({ context }) => context.rejectionDependsOnInputs,
  },
  delays: { retrial: 2_000, trialRetry: 5_000, componentRestart: 1_000 },
}).createMachine({
  id: "controller",
  context: ({ input }) => ({
    ...input,
    version: "",
    generation: 0,
    iteration: 0,
    watches: [],
    driftIntervalMs: 60_000,
    rejectionDependsOnInputs: false,
    pods: [],
    podsSettled: false,
  }),
  type: "parallel",
  on: {
    "PODS.CHANGED": { actions: { type: "storePods", params: ({ event }) => ({ pods: event.pods }) } },
    "PODS.SETTLED": { actions: "markPodsSettled" },
  },
  states: {
    features: {
      initial: "running",
      states: {
        running: {
          invoke: {
            id: "processFeatures",
            src: "processFeatures",
            onError: { target: "failed", actions: { type: "reportCrash", params: failure("processFeatures") } },
          },
        },
        failed: { after: { componentRestart: "running" } },
      },
    },
    configLoading: {
      initial: "running",
      states: {
        running: {
          invoke: {
            id: "configLoader",
            src: "configLoader",
            onError: { target: "failed", actions: { type: "reportCrash", params: failure("configLoader") } },
          },
        },
        failed: { after: { componentRestart: "running" } },
      },
    },
    discovering: {
      initial: "running",
      states: {
        running: {
          invoke: {
            id: "discovery",
            src: "discovery",
            input: ({ context }) => ({ backoffMs: context.backoffMs }),
            onError: { target: "failed", actions: { type: "reportCrash", params: failure("discovery") } },
          },
        },
        failed: { after: { componentRestart: "running" } },
      },
    },
    configuration: {
      initial: "waiting",
      on: {
        "CONFIG.LOADED": {
          target: ".trying",
          actions: {
            type: "storeConfigVersion",
            params: ({ event: { version, generation } }) => ({ version, generation }),
          },
        },
      },
      states: {
        waiting: {},
        trying: {
          invoke: {
            id: "trial",
            src: "trial",
            input: ({ context: { version, generation } }) => ({ version, generation }),
            onDone: [
              {
                guard: { type: "isConfigAccepted", params: ({ event }) => ({ reply: event.output }) },
                target: "accepted",
                actions: install(false),
              },
              {
                target: "rejected",
                actions: [
                  {
                    type: "storeRejectionCause",
                    params: ({ event: { output } }) => ({
                      dependsOnInputs: output.kind === "rejected" && output.dependsOnInputs,
                    }),
                  },
                  {
                    type: "announceRejected",
                    params: ({ event: { output } }) => ({
                      reason: output.kind === "rejected" ? output.reason : "ConfigInvalid",
                      message: output.kind === "rejected" ? output.message : "",
                    }),
                  },
                ],
              },
            ],
            onError: {
              target: "untried",
              actions: [
                { type: "reportCrash", params: failure("trial") },
                {
                  type: "announceRejected",
                  params: ({ event: { error } }) => ({
                    reason: "ConfigInvalid",
                    message: error instanceof Error ? error.message : String(error),
                  }),
                },
              ],
            },
          },
        },
        // It interrupts the retries of the newest configuration, so that is loaded again afterwards.
        rebuilding: {
          invoke: {
            id: "rebuild",
            src: "rebuild",
            onDone: [
              {
                guard: { type: "isConfigAccepted", params: ({ event }) => ({ reply: event.output }) },
                target: "accepted",
                actions: [...install(true), "reloadConfig"],
              },
              { target: "accepted", actions: "reloadConfig" },
            ],
            onError: {
              target: "accepted",
              actions: [{ type: "reportCrash", params: failure("trial") }, "reloadConfig"],
            },
          },
        },
        accepted: { on: { "ITERATION.OUTDATED": "rebuilding" } },
        rejected: {
          on: {
            "ITERATION.OUTDATED": "rebuilding",
            "RESOURCES.CHANGED": { guard: "canResourcesOrHttpContentFixRejection", target: "stale" },
            "HTTP.OFFERED": { guard: "canResourcesOrHttpContentFixRejection", target: "stale" },
          },
        },
        stale: { on: { "ITERATION.OUTDATED": "rebuilding" }, after: { retrial: "trying" } },
        untried: { on: { "ITERATION.OUTDATED": "rebuilding" }, after: { trialRetry: "trying" } },
      },
    },
    serving: {
      initial: "nothing",
      states: {
        nothing: { on: { "ITERATION.INSTALLED": "iteration" } },
        iteration: {
          // Declared on this state, not on its region: re-entering a region would restart all parallel regions too.
          on: { "ITERATION.INSTALLED": { target: "iteration", reenter: true } },
          invoke: {
            id: "reconciler",
            src: "reconciler",
            input: ({ context: { iteration, watches } }) => ({ iteration, watches }),
            onError: { target: "failed", actions: { type: "reportCrash", params: failure("reconciler") } },
          },
        },
        failed: { on: { "ITERATION.INSTALLED": "iteration" }, after: { componentRestart: "iteration" } },
      },
    },
    leadership: {
      initial: "running",
      states: {
        running: {
          invoke: {
            id: "leaderElection",
            src: "leaderElection",
            input: ({ context: { backoffMs, contestMs, jitter } }) => ({ backoffMs, contestMs, jitter }),
            onDone: "stopped",
            onError: { target: "failed", actions: { type: "reportCrash", params: failure("leaderElection") } },
          },
        },
        failed: { after: { componentRestart: "running" }, on: { "CONTROLLER.STOPPING": "stopped" } },
        stopped: { entry: "announceStopped" },
      },
    },
    term: {
      initial: "following",
      on: { "TERM.ENDED": ".following" },
      states: {
        following: {
          on: { "TERM.BEGAN": { target: "leading", actions: "consultPublishedMaps" } },
          initial: "warming",
          states: {
            warming: {
              invoke: {
                id: "warmer",
                src: "warmer",
                onError: { target: "failed", actions: { type: "reportCrash", params: failure("warmer") } },
              },
            },
            failed: { after: { componentRestart: "warming" } },
          },
        },
        leading: {
          invoke: [
            // The store starts first, so that it receives each event before the components that read it.
            {
              id: "planStore",
              src: "planStore",
              input: ({ context }) => ({ ...context.planStorePorts, pods: context.pods }),
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("planStore") } },
            },
            {
              id: "coordinator",
              src: "coordinator",
              input: ({ context }) => ({ iterationReady: context.iteration > 0, podsSettled: context.podsSettled }),
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("coordinator") } },
            },
            {
              id: "renderGate",
              src: "renderGate",
              input: { maxCancelled: 8 },
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("renderGate") } },
            },
            {
              id: "scheduler",
              src: "scheduler",
              input: ({ context }) => ({ planState: context.planState }),
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("scheduler") } },
            },
            {
              id: "deployer",
              src: "deployer",
              input: ({ context }) => ({ admitted: context.pods, backoffMs: context.backoffMs }),
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("deployer") } },
            },
            {
              id: "driftMonitor",
              src: "driftMonitor",
              input: ({ context }) => ({ intervalMs: context.driftIntervalMs }),
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("driftMonitor") } },
            },
            {
              id: "termFeatures",
              src: "termFeatures",
              onError: { target: "failed", actions: { type: "reportCrash", params: failure("termFeatures") } },
            },
          ],
        },
        failed: { after: { componentRestart: "leading" } },
      },
    },
  },
});
