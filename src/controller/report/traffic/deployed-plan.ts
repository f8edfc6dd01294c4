/** Finds the plan that the live page's Routes view describes. It keeps only one plan id as state. */
import { findRender } from "../../../../machines/controller/plans/queries.ts";
import type { RenderPlan } from "../../../engine/plan/types.ts";
import type { DeployedRender } from "./deployed-render.ts";
import { followPublishedReports } from "./published-reports.ts";
import type { ControllerServices } from "../../services.ts";

/** The plan that most pods have. Only the leader knows it. */
export function findDeployedPlan({ actors, sessions, plans }: ControllerServices): RenderPlan | undefined {
  if (!actors.isLeader()) return undefined;
  return [...Map.groupBy(sessions.view(), ({ applied }) => applied)]
    .sort(([, a], [, b]) => b.length - a.length)
    .values()
    .map(([id]) => plans.get(id))
    .find((plan) => plan !== undefined);
}

export function followDeployedRender(services: ControllerServices): () => DeployedRender | undefined {
  const { bus, faults, iterations, plans, planState, serverStates } = services;
  const loadPublished = followPublishedReports(services.ports);
  let renderedId = "";
  bus.subscribe("deployedRender", ["PLAN.RENDERED", "GRAPH.WARMED", "ITERATION.ACCEPTED"], (event) => {
    renderedId = event.planId || renderedId;
  });

  return () => {
    const { serving } = iterations;
    const deployed = findDeployedPlan(services);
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
      loadPublished: services.actors.isLeader() ? undefined : loadPublished,
      inputs: context,
      snapshot: context?.snapshot,
      loadEffects: async (signal) =>
        current?.effects ?? (context && (await serving.service.begin(context, signal)).outcome.result?.effects),
    };
  };
}
