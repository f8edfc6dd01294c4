/** Runs HAProxy's check at most once for each plan. A verdict depends only on the plan, so it outlives a term. */
import { LRUCache } from "lru-cache";
import pLimit from "p-limit";
import type { CheckVerdict } from "../../../machines/controller/leader/renderGate.ts";
import { unlessAborted } from "../../common/concurrency.ts";
import type { CheckPriority } from "../../adapters/haproxy/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import { ChangeChecker, type CheckFiles } from "./change-checker.ts";
import { FullChecker } from "./full-checker.ts";

interface CheckPorts {
  readonly check: CheckFiles;
  readonly checkChange?: CheckFiles;
  readonly pause: () => Promise<void>;
  /** Also waits for a change that is being deployed. */
  readonly pauseBackground?: () => Promise<void>;
}

export class PlanChecker {
  readonly changes: ChangeChecker;
  readonly full: FullChecker;
  readonly #verdicts = new LRUCache<string, CheckVerdict>({ max: 256 });
  readonly #check: CheckFiles;
  readonly #checkChange: CheckFiles;
  readonly #onCheck: (planId: string, verdict: CheckVerdict) => void;
  readonly #inTurn = pLimit(1);
  /** Interrupts the background check. Only the render gate runs one. */
  #preemption: AbortController | undefined;
  /** Whether nobody waits for the running full check, or for its turn to end. */
  #isBackground = (): boolean => false;

  constructor(ports: CheckPorts, onCheck: (planId: string, verdict: CheckVerdict) => void) {
    const { check, checkChange, pause, pauseBackground = pause } = ports;
    this.changes = new ChangeChecker(pause);
    this.full = new FullChecker(() => (this.#isBackground() ? pauseBackground() : pause()));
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

  /** Checks the whole plan for a caller that waits: at normal priority, and ahead of any background check. */
  async checkPlan(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    signal.throwIfAborted();
    if (this.of(plan.id) === undefined) this.#preemption?.abort();
    return this.#checkInTurn(plan, signal, "normal");
  }

  /** Checks the whole plan at idle priority. It starts again after each `checkPlan` that interrupts it. */
  async checkInBackground(plan: RenderPlan, signal: AbortSignal): Promise<CheckVerdict> {
    this.#preemption = new AbortController();
    const preempted = this.#preemption.signal;
    try {
      return await this.#checkInTurn(plan, AbortSignal.any([signal, preempted]), "idle");
    } catch (error) {
      if (signal.aborted || !preempted.aborted) throw error;
      return this.checkInBackground(plan, signal);
    }
  }

  /** Full checks share one copy of the files, so they run one at a time. An aborted call does not wait for its turn. */
  async #checkInTurn(plan: RenderPlan, signal: AbortSignal, priority: CheckPriority): Promise<CheckVerdict> {
    const check = async (): Promise<CheckVerdict> => this.of(plan.id) ?? this.#checkAndCache(plan, signal, priority);
    return this.of(plan.id) ?? unlessAborted(this.#inTurn(check), signal);
  }

  async #checkAndCache(plan: RenderPlan, signal: AbortSignal, priority: CheckPriority): Promise<CheckVerdict> {
    signal.throwIfAborted();
    this.#isBackground = () => priority === "idle" && !signal.aborted;
    const { accepted, message, ...times } = await this.full.check(plan, (files) =>
      this.#check(files, signal, priority),
    );
    const verdict: CheckVerdict = { passed: accepted, message: accepted ? "" : message, ...times };
    this.#verdicts.set(plan.id, verdict);
    this.changes.noteFullCheck(plan, accepted);
    this.#onCheck(plan.id, verdict);
    return verdict;
  }
}
