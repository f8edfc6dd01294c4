/** Decides which revision of each watched object an iteration renders. See docs/concepts/isolation.md. */
import type { RenderPlan } from "../../plan/types.ts";
import type { CheckPlan } from "../../render/index.ts";
import type { RenderContext, RenderOutcome, RenderService } from "../../render/types.ts";
import type { ObjectKey, StoreSnapshot } from "../../stores/types.ts";
import type { Rejection } from "./attribution.ts";
import { exclude } from "./inputs.ts";
import type { InputCatalog } from "./inputs.ts";
import { Quarantine } from "./quarantine.ts";
import { retryRejections, retrySnippetFailures } from "./retry.ts";
import type { RetryScope } from "./retry.ts";
import { search } from "./search.ts";
import type { SearchOptions } from "./search.ts";
import { Trials } from "./trials.ts";
import type { Failure } from "./trials.ts";

export interface AcceptedInputsDeps {
  readonly catalog: InputCatalog;
  readonly service: RenderService;
  /** A reconcile context over the objects as they are now. */
  readonly observe: () => RenderContext;
  readonly check: CheckPlan;
  /** Rules out other causes of a failure before an object is blamed. */
  readonly beforeSearch?: (signal: AbortSignal) => Promise<void>;
}

/** An accepted object whose snippet fails because of something it read. */
interface FailingObject extends ObjectKey {
  /** The inputs that its retained output was rendered from. */
  readonly lastGood: StoreSnapshot | undefined;
}

export class AcceptedInputs {
  readonly quarantine = new Quarantine();
  readonly #deps: AcceptedInputsDeps;
  readonly #snapshots = new WeakMap<RenderPlan, StoreSnapshot>();
  /** The newest inputs that passed HAProxy's check. */
  #validated: StoreSnapshot | undefined;
  /** The newest inputs that rendered, and the objects whose snippets failed on them. */
  #rendered: StoreSnapshot | undefined;
  #failing: ReadonlyMap<string, FailingObject> = new Map();

  constructor(deps: AcceptedInputsDeps) {
    this.#deps = deps;
  }

  /** A reconcile context over the accepted inputs. Dry runs put their own overlay on its snapshot. */
  context(): RenderContext {
    const context = this.#observe();
    return this.quarantine.size === 0 ? context : { ...context, snapshot: this.quarantine.apply(context.snapshot) };
  }

  /** Starts from what the previous configuration had accepted. Objects of aliases that it did not watch count as new. */
  async inherit(previous: AcceptedInputs, signal: AbortSignal): Promise<void> {
    const { catalog } = this.#deps;
    const { snapshot: observed } = this.#observe();
    const accepted = previous.context().snapshot;
    for (const rejection of previous.quarantine.list()) {
      const [input] = rejection.input.fallback.flatMap((key) => catalog.input(key, observed, accepted) ?? []);
      if (input !== undefined) this.quarantine.set({ ...rejection, input }, observed);
    }
    // Stores are not shared when their options differ, so the baseline is rebuilt on this iteration's stores.
    const pending = new Set(previous.#deps.catalog.changes(accepted, previous.#validated).map(({ key }) => key));
    const current = this.quarantine.apply(observed);
    const unvalidated = catalog
      .changes(current, previous.#validated)
      .filter(({ key, fallback }) => pending.has(key) || fallback.every(({ object }) => object === undefined));
    this.#validated = this.#rendered = exclude(current, unvalidated);
    this.#failing = previous.#failing;
    await this.#restoreOutputs(current, signal);
  }

  /**
   * A new render state has no last output for failing snippets, so it first renders the inputs on which they last succeeded. Where that
   * fails too, the object counts as new: it is left out as a whole rather than served without one of its snippets.
   */
  async #restoreOutputs(current: StoreSnapshot, signal: AbortSignal): Promise<void> {
    const { catalog, service } = this.#deps;
    const context = this.#observe();
    for (const [lastGood, objects] of Map.groupBy(this.#failing.values(), (object) => object.lastGood)) {
      const since = catalog
        .changes(current, lastGood)
        .filter(({ fallback }) => fallback.some(({ alias }) => lastGood?.alias(alias) !== undefined));
      const { result, isolated } = await service.render({ ...context, snapshot: exclude(current, since) }, signal);
      const failed = new Set(isolated.map(({ source: alias, id }) => catalog.key({ alias, id })));
      const lost = objects
        .flatMap((object) => catalog.input(object, current) ?? [])
        .filter(({ key }) => result === undefined || failed.has(key));
      for (const input of lost) {
        const rejection = this.quarantine.get(input.key);
        if (rejection !== undefined) this.quarantine.set({ ...rejection, input }, context.snapshot);
      }
      this.#validated = this.#rendered = exclude(this.#rendered ?? current, lost);
    }
  }

  /** Keeps the objects in the order in which they began to fail. */
  #noteFailing({ isolated }: RenderOutcome): void {
    const now = new Map(
      isolated.map(({ source: alias, id }) => [this.#deps.catalog.key({ alias, id }), { alias, id }]),
    );
    const failing = new Map([...this.#failing].filter(([key]) => now.has(key)));
    for (const [key, object] of now) if (!failing.has(key)) failing.set(key, { ...object, lastGood: this.#rendered });
    this.#failing = failing;
  }

  /** Objects whose snippets fail although the object is accepted; these snippets keep their last output. */
  get failing(): ReadonlyMap<string, ObjectKey> {
    return this.#failing;
  }

  /**
   * Renders and commits. A changed object with a failing snippet is quarantined as a whole: its other snippets must not deploy a route
   * without the policy that the failing one adds.
   */
  async render(signal: AbortSignal): Promise<RenderOutcome> {
    const { catalog, service } = this.#deps;
    const context = this.#observe();
    for (;;) {
      const snapshot = this.quarantine.apply(context.snapshot);
      const outcome = await service.render({ ...context, snapshot }, signal);
      const { revision } = this.quarantine;
      for (const { source: alias, id, problem } of outcome.isolated) {
        if (snapshot.alias(alias)?.get(id) === this.#rendered?.alias(alias)?.get(id)) continue;
        const input = catalog.input({ alias, id }, snapshot, this.#rendered);
        if (input === undefined || this.quarantine.get(input.key) !== undefined) continue;
        this.quarantine.set({ input, reason: "TemplateFailed", message: problem.text, related: [] }, context.snapshot);
      }
      if (this.quarantine.revision !== revision) continue;
      if (outcome.result !== undefined) {
        this.#noteFailing(outcome);
        this.#rendered = snapshot;
        this.#snapshots.set(outcome.result.plan, snapshot);
      }
      return outcome;
    }
  }

  /** HAProxy accepted a plan that `render` returned. */
  notePassed(plan: RenderPlan): void {
    const snapshot = this.#snapshots.get(plan);
    if (snapshot !== undefined) this.#noteValid(snapshot);
  }

  /** Validates the accepted inputs and quarantines what breaks them. Returns a failure that no object is to blame for. */
  async isolate(signal: AbortSignal, isExcessive?: SearchOptions["isExcessive"]): Promise<Failure | undefined> {
    await this.#deps.beforeSearch?.(signal);
    return this.#isolate(this.#scope(signal), isExcessive);
  }

  /** Retries the rejections that a change may have fixed; with `all`, every one. */
  async retry(all: boolean, signal: AbortSignal): Promise<void> {
    if (this.quarantine.size > 0) await this.#deps.beforeSearch?.(signal);
    const scope = this.#scope(signal);
    const { revision } = this.quarantine;
    await retrySnippetFailures(scope);
    // What was released is deployed first; its render brings the next retry.
    if (this.quarantine.revision !== revision && !all) return;
    const candidates: Rejection[] = all ? this.quarantine.list() : this.quarantine.changed(scope.observed);
    const due = candidates.filter(({ reason }) => reason !== "TemplateFailed");
    if (due.length === 0) return;
    if ((await this.#isolate(scope)) === undefined) await retryRejections(due, scope);
  }

  async #isolate(
    { catalog, trials, observed }: RetryScope,
    isExcessive: SearchOptions["isExcessive"] = () => false,
  ): Promise<Failure | undefined> {
    const snapshot = this.quarantine.apply(observed);
    const changes = catalog.changes(snapshot, this.#validated);
    const { rejections, failure } = await search({ catalog, trials, snapshot, changes, isExcessive });
    if (failure !== undefined) {
      // A retained revision may be the cause, and its observed revision the fix.
      if (this.quarantine.size === 0 || (await trials.validate(observed)) !== undefined) return failure;
      for (const { input } of this.quarantine.list()) this.quarantine.release(input.key);
      return undefined;
    }
    for (const rejection of rejections) this.quarantine.set(rejection, observed);
    this.#noteValid(
      exclude(
        snapshot,
        rejections.map(({ input }) => input),
      ),
    );
    return undefined;
  }

  #noteValid(snapshot: StoreSnapshot): void {
    if (snapshot.revision >= (this.#validated?.revision ?? 0)) this.#validated = snapshot;
  }

  #observe(): RenderContext {
    const context = this.#deps.observe();
    this.quarantine.dropDeleted(context.snapshot);
    return context;
  }

  #scope(signal: AbortSignal): RetryScope {
    const { catalog, service, check } = this.#deps;
    const context = this.#observe();
    const trials = new Trials(service, context, check, signal);
    return { catalog, quarantine: this.quarantine, trials, observed: context.snapshot };
  }
}
