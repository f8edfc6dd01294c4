/**
 * While the controller has no valid render, gives the last accepted configuration to pods that have none.
 *
 * Runs during a leadership term.
 * Reads: CONFIG.INVALID, CONFIG.HELD, ITERATION.REJECTED, RENDER.FAILED, PLAN.REJECTED, RENDER.DEFERRED, WATCH.FAULTED.
 * Emits: RETAINED.CHANGED.
 *
 * It polls for such pods, because the watch of the pods belongs to a configuration, which may have failed to load.
 */
import { emit, fromPromise, setup } from "xstate";
import type { BusEventOf, RetainedConfigEmitted } from "../events.ts";
import { notProvided } from "../../actors.ts";

export const retainedConfigReads = [
  "CONFIG.INVALID",
  "CONFIG.HELD",
  "ITERATION.REJECTED",
  "RENDER.FAILED",
  "PLAN.REJECTED",
  "RENDER.DEFERRED",
  "WATCH.FAULTED",
] as const;

export interface RetainedConfigInput {
  /** True while there is no valid render that could be deployed to a new pod. */
  readonly isNeeded: () => boolean;
}

export const retainedConfigMachine = setup({
  types: {
    context: {} as RetainedConfigInput,
    events: {} as BusEventOf<(typeof retainedConfigReads)[number]>,
    input: {} as RetainedConfigInput,
    emitted: {} as RetainedConfigEmitted,
  },
  actors: {
    /** Resolves with the number of pods that it configured. */
    restore: fromPromise<number>(notProvided),
  },
  actions: {
    announceRetainedState: emit((_, params: Omit<RetainedConfigEmitted, "type">) => ({
      type: "RETAINED.CHANGED",
      ...params,
    })),
  },
  guards: {
    hasNoDeployablePlan: ({ context }) => context.isNeeded(),
    wasAnyPodRestored: (_, { pods }: { pods: number }) => pods > 0,
  },
  delays: { poll: 2_000 },
}).createMachine({
  id: "retainedConfig",
  context: ({ input }) => input,
  initial: "waiting",
  states: {
    idle: {
      on: {
        "CONFIG.INVALID": "waiting",
        "CONFIG.HELD": "waiting",
        "ITERATION.REJECTED": "waiting",
        "RENDER.FAILED": "waiting",
        "PLAN.REJECTED": "waiting",
        "RENDER.DEFERRED": "waiting",
        "WATCH.FAULTED": "waiting",
      },
    },
    waiting: {
      after: {
        poll: [
          { guard: "hasNoDeployablePlan", target: "restoring" },
          { target: "idle", actions: { type: "announceRetainedState", params: { state: "inactive", message: "" } } },
        ],
      },
    },
    restoring: {
      invoke: {
        id: "restore",
        src: "restore",
        onDone: [
          {
            guard: { type: "wasAnyPodRestored", params: ({ event }) => ({ pods: event.output }) },
            target: "waiting",
            actions: { type: "announceRetainedState", params: { state: "active", message: "" } },
          },
          { target: "waiting" },
        ],
        onError: {
          target: "waiting",
          actions: {
            type: "announceRetainedState",
            params: ({ event }) => ({
              state: "unavailable" as const,
              message: event.error instanceof Error ? event.error.message : String(event.error),
            }),
          },
        },
      },
    },
  },
});
