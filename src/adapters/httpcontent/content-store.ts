/**
 * The HTTP requests of one configuration's templates, and the content accepted for them. Renders never wait for a
 * download. A source is a URL that templates fetch, together with its credentials.
 */
import type { Answer, ExternalSource, HttpBody, HttpRequest } from "../../engine/render/index.ts";
import { type ClientLists, NO_LIST } from "./client-lists.ts";

/** Fetched content, keyed by `HttpRequest.source`. */
export type Contents = ReadonlyMap<string, { readonly url: string; readonly body: HttpBody }>;

type External = Readonly<Record<string, ExternalSource>>;

/** Unused content is kept this long, so that it is available at once if the route that fetched it is recreated. */
const RETENTION_MS = 600_000;

const inMemory = (peek: ExternalSource["peek"]): ExternalSource => ({ peek, load: () => Promise.resolve([]) });

export class ContentStore {
  accepted: Contents = new Map();
  readonly lists: ClientLists;
  /** What to fetch, by `HttpRequest.key`. */
  readonly requests = new Map<string, HttpRequest>();
  /** The requests of the last successful render for deployment (not for admission), by `HttpRequest.key`. */
  readonly used = new Map<string, HttpRequest>();
  /**
   * Content that was fetched before a template's credentials changed. It is served until the new ones yield content.
   */
  readonly #carried = new Map<string, HttpBody>();
  readonly #unusedSince = new Map<string, number>();
  readonly #views = new WeakMap<Contents, External>();
  readonly #onRequest: () => void;

  constructor(onRequest: () => void, lists: ClientLists) {
    this.lists = lists;
    this.#onRequest = onRequest;
  }

  inherit(previous: ContentStore): void {
    this.accepted = previous.accepted;
    this.inheritLists(previous);
    for (const [source, body] of previous.#carried) this.#carried.set(source, body);
  }

  /** The client lists also get what `http.AddressList` has read, because a template may switch between the two. */
  inheritLists({ lists, used, accepted }: ContentStore): void {
    const read = [...used.values()].filter(({ call, source }) => call === "http.AddressList" && accepted.has(source));
    const unlisted: readonly Answer[] = read.map(({ source }) => ({ source, ...accepted.get(source)! }));
    this.lists.adopt(new Map([[NO_LIST, unlisted], ...lists.answers]));
  }

  /** Serves `contents` to the templates' `http` functions. Returns the same sources for the same contents. */
  view(contents = this.accepted): External {
    return { ...this.#viewOf(contents), clientList: this.lists.source };
  }

  #viewOf(contents: Contents): External {
    const known = this.#views.get(contents);
    if (known !== undefined) return known;
    const urls = new Set(contents.values().map(({ url }) => url));
    const bodyOf = (source: string): HttpBody | null => contents.get(source)?.body ?? this.#carried.get(source) ?? null;
    const view = {
      http: inMemory((_, request) => {
        // Reading a URL is also how a template starts its download.
        this.request(request as HttpRequest);
        return bodyOf((request as HttpRequest).source);
      }),
      httpPending: inMemory((sourceOrUrl) => bodyOf(sourceOrUrl) === null && !urls.has(sourceOrUrl)),
    };
    this.#views.set(contents, view);
    return view;
  }

  request(request: HttpRequest): void {
    if (request.isAdmission || this.requests.has(request.key)) return;
    this.requests.set(request.key, request);
    if (request.auth !== undefined) this.#carryOver(request);
    this.#onRequest();
  }

  /** Stops fetching these requests, and frees content that has been unused for a while. */
  drop(keys: Iterable<string>, now: number): void {
    for (const key of keys) if (!this.used.has(key)) this.requests.delete(key);
    const wanted = new Set(this.requests.values().map(({ source }) => source));
    const kept = new Map(this.accepted);
    for (const source of new Set([...kept.keys(), ...this.#carried.keys()])) {
      const since = this.#unusedSince.get(source) ?? now;
      this.#unusedSince.delete(source);
      if (wanted.has(source)) continue;
      if (now - since < RETENTION_MS) this.#unusedSince.set(source, since);
      else for (const map of [kept, this.#carried]) map.delete(source);
    }
    // Views are cached by the map's identity, so replace the map only if it lost an entry.
    if (kept.size < this.accepted.size) this.accepted = kept;
  }

  /** Gives a request with new credentials the content that the same caller fetched with its former ones. */
  #carryOver({ source, call, url, reader }: HttpRequest): void {
    const former = this.used.values().find((old) => old.reader === reader && old.url === url && old.call === call);
    const body = former && (this.accepted.get(former.source)?.body ?? this.#carried.get(former.source));
    if (body !== undefined && !this.accepted.has(source)) this.#carried.set(source, body);
  }
}
