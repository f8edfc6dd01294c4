/**
 * Chooses the plan to deploy while the newest one waits for `haproxy -c` or was rejected, or while renders fail. A plan
 * is the output of one render: haproxy.cfg, its other files and a description of its backends. An expedited plan is one
 * that this module builds from a deployed plan and later endpoint and map changes.
 */
import { LRUCache } from "lru-cache";
import type { BusEvent } from "../../../machines/controller/events.ts";
import type { FastLaneResult } from "../../../machines/controller/leader/fastLane.ts";
import type { RenderPlan } from "../../plan/types.ts";
import type { Iteration } from "../config/iteration.ts";
import { UnclosedQuotes } from "../gate/unclosed-quotes.ts";
import type { ControllerServices } from "../services.ts";
import { BaseTracker } from "./base-tracker.ts";
import { Lane, type LaneTarget } from "./lane.ts";
import { hasSameStructure } from "./structure.ts";

type PlannerDeps = Pick<ControllerServices, "iterations" | "plans" | "planChecker">;

const NOTHING: FastLaneResult = { planId: "", hasMore: false };

export class FastLanePlanner {
  readonly #deps: PlannerDeps;
  readonly #tracker: BaseTracker;
  readonly #quotes = new UnclosedQuotes();
  readonly #expedited = new LRUCache<string, true>({ max: 16 });
  /** Pods whose HAProxy rejected an expedited plan and has accepted none since. */
  readonly #failedPods = new Set<string>();
  #target: LaneTarget | undefined;
  #lane: Lane | undefined;
  /**
   * Set after pods rejected an expedited plan. HAProxy then checks each change, until a regular plan is released for
   * deployment again.
   */
  #isConservative = false;

  constructor(deps: PlannerDeps) {
    this.#deps = deps;
    this.#tracker = new BaseTracker((planId) => deps.plans.get(planId));
  }

  note(event: BusEvent): void {
    const { iterations, plans } = this.#deps;
    this.#tracker.note(event);
    if (event.type === "PLAN.RENDERED" || event.type === "RENDER.FAILED") {
      const snapshot = iterations.serving?.inputs.attempted?.snapshot;
      this.#target = snapshot && { snapshot, plan: "planId" in event ? plans.get(event.planId) : undefined };
    } else if (event.type === "PLAN.RELEASED" || event.type === "TERM.ENDED") {
      [this.#lane, this.#isConservative] = [undefined, false];
      this.#failedPods.clear();
      plans.hold("expedited", "");
    } else if (event.type === "POD.APPLIED") this.#failedPods.delete(event.pod);
    else if (event.type === "POD.FAILED" && event.message.includes("[ALERT]") && this.#expedited.has(event.planId)) {
      // React only to a pod's second failure. It reports failures under its newest requested plan, so the first may
      // concern the previous plan.
      if (this.#failedPods.has(event.pod) && !this.#isConservative)
        [this.#lane, this.#isConservative] = [undefined, true];
      this.#failedPods.add(event.pod);
    }
  }

  async expedite(signal: AbortSignal): Promise<FastLaneResult> {
    const [{ serving }, { base }, target] = [this.#deps.iterations, this.#tracker, this.#target];
    if (serving === undefined || target === undefined) return NOTHING;
    const { inputs, service } = serving;
    // The objects that a plan was rendered from are unknown if another configuration rendered it.
    const context = base && inputs.contextOf(base);
    if (base === undefined || context === undefined) return this.#expediteWhole(serving, target.plan, signal);
    if (this.#lane?.options.base !== base) {
      this.#lane = new Lane({
        catalog: inputs.catalog,
        service,
        base,
        context,
        deployed: this.#lane?.included,
        isDeployable: (plan, trialSignal) => this.#isDeployable(serving, plan, trialSignal),
      });
    }
    const lane = this.#lane;
    const hasMore = await lane.advance(target, signal);
    if (lane.plan.id !== base.id) this.#expedited.set(lane.plan.id, true);
    return { planId: this.#offer(lane.plan), hasMore };
  }

  /**
   * Deploys the whole plan when the pods' current plan is unknown, because a partial plan could then roll changes back.
   * This is the state after a failover. A standby replica does not check each render. So if more than servers and map
   * entries differ from the last validated plan, HAProxy checks the changed parts first.
   */
  async #expediteWhole(serving: Iteration, plan: RenderPlan | undefined, signal: AbortSignal): Promise<FastLaneResult> {
    const validated = serving.inputs.validatedPlan;
    if (plan === undefined || validated === undefined || this.#failedPods.size > 0) return NOTHING;
    if (this.#quotes.of(plan) || this.#deps.planChecker.of(plan.id)?.passed === false) return NOTHING;
    if (!hasSameStructure(validated, plan) && !(await serving.checkChange(plan, signal)).passed) return NOTHING;
    signal.throwIfAborted();
    const planId = this.#offer(plan);
    if (planId === "") return NOTHING;
    this.#expedited.set(planId, true);
    this.#tracker.add(plan);
    return { planId, hasMore: false };
  }

  async #isDeployable({ validators, checkChange }: Iteration, plan: RenderPlan, signal: AbortSignal): Promise<boolean> {
    if (this.#isConservative || this.#quotes.of(plan)) return (await checkChange(plan, signal)).passed;
    return validators.isEmpty || (await validators.check(plan, signal)).passed;
  }

  /** The plan's id, or "" when it is scheduled already or known to be invalid. */
  #offer(plan: RenderPlan): string {
    const { plans, planChecker } = this.#deps;
    if (plan.id === this.#tracker.scheduled || planChecker.of(plan.id)?.passed === false) return "";
    plans.hold("expedited", plan.id);
    plans.put(plan);
    return plan.id;
  }
}
