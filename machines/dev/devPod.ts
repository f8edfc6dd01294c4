/**
 * Runs one HAProxy pod of `haptic dev`: the agent and HAProxy containers. It reports their state in the Pod's status.
 *
 * Child of `devCluster`.
 * Reads: POD.STOP (from its parent), CONTAINER.CHANGED (from its containers).
 * Reports to its parent: POD.CHANGED.
 *
 * Each container change starts a new status write with the current state of all containers.
 */
import { assign, enqueueActions, fromPromise, sendParent, setup } from "xstate";
import { type ContainerChanged, devContainerMachine, type DevContainerInput } from "./devContainer.ts";
import { notProvided } from "../actors.ts";

export interface PodChanged {
  readonly type: "POD.CHANGED";
  readonly pod: string;
  /** Every container is ready. */
  readonly ready: boolean;
  readonly stopped: boolean;
  /** The most restarts of one container. */
  readonly restarts: number;
}

export type ContainerStates = Readonly<Record<string, Omit<ContainerChanged, "type">>>;

export interface DevPodInput extends Omit<DevContainerInput, "container"> {}

export type DevPodEvent = ContainerChanged | { readonly type: "POD.STOP" };

const all = (containers: ContainerStates, phase: ContainerChanged["phase"]): boolean =>
  Object.values(containers).every((container) => container.phase === phase);

export const devPodMachine = setup({
  types: {
    context: {} as DevPodInput & { readonly containers: ContainerStates },
    input: {} as DevPodInput,
    events: {} as DevPodEvent,
  },
  actors: {
    agent: devContainerMachine,
    haproxy: devContainerMachine,
    /** Writes the Pod object's status. */
    writeStatus: fromPromise<void, { pod: string; containers: ContainerStates }>(notProvided),
  },
  actions: {
    storeContainerState: assign(({ context }, params: ContainerChanged) => {
      const { type: _, ...state } = params;
      return { containers: { ...context.containers, [params.container]: state } };
    }),
    /** Marks a container as stopped after its state machine crashed. It is not restarted. */
    markContainerStopped: assign(({ context }, params: { container: string; message: string }) => ({
      containers: {
        ...context.containers,
        [params.container]: {
          container: params.container,
          phase: "stopped" as const,
          restarts: 0,
          lastExit: params.message,
        },
      },
    })),
    reportPodState: sendParent(({ context }): PodChanged => ({
      type: "POD.CHANGED",
      pod: context.pod,
      ready: all(context.containers, "ready"),
      stopped: all(context.containers, "stopped"),
      restarts: Math.max(...Object.values(context.containers).map(({ restarts }) => restarts)),
    })),
    stopContainers: enqueueActions(({ context, enqueue }) => {
      for (const name of ["haproxy", "agent"]) {
        // A crashed child actor no longer exists, so it cannot receive events.
        if (context.containers[name]?.phase !== "stopped") enqueue.sendTo(name, { type: "CONTAINER.STOP" });
      }
    }),
  },
  delays: { retry: 1_000 },
}).createMachine({
  id: "devPod",
  context: ({ input }) => ({ ...input, containers: {} }),
  type: "parallel",
  states: {
    containers: {
      invoke: [
        {
          id: "agent",
          src: "agent",
          input: ({ context }) => ({ ...context, container: "agent" }),
          onError: {
            actions: [
              {
                type: "markContainerStopped",
                params: ({ event }) => ({ container: "agent", message: String(event.error) }),
              },
              "reportPodState",
            ],
          },
        },
        {
          id: "haproxy",
          src: "haproxy",
          input: ({ context }) => ({ ...context, container: "haproxy" }),
          onError: {
            actions: [
              {
                type: "markContainerStopped",
                params: ({ event }) => ({ container: "haproxy", message: String(event.error) }),
              },
              "reportPodState",
            ],
          },
        },
      ],
      on: { "POD.STOP": { actions: "stopContainers" } },
    },
    object: {
      initial: "written",
      states: {
        written: {},
        dirty: {
          invoke: {
            id: "writeStatus",
            src: "writeStatus",
            input: ({ context }) => ({ pod: context.pod, containers: context.containers }),
            onDone: "written",
            onError: "refused",
          },
        },
        refused: { after: { retry: "dirty" } },
      },
      on: {
        "CONTAINER.CHANGED": {
          target: ".dirty",
          actions: [{ type: "storeContainerState", params: ({ event }) => event }, "reportPodState"],
        },
      },
    },
  },
});
