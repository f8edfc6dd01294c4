/** Finds the plan that the live page's Routes view describes. It keeps only one plan id as state. */
import { findRender } from "../../../machines/controller/plans/queries.ts";
import type { BackendFinding, FailingBackend } from "../../config/index.ts";
import type { Fault } from "../../observe/index.ts";
import type { RenderPlan } from "../../plan/types.ts";
import type { RenderEffects } from "../../render/types.ts";
import type { StoreSnapshot } from "../../stores/types.ts";
import { followPublishedReports } from "../servers/published-reports.ts";
import type { Traffic } from "../servers/request-outcomes.ts";
import type { ControllerServices } from "../services.ts";

export interface DeployedRender {
  readonly plan: RenderPlan;
  /** `rendered`: no pod is known to have the plan, as on a standby. */
  readonly state: "deployed" | "rendered";
  /** `extraContext` of the active configuration. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly faults: readonly Fault[];
  /** Those of `faults` that quarantine an object. */
  readonly quarantined?: readonly Fault[];
  /** The backends with failing servers, by name. Undefined if that is unknown. */
  readonly failing?: ReadonlyMap<string, FailingBackend> | undefined;
  /** The backends whose recent requests failed, by name. */
  readonly requestFindings?: ReadonlyMap<string, BackendFinding> | undefined;
  /** Undefined if that is unknown, as on a standby. */
  readonly traffic?: Traffic | undefined;
  /** On a standby: reads the failures from the status that the leader has published. Never rejects. */
  readonly loadPublished?: (() => Promise<Pick<DeployedRender, "failing" | "requestFindings">>) | undefined;
  /**
   * A new object whenever the watched objects change, because their warnings can change while the rendered files do
   * not.
   */
  readonly inputs: object | undefined;
  /** The watched objects that the plan was rendered from. */
  readonly snapshot?: StoreSnapshot | undefined;
  /** Renders again on a copy of the render state, to get the Events and status patches. Undefined if that fails. */
  loadEffects(signal: AbortSignal): Promise<RenderEffects | undefined>;
}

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
    const context = (render?.iteration === iterations.count ? render.inputs : undefined) ?? serving.inputs.attempted;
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
      loadEffects: async (signal) => context && (await serving.service.begin(context, signal)).outcome.result?.effects,
    };
  };
}
