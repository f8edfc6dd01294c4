/**
 * Runs `haproxy -c` on a whole plan, apart from the certificates that it has already loaded.
 *
 * With a certificate for each Ingress, `haproxy -c` spends most of its time and memory on certificates that have not
 * changed since the last check. That memory counts against the controller's limit, at the moment when a new
 * configuration is rendered beside the active one. From 100 certificates on, the full check replaces each crt-list
 * entry that has passed with an empty line, and leaves its certificate out of the copy of the files. It still reads
 * every section and map entry, and alerts keep their line numbers.
 *
 * New certificates, as at a start, are loaded in batches of 1,000 with only the shared sections. The last batch is part
 * of the check of the whole configuration. Each batch starts HAProxy once more, so smaller ones would slow a start to
 * save a few MiB. If a batch fails, or the templates declare no backends, that last check loads all the rest.
 *
 * A rejection is confirmed with all files present, because a variable or Lua can compute a file's name.
 *
 * After a pod has rejected a reload, and until a plan passes, everything is loaded in one run, because a skipped
 * certificate may be the cause. The passes are kept in memory, so a restart, which a new HAProxy needs, forgets them.
 */
import {
  findSkippableEntries,
  reducePlan,
  type SkippableEntry,
  withEntries,
  withoutEntries,
} from "../../adapters/haproxy/index.ts";
import type { PlanFile, RenderPlan } from "../../engine/plan/types.ts";
import type { CheckFiles } from "./change-checker.ts";

type Verdict = Awaited<ReturnType<CheckFiles>>;
type RunCheck = (files: readonly PlanFile[]) => Promise<Verdict>;

interface Limits {
  /** With fewer certificates, loading them all costs less than finding those to skip. */
  readonly minCertificates: number;
  /** The number of new certificates that one HAProxy loads. Each takes about 28 KiB. */
  readonly batchSize: number;
}

const LIMITS: Limits = { minCertificates: 100, batchSize: 1000 };

/** Its checks must run one at a time. */
export class FullChecker {
  readonly #pause: () => Promise<void>;
  readonly #limits: Limits;
  /** The digests of the entries that passed here. Reduced checks add none, because this check is their safety net. */
  #passed = new Set<string>();
  #mustLoadEverything = false;

  constructor(pause: () => Promise<void>, limits: Limits = LIMITS) {
    this.#pause = pause;
    this.#limits = limits;
  }

  /** A skipped certificate may be the cause, so nothing is skipped until a plan passes with all its certificates. */
  noteRejectedReload(): void {
    this.#mustLoadEverything = true;
  }

  /** The verdict's times are the sums of all runs of HAProxy. */
  async check(plan: RenderPlan, run: RunCheck): Promise<Verdict> {
    const files = [...plan.files.values()];
    if (files.filter(({ kind }) => kind === "cert").length < this.#limits.minCertificates) return run(files);
    const times = { tookMs: 0, costMs: 0 };
    const verdict = await this.#checkWithSkipping(plan, files, async (selected) => {
      const result = await run(selected);
      times.tookMs += result.tookMs;
      times.costMs += result.costMs ?? result.tookMs;
      return result;
    });
    return { ...verdict, ...times };
  }

  async #checkWithSkipping(plan: RenderPlan, files: readonly PlanFile[], run: RunCheck): Promise<Verdict> {
    const entries = await findSkippableEntries(plan, this.#pause);
    const digests = new Set(entries.map(({ digest }) => digest));
    const loadsEverything = this.#mustLoadEverything;
    this.#passed = loadsEverything ? new Set() : this.#passed.intersection(digests);
    if (!loadsEverything) await this.#loadInBatches(plan, entries, run);
    const verdict = await this.#checkRemainder(files, entries, run);
    if (verdict.accepted) {
      this.#passed = digests;
      if (loadsEverything) this.#mustLoadEverything = false;
    }
    return verdict;
  }

  /** Loads all new certificates but the last batch, with only the sections that every check needs. */
  async #loadInBatches(plan: RenderPlan, entries: readonly SkippableEntry[], run: RunCheck): Promise<void> {
    const { batchSize } = this.#limits;
    const pending = entries.filter(({ digest }) => !this.#passed.has(digest));
    if (pending.length <= batchSize) return;
    const reduction = await reducePlan(plan, { baseline: plan }, { hasPassed: () => false, pause: this.#pause });
    if (reduction === undefined) return;
    const sharedFiles = reduction.compactFiles();
    while (pending.length > batchSize) {
      const batch = pending.splice(0, batchSize);
      const { accepted } = await run(withEntries(sharedFiles, batch));
      // The check of the remainder reports the error, with the real line numbers.
      if (!accepted) return;
      for (const { digest } of batch) this.#passed.add(digest);
    }
  }

  async #checkRemainder(
    files: readonly PlanFile[],
    entries: readonly SkippableEntry[],
    run: RunCheck,
  ): Promise<Verdict> {
    const { skipped = [], loaded = [] } = Object.groupBy(entries, ({ digest }) =>
      this.#passed.has(digest) ? "skipped" : "loaded",
    );
    const unusedFiles = certificatesOf(skipped).difference(certificatesOf(loaded));
    const allFiles = withoutEntries(files, skipped);
    const verdict = await run(allFiles.filter((file) => !unusedFiles.has(file)));
    if (verdict.accepted || unusedFiles.size === 0) return verdict;
    // A missing file may have caused the rejection, if a variable or Lua computes its name.
    return run(allFiles);
  }
}

const certificatesOf = (entries: readonly SkippableEntry[]): Set<PlanFile> =>
  new Set(entries.map(({ certificate }) => certificate));
