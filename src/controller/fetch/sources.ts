/**
 * Downloads the URLs that templates fetch, for the active configuration and any that is being tested. A source is a URL
 * that templates fetch, together with its credentials.
 */
import { EventEmitter, once } from "node:events";
import { AllowList, ClientLists, ContentStore, download, Downloads } from "../../adapters/httpcontent/index.ts";
import { type HttpBody, type HttpRequest, isStored } from "../../engine/render/index.ts";

interface SourceEvents {
  /** A request was added or removed, or a download finished. */
  changed: [];
  fetched: [source: string, result: "changed" | "unchanged" | "failed"];
  revoked: [count: number];
  listChanged: [];
}

/** An allow list may ignore empty answers, so they must not make its last addresses look recent. */
export const answerKey = (source: string, body: HttpBody | undefined): string =>
  body?.data === "" ? `${source} empty` : source;

export class HttpSources extends EventEmitter<SourceEvents> {
  readonly downloads: Downloads;
  readonly stores = new Set<ContentStore>();
  readonly now: () => number;
  readonly wallClock: () => number;
  /** By `answerKey`, the wall-clock time at which a list's source last answered, here or for an earlier leader. */
  readonly answeredAt = new Map<string, number>();
  #isNotifying = false;

  constructor(
    now: () => number,
    allowList = new AllowList(),
    wallClock = now,
    readClusterKeys?: (signal: AbortSignal) => Promise<string>,
  ) {
    super();
    this.now = now;
    this.wallClock = wallClock;
    this.downloads = new Downloads({
      now,
      download: async (request, previous, signal) => {
        const next = await download(request, { allowList, readClusterKeys, previous, signal });
        if (request.call === "http.AddressList") this.answeredAt.set(answerKey(request.source, next.body), wallClock());
        return isStored(request) ? { ...next, body: { ...next.body, fetchedAt: wallClock() } } : next;
      },
      onFinished: (source, result) => {
        if (result === "changed") for (const { lists } of this.stores) lists.noteDownloaded(source);
        this.emit("fetched", source, result);
        this.notify();
      },
    });
  }

  open(): ContentStore {
    const lists = new ClientLists({
      latestOf: (source) => this.downloads.get(source)?.latest?.body,
      onChange: () => this.emit("listChanged"),
      onUse: () => this.notify(),
    });
    const store = new ContentStore(() => this.notify(), lists);
    this.stores.add(store);
    return store;
  }

  close(store: ContentStore): void {
    if (this.stores.delete(store) && store.requests.size + store.lists.requests.length > 0) this.notify();
  }

  /** Emits `changed` in a microtask, because requests arrive from inside a running template. */
  notify(): void {
    if (this.#isNotifying) return;
    queueMicrotask(() => {
      this.#isNotifying = false;
      this.emit("changed");
    });
    this.#isNotifying = true;
  }

  /** Whether the latest response differs from what `store` has accepted. */
  hasCandidate(store: ContentStore, source: string): boolean {
    const latest = this.downloads.get(source)?.latest;
    return latest !== undefined && latest.body.digest !== store.accepted.get(source)?.body.digest;
  }

  /** Those of all configurations. */
  get requests(): HttpRequest[] {
    return [...this.stores].flatMap((store) => [...store.requests.values(), ...store.lists.requests]);
  }

  /** Starts the downloads that are due. Returns the milliseconds until the next one, or Infinity. */
  schedule(serving: ContentStore | undefined, undecided: readonly HttpRequest[] = []): number {
    // A response that still waits for validation needs no early retry. One without an interval does get it, because
    // nothing else would replace a response whose check never finishes.
    const waiting = new Set(undecided.filter(({ intervalMs }) => intervalMs > 0).map(({ source }) => source));
    const usedRequests = [...(serving?.used.values() ?? [])];
    const used = new Set(usedRequests.map(({ source }) => source));
    const listRequests = serving?.lists.requests ?? [];
    const listed = new Set(listRequests.map(({ source }) => source));
    const isServed = (source: string): boolean =>
      listed.has(source) || waiting.has(source) || (used.has(source) && !this.hasCandidate(serving!, source));
    // Of equally frequent requests for a source, the last one counts. That must not be a rejected configuration's.
    return this.downloads.schedule([...this.requests, ...usedRequests, ...listRequests], isServed);
  }

  /** Resolves when none of the sources is loading, or when `signal` aborts. */
  async waitFor(sources: readonly string[], signal: AbortSignal): Promise<void> {
    while (!signal.aborted && sources.some((source) => this.downloads.isLoading(source))) {
      await once(this, "changed", { signal }).catch(() => {});
    }
  }
}
