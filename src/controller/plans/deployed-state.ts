/**
 * Supplies the template globals `currentConfig` and `currentFiles`, which describe the previous deployment: the
 * published files at first, then this leader's own renders.
 */
import { candidateOf, isRejected } from "../../../machines/controller/plans/queries.ts";
import type { PlanState, Render } from "../../../machines/controller/plans/state.ts";
import { KubeError, PublishError } from "../../common/errors.ts";
import { readPublished } from "../../adapters/publish/index.ts";
import { type DeployedState, deployedStateFromPlan } from "../../engine/render/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { KubeClient } from "../../adapters/kube/types.ts";
import type { PlanCache } from "./plan-cache.ts";

export interface PublicationPorts {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
  readonly log: { warn(fields: object, message: string): void };
}

/**
 * Whether the templates may use these globals; false positives are possible. Configurations that do not use them cause
 * no API requests.
 */
export const mentionsDeployedState = (spec: object): boolean =>
  /current(?:Config|Files|SensitiveFiles)(?!":)/.test(JSON.stringify(spec));

export class DeployedStateSource {
  readonly #ports: PublicationPorts;
  readonly #plans: Pick<PlanCache, "get">;
  readonly #planState: () => PlanState;
  readonly #term: { readonly epoch: number };
  /** One object for each plan, so that an unchanged plan invalidates no cached output. */
  readonly #states = new WeakMap<RenderPlan, DeployedState>();
  /** The state of the last validated plan or of the published files, and the epoch in which it was current. */
  #fallback: { readonly epoch: number; readonly state: DeployedState | undefined } | undefined;

  constructor(
    ports: PublicationPorts,
    plans: Pick<PlanCache, "get">,
    planState: () => PlanState,
    term: { readonly epoch: number },
  ) {
    this.#ports = ports;
    this.#plans = plans;
    this.#planState = planState;
    this.#term = term;
  }

  /** Undefined before the first deployment. Rejects when the API server cannot be reached. */
  async get(signal: AbortSignal): Promise<DeployedState | undefined> {
    // A render can start in the same tick in which the previous one is announced. Let the bus deliver that event first.
    await Promise.resolve();
    const { epoch } = this.#term;
    const planState = this.#planState();
    const validated = this.#stateOf(planState.validated);
    if (validated !== undefined) this.#fallback = { epoch, state: validated };
    // Use a render before its check has finished, or the next one would generate its random values again.
    const candidate = candidateOf(planState);
    const current = isRejected(candidate) ? undefined : this.#stateOf(candidate);
    if (current !== undefined) return current;
    if (this.#fallback?.epoch === epoch) return this.#fallback.state;
    const published = await this.#readPublished(signal);
    if (this.#term.epoch === epoch) this.#fallback = { epoch, state: published ?? this.#fallback?.state };
    return this.get(signal);
  }

  #stateOf(render: Render | undefined): DeployedState | undefined {
    const plan = render && this.#plans.get(render.planId);
    if (plan !== undefined && !this.#states.has(plan)) this.#states.set(plan, deployedStateFromPlan(plan));
    return plan && this.#states.get(plan);
  }

  async #readPublished(signal: AbortSignal): Promise<DeployedState | undefined> {
    const { kube, namespace, configName, log } = this.#ports;
    try {
      const published = await readPublished(kube, namespace, configName, signal);
      return published && deployedStateFromPlan(published);
    } catch (error) {
      // Only a new render can repair a damaged HAProxyCfg, so failing to read it must not block rendering.
      const permanent =
        error instanceof PublishError || (error instanceof KubeError && (error.status === 403 || error.status === 404));
      if (!permanent) throw error;
      log.warn(
        { event: "render.deployed_state_unavailable", err: error },
        "Failed to read the published files for currentConfig and currentFiles",
      );
      return undefined;
    }
  }
}
