/**
 * Starts and stops the parts of the local `haptic dev` cluster in order.
 *
 * The root machine of its process.
 * Reads: CLUSTER.STOP, POD.CHANGED (from its pods), CONTAINER.CHANGED (from the controllers' containers).
 * Emits: STEP.REACHED, CLUSTER.LIVE, CLUSTER.FAILED, CONTROLLER.ENDED.
 *
 * Pods and controllers are started in `running`. `stopping` is nested in it, so that they stop in order before the API
 * server does.
 */
import { assign, emit, enqueueActions, fromCallback, fromPromise, setup } from "xstate";
import { type ContainerChanged, devContainerMachine, type DevContainerInput } from "./devContainer.ts";
import { devPodMachine, type PodChanged } from "./devPod.ts";
import { devWorkloadsMachine } from "./devWorkloads.ts";

export type DevStep = "prepared" | "api" | "objects";
export type DevClusterEmitted =
  | { readonly type: "STEP.REACHED"; readonly step: DevStep }
  | { readonly type: "CLUSTER.LIVE" }
  | { readonly type: "CLUSTER.FAILED"; readonly message: string; readonly error?: unknown }
  /** A controller process exited unexpectedly. It is restarted after a backoff. */
  | { readonly type: "CONTROLLER.ENDED"; readonly controller: string; readonly exitReason: string };

export type DevClusterEvent = { readonly type: "CLUSTER.STOP" } | PodChanged | ContainerChanged;

export interface DevClusterInput extends Omit<DevContainerInput, "container" | "pod"> {
  readonly pods: readonly string[];
  readonly controllers: readonly string[];
  /** The restart backoff for controllers. Other containers use `backoffMs`. */
  readonly controllerBackoffMs: (recent: number) => number;
  /** Startup fails if the pods and controllers are not ready within this many milliseconds. */
  readonly startupTimeoutMs: number;
}

interface DevClusterContext extends DevClusterInput {
  readonly states: Readonly<Record<string, PodChanged>>;
  /** The container phase of each controller, by name. */
  readonly phases: Readonly<Record<string, ContainerChanged["phase"]>>;
}

/** The event that XState sends when a child actor ends with an error. */
interface ChildFailed {
  readonly type: `xstate.error.actor.${string}`;
  readonly error: unknown;
  readonly actorId: string;
}

const notProvided = (): never => {
  throw new Error("the actor is provided by the wiring");
};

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
    api: fromCallback<DevClusterEvent>(notProvided),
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
    announceTimeout: emit(({ context }) => {
      const missing = context.pods
        .filter((pod) => context.states[pod]?.ready !== true)
        .map((pod) => `pod ${pod} is not ready`);
      const late = context.controllers.filter((name) => context.phases[name] !== "ready");
      missing.unshift(...late.map((name) => `the ${name} is ${context.phases[name] ?? "starting"}`));
      return {
        type: "CLUSTER.FAILED",
        message: `no live traffic after ${context.startupTimeoutMs / 1_000} s: ${missing.join(", ")}`,
      };
    }),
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
    })),
  },
  guards: {
    arePodsAndControllersReady: ({ context }) =>
      context.controllers.every((name) => context.phases[name] === "ready") &&
      context.pods.every((pod) => context.states[pod]?.ready === true),
    areControllersStopped: ({ context }) => context.controllers.every((name) => context.phases[name] === "stopped"),
    arePodsStopped: ({ context }) => context.pods.every((pod) => context.states[pod]?.stopped === true),
  },
  delays: { startupTimeout: ({ context }) => context.startupTimeoutMs, grace: 8_000 },
}).createMachine({
  id: "devCluster",
  context: ({ input }) => ({ ...input, states: {}, phases: {} }),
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
              after: { startupTimeout: { target: "stopping", actions: "announceTimeout" } },
              on: { "CLUSTER.STOP": "stopping" },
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
