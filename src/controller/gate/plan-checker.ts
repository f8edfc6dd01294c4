/**
 * Runs HAProxy's check at most once for each plan, and remembers the verdicts. A plan is the output of one render:
 * haproxy.cfg, its other files and a description of its backends.
 */
import type { CheckVerdict } from "../../../machines/controller/leader/renderGate.ts";
import { ControllerError } from "../../common/errors.ts";
import type { RenderPlan } from "../../plan/types.ts";
import type { PlanCache } from "../reconcile/plan-cache.ts";
import { ChangeChecker, type CheckFiles } from "./change-checker.ts";

interface CheckPorts {
  readonly check: CheckFiles;
  readonly checkChange?: CheckFiles;
  readonly pause: () => Promise<void>;
}

export class PlanChecker {
  readonly changes: ChangeChecker;
  readonly #verdicts = new Map<string, CheckVerdict>();
  readonly #check: CheckFiles;
  readonly #checkChange: CheckFiles;
  readonly #plans: PlanCache;
  readonly #onCheck: (planId: string, verdict: CheckVerdict) => void;
  #running: Promise<void> | undefined;
  #requestCount = 0;

  constructor(
    { check, checkChange, pause }: CheckPorts,
    plans: PlanCache,
    onCheck: (planId: string, verdict: CheckVerdict) => void,
  ) {
    this.changes = new ChangeChecker(pause);
    this.#check = check;
    this.#checkChange = checkChange ?? check;
    this.#plans = plans;
    this.#onCheck = onCheck;
  }

  of(planId: string): CheckVerdict | undefined {
    return this.#verdicts.get(planId);
  }

  /**
   * Returns the result that a full check would give, by checking only what changed since the newest valid plan. Never
   * waits for a running full check.
   */
  async checkChange(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    return this.#verdicts.get(plan.id) ?? this.changes.check(plan, this.#checkChange, signal);
  }

  async check(planId: string, signal: AbortSignal): Promise<CheckVerdict> {
    const plan = this.#plans.get(planId);
    if (plan === undefined && !this.#verdicts.has(planId))
      throw new ControllerError(`plan ${planId.slice(0, 12)} is no longer cached`);
    return plan === undefined ? (this.#verdicts.get(planId) as CheckVerdict) : this.checkPlan(plan, signal);
  }

  /**
   * Checks the whole plan, one plan at a time. The plan must be in the cache and is protected from eviction, because a
   * check may outlast many renders and the receivers of its result need the plan.
   */
  async checkPlan(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    this.#requestCount += 1;
    const holder = `judge:${this.#requestCount}`;
    this.#plans.hold(holder, plan.id);
    try {
      return await this.#runCheck(plan, signal);
    } finally {
      this.#plans.hold("judged", plan.id);
      this.#plans.hold(holder, "");
    }
  }

  async #runCheck(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    for (;;) {
      signal.throwIfAborted();
      const remembered = this.#verdicts.get(plan.id);
      if (remembered !== undefined) return remembered;
      if (this.#running === undefined) break;
      await Promise.race([this.#running, aborted(signal)]);
    }
    const running = this.#checkAndCache(plan, signal);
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

  async #checkAndCache(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    const files = [...plan.files.values()];
    const { accepted, message, ...times } = await this.#check(files, signal);
    const verdict: CheckVerdict = { passed: accepted, message: accepted ? "" : message, ...times };
    this.#verdicts.set(plan.id, verdict);
    // Evict the oldest results. That costs only one more check if such a plan comes back.
    for (const id of this.#verdicts.keys()) {
      if (this.#verdicts.size <= 256) break;
      this.#verdicts.delete(id);
    }
    this.changes.noteFullCheck(plan, accepted);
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
