/**
 * Validates a plan with a reduced check, which runs `haproxy -c` on only the parts that differ
 * from a baseline plan. See docs/adr/0024-check-changes-on-a-reduced-configuration.md.
 */
import { LRUCache } from "lru-cache";
import type { CheckVerdict } from "../../../machines/controller/leader/renderGate.ts";
import { type CheckPriority, type Comparison, reducePlan } from "../../adapters/haproxy/index.ts";
import { sha256 } from "../../engine/plan/index.ts";
import type { PlanFile, RenderPlan } from "../../engine/plan/types.ts";

/** Validates files with `haproxy -c -dr`; rejects when HAProxy could not be run. */
export type CheckFiles = (
  files: Iterable<PlanFile>,
  signal: AbortSignal,
  priority?: CheckPriority,
) => Promise<{
  readonly accepted: boolean;
  readonly message: string;
  readonly unmasked?: () => string;
  readonly tookMs: number;
  readonly costMs?: number;
}>;

/** The size of the cache of validated certificates. It exceeds the agent's limit on the number of files. */
const MAX_CERTIFICATES = 40_000;

const PASSED: CheckVerdict = { passed: true, message: "", tookMs: 0 };

const configurationOf = (plan: RenderPlan): string => plan.origins?.configuration.id ?? "";

export class ChangeChecker {
  readonly #pause: () => Promise<void>;
  readonly #verdicts = new LRUCache<string, CheckVerdict>({ max: 256 });
  /** The essences of the reductions that have passed. */
  readonly #passedEssences = new LRUCache<string, true>({ max: 1024 });
  readonly #certificates = new LRUCache<string, true>({ maxSize: MAX_CERTIFICATES, sizeCalculation: () => 1 });
  /** The newest valid plan of the active configuration and of the one being tested. */
  readonly #baselines = new LRUCache<string, RenderPlan>({ max: 2 });
  /** A plan that failed a full check, kept until a reduced check has been compared with that result. */
  #rejected: RenderPlan | undefined;
  #trustsReducedChecks = true;

  constructor(pause: () => Promise<void>) {
    this.#pause = pause;
  }

  noteFullCheck(plan: RenderPlan, passed: boolean): void {
    this.#rejected = passed ? undefined : plan;
    if (!passed) return;
    this.#baselines.set(configurationOf(plan), plan);
    this.#trustsReducedChecks = true;
  }

  /** The newest valid plan of this plan's configuration. */
  baselineOf(plan: RenderPlan): RenderPlan | undefined {
    return this.#baselines.get(configurationOf(plan));
  }

  /** Returns the result that a full check would give, by validating only the difference from the newest valid plan. */
  async check(plan: RenderPlan, run: CheckFiles, signal: AbortSignal): Promise<CheckVerdict> {
    await this.#confirmRejection(run, signal);
    const baseline = this.#trustsReducedChecks ? this.baselineOf(plan) : undefined;
    if (baseline?.id === plan.id) return PASSED;
    const verdict = await this.checkDifference(plan, { baseline }, run, signal);
    if (verdict.passed) this.#baselines.set(configurationOf(plan), plan);
    return verdict;
  }

  /**
   * Checks the difference from a baseline plan. An error that both plans have goes unnoticed, unless it is in a section
   * that is always checked, such as `global` or a frontend.
   */
  async checkDifference(
    plan: RenderPlan,
    comparison: Comparison,
    run: CheckFiles,
    signal: AbortSignal,
  ): Promise<CheckVerdict> {
    const hasPassed = (digest: string): boolean => this.#certificates.get(digest) === true;
    const reduction = await reducePlan(plan, comparison, { hasPassed, pause: this.#pause });
    const checkAll = (): Promise<CheckVerdict> => this.#run([...plan.files.values()], run, signal, plan.id);
    if (reduction === undefined) return checkAll();
    const essence = reduction.essence();
    if (this.#passedEssences.get(essence) === true) return PASSED;
    let verdict = await this.#run(reduction.compactFiles(), run, signal);
    // An error that names an omitted part may be caused by the reduction itself.
    if (!verdict.passed && reduction.namesOmitted(verdict.unmasked?.() ?? verdict.message)) return checkAll();
    // Repeat a failed check with padded files, so that the message has the line numbers of the whole plan.
    if (!verdict.passed) verdict = await this.#run(reduction.paddedFiles(), run, signal);
    if (!verdict.passed) return verdict;
    this.#passedEssences.set(essence, true);
    for (const digest of reduction.certificates) this.#certificates.set(digest, true);
    return verdict;
  }

  /**
   * Switches to full checks if a reduced check accepts the plan that last failed a full check. Otherwise the search for
   * the object that caused the failure could never find it.
   */
  async #confirmRejection(run: CheckFiles, signal: AbortSignal): Promise<void> {
    const plan = this.#rejected;
    const baseline = plan && this.baselineOf(plan);
    if (plan === undefined || baseline === undefined) return;
    const { passed } = await this.checkDifference(plan, { baseline }, run, signal);
    if (this.#rejected !== plan) return;
    this.#rejected = undefined;
    if (passed) this.#trustsReducedChecks = false;
  }

  async #run(
    files: readonly PlanFile[],
    run: CheckFiles,
    signal: AbortSignal,
    key = sha256(files.map(({ path, digest }) => `${path} ${digest}`).join("\n")),
  ): Promise<CheckVerdict> {
    const known = this.#verdicts.get(key);
    if (known !== undefined) return known;
    const { accepted: passed, message, ...times } = await run(files, signal);
    const verdict = { passed, message: passed ? "" : message, ...times };
    this.#verdicts.set(key, verdict);
    return verdict;
  }
}
