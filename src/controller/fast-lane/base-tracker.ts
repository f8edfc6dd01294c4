/**
 * Tracks, from bus events, the newest plan that the fast lane can build on. A plan is the output of one render:
 * haproxy.cfg, its other files and a description of its backends. The fast lane deploys endpoint and map changes on top
 * of such a plan while other changes wait for validation.
 */
import type { BusEvent } from "../../../machines/controller/events.ts";
import type { RenderPlan } from "../../plan/types.ts";

/** A fully rendered plan, and its position in the order in which plans were released for deployment. */
interface Released {
  readonly plan: RenderPlan;
  readonly position: number;
}

/** How many plans with an unknown outcome on the pods are kept. Older ones were superseded before they were sent. */
const MAX_PENDING = 8;

const newer = (a: Released | undefined, b: Released | undefined): Released | undefined =>
  (b?.position ?? -1) > (a?.position ?? -1) ? b : a;

export class BaseTracker {
  /** The plan that was last handed to the deployment scheduler, whether fully rendered or built by the fast lane. */
  scheduled = "";
  readonly #planOf: (planId: string) => RenderPlan | undefined;
  readonly #released = new WeakMap<RenderPlan, Released>();
  #position = 0;
  #pending: readonly Released[] = [];
  #loaded: Released | undefined;
  #passed: Released | undefined;

  constructor(planOf: (planId: string) => RenderPlan | undefined) {
    this.#planOf = planOf;
  }

  /**
   * The plan to build on. It can be newer than the last validated one: validation can lag by a minute, and going back
   * that far would remove protections that are already deployed.
   */
  get base(): RenderPlan | undefined {
    return newer(newer(this.#passed, this.#loaded), this.#pending.at(-1))?.plan;
  }

  note(event: BusEvent): void {
    if (event.type === "TERM.ENDED") {
      [this.scheduled, this.#pending, this.#loaded, this.#passed] = ["", [], undefined, undefined];
    } else if (event.type === "PLAN.EXPEDITED") this.scheduled = event.planId;
    else if (event.type === "PLAN.RELEASED") {
      this.scheduled = event.planId;
      const plan = this.#planOf(event.planId);
      if (plan !== undefined) this.add(plan);
    } else if (event.type === "PLAN.PASSED") this.#passed = newer(this.#passed, this.#find(event.planId));
    else if (event.type === "POD.APPLIED") {
      if (event.isLoaded) this.#loaded = newer(this.#loaded, this.#find(event.planId));
    } else if (event.type === "POD.REVERTED") [this.scheduled, this.#loaded] = ["", undefined];
    // Drop all pending plans, because any plan that no pod has loaded may have the same error.
    else if (event.type === "PLAN.REFUSED" || (event.type === "POD.FAILED" && event.cause === "configRejected"))
      this.#pending = [];
  }

  /** Records a fully rendered plan that is on its way to the pods. */
  add(plan: RenderPlan): void {
    const released = { plan, position: this.#position++ };
    this.#released.set(plan, released);
    this.#pending = [...this.#pending, released].slice(-MAX_PENDING);
  }

  #find(planId: string): Released | undefined {
    const cached = this.#planOf(planId);
    return this.#pending.findLast(({ plan }) => plan.id === planId) ?? (cached && this.#released.get(cached));
  }
}
