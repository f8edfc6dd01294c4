/**
 * Stops the HAProxy of a trial pod that has lost its controller, because it would never get a revocation. Runs as long
 * as an agent with `--controller-timeout`.
 *
 * Reads: CONTROLLER.SEEN. Emits: nothing.
 */
import { fromPromise, setup } from "xstate";
import { notProvided } from "../actors.ts";

interface Input {
  readonly timeoutMs: number;
}

export const agentDeadlineMachine = setup({
  types: { context: {} as Input, input: {} as Input, events: {} as { readonly type: "CONTROLLER.SEEN" } },
  actors: {
    /** Makes HAProxy report "not ready", and resolves when no new connections arrive. */
    drain: fromPromise<void>(notProvided),
    stopHAProxy: fromPromise<void>(notProvided),
  },
  guards: {
    /** A pod without a configuration gets no traffic, and may still be pulling its images. */
    isConfigured: () => false,
  },
  delays: { timeout: ({ context }) => context.timeoutMs, retryInterval: 1_000 },
}).createMachine({
  id: "agentDeadline",
  description: "A trial pod serves only while its controller is in touch.",
  context: ({ input }) => input,
  initial: "serving",
  states: {
    serving: {
      on: { "CONTROLLER.SEEN": { target: "serving", reenter: true } },
      after: {
        timeout: [
          { guard: "isConfigured", target: "draining" },
          { target: "serving", reenter: true },
        ],
      },
    },
    draining: { invoke: { id: "drain", src: "drain", onDone: "stopping", onError: "stopping" } },
    stopping: { invoke: { id: "stopHAProxy", src: "stopHAProxy", onDone: "stopped", onError: "retrying" } },
    retrying: { after: { retryInterval: "stopping" } },
    stopped: { type: "final" },
  },
});
