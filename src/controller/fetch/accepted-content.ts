/**
 * Decides which response of each HTTP source a configuration renders. A source is a URL that templates fetch, together
 * with its credentials. Its newest response is a candidate until a trial render with it passes validation; then it is
 * promoted to accepted content. An object is quarantined while its newest revision is kept out of renders because it
 * breaks the configuration. See docs/adr/0016-accept-http-content-beside-reconciliation.md.
 */
import type { Contents, ContentStore } from "../../adapters/httpcontent/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import {
  type HttpRequest,
  isStored,
  type RenderEffects,
  type RenderResult,
  type RenderTransaction,
} from "../../engine/render/index.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";
import type { FirstRender } from "../isolation/first-render.ts";
import { findObject } from "../isolation/inputs.ts";
import { describeLists, type ListState } from "./address-lists.ts";
import type { HttpSources } from "./sources.ts";
import { keySetsOf } from "./stored-content.ts";
import { ContentTrials, requestsOf, type TrialDeps } from "./trials.ts";
import type { StoredContent } from "../isolation/quarantine-store.ts";

export interface AcceptedContentDeps extends TrialDeps {
  readonly sources: HttpSources;
  /** The watched objects, quarantined ones included. */
  readonly observed: () => StoreSnapshot;
}

interface Rejection {
  readonly reason: "HTTPContentRejected" | "HTTPContentRevoked";
  readonly message: string;
}

/** How long a new configuration waits for sources that it can render without. */
const PRELOAD_MS = 5_000;
/**
 * Preloading takes several rounds, because a template stops at its first missing critical source, and content can name
 * further URLs.
 */
const PRELOAD_ROUNDS = 32;

export const mentionsFetch = (spec: object): boolean => /(?:http|blob)\.Fetch/.test(JSON.stringify(spec));

const sourcesOf = (requests: Iterable<HttpRequest>): Set<string> => new Set([...requests].map(({ source }) => source));
const sourcesReadBy = (transaction: RenderTransaction): Set<string> =>
  sourcesOf(requestsOf(transaction.externalReads()));
const filterBySource = (contents: Contents, keep: (source: string) => boolean): Contents =>
  new Map([...contents].filter(([source]) => keep(source)));

export class AcceptedContent {
  readonly store: ContentStore;
  /** Why each source's candidate was rejected. Only meaningful while the source has one. */
  readonly rejections = new Map<string, Rejection>();
  readonly #deps: AcceptedContentDeps;
  readonly #rendered = new WeakMap<RenderPlan, Contents>();
  /** The fetched content of the last plan that passed validation. */
  #confirmed: Contents | undefined;
  #reads: RenderEffects["externalReads"] | undefined;
  /** The result of `#pendingRequests()` at the last promotion. */
  #pendingAtLastPromotion = new Map<HttpRequest, string>();

  constructor(deps: AcceptedContentDeps) {
    this.#deps = deps;
    this.store = deps.sources.open();
  }

  close(): void {
    this.#deps.sources.close(this.store);
  }

  noteRendered({ plan, effects: { externalReads } }: RenderResult, contents: Contents): void {
    this.#rendered.set(plan, contents);
    const changes = [...externalReads.changesSince(this.#reads)];
    const dropped = changes.flatMap(({ before }) => before ?? []);
    const added = changes.flatMap(({ after }) => after ?? []);
    for (const { key } of requestsOf(dropped)) this.store.used.delete(key);
    for (const request of requestsOf(added)) {
      this.store.request(request);
      this.store.used.set(request.key, request);
    }
    this.store.lists.noteRendered(dropped, added);
    this.#reads = externalReads;
  }

  notePassed(plan: RenderPlan): void {
    this.#confirmed = this.#rendered.get(plan) ?? this.#confirmed;
  }

  get keySets(): StoredContent[] {
    return keySetsOf(this.store, this.#reads !== undefined);
  }

  /** Undefined until a render has succeeded, and so shown which are in use. */
  get addressLists(): ListState[] | undefined {
    return this.#reads && describeLists(this.#deps.sources, this.store);
  }

  get isPromotionDue(): boolean {
    return this.undecidedRequests.length > 0;
  }

  /** The requests that the next promotion will decide on. */
  get undecidedRequests(): HttpRequest[] {
    return this.#undecidedAmong(this.#pendingRequests());
  }

  #undecidedAmong(pending: ReadonlyMap<HttpRequest, string>): HttpRequest[] {
    return [...pending.keys()].filter((request) => this.#pendingAtLastPromotion.get(request) !== pending.get(request));
  }

  /** Fetches before a configuration's first render, so that a restart does not deploy empty lists. */
  async load(renderFirst: () => Promise<FirstRender>, signal: AbortSignal): Promise<FirstRender> {
    await this.#preload(signal);
    const outcome = await renderFirst();
    const { accepted } = this.store;
    // Try the candidates again, because the bad objects that may have blocked them are quarantined now.
    if ("plan" in outcome) await this.promote(signal);
    return this.store.accepted === accepted ? outcome : renderFirst();
  }

  async #preload(signal: AbortSignal): Promise<void> {
    const { sources, service, inputs } = this.#deps;
    const isRecent = (source: string): boolean =>
      (sources.downloads.get(source)?.createdAt ?? Infinity) > sources.now() - PRELOAD_MS;
    let deadline: AbortSignal | undefined;
    for (let round = 0; round < PRELOAD_ROUNDS; round++) {
      const before = this.store.accepted;
      const transaction = await service.begin(inputs.context(), signal);
      transaction.commit();
      const needed = requestsOf(transaction.externalReads("failed")).filter(({ source }) => !before.has(source));
      // Stored content is there already, and one tenant's issuer must not delay a configuration.
      const awaited = requestsOf(transaction.externalReads()).filter((request) => !isStored(request));
      const recent = [...sourcesOf(awaited)].filter(isRecent);
      deadline ??= AbortSignal.timeout(PRELOAD_MS);
      await sources.waitFor(recent, AbortSignal.any([signal, deadline]));
      const critical = needed.filter((request) => request.critical);
      if (transaction.outcome.result === undefined) await sources.waitFor([...sourcesOf(critical)], signal);
      // Accept the first content of required sources without a trial, because no valid render exists to compare with.
      // The configuration's own check validates it.
      this.#accept(this.#candidates(critical));
      // `accepted` is replaced on each change, so each step below runs only if this round has accepted nothing yet.
      if (this.store.accepted === before) await this.promote(signal);
      if (this.store.accepted === before && critical.length === 0) this.#accept(this.#candidates(needed));
      if (this.store.accepted === before) return;
    }
  }

  /**
   * Accepts the candidates that are valid, and drops the fetches that no template still makes. Throws when a check
   * cannot run.
   */
  async promote(signal: AbortSignal): Promise<void> {
    const { inputs, sources, observed } = this.#deps;
    const pending = this.#pendingRequests();
    const due = sourcesOf(this.#undecidedAmong(pending));
    if (due.size === 0) return;
    const candidates = this.#candidates(pending.keys());
    const trials = new ContentTrials(this.#deps, this.store, signal);
    const baseline = await trials.render(this.store.accepted);
    const readByBaseline = sourcesReadBy(baseline);
    // The render with the accepted content does not read these candidates. Only a quarantined object or another
    // candidate can need them, so include them in every trial.
    const unread = filterBySource(candidates, (source) => !readByBaseline.has(source));
    const hasNewUnread = [...due].some((source) => !readByBaseline.has(source));

    const tryCandidates = async (group: Contents, snapshot?: StoreSnapshot): Promise<void> => {
      const offered = new Map([...unread, ...group]);
      const transaction = await trials.render(new Map([...this.store.accepted, ...offered]), snapshot);
      const reads = sourcesReadBy(transaction);
      const isNew = (source: string): boolean => this.store.accepted.get(source) !== offered.get(source);
      const tried = filterBySource(offered, (source) => reads.has(source) && isNew(source));
      if (tried.size === 0) return;
      const message = await trials.findProblem(transaction);
      if (message === undefined) return this.#accept(tried);
      // If the render fails without the candidates too, an object is to blame. They are tried again once it is
      // quarantined.
      if ((await trials.findProblem(baseline)) !== undefined) return;
      if (group.size > 1) {
        // Bisect, so that one invalid response does not block the others.
        const half = Math.floor(group.size / 2);
        await tryCandidates(new Map([...group].slice(0, half)));
        return tryCandidates(new Map([...group].slice(half)));
      }
      // Reject nothing yet if the render lacks a critical source that is still loading.
      const missing = requestsOf(transaction.externalReads("failed"));
      if (missing.some(({ source, critical }) => critical && sources.downloads.isLoading(source))) return;
      for (const source of tried.keys()) {
        this.rejections.set(source, { reason: this.rejections.get(source)?.reason ?? "HTTPContentRejected", message });
      }
    };

    const needsTrial = (source: string): boolean => readByBaseline.has(source) && (hasNewUnread || due.has(source));
    await tryCandidates(filterBySource(candidates, needsTrial));
    if (hasNewUnread) {
      // Render each quarantined object in its newest revision, which may be the one that reads them.
      for (const rejection of inputs.quarantine.list()) {
        await tryCandidates(new Map(), inputs.quarantine.apply(observed(), [rejection]));
      }
    }
    this.#pendingAtLastPromotion = pending;
    // Keep all requests after a failed render, which may have stopped before it made them.
    if (baseline.outcome.result === undefined) return;
    const unused = [...pending.keys()].filter(({ key, source }) => due.has(source) && !trials.requested.has(key));
    const unusedKeys = unused.map(({ key }) => key);
    this.store.drop(unusedKeys, sources.now());
    for (const source of this.rejections.keys()) {
      if (!sources.hasCandidate(this.store, source)) this.rejections.delete(source);
    }
  }

  /**
   * Reverts to the content of the last validated render if newer content makes the render invalid. Objects can change
   * between a trial and the deployment; if an object and the content fail only in combination, no object is blamed.
   */
  async revoke(signal: AbortSignal): Promise<void> {
    const confirmed = this.#confirmed;
    const { accepted } = this.store;
    if (confirmed === undefined || confirmed === accepted) return;
    const trials = new ContentTrials(this.#deps, this.store, signal);
    const message = await trials.findProblem(await trials.render(accepted));
    if (message === undefined) {
      this.#confirmed = accepted;
      return;
    }
    if ((await trials.findProblem(await trials.render(confirmed))) !== undefined) return;
    // The accepted content changed during the trials, so their result is outdated.
    if (this.store.accepted !== accepted) return;
    const revoked = filterBySource(accepted, (source) => accepted.get(source) !== confirmed.get(source));
    for (const source of revoked.keys()) this.rejections.set(source, { reason: "HTTPContentRevoked", message });
    this.store.accepted = confirmed;
    this.#pendingAtLastPromotion.clear();
    this.#deps.sources.emit("revoked", revoked.size);
  }

  /**
   * Requests that have a candidate or are not in use. Each has a summary of what a decision on it depends on, so that it
   * is decided again only when that changes.
   */
  #pendingRequests(): Map<HttpRequest, string> {
    const { sources, inputs, observed } = this.#deps;
    const { requests, used } = this.store;
    const pending = [...requests.values()].filter(
      ({ key, source }) => !used.has(key) || sources.hasCandidate(this.store, source),
    );
    if (pending.length === 0) return new Map();
    const snapshot = observed();
    const quarantined = inputs.quarantine
      .list()
      .map(({ input }) => `${input.key}@${findObject(snapshot, input.fallback)?.metadata.resourceVersion}`)
      .join();
    const summarize = ({ key, source }: HttpRequest): string =>
      `${sources.downloads.get(source)?.attempts ?? 0} ${used.has(key)} ${quarantined}`;
    return new Map(pending.map((request) => [request, summarize(request)]));
  }

  #candidates(requests: Iterable<HttpRequest>): Contents {
    const { sources } = this.#deps;
    const changed = [...requests].filter(({ source }) => sources.hasCandidate(this.store, source));
    return new Map(
      changed.map(({ source, url }) => [source, { url, body: sources.downloads.get(source)!.latest!.body }]),
    );
  }

  #accept(contents: Contents): void {
    if (contents.size > 0) this.store.accepted = new Map([...this.store.accepted, ...contents]);
    for (const source of contents.keys()) this.rejections.delete(source);
  }
}
