/**
 * Decides which revision of each watched object (an input) a configuration renders. An object is quarantined while its
 * newest revision is kept out of renders because it breaks the configuration. Renders then use an earlier revision or a
 * placeholder, or omit it. The accepted inputs are the watched objects with these replacements. See
 * docs/concepts/isolation.md.
 */
import type { CheckPlan } from "../../engine/render/index.ts";
import type { RenderContext, RenderOutcome, RenderService, TransactionSource } from "../../engine/render/types.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";
import type { AwaitPolicies } from "../watch/held-render.ts";
import type { Rejection } from "./attribution.ts";
import { RevisionHistory } from "./history.ts";
import { exclude, isRetained } from "./inputs.ts";
import type { InputCatalog } from "./inputs.ts";
import { Quarantine } from "./quarantine.ts";
import { RecentRenders } from "./recent-renders.ts";
import { fromRecord, type QuarantineRecord, replacementOf, toRecord } from "./records.ts";
import { retryRejections, retrySnippetFailures, retryTransientFailures } from "./retry.ts";
import type { RetryScope } from "./retry.ts";
import { search } from "./search.ts";
import type { SearchOptions } from "./search.ts";
import { blameSnippetFailures } from "./snippet-failures.ts";
import { findStillServed, type ReadDeployedPlan } from "./still-served.ts";
import { Trials } from "./trials.ts";
import type { Failure } from "./trials.ts";
import { findUnaffected } from "./unaffected.ts";

export interface AcceptedInputsDeps {
  readonly catalog: InputCatalog;
  readonly service: RenderService;
  /** Returns a render context with the objects as currently observed. */
  readonly observe: () => RenderContext;
  readonly check: CheckPlan;
  /** Rules out other causes of a failure before an object is blamed. */
  readonly beforeSearch?: (signal: AbortSignal) => Promise<void>;
}

export class AcceptedInputs {
  readonly quarantine = new Quarantine();
  readonly recentRenders = new RecentRenders();
  readonly catalog: InputCatalog;
  /** The context of the last reconcile render, successful or not. */
  attempted: RenderContext | undefined;
  readonly #deps: AcceptedInputsDeps;
  readonly #history: RevisionHistory;
  /** The baseline of a search: the newest inputs that passed a check, in a deployed render or in a trial. */
  #validated: StoreSnapshot | undefined;
  /** The newest inputs that rendered. */
  #rendered: StoreSnapshot | undefined;

  /**
   * The last render in which the quarantined snippets failed. A retry builds on it, so only those whose inputs changed
   * run again.
   */
  #failed: TransactionSource | undefined;

  constructor(deps: AcceptedInputsDeps) {
    this.#deps = deps;
    this.catalog = deps.catalog;
    this.#history = new RevisionHistory(deps.catalog);
  }

  /** Returns a render context with the accepted inputs. Dry runs put their own overlay on its snapshot. */
  context(): RenderContext {
    const context = this.#observe();
    return this.quarantine.size === 0 ? context : { ...context, snapshot: this.quarantine.apply(context.snapshot) };
  }

  /**
   * Takes over the previous configuration's quarantine and validated inputs, and returns those inputs. Objects of newly
   * watched resources count as unvalidated.
   */
  inherit(previous: AcceptedInputs): StoreSnapshot {
    const { catalog } = this;
    const { snapshot: observed } = this.#observe();
    const accepted = previous.context().snapshot;
    for (const rejection of previous.quarantine.list()) {
      const [input] = rejection.input.fallback.flatMap((key) => catalog.input(key, observed, accepted) ?? []);
      if (input !== undefined) this.quarantine.set({ ...rejection, input }, observed);
    }
    // The two configurations may have different stores, so rebuild the validated inputs from this configuration's
    // stores.
    const pending = new Set(previous.catalog.changes(accepted, previous.#validated).map(({ key }) => key));
    const current = this.quarantine.apply(observed);
    const isUnwatched = (alias: string): boolean => accepted.alias(alias) === undefined;
    const unvalidated = catalog
      .changes(current, previous.#validated)
      .filter(({ key, fallback }) => pending.has(key) || fallback.every(({ alias }) => isUnwatched(alias)));
    this.#validated = this.#rendered = exclude(current, unvalidated);
    return this.#validated;
  }

  /**
   * Takes over the quarantine of another process. An object that has changed since then is rendered again; if it still
   * fails, the earlier revision from its record replaces it.
   */
  restore(records: readonly QuarantineRecord[]): void {
    const { snapshot: observed } = this.#observe();
    // The previous leader may have deployed a fix that this replica has not retried yet.
    for (const { input } of this.quarantine.changed(observed)) this.quarantine.release(input.key);
    for (const { rejection, isCurrent } of records.flatMap((each) => fromRecord(each, this.catalog, observed) ?? [])) {
      const { input } = rejection;
      if (isCurrent) this.quarantine.set(rejection, observed);
      // Use the recorded revision of a changed object only at a cold start. Otherwise this replica knows one that is at
      // least as new.
      const isUseful = isCurrent || this.#validated === undefined;
      if (isUseful && isRetained(input) && !input.isDeletion) this.#history.seed(input, observed);
    }
  }

  /**
   * Like `restore`, for a replica that becomes the leader. Releasing a changed object could close its routes until a
   * search has ended. So it stays quarantined if both replicas have rejected it and the change has no effect, or if the
   * pods still serve its replacement.
   */
  async takeOver(
    records: readonly QuarantineRecord[],
    readDeployedPlan: ReadDeployedPlan,
    signal: AbortSignal,
  ): Promise<void> {
    const scope = this.#scope(signal);
    const stored = new Set(records.map(replacementOf));
    const shared = this.quarantine.attempts().filter((attempt) => stored.has(replacementOf(toRecord(attempt))));
    let stillServed: Rejection[];
    try {
      for (const rejection of await findUnaffected(shared, scope)) {
        if (this.quarantine.get(rejection.input.key) === rejection) this.quarantine.set(rejection, scope.observed);
      }
      stillServed = await findStillServed(records, readDeployedPlan, scope);
    } finally {
      if (!signal.aborted) this.restore(records);
    }
    for (const rejection of stillServed) {
      const { input } = rejection;
      this.quarantine.keepUntilRetry(rejection);
      if (isRetained(input) && !input.isDeletion) this.#history.seed(input, scope.observed);
    }
  }

  /**
   * Renders and commits. An object with a failing snippet is quarantined as a whole: its other snippets must not deploy
   * a route without the policy that the failing one adds. The outcome therefore reports no per-object snippet errors.
   */
  async render(signal: AbortSignal, awaitPolicies?: AwaitPolicies): Promise<RenderOutcome> {
    const { catalog, service, check } = this.#deps;
    const observed = this.#observe();
    const accept = (snapshot: StoreSnapshot): StoreSnapshot => this.quarantine.apply(snapshot);
    const observe = (): StoreSnapshot => this.#observe().snapshot;
    let watched = observed.snapshot;
    for (;;) {
      const snapshot = accept(watched);
      const context = { ...observed, snapshot };
      const transaction = await service.begin(context, signal);
      transaction.commit();
      const { outcome } = transaction;
      const next = await awaitPolicies?.({ watched, hasReaders: transaction.hasReaders }, accept, observe);
      if (next !== undefined) {
        watched = next;
        continue;
      }
      if (outcome.isolated.length === 0) {
        this.attempted = context;
        if (outcome.result === undefined) return outcome;
        this.#rendered = snapshot;
        this.recentRenders.add({ plan: outcome.result.plan, context });
        return outcome;
      }
      this.#failed ??= transaction;
      const trials = new Trials(service, context, check, signal);
      const scope = { catalog, trials, snapshot, history: this.#history, rendered: this.#rendered };
      for (const rejection of await blameSnippetFailures(outcome.isolated, scope)) {
        this.quarantine.set(rejection, watched);
      }
    }
  }

  /** Records that HAProxy accepted the render of these inputs. */
  notePassed(snapshot: StoreSnapshot): void {
    if (snapshot.revision < (this.#validated?.revision ?? 0)) return;
    this.#validated = snapshot;
    this.#history.prune(snapshot);
    this.recentRenders.prune(snapshot);
  }

  /**
   * Validates the accepted inputs and quarantines the objects that break them. Returns the failure if no object is to
   * blame.
   */
  async isolate(signal: AbortSignal, isExcessive?: SearchOptions["isExcessive"]): Promise<Failure | undefined> {
    await this.#deps.beforeSearch?.(signal);
    return this.#isolate(this.#scope(signal), isExcessive);
  }

  /** Retries the rejections that a change may have fixed; with `all`, every one. */
  async retry(all: boolean, signal: AbortSignal): Promise<void> {
    if (this.quarantine.size > 0) await this.#deps.beforeSearch?.(signal);
    const scope = this.#scope(signal);
    const { revision } = this.quarantine;
    const failed = await retrySnippetFailures(this.#scope(signal, this.#failed));
    this.#failed = failed;
    if (all && failed !== undefined) await retryTransientFailures(failed, this.#scope(signal));
    // Deploy the released objects first. Their render triggers the next retry.
    if (this.quarantine.revision !== revision && !all) return;
    const candidates: Rejection[] = all ? this.quarantine.list() : this.quarantine.changed(scope.observed);
    const due = candidates.filter(({ reason }) => reason !== "TemplateFailed");
    if (due.length === 0) return;
    if ((await this.#isolate(scope)) === undefined) await retryRejections(due, scope);
  }

  async #isolate(
    scope: RetryScope,
    isExcessive: SearchOptions["isExcessive"] = () => false,
  ): Promise<Failure | undefined> {
    const { trials, observed } = scope;
    const snapshot = this.quarantine.apply(observed);
    const { rejections, failure } = await search({ ...scope, snapshot, baseline: this.#validated, isExcessive });
    // Newer inputs passed meanwhile. Quarantining now would replace a fix with an older revision.
    if ((this.#validated?.revision ?? 0) > snapshot.revision) return undefined;
    if (failure !== undefined) {
      // The failure may come from an earlier revision that replaces a quarantined one, so try the objects as they are
      // in the cluster.
      if (this.quarantine.size === 0 || (await trials.validate(observed)) !== undefined) return failure;
      for (const { input } of this.quarantine.list()) this.quarantine.release(input.key);
      return undefined;
    }
    for (const rejection of rejections) this.quarantine.set(rejection, observed);
    const excluded = rejections.map(({ input }) => input);
    this.notePassed(exclude(snapshot, excluded));
    return undefined;
  }

  #observe(): RenderContext {
    const context = this.#deps.observe();
    this.#history.observe(context.snapshot, this.quarantine);
    this.quarantine.follow(context.snapshot, this.catalog);
    return context;
  }

  #scope(signal: AbortSignal, base: TransactionSource = this.#deps.service): RetryScope {
    const { catalog, check } = this.#deps;
    const context = this.#observe();
    const trials = new Trials(base, context, check, signal);
    return { catalog, history: this.#history, quarantine: this.quarantine, trials, observed: context.snapshot };
  }
}
