/**
 * The content of plans by id: all that are still in use, and the few most recently used others. A pod whose current plan
 * was lost in a burst of renders would need the full file set and a reload.
 */
import { ControllerError } from "../../common/errors.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";

export class PlanCache {
  readonly #plans = new Map<string, RenderPlan>();
  readonly #fromAgents = new WeakSet<RenderPlan>();
  readonly #retainers: (() => Iterable<string>)[] = [];
  readonly #limit: number;

  constructor(limit = 4) {
    this.#limit = limit;
  }

  put(plan: RenderPlan): void {
    this.#plans.delete(plan.id);
    this.#plans.set(plan.id, plan);
    const retained = new Set(this.#retainers.flatMap((ids) => [...ids()]));
    const unused = [...this.#plans.keys()].filter((id) => !retained.has(id));
    for (const id of unused.slice(0, -this.#limit)) this.#plans.delete(id);
  }

  /** A plan that an agent has recorded lacks the content of most files, so it replaces no other. */
  putFromAgent(plan: RenderPlan): void {
    if (this.has(plan.id)) return;
    this.#fromAgents.add(plan);
    this.put(plan);
  }

  has(id: string): boolean {
    return this.#plans.has(id);
  }

  get(id: string): RenderPlan | undefined {
    const plan = this.#plans.get(id);
    if (plan !== undefined) {
      this.#plans.delete(id);
      this.#plans.set(id, plan);
    }
    return plan;
  }

  getDeployable(id: string): RenderPlan | undefined {
    const plan = this.get(id);
    return plan === undefined || this.#fromAgents.has(plan) ? undefined : plan;
  }

  require(id: string): RenderPlan {
    const plan = this.get(id);
    if (plan === undefined) throw new ControllerError(`plan ${id.slice(0, 12)} is no longer cached`);
    return plan;
  }

  /** Keeps the plans whose ids this query returns. */
  retain(ids: () => Iterable<string>): void {
    this.#retainers.push(ids);
  }
}
