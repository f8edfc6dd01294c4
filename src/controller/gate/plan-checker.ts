/** Runs HAProxy's check at most once for each plan. A verdict depends only on the plan, so it outlives a term. */
import { LRUCache } from "lru-cache";
import type { CheckVerdict } from "../../../machines/controller/leader/renderGate.ts";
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
  #running: Promise<void> | undefined;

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

  /** Checks the whole plan, one plan at a time. */
  async checkPlan(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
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
