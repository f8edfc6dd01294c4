/** Finds the plan (render output) that the live page's Routes view describes. It keeps only one plan id as state. */
import { findRender } from "../../../machines/controller/plans/queries.ts";
import type { Fault } from "../../observe/index.ts";
import type { RenderPlan } from "../../plan/types.ts";
import type { RenderEffects } from "../../render/types.ts";
import type { ControllerServices } from "../services.ts";

export interface DeployedRender {
  readonly plan: RenderPlan;
  /** `rendered`: no pod is known to have the plan, as on a standby. */
  readonly state: "deployed" | "rendered";
  /** `extraContext` of the active configuration. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly faults: readonly Fault[];
  /**
   * A new object whenever the watched objects change, because their warnings can change while the rendered files do
   * not.
   */
  readonly inputs: object | undefined;
  /** Renders again on a copy of the render state, to get the Events and status patches. Undefined if that fails. */
  loadEffects(signal: AbortSignal): Promise<RenderEffects | undefined>;
}

export function followDeployedRender(services: ControllerServices): () => DeployedRender | undefined {
  const { bus, actors, faults, iterations, plans, planState, sessions } = services;
  let renderedId = "";
  bus.subscribe("deployedRender", ["PLAN.RENDERED", "GRAPH.WARMED", "ITERATION.ACCEPTED"], (event) => {
    renderedId = event.planId || renderedId;
  });

  /** The plan that most pods have. Only the leader knows it. */
  const findDeployed = (): RenderPlan | undefined => {
    if (actors.state("coordinator") === undefined) return undefined;
    return [...Map.groupBy(sessions.view(), ({ applied }) => applied)]
      .sort(([, a], [, b]) => b.length - a.length)
      .values()
      .map(([id]) => plans.get(id))
      .find((plan) => plan !== undefined);
  };

  return () => {
    const { serving } = iterations;
    const deployed = findDeployed();
    const plan = deployed ?? plans.get(renderedId);
    if (serving === undefined || plan === undefined) return undefined;
    const render = findRender(planState(), plan.id);
    const context = (render?.iteration === iterations.count ? render.inputs : undefined) ?? serving.inputs.attempted;
    return {
      plan,
      state: deployed === undefined ? "rendered" : "deployed",
      settings: serving.config.assembled.spec.templatingSettings?.extraContext ?? {},
      faults: faults.list(),
      inputs: context,
      loadEffects: async (signal) => context && (await serving.service.begin(context, signal)).outcome.result?.effects,
    };
  };
}
