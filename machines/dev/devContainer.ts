/**
 * Runs one container of `haptic dev` as a local process. Like a kubelet, it probes the process and restarts it when it
 * exits.
 *
 * Child of `devPod`.
 * Reads: CONTAINER.STOP (from its parent), PROBE.PASSED, PROBE.FAILED (from its probe).
 * Reports (to its parent): CONTAINER.CHANGED.
 */
import { assign, fromCallback, fromPromise, sendParent, setup } from "xstate";
import { callbackNotProvided, notProvided } from "../actors.ts";

export type ContainerPhase = "starting" | "ready" | "unready" | "waiting" | "stopped";

export interface ContainerChanged {
  readonly type: "CONTAINER.CHANGED";
  readonly container: string;
  readonly phase: ContainerPhase;
  readonly restarts: number;
  /** The last exit reason, such as `exit code 1`; "" if the process has never exited. */
  readonly lastExit: string;
}

/** Identifies a container. `pod` is "" for a process outside the HAProxy pods, such as a controller. */
export interface ContainerRef {
  readonly pod: string;
  readonly container: string;
}

export interface DevContainerInput extends ContainerRef {
  /** Returns the delay in ms before a restart, given the number of recent restarts. */
  readonly backoffMs: (recent: number) => number;
  /** The backoff is reset once the process has run for this long. */
  readonly settledMs: number;
}

export type DevContainerEvent =
  | { readonly type: "CONTAINER.STOP" }
  | { readonly type: "PROBE.PASSED" }
  | { readonly type: "PROBE.FAILED" };

interface DevContainerContext extends DevContainerInput {
  readonly restarts: number;
  /** Number of restarts since the backoff was last reset. */
  readonly recent: number;
  readonly lastExit: string;
}

export const devContainerMachine = setup({
  types: {
    context: {} as DevContainerContext,
    input: {} as DevContainerInput,
    events: {} as DevContainerEvent,
  },
  actors: {
    /** Runs the process, and resolves to its exit reason. */
    process: fromPromise<string, ContainerRef>(notProvided),
    /** Sends PROBE.PASSED or PROBE.FAILED when the probe's result changes. */
    probe: fromCallback<DevContainerEvent, ContainerRef>(callbackNotProvided),
    /** Stops the process, by force after a grace period. Resolves when it has exited. */
    terminate: fromPromise<void, ContainerRef>(notProvided),
  },
  actions: {
    reportPhase: sendParent(({ context }, params: { phase: ContainerPhase }): ContainerChanged => ({
      type: "CONTAINER.CHANGED",
      container: context.container,
      phase: params.phase,
      restarts: context.restarts,
      lastExit: context.lastExit,
    })),
    storeExitReason: assign((_, params: { exitReason: string }) => ({ lastExit: params.exitReason })),
    countRestart: assign(({ context }) => ({ restarts: context.restarts + 1, recent: context.recent + 1 })),
    resetBackoff: assign({ recent: 0 }),
  },
  delays: {
    backoff: ({ context }) => context.backoffMs(context.recent),
    settled: ({ context }) => context.settledMs,
  },
}).createMachine({
  id: "devContainer",
  context: ({ input }) => ({ ...input, restarts: 0, recent: 0, lastExit: "" }),
  initial: "running",
  states: {
    running: {
      invoke: [
        {
          id: "process",
          src: "process",
          input: ({ context }) => ({ pod: context.pod, container: context.container }),
          onDone: {
            target: "waiting",
            actions: { type: "storeExitReason", params: ({ event }) => ({ exitReason: event.output }) },
          },
          onError: {
            target: "waiting",
            actions: { type: "storeExitReason", params: ({ event }) => ({ exitReason: String(event.error) }) },
          },
        },
        {
          id: "probe",
          src: "probe",
          input: ({ context }) => ({ pod: context.pod, container: context.container }),
          onError: ".unready",
        },
      ],
      on: { "CONTAINER.STOP": "stopping" },
      after: { settled: { actions: "resetBackoff" } },
      initial: "starting",
      states: {
        starting: { entry: { type: "reportPhase", params: { phase: "starting" } }, on: { "PROBE.PASSED": "ready" } },
        ready: { entry: { type: "reportPhase", params: { phase: "ready" } }, on: { "PROBE.FAILED": "unready" } },
        unready: { entry: { type: "reportPhase", params: { phase: "unready" } }, on: { "PROBE.PASSED": "ready" } },
      },
    },
    waiting: {
      entry: { type: "reportPhase", params: { phase: "waiting" } },
      exit: "countRestart",
      on: { "CONTAINER.STOP": "stopped" },
      after: { backoff: "running" },
    },
    stopping: {
      invoke: {
        id: "terminate",
        src: "terminate",
        input: ({ context }) => ({ pod: context.pod, container: context.container }),
        onDone: "stopped",
        onError: "stopped",
      },
    },
    stopped: { type: "final", entry: { type: "reportPhase", params: { phase: "stopped" } } },
  },
});
