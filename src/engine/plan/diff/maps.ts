/**
 * Computes the runtime operations that update a loaded map. A block is a run of whole lines of a file, identified by
 * its digest.
 */
import { parseMapText } from "../../../common/map-file.ts";
import { splices } from "../tree/chunks.ts";
import type { DiffBuilder } from "./diff-builder.ts";
import {
  type BlockIndex,
  blockIndex,
  countKeys,
  isLineSafe,
  isPayloadSafe,
  mergeIndexes,
  ownEntries,
  textOf,
  valuesIn,
  valuesOf,
} from "../files/maps.ts";
import { hasLongLine, isTooLong } from "../files/payloads.ts";
import type { ReasonDetails } from "../reasons/reasons.ts";
import { type EntryChange, type EntryEdit, EntryOrder } from "./entry-order.ts";
import type { PlanFile, RenderPlan } from "../types.ts";

/** Above this many entry changes, the whole map is replaced if they affect more than a third of it. */
const MANY_ENTRY_OPS = 500;

/** The keys whose first value differs, in the changed blocks. */
export function changedEntries(before: PlanFile, after: PlanFile): Map<string, EntryChange> {
  const removed: BlockIndex[] = [];
  const added: BlockIndex[] = [];
  for (const { index, remove, insert } of splices(before.blocks, after.blocks)) {
    const [oldEntries, newEntries] = ownEntries(before.blocks.slice(index, index + remove), insert);
    removed.push(...oldEntries);
    added.push(...newEntries);
  }
  const oldValues = firstValues(removed);
  const newValues = firstValues(added);
  const changes = new Map<string, EntryChange>();
  for (const key of [...newValues.keys(), ...oldValues.keys()]) {
    if (oldValues.get(key) !== newValues.get(key)) {
      changes.set(key, { was: oldValues.get(key), is: newValues.get(key) });
    }
  }
  return changes;
}

function firstValues(indexes: readonly BlockIndex[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const index of indexes) for (const [key, [value = ""]] of index) if (!values.has(key)) values.set(key, value);
  return values;
}

/** Adds one operation for each changed entry. If those cannot produce the new file, it replaces the whole map. */
export function changedMap(
  before: PlanFile,
  after: PlanFile,
  next: RenderPlan,
  builder: DiffBuilder,
  details: () => ReasonDetails,
): void {
  const ordered = next.maps.get(after.path)?.ordered ?? true;
  const order = new EntryOrder(after.path, next, builder);
  const requireReload = (): void =>
    builder.reload("entry-size", `map ${after.path} has an entry of 12 KiB or more`, details);
  // A plan that was read back from a pod may have only the digests of its blocks, and then no entries to compare.
  const hasContent = before.blocks.every((block) => block.bytes.length === block.size);
  const replaceWholeMap = (): void => {
    if (hasLongLine(after)) return requireReload();
    const stage = order.stageOfReplacement(() => (hasContent ? changedEntries(before, after).values() : []));
    builder.add(stage, [{ kind: "map_replace", path: after.path }]);
  };
  const oldBlocks = before.blocks;
  const newBlocks = after.blocks;
  if (!hasContent) return replaceWholeMap();

  const candidateKeys = new Set<string>();
  const removed: BlockIndex[] = [];
  const added: BlockIndex[] = [];
  for (const splice of splices(oldBlocks, newBlocks)) {
    const removedBlocks = oldBlocks.slice(splice.index, splice.index + splice.remove);
    const atEnd = splice.index + splice.remove === oldBlocks.length;
    if (ordered && !keepsOrder(removedBlocks, splice.insert, atEnd, oldBlocks)) return replaceWholeMap();
    const [oldEntries, newEntries] = ownEntries(removedBlocks, splice.insert);
    collectDifferingKeys(oldEntries, newEntries, candidateKeys);
    removed.push(...oldEntries);
    added.push(...newEntries);
  }

  const oldOnly = mergeIndexes(removed);
  const newOnly = mergeIndexes(added);
  const countsInNewFile = countKeys(oldBlocks, newBlocks, oldOnly, newOnly, candidateKeys);
  const edits: EntryEdit[] = [];
  for (const key of candidateKeys) {
    let oldValues = valuesIn(oldOnly, key);
    let newValues = valuesIn(newOnly, key);
    // In the rare case that unchanged blocks also contain the key, compare its values in the whole file.
    if ((countsInNewFile.get(key) ?? 0) > newValues.length) {
      oldValues = valuesOf(oldBlocks, key);
      newValues = valuesOf(newBlocks, key);
    }
    if (oldValues.length === newValues.length && oldValues.every((value, index) => value === newValues[index])) {
      continue;
    }
    // The order of entries with the same key matters, and a single-entry command may change the wrong one.
    if (oldValues.length > 1 || newValues.length > 1 || !isLineSafe(key)) return replaceWholeMap();
    const value = newValues[0];
    if (isTooLong(`${key} ${value ?? ""}`)) return requireReload();
    const change = { key, was: oldValues[0], is: value };
    if (value === undefined) {
      edits.push({ ...change, op: { kind: "map_del", path: after.path, key } });
    } else if (oldValues.length === 0 && isPayloadSafe(value)) {
      edits.push({ ...change, op: { kind: "map_add", path: after.path, key, value } });
    } else if (oldValues.length === 1 && isLineSafe(value)) {
      edits.push({ ...change, op: { kind: "map_set", path: after.path, key, value } });
    } else {
      return replaceWholeMap();
    }
  }
  if (edits.length > MANY_ENTRY_OPS && edits.length * 3 > entryCount(after)) return replaceWholeMap();
  order.addEdits(edits);
}

/** Adds to `into` the keys whose values may differ between `removed` and `added`. */
function collectDifferingKeys(removed: readonly BlockIndex[], added: readonly BlockIndex[], into: Set<string>): void {
  // Values are compared here only if one block replaces one block. Otherwise, every key is a candidate.
  const onlyAddedBlock = removed.length === 1 && added.length === 1 ? added[0] : undefined;
  for (const index of removed) {
    for (const [key, values] of index) {
      const newValues = onlyAddedBlock?.get(key);
      const isUnchanged = newValues?.length === values.length && values.every((value, i) => value === newValues[i]);
      if (!isUnchanged) into.add(key);
    }
  }
  for (const index of added) {
    for (const key of index.keys()) if (!into.has(key) && !removed.some((each) => each.has(key))) into.add(key);
  }
}

/**
 * Whether single-entry operations suffice for a map whose entry order matters: remaining entries must keep their order,
 * and new ones must be at the end of the file, where the runtime API appends them.
 */
function keepsOrder(
  removed: PlanFile["blocks"],
  inserted: PlanFile["blocks"],
  atEnd: boolean,
  oldFile: PlanFile["blocks"],
): boolean {
  const before = entryKeys(removed);
  const after = entryKeys(inserted);
  const oldKeys = new Set(before);
  const newKeys = new Set(after);
  const hasDuplicateKeys = oldKeys.size !== before.length || newKeys.size !== after.length;
  if (hasDuplicateKeys) return before.join("\n") === after.join("\n");
  const kept = after.filter((key) => oldKeys.has(key));
  const appended = after.slice(kept.length);
  const insertsBeforeKeptKey = kept.some((key, i) => key !== after[i]);
  if (insertsBeforeKeptKey) return false;
  const reordersKeptKeys = before.filter((key) => newKeys.has(key)).some((key, i) => key !== kept[i]);
  if (reordersKeptKeys) return false;
  return appended.length === 0 || (atEnd && appended.every((key) => valuesOf(oldFile, key).length === 0));
}

function entryKeys(blocks: PlanFile["blocks"]): string[] {
  return blocks.flatMap((block) => parseMapText(textOf(block)).map((entry) => entry.key));
}

function entryCount(file: PlanFile): number {
  let count = 0;
  for (const block of file.blocks) count += blockIndex(block).size;
  return count;
}
