/**
 * Updates one loaded map of a worker that waits for a reload. An entry can get another value than in the new file, for
 * example if it names a backend that is not loaded yet.
 */
import { changedEntries, changedMap } from "../diff/maps.ts";
import { type EntryChange, EntryOrder } from "../diff/entry-order.ts";
import { compareKeys } from "../tree/keyed-tree.ts";
import type { DiffBuilder, Stage } from "../diff/diff-builder.ts";
import { isLineSafe, isPayloadSafe } from "../files/maps.ts";
import type { Op } from "../ops.ts";
import { hasLongLine, isTooLong } from "../files/payloads.ts";
import type { PlanFile, RenderPlan } from "../types.ts";
import type { EntryOverride } from "./worker-view.ts";

/** The identifiers in a key or value. They may contain slashes, as in `namespace/name`. */
const identifiers = (text: string): string[] => text.match(/[\w./-]+/g) ?? [];

const isOversized = (key: string, value: string | undefined): boolean => isTooLong(`${key} ${value ?? ""}`);

/** How often each identifier occurs in the changed keys of some maps. */
interface ChangedKeys {
  readonly maps: readonly InPlaceMap[];
  readonly counts: ReadonlyMap<string, number>;
}

export function countChangedKeys(maps: readonly InPlaceMap[]): ChangedKeys {
  const counts = new Map<string, number>();
  for (const word of maps.flatMap((map) => map.changedKeys).flatMap(identifiers)) {
    counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  return { maps, counts };
}

export class InPlaceMap {
  readonly before: PlanFile;
  /** Whether a changed entry is too long for the runtime API. */
  readonly hasOversizedEntry: boolean;
  readonly changedKeys: readonly string[];
  readonly #after: PlanFile;
  readonly #next: RenderPlan;
  /** The entries that changed or already differ from the file. `actual` is the worker's value before the operations. */
  readonly #entries: Map<string, EntryOverride>;
  readonly #mustReplace: boolean;

  /** `trial` is an empty DiffBuilder, used to find out how the map would change without a pending reload. */
  constructor(
    before: PlanFile,
    after: PlanFile,
    overrides: ReadonlyMap<string, EntryOverride> | undefined,
    next: RenderPlan,
    trial: DiffBuilder,
  ) {
    this.before = before;
    this.#after = after;
    this.#next = next;
    const ordered = next.maps.get(after.path)?.ordered ?? true;
    this.#entries = new Map(overrides);
    // The runtime API appends new entries. If the worker lacks an entry of the file or has an extra one, single-entry
    // operations may therefore not reproduce the file's order.
    const isDisordered = [...this.#entries.values()].some(
      (each) => (each.actual === undefined) !== (each.planned === undefined),
    );
    const changes = changedEntries(before, after);
    for (const [key, { was, is }] of changes) {
      const known = this.#entries.get(key) ?? { original: was, actual: was, hasRelatedChange: false };
      this.#entries.set(key, { ...known, planned: is });
    }
    this.changedKeys = [...changes.keys()];
    this.hasOversizedEntry = [...this.#entries].some(([key, { planned }]) => isOversized(key, planned));
    const isSendable = trial.attempt(() => changedMap(before, after, next, trial, () => ({})));
    this.#mustReplace =
      trial.ops().some(({ kind }) => kind === "map_replace") ||
      (!isSendable && !this.hasOversizedEntry) ||
      (ordered && (!isSendable || (isDisordered && changes.size > 0)));
  }

  /**
   * Adds the operations. `changes` covers the maps whose entries may guard the routes of this one.
   * @returns the entries that differ from the file afterwards, or undefined if the map cannot be changed.
   */
  apply(
    valueFor: (key: string, entry: EntryOverride) => string | undefined,
    changes: ChangedKeys,
    builder: DiffBuilder,
  ): Map<string, EntryOverride> | undefined {
    const { path } = this.#after;
    const order = new EntryOrder(path, this.#next, builder);
    const entryChanges: EntryChange[] = [];
    const changedHere = new Set(changes.maps.includes(this) ? this.changedKeys : []);
    const overrides = new Map<string, EntryOverride>();
    const edits: [Stage, Op][] = [];
    let mustReplace = this.#mustReplace;
    for (const [key, known] of [...this.#entries].toSorted(([a], [b]) => compareKeys(a, b))) {
      const own = changedHere.has(key) ? identifiers(key) : [];
      // Find out whether another entry of the same route may have changed, in any map. Such entries are keyed by this
      // key, by its host, or by an identifier in its value.
      const links = [...identifiers(key), key.split("/", 1)[0]!, ...identifiers(known.original ?? "")];
      const isRelated = links.some(
        (word) => (changes.counts.get(word) ?? 0) > own.filter((each) => each === word).length,
      );
      const entry = { ...known, hasRelatedChange: known.hasRelatedChange || isRelated };
      const chosen = valueFor(key, entry);
      const value = isOversized(key, chosen) ? known.actual : chosen;
      if (value !== entry.planned) overrides.set(key, { ...entry, actual: value });
      if (value === known.actual) continue;
      const change = { was: known.actual, is: value };
      entryChanges.push(change);
      const op = entryOp(path, key, known.actual, value);
      if (op === undefined) mustReplace = true;
      else edits.push([order.stageOf(change), op]);
    }
    if (!mustReplace) {
      for (const [stage, op] of edits) builder.add(stage, [op]);
      return overrides;
    }
    if (hasLongLine(this.#after) || hasLongLine(this.before)) return undefined;
    const entries = [...overrides].map(([key, { actual }]) => ({ key, value: actual ?? null }));
    const stage = order.stageOfReplacement(() => entryChanges);
    builder.add(stage, [{ kind: "map_replace", path, ...(entries.length > 0 && { overrides: entries }) }]);
    return overrides;
  }
}

function entryOp(path: string, key: string, was: string | undefined, value: string | undefined): Op | undefined {
  if (!isLineSafe(key)) return undefined;
  if (value === undefined) return { kind: "map_del", path, key };
  if (was === undefined) return isPayloadSafe(value) ? { kind: "map_add", path, key, value } : undefined;
  return isLineSafe(value) ? { kind: "map_set", path, key, value } : undefined;
}
