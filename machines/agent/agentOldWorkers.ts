/**
 * Stops old workers that have had only idle connections at two inspections in a row. By then, every busy client has
 * moved to the new worker, and the others see an ordinary keep-alive timeout. Runs as long as the agent.
 *
 * Reads: WORKER.REPLACED (a reload, or a newly found worker). Emits: nothing.
 */
import { assign, fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

export type AgentOldWorkersEvent = { readonly type: "WORKER.REPLACED" };

export interface OldWorkerReading {
  readonly count: number;
  /** The process ids of those with only idle connections. */
  readonly idle: readonly number[];
}

interface Context {
  /** The workers that were idle at the previous inspection. */
  readonly idle: readonly number[];
  /** A reload happened after the last inspection began. */
  readonly isOutdated: boolean;
}

export const agentOldWorkersMachine = setup({
  types: { context: {} as Context, events: {} as AgentOldWorkersEvent },
  actors: {
    inspect: fromPromise<OldWorkerReading>(notProvided),
  },
  actions: {
    stopIdleWorkers: (_args, _params: { readonly pids: readonly number[] }) => {},
    storeIdleWorkers: assign({ idle: (_args, params: { readonly idle: readonly number[] }) => params.idle }),
    markInspectionOutdated: assign({ isOutdated: true }),
    markInspectionCurrent: assign({ isOutdated: false }),
  },
  guards: {
    mayHaveOldWorkers: ({ context }, params: { readonly count: number }) => params.count > 0 || context.isOutdated,
  },
  delays: { inspectionInterval: 4_000 },
}).createMachine({
  id: "agentOldWorkers",
  description: "Bounds the time for which an idle connection can reach an outdated configuration.",
  context: { idle: [], isOutdated: false },
  initial: "waiting",
  states: {
    none: { on: { "WORKER.REPLACED": "waiting" } },
    waiting: { after: { inspectionInterval: "inspecting" } },
    inspecting: {
      entry: "markInspectionCurrent",
      on: { "WORKER.REPLACED": { actions: "markInspectionOutdated" } },
      invoke: {
        id: "inspect",
        src: "inspect",
        onDone: [
          {
            guard: { type: "mayHaveOldWorkers", params: ({ event }) => ({ count: event.output.count }) },
            target: "waiting",
            actions: [
              {
                type: "stopIdleWorkers",
                params: ({ context, event }) => ({
                  pids: event.output.idle.filter((pid) => context.idle.includes(pid)),
                }),
              },
              { type: "storeIdleWorkers", params: ({ event }) => ({ idle: event.output.idle }) },
            ],
          },
          { target: "none", actions: { type: "storeIdleWorkers", params: { idle: [] } } },
        ],
        // Try again later. The master socket is unavailable while HAProxy reloads.
        onError: { target: "waiting", actions: { type: "storeIdleWorkers", params: { idle: [] } } },
      },
    },
  },
});
