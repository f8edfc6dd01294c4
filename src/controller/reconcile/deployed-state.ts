/**
 * Supplies the template globals `currentConfig` and `currentFiles`, which describe the previous deployment: the
 * published files at first, then this leader's own renders.
 */
import { KubeError, PublishError } from "../../common/errors.ts";
import { assemblePlan, ChunkedTree, emptyTrees, fileDigest } from "../../plan/index.ts";
import { readPublished } from "../../publish/index.ts";
import { type DeployedState, deployedStateFromPlan } from "../../render/index.ts";
import type { KubeClient } from "../../kube/types.ts";
import type { Bus } from "../runtime/bus.ts";
import type { PlanCache } from "./plan-cache.ts";

interface Ports {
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

export class DeployedStateTracker {
  readonly #ports: Ports;
  #current: DeployedState | undefined;
  /** The state to return to when HAProxy rejects a render. */
  #validated: DeployedState | undefined;
  #planId = "";
  /** Set while the published files must be read. A new object invalidates reads in flight. */
  #stale: object | undefined = {};

  constructor(ports: Ports, plans: PlanCache, bus: Pick<Bus, "observe">) {
    this.#ports = ports;
    const stateOf = (planId: string): DeployedState | undefined => {
      const plan = plans.get(planId);
      return plan && deployedStateFromPlan(plan);
    };
    bus.observe("deployedState", (event) => {
      if (event.type === "TERM.BEGAN") {
        this.#stale = {};
        this.#planId = "";
      } else if (event.type === "PLAN.RENDERED" && event.planId !== this.#planId) {
        // Update before validation finishes, or a second render would generate its random values again.
        this.#current = stateOf(event.planId) ?? this.#current;
        this.#planId = event.planId;
        this.#stale = undefined;
      } else if (event.type === "PLAN.PASSED") {
        this.#validated = stateOf(event.planId) ?? this.#validated;
      } else if (event.type === "PLAN.REFUSED" && event.planId === this.#planId) {
        this.#current = this.#validated;
      }
    });
  }

  /** Undefined before the first deployment. Rejects when the API server cannot be reached. */
  async get(signal: AbortSignal): Promise<DeployedState | undefined> {
    // A render can start in the same tick in which the previous one is announced. Let the bus deliver that event first.
    await Promise.resolve();
    while (this.#stale !== undefined) {
      const stale = this.#stale;
      const published = await this.#readPublished(signal);
      if (this.#stale !== stale) continue;
      this.#current = this.#validated = published ?? this.#validated;
      this.#stale = undefined;
    }
    return this.#current;
  }

  async #readPublished(signal: AbortSignal): Promise<DeployedState | undefined> {
    const { kube, namespace, configName, log } = this.#ports;
    try {
      const published = await readPublished(kube, namespace, configName, signal);
      if (published === undefined) return undefined;
      const files = ChunkedTree.from(
        published.files.map((file) => [file.path, file] as const),
        fileDigest,
      );
      return deployedStateFromPlan(assemblePlan({ ...emptyTrees(), files }));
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
