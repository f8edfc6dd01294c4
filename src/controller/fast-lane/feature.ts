/**
 * Runs the `fastLane` state machine, which deploys endpoint and map changes while other changes wait for validation.
 */
import { fromPromise } from "xstate";
import { fastLaneMachine, fastLaneReads } from "../../../machines/controller/leader/fastLane.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import type { ControllerServices } from "../services.ts";
import { FastLanePlanner } from "./planner.ts";

export function fastLaneFeature(services: ControllerServices): Feature {
  const { ports, bus, actors, planState } = services;
  const planner = new FastLanePlanner(services);
  bus.subscribe("fastLanePlanner", ["PLAN.RELEASED", "TERM.ENDED"], () => planner.discardLane());
  bus.subscribe("fastLanePlanner", ["PLAN.RENDERED", "RENDER.FAILED", "POD.FAILED"], () => planner.interruptCheck());
  const machine = fastLaneMachine.provide({
    actors: { expedite: fromPromise(({ signal }) => planner.expedite(signal)) },
    actions: {
      logError: (_, { error }) =>
        ports.log.warn({ event: "fast_lane.error", err: error }, "Failed to deploy changes ahead of validation"),
    },
  });
  const isRenderFailing = (): boolean => planState().renderFailure !== undefined;
  return { components: [component("term", onBus(machine, fastLaneReads, bus, actors), () => ({ isRenderFailing }))] };
}
