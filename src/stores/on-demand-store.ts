/**
 * A store that keeps only a stub of each object and loads the content when a template reads it. A stub holds the
 * object's identifying metadata and its indexed fields.
 */
import { hash } from "node:crypto";
import { LRUCache } from "lru-cache";
import { deepFreeze } from "./content.ts";
import type { PathSegment } from "../common/json-path.ts";
import { parseJsonPath, parsePrefix } from "./json-path.ts";
import { ObjectStore } from "./object-store.ts";
import type { KubeObject, ObjectLoader, StoreOptions } from "./types.ts";

/** Reads the current objects, one per stub and in order; undefined for one that no longer exists. */
export type FetchObjects = ObjectLoader["load"];

/** Measured as JSON text. */
const CACHE_BYTES = 16 * 1024 * 1024;
const STUB_PATHS = [
  "apiVersion",
  "kind",
  ...["name", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp"].map(
    (name) => `metadata.${name}`,
  ),
];

/** Whether an on-demand store selects and indexes objects by their metadata alone. */
export function needsOnlyMetadata({ onDemand, fieldSelector, indexBy }: Omit<StoreOptions, "alias">): boolean {
  const paths = fieldSelector.trim() === "" ? indexBy : [fieldSelector, ...indexBy];
  return (
    onDemand === true &&
    paths.every((path) => {
      const [first] = parsePrefix(path).segments;
      return first?.type === "key" && first.key === "metadata";
    })
  );
}

/** If `needsOnlyMetadata`, the store takes what it is given for metadata, and any new resourceVersion for a change. */
export class OnDemandStore extends ObjectStore {
  readonly #getsContent: boolean;
  readonly #paths: readonly (readonly PathSegment[])[];
  /** Stub → digest of the content it stands for. */
  readonly #digests = new WeakMap<KubeObject, string>();
  /** By stub, so that a snapshot with an older stub keeps reading the older content while that is cached. */
  readonly #cache: LRUCache<KubeObject, KubeObject>;

  constructor(options: Omit<StoreOptions, "alias">, apiVersion: string, fetch: FetchObjects, cacheBytes = CACHE_BYTES) {
    super(options, apiVersion);
    this.#getsContent = !needsOnlyMetadata({ ...options, onDemand: true });
    this.#paths = [...STUB_PATHS, ...options.indexBy].map((path) => parseJsonPath(path).segments);
    this.#cache = new LRUCache({ maxSize: cacheBytes, sizeCalculation: (object) => JSON.stringify(object).length });
    this.loader = {
      peek: (stub) => (this.#digests.has(stub) ? this.#cache.get(stub) : stub),
      // An object may be newer than its stub. Its watch event then replaces the stub, and its readers run again.
      load: async (stubs, signal) =>
        (await fetch(stubs, signal)).map((fetched, index) => {
          const object = fetched && deepFreeze(this.admit(fetched));
          this.#cache.set(stubs[index]!, object);
          return object;
        }),
    };
  }

  override upsert(object: KubeObject): boolean {
    // The copy is digested, and `ignoreFields` cannot remove it.
    const { uid, resourceVersion } = object.metadata;
    return super.upsert(this.#getsContent ? object : { ...object, stubRevision: `${uid} ${resourceVersion}` });
  }

  protected override toStored(object: KubeObject, previous: KubeObject | undefined): KubeObject {
    const digest = contentDigest(object);
    if (previous !== undefined && this.#digests.get(previous) === digest) return previous;
    // The store detects changes by comparing stubs, so a stub needs a field that changes with the object's content.
    const stub = { ...(pick(object, this.#paths) as KubeObject), stubRevision: `${digest} ${this.revision}` };
    this.#digests.set(stub, digest);
    // Cache the new content at once if the previous content was cached, because the same templates will read it.
    if (this.#getsContent && previous !== undefined && this.#cache.has(previous))
      this.#cache.set(stub, deepFreeze(object));
    return stub;
  }
}

/** Lists and watches put `apiVersion` and `kind` in different positions, so both are left out. */
function contentDigest(object: KubeObject): string {
  const metadata = { ...object.metadata, resourceVersion: undefined };
  return hash("sha256", JSON.stringify({ ...object, apiVersion: undefined, kind: undefined, metadata }), "base64url");
}

/** The parts of `value` that the paths select. An array on the way is kept whole. */
function pick(value: unknown, paths: readonly (readonly PathSegment[])[]): unknown {
  if (typeof value !== "object" || value === null || paths.some(([first]) => first?.type !== "key")) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, child]) => {
      const below = paths.filter(([first]) => first?.type === "key" && first.key === key).map((path) => path.slice(1));
      return below.length === 0 ? [] : [[key, pick(child, below)]];
    }),
  );
}
