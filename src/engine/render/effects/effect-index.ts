/**
 * Merges the effects (Events, status patches, reads of external content) of all template runs. They are stored by node,
 * which is one cached run, so an update processes only the effects of the nodes that changed.
 */
import { compareKeys } from "../../plan/index.ts";
import { sameJson } from "../../stores/index.ts";
import { isBuiltInSource } from "../graph/inputs.ts";
import type { Slices } from "../graph/time-slicer.ts";
import { externalKey } from "../state/dependency-index.ts";
import { MultiMap } from "../state/multi-map.ts";
import { type GraphNode, type NodeChange, type NodeId, NONE } from "../state/nodes.ts";
import type { ExternalRead, StatusPatch, StatusVariant, TemplateEvent } from "../types.ts";
import { TreeTable } from "./effect-table.ts";
import { resourceKey } from "./validate.ts";

interface EffectKind<T> {
  readonly of: (node: GraphNode) => readonly T[];
  readonly key: (effect: T) => string;
  /**
   * Merges two effects with the same key; those of snippets come before those of root templates. Without this function,
   * the first wins.
   */
  readonly merge?: (earlier: T, later: T) => T;
}

/** The start of the keys of all Events on one object. */
export const eventKeyPrefix = (object: Pick<TemplateEvent["object"], "kind" | "namespace" | "name">): string =>
  JSON.stringify([object.kind, object.namespace, object.name]);

const EVENTS: EffectKind<TemplateEvent> = {
  of: (node) => node.result.events,
  key: ({ object, reason, message }) =>
    eventKeyPrefix(object) + JSON.stringify([reason, message, object.apiVersion, object.uid]),
};

const STATUS_PATCHES: EffectKind<StatusPatch> = {
  of: (node) => node.result.statusPatches,
  key: ({ object }) => resourceKey(object),
  merge(earlier, later) {
    const variants = { ...earlier.variants };
    // A status patch has one variant per rollout outcome, and `enforced` normally overrides `deployed`. Drop the
    // earlier call's `enforced` fields that the later call sets in `deployed`, so that the later call wins.
    const isReplaced = ([field]: [string, unknown]): boolean => Object.hasOwn(later.variants.deployed ?? {}, field);
    if (variants.enforced !== undefined) {
      variants.enforced = Object.fromEntries(Object.entries(variants.enforced).filter((entry) => !isReplaced(entry)));
    }
    for (const name of Object.keys(later.variants) as StatusVariant[]) {
      variants[name] = { ...variants[name], ...later.variants[name] };
    }
    const ownership = { ...earlier.ownership, ...later.ownership };
    const gracePeriodsMs = { ...earlier.gracePeriodsMs, ...later.gracePeriodsMs };
    return {
      object: later.object,
      variants,
      ...(Object.keys(ownership).length > 0 && { ownership }),
      ...(Object.keys(gracePeriodsMs).length > 0 && { gracePeriodsMs }),
    };
  },
};

const EXTERNAL_READS: EffectKind<ExternalRead> = {
  of: ({ externalReads }) =>
    externalReads.length === 0
      ? NONE
      : externalReads
          .filter(({ source }) => !isBuiltInSource(source))
          .map(({ source, key, request, template }) => ({ source, key, request, template })),
  key: externalKey,
};

/** The number of keys to merge between two checks of whether to yield to the event loop. */
const BATCH = 256;

class OwnedEffects<T> {
  table: TreeTable<T>;
  readonly #kind: EffectKind<T>;
  readonly #calls: MultiMap<{ readonly order: string; readonly value: T }>;
  /** Caches the result of `list`. Copies of this index share the cache until one of them changes. */
  #cache: { list?: readonly T[] };

  constructor(kind: EffectKind<T>, from: OwnedEffects<T> | undefined) {
    this.#kind = kind;
    this.table = from?.table ?? new TreeTable();
    this.#calls = new MultiMap(from && from.#calls);
    this.#cache = from === undefined ? {} : from.#cache;
  }

  replace({ id, before, after }: NodeChange): void {
    const { of, key } = this.#kind;
    const old = before === undefined ? NONE : of(before);
    const now = after === undefined ? NONE : of(after);
    if (old === now || sameJson(old, now)) return;
    for (const [i, value] of old.entries()) this.#calls.remove(key(value), this.#order(id, i));
    for (const [i, value] of now.entries()) this.#calls.add(key(value), { order: this.#order(id, i), value });
    this.#cache = {};
  }

  async settle(slices: Slices): Promise<void> {
    const { merge } = this.#kind;
    const batch: [string, T | undefined][] = [];
    for (const { key, after } of this.#calls.settle()) {
      const merged =
        merge &&
        after &&
        this.#calls
          .all(key)
          .map(({ value }) => value)
          .reduce(merge);
      if (batch.push([key, merged ?? after?.value]) < BATCH) continue;
      this.table = this.table.update(batch.splice(0));
      if (slices.due()) await slices.turn();
    }
    this.table = this.table.update(batch);
  }

  /** The first effect of each key, in call order. The same array while nothing changes. */
  list(): readonly T[] {
    return (this.#cache.list ??= this.#calls
      .winners("")
      .sort((a, b) => compareKeys(a.order, b.order))
      .map(({ value }) => value));
  }

  #order({ kind, order }: NodeId, index: number): string {
    const last = kind === "root" && this.#kind.merge !== undefined;
    return [last ? "1" : "0", order, "\0", index.toString(36).padStart(5, "0")].join("");
  }
}

export class EffectIndex {
  readonly events: OwnedEffects<TemplateEvent>;
  readonly statusPatches: OwnedEffects<StatusPatch>;
  readonly externalReads: OwnedEffects<ExternalRead>;

  constructor(from?: EffectIndex) {
    this.events = new OwnedEffects(EVENTS, from?.events);
    this.statusPatches = new OwnedEffects(STATUS_PATCHES, from?.statusPatches);
    this.externalReads = new OwnedEffects(EXTERNAL_READS, from?.externalReads);
  }

  async update(changes: readonly NodeChange[], slices: Slices): Promise<void> {
    const kinds = [this.events, this.statusPatches, this.externalReads];
    for (const change of changes) {
      for (const kind of kinds) kind.replace(change);
      if (slices.due()) await slices.turn();
    }
    for (const kind of kinds) await kind.settle(slices);
  }
}
