/**
 * Describes the watched objects that can be excluded from a render because they break the configuration. One object is
 * one input, however many aliases (keys of `spec.watchedResources`) hold it. The closed form of an object is a
 * placeholder that keeps its hosts and paths reserved but serves no traffic.
 */
import {
  allValues,
  closedFormOf,
  isClosedForm,
  type JsonPath,
  originalOf,
  sameJson,
} from "../../engine/stores/index.ts";
import type { KubeObject, ObjectKey, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";

/** An object, and what templates see instead while it is excluded. */
export interface Input {
  readonly key: string;
  /** The suspect revision; for a deletion, the last revision. */
  readonly object: KubeObject;
  readonly isDeletion: boolean;
  /** One entry per alias of its resource: an earlier revision, the closed form, or absence. */
  readonly fallback: readonly OverlayEntry[];
}

export interface InputPolicy {
  /** Aliases whose earlier revisions are never served. */
  readonly failClosed: ReadonlySet<string>;
  /** The `failClosedOnNew` of each alias. */
  readonly targetPaths: ReadonlyMap<string, readonly JsonPath[]>;
  /** Aliases whose rejected objects are rendered in their closed form. */
  readonly closable: ReadonlySet<string>;
}

const createdAt = ({ object }: Input): string => (object.metadata["creationTimestamp"] as string | undefined) ?? "";
const compare = (a: string, b: string): number => {
  if (a < b) return -1;
  return a > b ? 1 : 0;
};

/** Deletions first, then older objects: of two inputs that fail only together, the later one is rejected. */
export const byPrecedence = (a: Input, b: Input): number =>
  Number(b.isDeletion) - Number(a.isDeletion) || compare(createdAt(a), createdAt(b)) || compare(a.key, b.key);

export const exclude = (snapshot: StoreSnapshot, inputs: readonly Input[]): StoreSnapshot =>
  inputs.length === 0 ? snapshot : snapshot.overlay(inputs.flatMap(({ fallback }) => fallback));

/** The object in the first of these aliases that holds it. */
export const findObject = (snapshot: StoreSnapshot, keys: readonly ObjectKey[]): KubeObject | undefined =>
  keys.map(({ alias, id }) => snapshot.alias(alias)?.get(id)).find((object) => object !== undefined);

/** Overlay entries that copy these objects, or their absence, from a snapshot. */
export const entriesOf = (snapshot: StoreSnapshot, keys: readonly ObjectKey[]): OverlayEntry[] =>
  keys.map(({ alias, id }) => ({ alias, id, stored: true, object: snapshot.alias(alias)?.get(id) }));

export const isClosed = ({ fallback }: Input): boolean => fallback.some(({ object }) => isClosedForm(object));

export const isRetained = ({ fallback }: Input): boolean =>
  fallback.some(({ object }) => object !== undefined && !isClosedForm(object));

export class InputCatalog {
  readonly #resources: ReadonlyMap<string, string>;
  readonly #aliases: ReadonlyMap<string | undefined, readonly string[]>;
  readonly #policy: InputPolicy;

  /** `resources` maps each alias to a key that is equal for aliases of the same Kubernetes resource. */
  constructor(resources: ReadonlyMap<string, string>, policy: Partial<InputPolicy> = {}) {
    this.#resources = resources;
    this.#aliases = Map.groupBy(resources.keys(), (alias) => resources.get(alias));
    this.#policy = { failClosed: new Set(), targetPaths: new Map(), closable: new Set(), ...policy };
  }

  key({ alias, id }: ObjectKey): string {
    return `${this.#resources.get(alias)} ${id}`;
  }

  /** The object's key in each alias of its resource. */
  keysOf({ alias, id }: ObjectKey): ObjectKey[] {
    return (this.#aliases.get(this.#resources.get(alias)) ?? []).map((each) => ({ alias: each, id }));
  }

  isClosable(objectKey: ObjectKey): boolean {
    return this.keysOf(objectKey).some(({ alias }) => this.#policy.closable.has(alias));
  }

  /** Whether any alias of the object forbids serving an earlier revision. */
  failsClosed(objectKey: ObjectKey): boolean {
    return this.keysOf(objectKey).some(({ alias }) => this.#policy.failClosed.has(alias));
  }

  /** Whether an earlier revision would leave a target of `current` unprotected. */
  lacksTargets(earlier: readonly OverlayEntry[], current: KubeObject | undefined): boolean {
    return earlier.some(({ alias, object }) =>
      this.#policy.targetPaths.get(alias)?.some((path) => {
        if (object === undefined || current === undefined) return false;
        const covered = allValues(path, object);
        return allValues(path, current).some((target) => !covered.some((each) => sameJson(each, target)));
      }),
    );
  }

  /** Removes the earlier revision from the entries of the aliases that must never serve one. */
  retainable(entries: readonly OverlayEntry[]): OverlayEntry[] {
    return entries.map((entry) => (this.#policy.failClosed.has(entry.alias) ? { ...entry, object: undefined } : entry));
  }

  /**
   * Builds the input for an object of `target`; undefined if neither snapshot has it. The fallback is its revision in
   * `baseline`, or else its closed form. An object that is already in closed form falls back to being left out.
   */
  input(objectKey: ObjectKey, target: StoreSnapshot, baseline?: StoreSnapshot): Input | undefined {
    const keys = this.keysOf(objectKey);
    const current = findObject(target, keys);
    const earlier = baseline && findObject(baseline, keys);
    const object = current ?? earlier;
    if (object === undefined) return undefined;
    const isDeletion = current === undefined;
    // A recreated object does not fall back to the deleted one of the same name.
    const hasEarlier = isDeletion
      ? !this.failsClosed(objectKey)
      : earlier !== undefined &&
        earlier.metadata.uid === object.metadata.uid &&
        !isClosedForm(earlier) &&
        !isClosedForm(current);
    const retained = hasEarlier ? this.retainable(entriesOf(baseline!, keys)) : [];
    const isUsable = retained.some((entry) => entry.object !== undefined) && !this.lacksTargets(retained, current);
    const fallback = isUsable ? retained : this.#closedEntries(target, keys);
    return { key: this.key(objectKey), object: originalOf(object), isDeletion, fallback };
  }

  /** Returns the objects that differ from `baseline`, or all objects without one, sorted with `byPrecedence`. */
  changes(target: StoreSnapshot, baseline: StoreSnapshot | undefined): Input[] {
    const inputs = new Map<string, Input>();
    for (const alias of target.aliases()) {
      for (const { id } of target.alias(alias)?.changesSince(baseline?.alias(alias)) ?? []) {
        const input = this.input({ alias, id }, target, baseline);
        if (input !== undefined) inputs.set(input.key, input);
      }
    }
    return [...inputs.values()].sort(byPrecedence);
  }

  #closedEntries(snapshot: StoreSnapshot, keys: readonly ObjectKey[]): OverlayEntry[] {
    return entriesOf(snapshot, keys).map(({ alias, id, object }) => {
      const isClosable = object !== undefined && !isClosedForm(object) && this.#policy.closable.has(alias);
      return { alias, id, stored: true, object: isClosable ? closedFormOf(object) : undefined };
    });
  }
}
