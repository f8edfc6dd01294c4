/**
 * Tracks how far the leader's renders have reached the pods, runs the `rolloutMonitor` state machine, and reports
 * lagging pods on the configuration.
 */
import { fromPromise } from "xstate";
import type { PodRef } from "../../../machines/controller/events.ts";
import { rolloutMonitorMachine, rolloutMonitorReads } from "../../../machines/controller/leader/rolloutMonitor.ts";
import { onBus } from "../runtime/component.ts";
import { type Component, component } from "../runtime/feature.ts";
import type { ControllerServices } from "../services.ts";
import { PodRollout } from "./pod-rollout.ts";
import { RenderProgress } from "./render-progress.ts";

/** The delay before an agent that did not respond is probed again. */
const RETRY_MS = 1_000;

export interface RolloutMonitor {
  readonly component: Component;
  /** Returns how far this leader's renders have progressed. */
  readonly progress: () => RenderProgress;
}

export function createRolloutMonitor(services: ControllerServices): RolloutMonitor {
  const { ports, bus, actors, term, planChecker, iterations, faultReporter } = services;
  const rollout = new PodRollout(() => ports.clock.now());
  let progress = new RenderProgress();

  function reportLag(): void {
    const pods = rollout.lagging().map(({ name, cause }) => `${name} (${cause})`);
    const message = `Ready HAProxy pods do not enforce the latest configuration: ${pods.join(", ")}`;
    faultReporter.warnOnConfig("rollout", "PodLagging", pods.length === 0 ? undefined : message);
  }

  bus.observe("renderProgress", (event) => {
    rollout.observe(event);
    if (event.type === "TERM.ENDED") progress = new RenderProgress();
    else if (event.type === "PODS.LISTED") rollout.setPods(iterations.serving?.pods()?.list() ?? []);
    else if (event.type !== "PLAN.RENDERED") progress.observe(event);
    else if (term.lastRender !== undefined)
      progress.addRender(term.lastRender, planChecker.of(term.lastRender.planId)?.passed);
    if (event.type === "ROLLOUT.CHANGED" || event.type === "TERM.ENDED") reportLag();
    progress.noteServedPlans(rollout.servedPlans);
  });

  async function probe({ id, address }: PodRef, signal: AbortSignal): Promise<void> {
    // Use a separate connection. Reading through the deployment's connection would replace the pod state that an update
    // in flight relies on.
    const agent = ports.connect(address);
    try {
      const state = await agent.state({ verify: false, plan: false }, signal);
      const reloadInMs = Date.parse(state.reload_pending_at ?? "") - ports.wallClock();
      rollout.noteProbe(id, state.worker_ops_plan_id === "" ? "" : state.running_plan_id, reloadInMs || 0);
      progress.noteServedPlans(rollout.servedPlans);
    } catch {
      // The pod stays behind, and is reported as lagging if this lasts.
      rollout.noteProbe(id, "", RETRY_MS);
    } finally {
      await agent.close();
    }
  }

  const machine = rolloutMonitorMachine.provide({
    actors: {
      probe: fromPromise(async ({ signal }) => {
        await Promise.all(rollout.podsToProbe().map((pod) => probe(pod, signal)));
      }),
    },
  });
  const logic = onBus(machine, rolloutMonitorReads, bus, actors, { deferred: rolloutMonitorReads });
  return {
    progress: () => progress,
    component: component("term", logic, () => ({
      isBehind: () => rollout.isBehind,
      read: () => ({ enforced: progress.enforced?.planId ?? "", lagging: rollout.lagging().map(({ name }) => name) }),
    })),
  };
}
