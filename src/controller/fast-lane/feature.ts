/**
 * Runs the `fastLane` state machine, which deploys endpoint and map changes while other changes wait for validation.
 */
import { fromPromise } from "xstate";
import { fastLaneMachine, fastLaneReads } from "../../../machines/controller/leader/fastLane.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import { FastLanePlanner, type PlannerDeps } from "./planner.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";

interface FastLaneDeps extends PlannerDeps {
  readonly bus: Bus;
  readonly actors: RunningActors;
}

export function fastLaneFeature(deps: FastLaneDeps): Feature {
  const { ports, bus, actors, planState } = deps;
  const planner = new FastLanePlanner(deps);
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
