/** HAProxy's verdicts by plan: asked once for each content, remembered. */
import type { CheckVerdict } from "../../../machines/controller/leader/renderGate.ts";
import { ControllerError } from "../../errors.ts";
import type { PlanFile, RenderPlan } from "../../plan/types.ts";
import type { PlanCache } from "../reconcile/plan-cache.ts";

/** Judges files with `haproxy -c -dr`; rejects when HAProxy could not be asked. */
export type CheckFiles = (
  files: Iterable<PlanFile>,
  signal: AbortSignal,
) => Promise<{
  readonly accepted: boolean;
  readonly message: string;
  readonly tookMs: number;
  readonly costMs?: number;
}>;

export class PlanChecker {
  readonly #verdicts = new Map<string, CheckVerdict>();
  readonly #check: CheckFiles;
  readonly #plans: PlanCache;
  readonly #onCheck: (planId: string, verdict: CheckVerdict) => void;
  #running: Promise<void> | undefined;
  #asked = 0;

  constructor(check: CheckFiles, plans: PlanCache, onCheck: (planId: string, verdict: CheckVerdict) => void) {
    this.#check = check;
    this.#plans = plans;
    this.#onCheck = onCheck;
  }

  of(planId: string): CheckVerdict | undefined {
    return this.#verdicts.get(planId);
  }

  async judge(planId: string, signal: AbortSignal): Promise<CheckVerdict> {
    const plan = this.#plans.get(planId);
    if (plan === undefined && !this.#verdicts.has(planId))
      throw new ControllerError(`plan ${planId.slice(0, 12)} is no longer cached`);
    return plan === undefined ? (this.#verdicts.get(planId) as CheckVerdict) : this.judgePlan(plan, signal);
  }

  /**
   * One check at a time; whoever waited for its turn looks first whether the verdict has come meanwhile. The plan must be on the plans, and
   * stays there: a check may outlast many renders, and who hears that the plan has passed wants to have it.
   */
  async judgePlan(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    this.#asked += 1;
    const asker = `judge:${this.#asked}`;
    this.#plans.hold(asker, plan.id);
    try {
      return await this.#judge(plan, signal);
    } finally {
      this.#plans.hold("judged", plan.id);
      this.#plans.hold(asker, "");
    }
  }

  async #judge(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    for (;;) {
      signal.throwIfAborted();
      const remembered = this.#verdicts.get(plan.id);
      if (remembered !== undefined) return remembered;
      if (this.#running === undefined) break;
      await Promise.race([this.#running, aborted(signal)]);
    }
    const running = this.#ask(plan, signal);
    this.#running = running
      .then(
        () => {},
        () => {},
      )
      .finally(() => {
        this.#running = undefined;
      });
    return running;
  }

  async #ask(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    const files = [...plan.files.values()];
    const { accepted, message, ...times } = await this.#check(files, signal);
    const verdict: CheckVerdict = { passed: accepted, message: accepted ? "" : message, ...times };
    this.#verdicts.set(plan.id, verdict);
    // Oldest first; a verdict forgotten costs one check if its plan ever comes back.
    for (const id of this.#verdicts.keys()) {
      if (this.#verdicts.size <= 256) break;
      this.#verdicts.delete(id);
    }
    this.#onCheck(plan.id, verdict);
    return verdict;
  }
}

const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    signal.addEventListener(
      "abort",
      () => {
        resolve();
      },
      { once: true },
    );
  });
