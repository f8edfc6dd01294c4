/** Provides the actors of the state machine that takes failing servers out of HAProxy's rotation. */
import { createActor, fromPromise } from "xstate";
import { agentEjectionMachine } from "../../../machines/agent/agentEjection.ts";
import type { Ejector } from "./ejector.ts";

export function startEjection(ejector: Ejector, onFailure: (error: unknown) => void): { stop(): void } {
  const machine = agentEjectionMachine.provide({
    actors: {
      inspect: fromPromise(() => ejector.inspect()),
      probe: fromPromise(() => ejector.probe()),
      apply: fromPromise(() => ejector.apply()),
    },
    actions: { logFailure: (_, { error }) => onFailure(error) },
  });
  return createActor(machine).start();
}
