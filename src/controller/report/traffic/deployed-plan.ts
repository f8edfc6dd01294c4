/** Finds the plan that the live page's Routes view describes. It keeps only one plan id as state. */
import { findRender } from "../../../../machines/controller/plans/queries.ts";
import type { RenderPlan } from "../../../engine/plan/types.ts";
import type { DeployedRender } from "./deployed-render.ts";
import { followPublishedReports } from "./published-reports.ts";
import type { ControllerPorts } from "../../ports.ts";
import type { Bus } from "../../actors/bus.ts";
import type { RunningActors } from "../../actors/actor-registry.ts";
import type { FaultRegistry } from "../../../adapters/observe/index.ts";
import type { IterationManager } from "../../config/iteration-manager.ts";
import type { PlanCache } from "../../plans/plan-cache.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";
import type { PodSessions } from "../../deploy/pod-sessions.ts";
import type { ServerStates } from "./server-states.ts";

export interface DeployedPlanDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly iterations: IterationManager;
  readonly plans: PlanCache;
  readonly planState: () => PlanState;
  readonly sessions: PodSessions;
  readonly serverStates: ServerStates;
}

/** The plan that most pods have. Only the leader knows it. */
export function findDeployedPlan({ actors, sessions, plans }: DeployedPlanDeps): RenderPlan | undefined {
  if (!actors.isLeader()) return undefined;
  return [...Map.groupBy(sessions.view(), ({ applied }) => applied)]
    .sort(([, a], [, b]) => b.length - a.length)
    .values()
    .map(([id]) => plans.get(id))
    .find((plan) => plan !== undefined);
}

export function followDeployedRender(deps: DeployedPlanDeps): () => DeployedRender | undefined {
  const { bus, faults, iterations, plans, planState, serverStates } = deps;
  const loadPublished = followPublishedReports(deps.ports);
  let renderedId = "";
  bus.subscribe("deployedRender", ["PLAN.RENDERED", "GRAPH.WARMED", "ITERATION.ACCEPTED"], (event) => {
    renderedId = event.planId || renderedId;
  });

  return () => {
    const { serving } = iterations;
    const deployed = findDeployedPlan(deps);
    const plan = deployed ?? plans.get(renderedId);
    if (serving === undefined || plan === undefined) return undefined;
    const render = findRender(planState(), plan.id);
    const current = render?.iteration === iterations.count ? render : undefined;
    const context = current?.inputs ?? serving.inputs.attempted;
    return {
      plan,
      state: deployed === undefined ? "rendered" : "deployed",
      settings: serving.config.assembled.spec.templatingSettings?.extraContext ?? {},
      faults: faults.list(),
      quarantined: faults.select((_, source) => source === "quarantine"),
      failing: serverStates.failing,
      requestFindings: serverStates.requests.findings,
      traffic: serverStates.requests.traffic,
      readResponseTimes: (backends) => serverStates.readResponseTimes(backends),
      loadPublished: deps.actors.isLeader() ? undefined : loadPublished,
      inputs: context,
      snapshot: context?.snapshot,
      loadEffects: async (signal) =>
        current?.effects ?? (context && (await serving.service.begin(context, signal)).outcome.result?.effects),
    };
  };
}
