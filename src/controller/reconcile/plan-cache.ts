/**
 * An LRU cache of plans (render outputs) by id: those that pods run, and those about to be deployed. Held plans are
 * never evicted, because a pod whose current plan was lost in a burst of renders would need the full file set and a
 * reload.
 */
import type { RenderPlan } from "../../plan/types.ts";

export class PlanCache {
  readonly #plans = new Map<string, RenderPlan>();
  readonly #held = new Map<string, string>();
  readonly #retainers: (() => Iterable<string>)[] = [];
  readonly #limit: number;

  constructor(limit = 4) {
    this.#limit = limit;
  }

  put(plan: RenderPlan): void {
    this.#plans.delete(plan.id);
    this.#plans.set(plan.id, plan);
    if (this.#plans.size <= this.#limit) return;
    const held = new Set([...this.#held.values(), ...this.#retainers.flatMap((ids) => [...ids()])]);
    for (const id of this.#plans.keys()) {
      if (this.#plans.size <= this.#limit) return;
      if (!held.has(id) && id !== plan.id) this.#plans.delete(id);
    }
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

  /** Keeps the plans whose ids this query returns. */
  retain(ids: () => Iterable<string>): void {
    this.#retainers.push(ids);
  }

  /** Pins a plan for `holder` and unpins its previous one. Pass "" to only unpin. */
  hold(holder: string, id: string): void {
    if (id === "") this.#held.delete(holder);
    else this.#held.set(holder, id);
  }
}
