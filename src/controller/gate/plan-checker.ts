/** Runs HAProxy's check at most once for each plan. A verdict depends only on the plan, so it outlives a term. */
import { once } from "node:events";
import { LRUCache } from "lru-cache";
import type { CheckVerdict } from "../../../machines/controller/leader/renderGate.ts";
import { createLimiter } from "../../common/concurrency.ts";
import type { RenderPlan } from "../../plan/types.ts";
import { ChangeChecker, type CheckFiles } from "./change-checker.ts";

interface CheckPorts {
  readonly check: CheckFiles;
  readonly checkChange?: CheckFiles;
  readonly pause: () => Promise<void>;
}

export class PlanChecker {
  readonly changes: ChangeChecker;
  readonly #verdicts = new LRUCache<string, CheckVerdict>({ max: 256 });
  readonly #check: CheckFiles;
  readonly #checkChange: CheckFiles;
  readonly #onCheck: (planId: string, verdict: CheckVerdict) => void;
  readonly #inTurn = createLimiter(1);

  constructor({ check, checkChange, pause }: CheckPorts, onCheck: (planId: string, verdict: CheckVerdict) => void) {
    this.changes = new ChangeChecker(pause);
    this.#check = check;
    this.#checkChange = checkChange ?? check;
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

  /** Checks the whole plan, one plan at a time. An aborted call does not wait for its turn. */
  async checkPlan(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    signal.throwIfAborted();
    const known = this.of(plan.id);
    if (known !== undefined) return known;
    const aborted = once(signal, "abort").then(() => Promise.reject(signal.reason as Error));
    return Promise.race([this.#inTurn(async () => this.of(plan.id) ?? this.#checkAndCache(plan, signal)), aborted]);
  }

  async #checkAndCache(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    signal.throwIfAborted();
    const files = [...plan.files.values()];
    const { accepted, message, ...times } = await this.#check(files, signal);
    const verdict: CheckVerdict = { passed: accepted, message: accepted ? "" : message, ...times };
    this.#verdicts.set(plan.id, verdict);
    this.changes.noteFullCheck(plan, accepted);
    this.#onCheck(plan.id, verdict);
    return verdict;
  }
}
