/**
 * Updates one loaded map of a worker that waits for a reload. An entry can get another value than in the new file, for
 * example if it names a backend that is not loaded yet. Such an entry is an override, and has three values: `planned` in
 * the new file, `actual` in the worker, and `original`, which the worker had before the two first differed.
 */
import { changedEntries, changedMap } from "../diff/maps.ts";
import { type EntryChange, type EntryEdit, EntryOrder } from "../diff/entry-order.ts";
import { compareKeys } from "../tree/keyed-tree.ts";
import type { DiffBuilder } from "../diff/diff-builder.ts";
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

/** Chooses the value that the worker gets for an entry. Undefined means that it must not have the entry. */
type ChooseValue = (key: string, entry: EntryOverride) => string | undefined;

/** A change of the worker's value for a key. */
interface KeyChange extends EntryChange {
  readonly key: string;
}

/** Whether only one of the worker and the file has the entry. */
const isMissingOrExtra = ({ actual, planned }: EntryOverride): boolean =>
  (actual === undefined) !== (planned === undefined);

export class InPlaceMap {
  readonly before: PlanFile;
  /** Whether a changed entry is too long for the runtime API. */
  readonly hasOversizedEntry: boolean;
  readonly changedKeys: readonly string[];
  readonly #after: PlanFile;
  readonly #next: RenderPlan;
  /** The entries that changed or already differ from the file. `actual` is the worker's value before the operations. */
  readonly #entries: Map<string, EntryOverride>;
  /** Single-entry operations cannot produce the new map, so it is replaced as a whole. */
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
    this.#entries = new Map(overrides);
    const hadOtherKeys = [...this.#entries.values()].some(isMissingOrExtra);
    const fileChanges = changedEntries(before, after);
    for (const [key, { was: oldValue, is: newValue }] of fileChanges) {
      // Without an override, the worker has the value of the old file.
      const entry = this.#entries.get(key) ?? { original: oldValue, actual: oldValue, hasRelatedChange: false };
      this.#entries.set(key, { ...entry, planned: newValue });
    }
    this.changedKeys = [...fileChanges.keys()];
    this.hasOversizedEntry = [...this.#entries].some(([key, { planned }]) => isOversized(key, planned));

    const trialNeedsReload = !trial.attempt(() => changedMap(before, after, next, trial, () => ({})));
    const trialReplacesMap = trial.ops().some(({ kind }) => kind === "map_replace");
    const isOrdered = next.maps.get(after.path)?.ordered ?? true;
    const canSkipOversizedEntries = this.hasOversizedEntry && !isOrdered;
    // The runtime API appends new entries. If the worker has other keys than the old file, single-entry operations may
    // therefore not reproduce the new file's order.
    const mayLoseOrder = isOrdered && hadOtherKeys && fileChanges.size > 0;
    this.#mustReplace = trialReplacesMap || mayLoseOrder || (trialNeedsReload && !canSkipOversizedEntries);
  }

  /**
   * Adds the operations. `guardChanges` covers the maps whose entries may guard the routes of this one.
   * @returns the entries that differ from the file afterwards, or undefined if the map cannot be changed.
   */
  apply(
    chooseValue: ChooseValue,
    guardChanges: ChangedKeys,
    builder: DiffBuilder,
  ): Map<string, EntryOverride> | undefined {
    const { path } = this.#after;
    const order = new EntryOrder(path, this.#next, builder);
    const countedKeys = new Set(guardChanges.maps.includes(this) ? this.changedKeys : []);
    const overrides = new Map<string, EntryOverride>();
    const workerChanges: KeyChange[] = [];
    const edits: EntryEdit[] = [];
    for (const [key, stored] of [...this.#entries].toSorted(([a], [b]) => compareKeys(a, b))) {
      const hasRelatedChange = stored.hasRelatedChange || hasRelatedKeyChanged(key, stored, guardChanges, countedKeys);
      const entry = { ...stored, hasRelatedChange };
      const wantedValue = chooseValue(key, entry);
      // An oversized value cannot be sent, so the worker keeps its value until the reload.
      const newValue = isOversized(key, wantedValue) ? entry.actual : wantedValue;
      if (newValue !== entry.planned) overrides.set(key, { ...entry, actual: newValue });
      if (newValue === entry.actual) continue;

      const change = { key, was: entry.actual, is: newValue };
      workerChanges.push(change);
      const op = toEntryOp(path, change);
      if (op !== undefined) edits.push({ ...change, op });
    }

    const hasOpForEachChange = edits.length === workerChanges.length;
    if (hasOpForEachChange && !this.#mustReplace) {
      order.addEdits(edits);
      return overrides;
    }
    // A replacement sends every line of the new file, and overrides may repeat lines of the old one.
    if (hasLongLine(this.#after) || hasLongLine(this.before)) return undefined;
    const stage = order.stageOfReplacement(() => workerChanges);
    builder.add(stage, [toReplaceOp(path, overrides)]);
    return overrides;
  }
}

/**
 * Whether another entry of the same route may have changed. That entry may be a guard, so the route must not fall back
 * to an earlier value. Such entries are keyed by this key, by its host, or by an identifier in its value.
 * `countedKeys` are the keys of the entry's own map that `guardChanges` includes.
 */
function hasRelatedKeyChanged(
  key: string,
  entry: EntryOverride,
  guardChanges: ChangedKeys,
  countedKeys: ReadonlySet<string>,
): boolean {
  const host = key.split("/", 1)[0]!;
  const routeIdentifiers = [...identifiers(key), host, ...identifiers(entry.original ?? "")];
  const ownIdentifiers = countedKeys.has(key) ? identifiers(key) : [];
  return routeIdentifiers.some((identifier) => {
    const countInAllKeys = guardChanges.counts.get(identifier) ?? 0;
    const countInOwnKey = ownIdentifiers.filter((each) => each === identifier).length;
    return countInAllKeys > countInOwnKey;
  });
}

/** Returns undefined if a single-entry command cannot carry the key or the value. */
function toEntryOp(path: string, { key, was: oldValue, is: value }: KeyChange): Op | undefined {
  if (!isLineSafe(key)) return undefined;
  if (value === undefined) return { kind: "map_del", path, key };
  if (oldValue === undefined) return isPayloadSafe(value) ? { kind: "map_add", path, key, value } : undefined;
  return isLineSafe(value) ? { kind: "map_set", path, key, value } : undefined;
}

/** Loads the new file, with the overrides in place of its own values. A null value leaves the entry out. */
function toReplaceOp(path: string, overrides: ReadonlyMap<string, EntryOverride>): Op {
  const entries = [...overrides].map(([key, { actual }]) => ({ key, value: actual ?? null }));
  return { kind: "map_replace", path, ...(entries.length > 0 && { overrides: entries }) };
}
