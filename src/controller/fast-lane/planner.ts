/**
 * Chooses the plan to deploy while the newest one waits for `haproxy -c` or was rejected, or while renders fail. Such an
 * expedited plan is a deployed plan plus later endpoint and map changes.
 */
import type { FastLaneResult } from "../../../machines/controller/leader/fastLane.ts";
import { candidateOf, fastLaneBase, isRejected } from "../../../machines/controller/plans/queries.ts";
import type { RenderPlan } from "../../plan/types.ts";
import type { StoreSnapshot } from "../../stores/types.ts";
import type { Iteration } from "../config/iteration.ts";
import { UnclosedQuotes } from "../gate/unclosed-quotes.ts";
import type { ControllerServices } from "../services.ts";
import { Lane } from "./lane.ts";
import { classifyDifference } from "./structure.ts";

type PlannerDeps = Pick<ControllerServices, "iterations" | "plans" | "planState" | "planChecker">;

const NOTHING: FastLaneResult = { planId: "", seq: 0, isWhole: false, hasMore: false };

export class FastLanePlanner {
  readonly #deps: PlannerDeps;
  readonly #quotes = new UnclosedQuotes();
  #lane: Lane | undefined;
  /** Whether HAProxy checks each change of `#lane`. */
  #isLaneChecked = false;
  /** The render that is being checked to be expedited whole. Newer renders must not evict it meanwhile. */
  #whole = "";

  constructor(deps: PlannerDeps) {
    this.#deps = deps;
    deps.plans.retain(() => [this.#whole]);
  }

  discardLane(): void {
    [this.#lane, this.#whole] = [undefined, ""];
  }

  async expedite(signal: AbortSignal): Promise<FastLaneResult> {
    const { iterations, plans, planState } = this.#deps;
    const [{ serving }, state] = [iterations, planState()];
    const candidate = state.renderFailure === undefined ? candidateOf(state) : undefined;
    const snapshot = (state.renderFailure ?? candidate)?.inputs?.snapshot;
    if (serving === undefined || snapshot === undefined) return NOTHING;
    const target = { snapshot, plan: candidate && plans.get(candidate.planId) };
    const render = fastLaneBase(state);
    // Another configuration's inputs come from other stores, and its templates are gone.
    const context = render?.iteration === iterations.count ? render.inputs : undefined;
    const base = render && plans.get(render.planId);
    if (base === undefined || context === undefined) return this.#expediteWhole(serving, target.plan, signal);
    if (this.#isLaneChecked !== state.mustCheckExpedited) this.discardLane();
    this.#isLaneChecked = state.mustCheckExpedited;
    if (this.#lane?.options.context !== context) {
      this.#lane = new Lane({
        catalog: serving.inputs.catalog,
        service: serving.service,
        base,
        context,
        deployed: this.#lane?.included,
        isDeployable: (plan, trialSignal) => this.#isDeployable(serving, plan, trialSignal),
      });
    }
    const lane = this.#lane;
    const isBaseValid = this.#hasValidStructure(base);
    const hasMore = await lane.advance(
      { ...target, rejected: isBaseValid ? this.#rejectedInputs() : undefined },
      signal,
    );
    // A server caused the rejection, so other maps would only make another reload fail.
    if (isBaseValid && this.#deps.planChecker.of(lane.serversPlan.id)?.passed === false) return { ...NOTHING, hasMore };
    return { ...this.#offer(lane.plan), hasMore };
  }

  /**
   * Deploys the whole plan when the pods' current plan is unknown, because a partial plan could then roll changes back.
   * This is the state after a failover. A standby replica does not check each render. So if more than servers and map
   * entries differ from the last plan that passed a check, HAProxy checks the changed parts first.
   */
  async #expediteWhole(serving: Iteration, plan: RenderPlan | undefined, signal: AbortSignal): Promise<FastLaneResult> {
    const { planChecker, planState } = this.#deps;
    if (plan === undefined || planState().expediteFailures.length > 0) return NOTHING;
    const baseline = planChecker.changes.baselineOf(plan);
    if (baseline === undefined || this.#quotes.of(plan) || planChecker.of(plan.id)?.passed === false) return NOTHING;
    this.#whole = plan.id;
    const needsCheck = classifyDifference(baseline, plan) === "structure";
    if (needsCheck && !(await serving.checkChange(plan, signal)).passed) return NOTHING;
    signal.throwIfAborted();
    return { ...this.#offer(plan), isWhole: true };
  }

  #hasValidStructure(base: RenderPlan): boolean {
    const { planState, plans } = this.#deps;
    const validated = plans.get(planState().validated?.planId ?? "");
    return validated !== undefined && classifyDifference(validated, base) !== "structure";
  }

  /** The inputs of a render after the lane's base that a check or a pod rejected. */
  #rejectedInputs(): StoreSnapshot | undefined {
    const state = this.#deps.planState();
    const later = state.renders.filter(({ seq }) => seq > fastLaneBase(state)!.seq);
    // A released render would be the base if no plan had been rejected.
    return (later.find(isRejected) ?? later.findLast(({ isReleased }) => isReleased))?.inputs?.snapshot;
  }

  async #isDeployable({ validators, checkChange }: Iteration, plan: RenderPlan, signal: AbortSignal): Promise<boolean> {
    if (this.#isLaneChecked || this.#quotes.of(plan)) return (await checkChange(plan, signal)).passed;
    return validators.isEmpty || (await validators.check(plan, signal)).passed;
  }

  /** Offers nothing if the plan is on its way to the pods already, or known to be invalid. */
  #offer(plan: RenderPlan): FastLaneResult {
    const { plans, planState, planChecker } = this.#deps;
    if (plan.id === planState().desired?.planId || planChecker.of(plan.id)?.passed === false) return NOTHING;
    // Keep a rendered plan with the same id, because fetched content is confirmed by that object.
    plans.put(plans.get(plan.id) ?? plan);
    return { ...NOTHING, planId: plan.id, seq: candidateOf(planState())?.seq ?? 0 };
  }
}
