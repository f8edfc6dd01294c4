/**
 * The client lists of one configuration. Their addresses need no trial render, because HAProxy loads any list of
 * networks. A large list is merged in the background, and renders get its earlier state meanwhile.
 */
import {
  type Answer,
  type ClientList,
  type ExternalRead,
  type ExternalSource,
  type HttpBody,
  type HttpRequest,
  type MergedList,
  mergeList,
} from "../../engine/render/index.ts";

export interface ListInUse extends MergedList {
  readonly list: ClientList;
  /** Identifies the downloads that were merged. */
  readonly digests: string;
}

interface Entry {
  /** Only a render for deployment changes them. Admission and trial renders may see other objects. */
  answers: readonly Answer[];
  rendered?: ListInUse;
  newest?: ListInUse;
  merging?: Promise<void> | undefined;
}

export interface ClientListsDeps {
  readonly latestOf: (source: string) => HttpBody | undefined;
  /** The next render would get other addresses. */
  readonly onChange: () => void;
  /** The lists in use have changed. */
  readonly onUse: () => void;
}

/** The list id for the answers of `http.AddressList`. */
export const NO_LIST = "";

export class ClientLists {
  readonly #deps: ClientListsDeps;
  /** By `ClientList.id`. */
  #entries = new Map<string, Entry>();
  /** By `ClientList.key`: those of the last render for deployment, and until then those of any render. */
  #used = new Map<string, ClientList>();
  #hasRendered = false;
  #source = this.#createSource();

  constructor(deps: ClientListsDeps) {
    this.#deps = deps;
  }

  /** A new object after each change, which makes a render compare its reads. */
  get source(): ExternalSource {
    return this.#source;
  }

  get requests(): HttpRequest[] {
    return [...this.#used.values()].flatMap(({ sources }) => sources.flatMap(({ request }) => request ?? []));
  }

  /** Undefined while one of them awaits its render. */
  get inUse(): ListInUse[] | undefined {
    const lists = [...this.#used.values()].map(({ id }) => this.#entries.get(id)?.rendered);
    return lists.every((list) => list !== undefined) ? lists : undefined;
  }

  /** By `ClientList.id`. */
  get answers(): Map<string, readonly Answer[]> {
    return new Map(this.#entries.entries().map(([id, { answers }]) => [id, answers]));
  }

  /** The ConfigMaps that a new leader need not wait for, because their lists keep the last answer. */
  get dispensableObjects(): string[] {
    const uses = [...this.#used.values()].flatMap(({ id, isAllowList, sources }) => {
      const kept = isAllowList ? [] : (this.#entries.get(id)?.answers ?? []).map(({ source }) => source);
      return sources
        .filter(({ request }) => !request)
        .map(({ source, url }) => ({ url, isKept: kept.includes(source) }));
    });
    const needed = new Set(uses.filter(({ isKept }) => !isKept).map(({ url }) => url));
    return uses.filter(({ url }) => !needed.has(url)).map(({ url }) => `configmaps/${url}`);
  }

  /** Continues from the answers of another configuration or leader. The next render waits for their merge. */
  adopt(answersByList: ReadonlyMap<string, readonly Answer[]>): void {
    this.#entries = new Map(answersByList.entries().map(([id, answers]) => [id, { answers }]));
    this.#source = this.#createSource();
  }

  noteDownloaded(source: string): void {
    if (this.requests.some((request) => request.source === source)) this.#noteChanged();
  }

  /** Takes the external reads that a render for deployment has dropped and added. */
  noteRendered(dropped: readonly ExternalRead[], added: readonly ExternalRead[]): void {
    if (!this.#hasRendered) this.#used = new Map();
    this.#hasRendered = true;
    for (const { source, key } of dropped) if (source === "clientList") this.#used.delete(key);
    for (const { source, key, request } of added) {
      if (source === "clientList") this.#used.set(key, request as ClientList);
    }
    for (const { id, key } of this.#used.values()) {
      const entry = this.#entries.get(id);
      if (entry?.newest?.list.key !== key || entry.rendered === entry.newest) continue;
      entry.rendered = entry.newest;
      entry.answers = entry.newest.answers;
      this.#deps.onUse();
    }
    // Until then, a renamed list may still need the answers of its former name.
    if (this.inUse === undefined) return;
    const ids = new Set(this.#used.values().map(({ id }) => id));
    for (const id of this.#entries.keys()) if (!ids.has(id)) this.#entries.delete(id);
  }

  #noteChanged(): void {
    this.#source = this.#createSource();
    this.#deps.onChange();
  }

  #createSource(): ExternalSource {
    const wait = async (list: ClientList): Promise<unknown> => {
      await this.#entries.get(list.id)?.merging;
      return this.#peek(list)?.result ?? wait(list);
    };
    return {
      peek: (_, list) => this.#peek(list as ClientList)?.result,
      load: (reads) => Promise.all(reads.map(({ request }) => wait(request as ClientList))),
    };
  }

  #peek(list: ClientList): ListInUse | undefined {
    if (!this.#hasRendered && !this.#used.has(list.key)) {
      this.#used.set(list.key, list);
      this.#deps.onUse();
    }
    const entry = this.#entries.get(list.id) ?? { answers: [] };
    this.#entries.set(list.id, entry);
    const downloads = list.sources.map(({ source }) => this.#deps.latestOf(source));
    const digests = downloads.map((body) => body?.digest).join();
    const isCurrent = entry.newest?.list.key === list.key && entry.newest.digests === digests;
    if (!isCurrent && entry.merging === undefined) {
      const steps = mergeList(list, downloads, [...entry.answers, ...this.#listKnownAnswers()]);
      const first = steps.next();
      if (first.done === true) entry.newest = { ...first.value, list, digests };
      else entry.merging = this.#finishMerge(entry, steps, { list, digests });
    }
    return entry.newest?.list.key === list.key ? entry.newest : entry.rendered;
  }

  /** What a source has told other lists, for a list that gains it while it is down. */
  #listKnownAnswers(): Answer[] {
    const answers = [...this.#entries.values()].flatMap((entry) => entry.answers);
    return answers.filter(({ body }) => body.data !== "").map(({ source, url, body }) => ({ source, url, body }));
  }

  async #finishMerge(
    entry: Entry,
    steps: ReturnType<typeof mergeList>,
    inputs: Pick<ListInUse, "list" | "digests">,
  ): Promise<void> {
    let step;
    do {
      await new Promise((resolve) => setImmediate(resolve));
      step = steps.next();
    } while (step.done !== true);
    entry.newest = { ...step.value, ...inputs };
    entry.merging = undefined;
    this.#noteChanged();
  }
}
