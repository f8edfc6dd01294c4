/** Watched objects as isolation sees them: one object is one input, however many aliases hold it. */
import type { KubeObject, ObjectKey, OverlayEntry, StoreSnapshot } from "../../stores/types.ts";

/** An object, and what templates see instead while it is excluded. */
export interface Input {
  readonly key: string;
  /** The revision in question; for a deletion, the last one. */
  readonly object: KubeObject;
  readonly isDeletion: boolean;
  /** One entry per alias of its resource: an earlier revision, or absence. */
  readonly fallback: readonly OverlayEntry[];
}

const createdAt = ({ object }: Input): string => (object.metadata["creationTimestamp"] as string | undefined) ?? "";
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Deletions first, then older objects: of two inputs that fail only together, the later one is rejected. */
export const bySeniority = (a: Input, b: Input): number =>
  Number(b.isDeletion) - Number(a.isDeletion) || compare(createdAt(a), createdAt(b)) || compare(a.key, b.key);

export const exclude = (snapshot: StoreSnapshot, inputs: readonly Input[]): StoreSnapshot =>
  inputs.length === 0 ? snapshot : snapshot.overlay(inputs.flatMap(({ fallback }) => fallback));

/** The object in the first of these aliases that holds it. */
export const findObject = (snapshot: StoreSnapshot, keys: readonly ObjectKey[]): KubeObject | undefined =>
  keys.map(({ alias, id }) => snapshot.alias(alias)?.get(id)).find((object) => object !== undefined);

export class InputCatalog {
  readonly #resources: ReadonlyMap<string, string>;
  readonly #aliases: ReadonlyMap<string | undefined, readonly string[]>;

  /** `resources`: alias → any text that is equal for aliases of the same Kubernetes resource. */
  constructor(resources: ReadonlyMap<string, string>) {
    this.#resources = resources;
    this.#aliases = Map.groupBy(resources.keys(), (alias) => resources.get(alias));
  }

  key({ alias, id }: ObjectKey): string {
    return `${this.#resources.get(alias)} ${id}`;
  }

  /** The object of `target` with its revision in `baseline` as fallback; undefined when neither has it. */
  input(at: ObjectKey, target: StoreSnapshot, baseline?: StoreSnapshot): Input | undefined {
    const keys = (this.#aliases.get(this.#resources.get(at.alias)) ?? []).map((alias) => ({ alias, id: at.id }));
    const current = findObject(target, keys);
    const object = current ?? (baseline && findObject(baseline, keys));
    if (object === undefined) return undefined;
    const fallback = keys.map((key): OverlayEntry => {
      const earlier = baseline?.alias(key.alias)?.get(key.id);
      // An object that was deleted and created again does not inherit from its namesake.
      return { ...key, stored: true, object: earlier?.metadata.uid === object.metadata.uid ? earlier : undefined };
    });
    return { key: this.key(at), object, isDeletion: current === undefined, fallback };
  }

  /** What differs from `baseline` (everything, without one), by seniority. */
  changes(target: StoreSnapshot, baseline: StoreSnapshot | undefined): Input[] {
    const inputs = new Map<string, Input>();
    for (const alias of target.aliases()) {
      for (const { id } of target.alias(alias)?.changesSince(baseline?.alias(alias)) ?? []) {
        const input = this.input({ alias, id }, target, baseline);
        if (input !== undefined) inputs.set(input.key, input);
      }
    }
    return [...inputs.values()].sort(bySeniority);
  }
}
