/**
 * Runs one feature component and restarts it after a crash, without disturbing the others.
 *
 * Reads and emits nothing. The root machine decides how long it lives.
 */
import { fromCallback, setup } from "xstate";

export interface SupervisorInput {
  /** Builds the component's input; called again for each restart. */
  readonly input: () => object | undefined;
}

export const supervisorMachine = setup({
  types: { context: {} as SupervisorInput, input: {} as SupervisorInput },
  actors: { component: fromCallback<{ type: string }, object | undefined>(() => {}) },
  actions: { reportFailure: (_args, _params: { message: string }) => {} },
  delays: { restart: 1_000 },
}).createMachine({
  id: "supervisor",
  context: ({ input }) => input,
  initial: "running",
  states: {
    running: {
      invoke: {
        id: "component",
        src: "component",
        input: ({ context }) => context.input(),
        onError: {
          target: "failed",
          actions: { type: "reportFailure", params: ({ event }) => ({ message: String(event.error) }) },
        },
      },
    },
    failed: { after: { restart: "running" } },
  },
});
