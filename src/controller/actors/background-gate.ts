/** The point at which background work yields to changes. The `backgroundGate` machine decides when it waits. */
import { fromCallback } from "xstate";
import { backgroundGateMachine, backgroundGateReads } from "../../../machines/controller/leader/backgroundGate.ts";
import type { Bus } from "./bus.ts";
import { type ActorRegistry, onBus } from "./component.ts";
import { component, type Feature } from "./feature.ts";

export interface BackgroundGate {
  /** Yields to the event loop, and then waits until the gate is open. */
  readonly pause: () => Promise<void>;
  readonly feature: Feature;
}

export function createBackgroundGate(pause: () => Promise<void>, bus: Bus, actors: ActorRegistry): BackgroundGate {
  let opened = Promise.resolve();
  const holdBackgroundWork = fromCallback(() => {
    const { promise, resolve } = Promise.withResolvers<void>();
    opened = promise;
    return resolve;
  });
  const machine = backgroundGateMachine.provide({ actors: { holdBackgroundWork } });
  return {
    pause: () => pause().then(() => opened),
    feature: { components: [component("term", onBus(machine, backgroundGateReads, bus, actors), () => undefined)] },
  };
}
