/**
 * Computes the runtime operations that update a loaded map. A block is a run of whole lines of a file, identified by
 * its digest.
 */
import { splices } from "../tree/chunks.ts";
import type { DiffBuilder, Stage } from "./diff-builder.ts";
import {
  type BlockIndex,
  blockIndex,
  countKeys,
  isLineSafe,
  isPayloadSafe,
  mergeIndexes,
  ownEntries,
  parseMapText,
  textOf,
  valuesIn,
  valuesOf,
} from "../files/maps.ts";
import type { Op } from "../ops.ts";
import { hasLongLine, isTooLong } from "../files/payloads.ts";
import type { ReasonDetails } from "../reasons/reasons.ts";
import { type EntryChange, EntryOrder } from "./entry-order.ts";
import type { PlanFile, RenderPlan } from "../types.ts";

/** Above this many entry changes, the whole map is replaced if they affect more than a third of it. */
const ENTRY_OPS = 500;

/** The keys whose first value differs, in the changed blocks. */
export function changedEntries(before: PlanFile, after: PlanFile): Map<string, EntryChange> {
  const lost: BlockIndex[] = [];
  const come: BlockIndex[] = [];
  for (const { index, remove, insert } of splices(before.blocks, after.blocks)) {
    const own = ownEntries(before.blocks.slice(index, index + remove), insert);
    lost.push(...own[0]);
    come.push(...own[1]);
  }
  const old = firstValues(lost);
  const now = firstValues(come);
  const changes = new Map<string, EntryChange>();
  for (const key of [...now.keys(), ...old.keys()]) {
    if (old.get(key) !== now.get(key)) changes.set(key, { was: old.get(key), is: now.get(key) });
  }
  return changes;
}

function firstValues(indexes: readonly BlockIndex[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const index of indexes) for (const [key, [value = ""]] of index) if (!values.has(key)) values.set(key, value);
  return values;
}

export function changedMap(
  before: PlanFile,
  after: PlanFile,
  next: RenderPlan,
  builder: DiffBuilder,
  details: () => ReasonDetails,
): void {
  const ordered = next.maps.get(after.path)?.ordered ?? true;
  const order = new EntryOrder(after.path, next, builder);
  const reload = (): void => builder.reload("entry-size", `map ${after.path} has an entry of 12 KiB or more`, details);
  const hasContent = before.blocks.every((block) => block.bytes.length === block.size);
  const replace = (): void => {
    if (hasLongLine(after)) return reload();
    const stage = order.stageOfReplacement(() => (hasContent ? changedEntries(before, after).values() : []));
    builder.add(stage, [{ kind: "map_replace", path: after.path }]);
  };
  const old = before.blocks;
  const now = after.blocks;
  if (!hasContent) return replace();
  const keys = new Set<string>();
  const removed: BlockIndex[] = [];
  const added: BlockIndex[] = [];
  for (const splice of splices(old, now)) {
    const gone = old.slice(splice.index, splice.index + splice.remove);
    const atEnd = splice.index + splice.remove === old.length;
    if (ordered && !keepsOrder(gone, splice.insert, atEnd, old)) return replace();
    const [lost, come] = ownEntries(gone, splice.insert);
    differingKeys(lost, come, keys);
    removed.push(...lost);
    added.push(...come);
  }
  const oldOnly = mergeIndexes(removed);
  const nowOnly = mergeIndexes(added);
  const counts = countKeys(old, now, oldOnly, nowOnly, keys);
  const edits: [Stage, Op][] = [];
  for (const key of keys) {
    let was = valuesIn(oldOnly, key);
    let is = valuesIn(nowOnly, key);
    // In the rare case that unchanged blocks also contain the key, compare its values in the whole file.
    if ((counts.get(key) ?? 0) > is.length) [was, is] = [valuesOf(old, key), valuesOf(now, key)];
    if (was.length === is.length && was.every((value, index) => value === is[index])) continue;
    // The order of entries with the same key matters, and a single-entry command may change the wrong one.
    if (was.length > 1 || is.length > 1 || !isLineSafe(key)) return replace();
    const value = is[0];
    if (isTooLong(`${key} ${value ?? ""}`)) return reload();
    const stage = order.stageOf({ was: was[0], is: value });
    if (value === undefined) {
      edits.push([stage, { kind: "map_del", path: after.path, key }]);
    } else if (was.length === 0 && isPayloadSafe(value)) {
      edits.push([stage, { kind: "map_add", path: after.path, key, value }]);
    } else if (was.length === 1 && isLineSafe(value)) {
      edits.push([stage, { kind: "map_set", path: after.path, key, value }]);
    } else {
      return replace();
    }
  }
  if (edits.length > ENTRY_OPS && edits.length * 3 > entryCount(after)) return replace();
  for (const [stage, op] of edits) builder.add(stage, [op]);
}

/** Adds to `into` the keys whose values may differ between `gone` and `come`. */
function differingKeys(gone: readonly BlockIndex[], come: readonly BlockIndex[], into: Set<string>): void {
  const single = gone.length === 1 && come.length === 1 ? come[0] : undefined;
  for (const index of gone) {
    for (const [key, values] of index) {
      const others = single?.get(key);
      if (others === undefined || others.length !== values.length || values.some((value, i) => value !== others[i])) {
        into.add(key);
      }
    }
  }
  for (const index of come) {
    for (const key of index.keys()) if (!into.has(key) && !gone.some((each) => each.has(key))) into.add(key);
  }
}

/**
 * Whether single-entry operations suffice for a map whose entry order matters: remaining entries must keep their order,
 * and new ones must be at the end of the file, where the runtime API appends them.
 */
function keepsOrder(
  gone: PlanFile["blocks"],
  inserted: PlanFile["blocks"],
  atEnd: boolean,
  old: PlanFile["blocks"],
): boolean {
  const before = entryKeys(gone);
  const after = entryKeys(inserted);
  const was = new Set(before);
  const is = new Set(after);
  if (was.size !== before.length || is.size !== after.length) return before.join("\n") === after.join("\n");
  const kept = after.filter((key) => was.has(key));
  const fresh = after.slice(kept.length);
  if (kept.some((key, i) => key !== after[i])) return false;
  if (before.filter((key) => is.has(key)).some((key, i) => key !== kept[i])) return false;
  return fresh.length === 0 || (atEnd && fresh.every((key) => valuesOf(old, key).length === 0));
}

function entryKeys(blocks: PlanFile["blocks"]): string[] {
  return blocks.flatMap((block) => parseMapText(textOf(block)).map((entry) => entry.key));
}

function entryCount(file: PlanFile): number {
  let count = 0;
  for (const block of file.blocks) count += blockIndex(block).size;
  return count;
}
