/**
 * Chooses the plan to deploy while the newest one waits for `haproxy -c` or was rejected, or while renders fail. Such an
 * expedited plan is a deployed plan plus later endpoint and map changes.
 */
import type { FastLaneResult } from "../../../machines/controller/leader/fastLane.ts";
import { candidateOf, fastLaneBase, isRejected } from "../../../machines/controller/plans/queries.ts";
import { unlessAborted } from "../../common/concurrency.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";
import type { Iteration } from "../config/iteration.ts";
import { UnclosedQuotes } from "../validate/unclosed-quotes.ts";
import { Lane, type LaneTarget } from "./lane.ts";
import { classifyDifference } from "../plans/structure.ts";
import { readDeployedPlan } from "../deploy/inherited-state.ts";
import { findBase } from "./takeover.ts";
import type { ControllerPorts } from "../ports.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { PlanChecker } from "../validate/plan-checker.ts";

export interface PlannerDeps {
  readonly ports: ControllerPorts;
  readonly iterations: IterationManager;
  readonly plans: PlanCache;
  readonly planState: () => PlanState;
  readonly planChecker: PlanChecker;
}

const NO_OFFER: FastLaneResult = { planId: "", seq: 0, isWhole: false, hasMore: false };

export class FastLanePlanner {
  readonly #deps: PlannerDeps;
  readonly #unclosedQuotes = new UnclosedQuotes();
  #lane: Lane | undefined;
  /** Whether HAProxy checks each change of `#lane`. */
  #isLaneChecked = false;
  /** The render that is being checked to be expedited whole. Newer renders must not evict it meanwhile. */
  #wholePlanId = "";
  #interruption: AbortController | undefined;
  /** The plan of the pods for which no inputs were found. */
  #unmatchedPlanId = "";

  constructor(deps: PlannerDeps) {
    this.#deps = deps;
    deps.plans.retain(() => [this.#wholePlanId]);
  }

  discardLane(): void {
    this.#lane = undefined;
    this.#wholePlanId = this.#unmatchedPlanId = "";
  }

  /** Ends the check of a whole render if newer endpoints and maps can be deployed without it. */
  interruptCheck(): void {
    this.#interruption?.abort();
  }

  async expedite(signal: AbortSignal): Promise<FastLaneResult> {
    const { iterations, plans, planState } = this.#deps;
    const { serving } = iterations;
    const state = planState();
    const candidate = state.renderFailure === undefined ? candidateOf(state) : undefined;
    const snapshot = (state.renderFailure ?? candidate)?.inputs?.snapshot;
    if (serving === undefined || snapshot === undefined) return NO_OFFER;
    const target = { snapshot, plan: candidate && plans.get(candidate.planId), rejected: undefined };
    const render = fastLaneBase(state);
    // Use only the active configuration's inputs. Those of another come from other stores, and its templates are gone.
    const context = render?.iteration === iterations.count ? render.inputs : undefined;
    const base = render && plans.getDeployable(render.planId);
    if (this.#isLaneChecked !== state.mustCheckExpedited) this.discardLane();
    this.#isLaneChecked = state.mustCheckExpedited;
    if (base === undefined || context === undefined) return this.#takeOver(serving, target, signal);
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
    if (isBaseValid && this.#deps.planChecker.of(lane.serversPlan.id)?.passed === false) {
      return { ...NO_OFFER, hasMore };
    }
    return { ...this.#offer(lane.plan), hasMore };
  }

  /**
   * After a failover, no render of this term is known to be on the pods, so the newest one is deployed whole. A standby
   * replica does not check each render. So if more than servers and map entries differ from the last plan that passed a
   * check, HAProxy checks the changed parts first. Endpoints and maps do not wait for that.
   */
  async #takeOver(serving: Iteration, target: LaneTarget, signal: AbortSignal): Promise<FastLaneResult> {
    const { planChecker, planState } = this.#deps;
    const { plan } = target;
    this.#wholePlanId = plan?.id ?? "";
    this.#interruption = new AbortController();
    const interrupted = this.#interruption.signal;
    const baseline = plan && planChecker.changes.baselineOf(plan);
    const mayBeValid =
      plan !== undefined &&
      baseline !== undefined &&
      planState().expediteFailures.length === 0 &&
      !this.#unclosedQuotes.of(plan) &&
      planChecker.of(plan.id)?.passed !== false;
    if (mayBeValid && classifyDifference(baseline, plan) !== "structure") return this.#offerWhole(plan);
    const laneOffer = await this.#advanceInheritedLane(serving, target, signal);
    // Deploy endpoints and maps first. `hasMore` requests another pass, which can check the whole plan.
    if (laneOffer !== undefined && (laneOffer.planId !== "" || laneOffer.hasMore)) {
      return { ...laneOffer, hasMore: true };
    }
    if (!mayBeValid) return NO_OFFER;
    // Newer changes may interrupt the check only if there is a lane that can deploy them.
    const checkSignal = laneOffer === undefined ? signal : AbortSignal.any([signal, interrupted]);
    try {
      checkSignal.throwIfAborted();
      // Stop waiting on abort, because a check that is queued behind one of the search notices its signal only when it
      // starts.
      const { passed } = await unlessAborted(serving.checkChange(plan, checkSignal), checkSignal);
      signal.throwIfAborted();
      return passed ? this.#offerWhole(plan) : NO_OFFER;
    } catch (error) {
      if (checkSignal.aborted) return { ...NO_OFFER, hasMore: true };
      throw error;
    }
  }

  /** Builds on the plan that the previous leader left. Undefined if that could roll a change back. */
  async #advanceInheritedLane(
    serving: Iteration,
    target: LaneTarget,
    signal: AbortSignal,
  ): Promise<FastLaneResult | undefined> {
    const { service, inputs } = serving;
    const currentLane = this.#lane;
    // Do not continue the lane after a failed reload, because the pods have returned to another plan.
    const hasFailed = this.#deps.planState().expediteFailures.length > 0;
    if (currentLane?.options.inherited !== undefined && currentLane.options.service === service && !hasFailed) {
      const hasMore = await currentLane.advance(target, signal);
      return { ...this.#offer(currentLane.plan), hasMore };
    }
    this.#lane = undefined;
    if (target.plan === undefined) return undefined;
    const inherited = await readDeployedPlan(this.#deps, signal);
    if (inherited === undefined || inherited.id === this.#unmatchedPlanId) return undefined;
    const base = await findBase(inherited, serving, signal);
    if (base === undefined) {
      this.#unmatchedPlanId = inherited.id;
      return undefined;
    }
    // The pods may have any later change, so the first pass must take all servers and the newest maps.
    const lane = new Lane({
      catalog: inputs.catalog,
      service,
      base: base.plan,
      context: base.context,
      inherited,
      deployed: new Set(inputs.catalog.changes(target.snapshot, base.context.snapshot).map(({ key }) => key)),
      isDeployable: (plan, trialSignal) => this.#isDeployable(serving, plan, trialSignal),
    });
    await lane.advance(target, signal);
    if (!lane.hasMapsOf(target)) return undefined;
    this.#lane = lane;
    return this.#offer(lane.plan);
  }

  #offerWhole(plan: RenderPlan): FastLaneResult {
    this.#lane = undefined;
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
    if (this.#isLaneChecked || this.#unclosedQuotes.of(plan)) return (await checkChange(plan, signal)).passed;
    return validators.isEmpty || (await validators.check(plan, signal)).passed;
  }

  /** Offers nothing if the plan is on its way to the pods already, or known to be invalid. */
  #offer(plan: RenderPlan): FastLaneResult {
    const { plans, planState, planChecker } = this.#deps;
    if (plan.id === planState().desired?.planId || planChecker.of(plan.id)?.passed === false) return NO_OFFER;
    // Keep a rendered plan with the same id, because fetched content is confirmed by that object.
    plans.put(plans.getDeployable(plan.id) ?? plan);
    return { ...NO_OFFER, planId: plan.id, seq: candidateOf(planState())?.seq ?? 0 };
  }
}
