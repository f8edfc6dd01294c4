/**
 * Keeps the revisions of each object since its last validated one. Deployment runs ahead of validation, so a bad edit
 * must fall back to the revision right before it. The last validated one may lack a protection, such as authentication,
 * that is already deployed. The closed form of an object is a placeholder that keeps its hosts and paths reserved but
 * serves no traffic.
 */
import type { KubeObject, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";
import { entriesOf, type Input, type InputCatalog, isRetained } from "./inputs.ts";
import type { Quarantine } from "./quarantine.ts";

/** One revision of an object, with an entry for each `watchedResources` entry that watches it. */
type Revision = readonly OverlayEntry[];

/** After more bad revisions in a row than this, the object falls back to its closed form. */
const MAX_REVISIONS = 8;

const objectOf = (revision: Revision): KubeObject | undefined => revision.find(({ object }) => object)?.object;

export class RevisionHistory {
  readonly #catalog: InputCatalog;
  /** By input key, oldest first, ending with the observed revision. */
  readonly #revisions = new Map<string, readonly Revision[]>();
  /** The observed objects at the time when each revision appeared. */
  readonly #arrivals = new WeakMap<Revision, StoreSnapshot>();
  #observed: StoreSnapshot | undefined;

  constructor(catalog: InputCatalog) {
    this.#catalog = catalog;
  }

  /** Records the updates since the last call. */
  observe(observed: StoreSnapshot, quarantine: Quarantine): void {
    const before = this.#observed;
    this.#observed = observed;
    if (before === undefined || before === observed) return;
    const changed = new Map(observed.changesSince(before).map((change) => [this.#catalog.key(change), change]));
    for (const [key, objectKey] of changed) {
      const keys = this.#catalog.keysOf(objectKey);
      const previous = this.#read(before, keys);
      const current = this.#read(observed, keys);
      const previousObject = objectOf(previous);
      const currentObject = objectOf(current);
      if (
        previousObject === undefined ||
        currentObject === undefined ||
        previousObject.metadata.uid !== currentObject.metadata.uid
      ) {
        // An object that was created, deleted or recreated has no earlier revision to fall back to.
        this.#revisions.delete(key);
      } else if (previousObject !== currentObject) {
        this.#arrivals.set(current, observed);
        // Revisions that arrived while the object was rejected were never served, so none of them may become a
        // fallback.
        const rejected = quarantine.get(key)?.input;
        const served = rejected && (isRetained(rejected) ? [rejected.fallback] : []);
        this.#revisions.set(
          key,
          [...(served ?? this.#revisions.get(key) ?? [previous]), current].slice(-MAX_REVISIONS),
        );
      }
    }
  }

  /** Records the input's fallback as the revision before the observed one, unless the object already has a history. */
  seed({ key, fallback }: Input, observed: StoreSnapshot): void {
    if (!this.#revisions.has(key)) this.#revisions.set(key, [fallback, this.#read(observed, fallback)]);
  }

  /** Forgets the revisions before the validated ones. */
  prune(validated: StoreSnapshot): void {
    for (const [key, revisions] of this.#revisions) {
      const index = this.#indexIn(validated, revisions);
      if (index === revisions.length - 1) this.#revisions.delete(key);
      else if (index > 0) this.#revisions.set(key, revisions.slice(index));
    }
  }

  /**
   * Returns the input with the next fallback to try for its revision in `snapshot`: the previous revision, its closed
   * form, or no object.
   */
  stepDown(input: Input, snapshot: StoreSnapshot): Input {
    const revisions = this.#revisions.get(input.key) ?? [];
    const index = input.isDeletion ? -1 : this.#indexIn(snapshot, revisions);
    if (index < 0) return input;
    const previous = revisions[index - 1];
    if (previous && !this.#catalog.lacksTargets(previous, input.object)) return { ...input, fallback: previous };
    return this.#catalog.input(input.fallback[0]!, snapshot)!;
  }

  /** The objects that were observed when the input's revision in `snapshot` appeared, unless it has been validated. */
  arrivalOf({ key }: Input, snapshot: StoreSnapshot): StoreSnapshot | undefined {
    const revisions = this.#revisions.get(key) ?? [];
    const revision = revisions[this.#indexIn(snapshot, revisions)];
    return revision && this.#arrivals.get(revision);
  }

  #indexIn(snapshot: StoreSnapshot, revisions: readonly Revision[]): number {
    const object = objectOf(this.#read(snapshot, revisions[0] ?? []));
    return revisions.findLastIndex((revision) => objectOf(revision) === object);
  }

  #read(snapshot: StoreSnapshot, keys: Parameters<typeof entriesOf>[1]): Revision {
    return this.#catalog.retainable(entriesOf(snapshot, keys));
  }
}
