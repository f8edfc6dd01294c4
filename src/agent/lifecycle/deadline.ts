/** Wires the `agentDeadline` state machine, which stops a trial pod's HAProxy when its controller is gone. */
import type { Logger } from "pino";
import { createActor, fromPromise } from "xstate";
import { agentDeadlineMachine } from "../../../machines/agent/agentDeadline.ts";
import { masterProcesses } from "../../adapters/haproxy/index.ts";
import { RuntimeError } from "../../common/errors.ts";
import { type DrainOptions, startDrain } from "./drain.ts";

/** The pod is not being deleted, so it leaves its Services only after several failed readiness probes. */
const PROBES_MS = 15_000;

export interface DeadlineDeps {
  readonly timeoutMs: number;
  readonly drain: DrainOptions;
  readonly isConfigured: () => boolean;
  /** Closes the agent's connection to a stopping HAProxy. */
  readonly detach: () => void;
  readonly log: Logger;
}

export interface Deadline {
  readonly renew: () => void;
  readonly stop: () => void;
}

/** The pod's containers share their process namespace. SIGUSR1 lets running requests finish. */
async function stopHAProxy(masterSocket: string): Promise<void> {
  const master = (await masterProcesses(masterSocket, 2_000)).find(({ type }) => type === "master");
  if (master === undefined) throw new RuntimeError("HAProxy lists no master process");
  process.kill(master.pid, "SIGUSR1");
}

export function startDeadline({ timeoutMs, drain, isConfigured, detach, log }: DeadlineDeps): Deadline {
  const machine = agentDeadlineMachine.provide({
    guards: { isConfigured },
    actors: {
      drain: fromPromise(async () => {
        log.warn({ event: "agent.controller_lost", timeoutMs }, "No controller is in touch; draining HAProxy");
        const timing = { quietMs: drain.quietMs + PROBES_MS, limitMs: drain.limitMs + PROBES_MS };
        await startDrain({ ...drain, ...timing }, detach).over;
      }),
      stopHAProxy: fromPromise(() => stopHAProxy(drain.masterSocket)),
    },
  });
  const actor = createActor(machine, { input: { timeoutMs } }).start();
  return { renew: () => actor.send({ type: "CONTROLLER.SEEN" }), stop: () => actor.stop() };
}
