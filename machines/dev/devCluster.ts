/**
 * Starts and stops the parts of the local `haptic dev` cluster in order.
 *
 * The root machine of its process.
 * Reads: CLUSTER.STOP, POD.CHANGED (from its pods), CONTAINER.CHANGED (from the controllers' containers),
 * POD.CONFIGURED and CONFIG.CHECKED (from the controllers' logs).
 * Emits: STEP.REACHED, CLUSTER.WAITING, CLUSTER.LIVE, CLUSTER.TIMED_OUT, CLUSTER.FAILED, CONTROLLER.ENDED.
 *
 * Pods and controllers are started in `running`. `stopping` is nested in it, so that they stop in order before the API
 * server does.
 */
import { assign, emit, enqueueActions, fromCallback, fromPromise, setup } from "xstate";
import { type ContainerChanged, devContainerMachine, type DevContainerInput } from "./devContainer.ts";
import { devPodMachine, type PodChanged } from "./devPod.ts";
import { devWorkloadsMachine } from "./devWorkloads.ts";
import { callbackNotProvided, type ChildFailed, notProvided } from "../actors.ts";

export type DevStep = "prepared" | "api" | "objects";

/** A part that is not ready, and why. Only one that is `starting` needs nothing but time. */
export interface LatePart {
  readonly name: string;
  readonly cause: "starting" | "exiting" | "fault" | "portClosed";
}

export type DevClusterEmitted =
  | { readonly type: "STEP.REACHED"; readonly step: DevStep }
  | { readonly type: "CLUSTER.WAITING"; readonly parts: readonly LatePart[] }
  | { readonly type: "CLUSTER.LIVE" }
  | { readonly type: "CLUSTER.TIMED_OUT"; readonly parts: readonly LatePart[]; readonly waitedMs: number }
  | { readonly type: "CLUSTER.FAILED"; readonly message: string; readonly error: unknown }
  /** A controller process exited unexpectedly. It is restarted after a backoff. */
  | { readonly type: "CONTROLLER.ENDED"; readonly controller: string; readonly exitReason: string };

export type StartupEvent =
  /** The pod's agent has applied or rejected a plan. */
  | { readonly type: "POD.CONFIGURED"; readonly pod: string }
  | { readonly type: "CONFIG.CHECKED"; readonly hasFault: boolean };

export type DevClusterEvent = { readonly type: "CLUSTER.STOP" } | PodChanged | ContainerChanged | StartupEvent;

export interface DevClusterInput extends Omit<DevContainerInput, "container" | "pod"> {
  readonly pods: readonly string[];
  readonly controllers: readonly string[];
  /** The restart backoff for controllers. Other containers use `backoffMs`. */
  readonly controllerBackoffMs: (recent: number) => number;
  /** Startup fails if the pods and controllers are not ready within this many milliseconds. */
  readonly startupTimeoutMs: number;
  /** It fails earlier if a part has needed more than time for this many milliseconds. */
  readonly blockedTimeoutMs: number;
}

interface DevClusterContext extends DevClusterInput {
  readonly states: Readonly<Record<string, PodChanged>>;
  /** The container phase of each controller, by name. */
  readonly phases: Readonly<Record<string, ContainerChanged["phase"]>>;
  /** The restarts of each controller, by name. */
  readonly restarts: Readonly<Record<string, number>>;
  readonly configuredPods: Readonly<Record<string, true>>;
  readonly hasConfigFault: boolean;
}

function causeOfDelay(restarts: number, isConfigured: boolean): LatePart["cause"] {
  if (restarts > 1) return "exiting";
  return isConfigured ? "portClosed" : "starting";
}

/** Pods wait for the controllers, so they count only once those are ready. */
function findLateParts(context: DevClusterContext): LatePart[] {
  if (context.hasConfigFault) return [{ name: "the configuration", cause: "fault" }];
  const late = (name: string, restarts = 0, isConfigured = false): LatePart => ({
    name,
    cause: causeOfDelay(restarts, isConfigured),
  });
  const controllers = context.controllers.filter((name) => context.phases[name] !== "ready");
  // Several controllers have numbered names, which take no article.
  const article = context.controllers.length === 1 ? "the " : "";
  if (controllers.length > 0) return controllers.map((name) => late(article + name, context.restarts[name]));
  return context.pods
    .filter((pod) => context.states[pod]?.ready !== true)
    .map((pod) => late(`pod ${pod}`, context.states[pod]?.restarts, context.configuredPods[pod]));
}

export const devClusterMachine = setup({
  types: {
    context: {} as DevClusterContext,
    input: {} as DevClusterInput,
    events: {} as DevClusterEvent | ChildFailed,
    emitted: {} as DevClusterEmitted,
  },
  actors: {
    /** Finds HAProxy and free addresses, and creates folders and certificates. */
    prepare: fromPromise<void>(notProvided),
    /** Starts the embedded Kubernetes API; resolves when it serves. */
    startApi: fromPromise<void>(notProvided),
    /** Closes the embedded API server when this actor is stopped. */
    api: fromCallback<DevClusterEvent>(callbackNotProvided),
    /** Creates the CRDs, the Pods and the manifests' objects, and starts watching the manifest files. */
    createObjects: fromPromise<void>(notProvided),
    workloads: devWorkloadsMachine,
    pod: devPodMachine,
    controller: devContainerMachine,
    /** Stops the remaining processes and removes the folders. */
    clear: fromPromise<void>(notProvided),
  },
  actions: {
    announceStep: emit((_, params: { step: DevStep }) => ({ type: "STEP.REACHED", step: params.step })),
    announceLive: emit({ type: "CLUSTER.LIVE" }),
    announceFailure: emit((_, { error }: { error: unknown }) => ({
      type: "CLUSTER.FAILED",
      message: String(error),
      error,
    })),
    announceWaiting: emit(({ context }) => ({ type: "CLUSTER.WAITING", parts: findLateParts(context) })),
    announceTimeout: emit(({ context }, { limit }: { limit: "startupTimeoutMs" | "blockedTimeoutMs" }) => ({
      type: "CLUSTER.TIMED_OUT",
      parts: findLateParts(context),
      waitedMs: context[limit],
    })),
    announceIfControllerExited: enqueueActions(({ enqueue }, { container, phase, lastExit }: ContainerChanged) => {
      if (phase === "waiting") enqueue.emit({ type: "CONTROLLER.ENDED", controller: container, exitReason: lastExit });
    }),
    startControllers: enqueueActions(({ context, enqueue }) => {
      for (const container of context.controllers) {
        const { settledMs, controllerBackoffMs: backoffMs } = context;
        enqueue.spawnChild("controller", { id: container, input: { pod: "", container, settledMs, backoffMs } });
      }
    }),
    startPods: enqueueActions(({ context, enqueue }) => {
      for (const pod of context.pods) enqueue.spawnChild("pod", { id: pod, input: { ...context, pod } });
    }),
    stopPods: enqueueActions(({ context, enqueue }) => {
      for (const pod of context.pods) enqueue.sendTo(pod, { type: "POD.STOP" });
    }),
    stopControllers: enqueueActions(({ context, enqueue }) => {
      for (const name of context.controllers) {
        // A crashed child actor no longer exists, so it cannot receive events.
        if (context.phases[name] !== "stopped") enqueue.sendTo(name, { type: "CONTAINER.STOP" });
      }
    }),
    storePodState: assign(({ context }, params: PodChanged) => ({
      states: { ...context.states, [params.pod]: params },
    })),
    markChildStopped: assign(({ context }, params: { child: string }) => ({
      phases: { ...context.phases, [params.child]: "stopped" as const },
    })),
    storeControllerPhase: assign(({ context }, params: ContainerChanged) => ({
      phases: { ...context.phases, [params.container]: params.phase },
      restarts: { ...context.restarts, [params.container]: params.restarts },
    })),
    markPodConfigured: assign(({ context }, params: { pod: string }) => ({
      configuredPods: { ...context.configuredPods, [params.pod]: true as const },
    })),
    storeConfigFault: assign((_, params: { hasFault: boolean }) => ({ hasConfigFault: params.hasFault })),
  },
  guards: {
    arePodsAndControllersReady: ({ context }) =>
      context.controllers.every((name) => context.phases[name] === "ready") &&
      context.pods.every((pod) => context.states[pod]?.ready === true),
    isPartBlocked: ({ context }) => findLateParts(context).some(({ cause }) => cause !== "starting"),
    arePartsOnlyStarting: ({ context }) => findLateParts(context).every(({ cause }) => cause === "starting"),
    areControllersStopped: ({ context }) => context.controllers.every((name) => context.phases[name] === "stopped"),
    arePodsStopped: ({ context }) => context.pods.every((pod) => context.states[pod]?.stopped === true),
  },
  delays: {
    startupTimeout: ({ context }) => context.startupTimeoutMs,
    blockedTimeout: ({ context }) => context.blockedTimeoutMs,
    notice: 20_000,
    grace: 8_000,
  },
}).createMachine({
  id: "devCluster",
  context: ({ input }) => ({
    ...input,
    states: {},
    phases: {},
    restarts: {},
    configuredPods: {},
    hasConfigFault: false,
  }),
  initial: "preparing",
  states: {
    preparing: {
      invoke: {
        id: "prepare",
        src: "prepare",
        onDone: { target: "up", actions: { type: "announceStep", params: { step: "prepared" } } },
        onError: {
          target: "clearing",
          actions: { type: "announceFailure", params: ({ event }) => ({ error: event.error }) },
        },
      },
      on: { "CLUSTER.STOP": "clearing" },
    },
    up: {
      invoke: {
        id: "api",
        src: "api",
        onError: {
          target: "clearing",
          actions: { type: "announceFailure", params: ({ event }) => ({ error: event.error }) },
        },
      },
      initial: "starting",
      states: {
        starting: {
          invoke: {
            id: "startApi",
            src: "startApi",
            onDone: { target: "creating", actions: { type: "announceStep", params: { step: "api" } } },
            onError: {
              target: "#devCluster.clearing",
              actions: { type: "announceFailure", params: ({ event }) => ({ error: event.error }) },
            },
          },
          on: { "CLUSTER.STOP": "#devCluster.clearing" },
        },
        creating: {
          invoke: {
            id: "createObjects",
            src: "createObjects",
            onDone: { target: "running", actions: { type: "announceStep", params: { step: "objects" } } },
            onError: {
              target: "#devCluster.clearing",
              actions: { type: "announceFailure", params: ({ event }) => ({ error: event.error }) },
            },
          },
          on: { "CLUSTER.STOP": "#devCluster.clearing" },
        },
        running: {
          entry: ["startPods", "startControllers"],
          invoke: [
            {
              id: "workloads",
              src: "workloads",
              onError: {
                target: ".stopping",
                actions: { type: "announceFailure", params: ({ event }) => ({ error: event.error }) },
              },
            },
          ],
          on: {
            "POD.CHANGED": { actions: { type: "storePodState", params: ({ event }) => event } },
            "CONTAINER.CHANGED": {
              actions: [
                { type: "storeControllerPhase", params: ({ event }) => event },
                { type: "announceIfControllerExited", params: ({ event }) => event },
              ],
            },
            "xstate.error.actor.*": {
              target: ".stopping",
              actions: [
                { type: "markChildStopped", params: ({ event }) => ({ child: event.actorId }) },
                { type: "announceFailure", params: ({ event }) => ({ error: event.error }) },
              ],
            },
          },
          initial: "settling",
          states: {
            settling: {
              always: { guard: "arePodsAndControllersReady", target: "live", actions: "announceLive" },
              after: {
                startupTimeout: {
                  target: "stopping",
                  actions: { type: "announceTimeout", params: { limit: "startupTimeoutMs" } },
                },
              },
              on: {
                "CLUSTER.STOP": "stopping",
                "POD.CONFIGURED": { actions: { type: "markPodConfigured", params: ({ event }) => event } },
                "CONFIG.CHECKED": { actions: { type: "storeConfigFault", params: ({ event }) => event } },
              },
              initial: "waiting",
              states: {
                waiting: {
                  always: { guard: "isPartBlocked", target: "blocked" },
                  after: { notice: { target: "waiting", reenter: true, actions: "announceWaiting" } },
                },
                blocked: {
                  always: { guard: "arePartsOnlyStarting", target: "waiting" },
                  after: {
                    blockedTimeout: {
                      target: "#devCluster.up.running.stopping",
                      actions: { type: "announceTimeout", params: { limit: "blockedTimeoutMs" } },
                    },
                  },
                },
              },
            },
            live: { on: { "CLUSTER.STOP": "stopping" } },
            stopping: {
              // Stop the controllers first, or they would react to their pods disappearing.
              entry: "stopControllers",
              after: { grace: "#devCluster.clearing" },
              initial: "controllers",
              states: {
                controllers: { always: { guard: "areControllersStopped", target: "pods" } },
                pods: { entry: "stopPods", always: { guard: "arePodsStopped", target: "#devCluster.clearing" } },
              },
            },
          },
        },
      },
    },
    clearing: { invoke: { id: "clear", src: "clear", onDone: "gone", onError: "gone" } },
    gone: { type: "final" },
  },
});
