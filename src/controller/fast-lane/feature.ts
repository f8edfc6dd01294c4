/** Runs the `fastLane` machine on the serving iteration. */
import { LRUCache } from "lru-cache";
import { fromPromise } from "xstate";
import { fastLaneMachine, fastLaneReads, type FastLaneResult } from "../../../machines/controller/leader/fastLane.ts";
import type { StoreSnapshot } from "../../stores/types.ts";
import { onBus } from "../runtime/component.ts";
import { component, type Feature } from "../runtime/feature.ts";
import type { ControllerServices } from "../services.ts";
import { BaseTracker } from "./base-tracker.ts";
import { Lane } from "./lane.ts";

const NOTHING: FastLaneResult = { planId: "", hasMore: false };

export function fastLaneFeature({ ports, bus, actors, iterations, plans, verdicts }: ControllerServices): Feature {
  const tracker = new BaseTracker((planId) => plans.get(planId));
  let target: StoreSnapshot | undefined;
  let lane: Lane | undefined;
  /** HAProxy rejected an expedited plan, so each change is checked until the render gate releases a plan again. */
  let isCareful = false;
  const failedPods = new Set<string>();
  const expedited = new LRUCache<string, true>({ max: 16 });

  bus.observe("fastLaneBase", (event) => {
    tracker.note(event);
    if (event.type === "PLAN.RENDERED" || event.type === "RENDER.FAILED")
      target = iterations.serving?.inputs.attempted?.snapshot;
    else if (event.type === "PLAN.RELEASED" || event.type === "TERM.ENDED") {
      [lane, isCareful] = [undefined, false];
      failedPods.clear();
      plans.hold("expedited", "");
    } else if (event.type === "POD.APPLIED") failedPods.delete(event.pod);
    else if (event.type === "POD.FAILED" && event.message.includes("[ALERT]") && expedited.has(event.planId)) {
      // A pod reports a failure under the plan that it wants next, so its first one may be about the plan before.
      isCareful ||= failedPods.has(event.pod);
      failedPods.add(event.pod);
    }
  });

  const expedite = async (signal: AbortSignal): Promise<FastLaneResult> => {
    const [{ serving }, { base }] = [iterations, tracker];
    // A plan of another configuration has no context here.
    const context = base && serving?.inputs.contextOf(base);
    if (serving === undefined || base === undefined || context === undefined || target === undefined) return NOTHING;
    const { inputs, service, validators, checkChange } = serving;
    if (lane?.options.base !== base || (isCareful && lane.options.check !== checkChange)) {
      const check = isCareful ? checkChange : validators.isEmpty ? undefined : validators.check.bind(validators);
      lane = new Lane({ catalog: inputs.catalog, service, base, context, check, deployed: lane?.included });
    }
    const current = lane;
    const hasMore = await current.advance(target, signal);
    const { plan } = current;
    if (plan.id === tracker.scheduled || verdicts.of(plan.id)?.passed === false) return { planId: "", hasMore };
    if (plan.id !== base.id) expedited.set(plan.id, true);
    plans.hold("expedited", plan.id);
    plans.put(plan);
    return { planId: plan.id, hasMore };
  };
  const machine = fastLaneMachine.provide({
    actors: { expedite: fromPromise(({ signal }) => expedite(signal)) },
    actions: {
      logError: (_, { error }) =>
        ports.log.warn({ event: "fast_lane.error", err: error }, "Failed to deploy changes ahead of validation"),
    },
  });
  return { components: [component("term", onBus(machine, fastLaneReads, bus, actors), () => ({}))] };
}
