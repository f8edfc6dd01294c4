/**
 * Narrows two versions of a crt-list to the entries that a change can affect, so that a diff does not parse the whole
 * list.
 */
import { splices } from "../tree/chunks.ts";
import { type CrtListEntry, parseCrtList, selectingNames } from "./crt-list.ts";
import { textOf } from "./maps.ts";
import type { Block } from "../types.ts";

/** Key of an entry that can match any server name, as far as its line tells. */
const ANY_NAME = "*";

interface ParsedBlock {
  readonly entries: readonly CrtListEntry[];
  /** Positions in `entries` by certificate path and by SNI filter. */
  readonly positions: ReadonlyMap<string, readonly number[]>;
}

const parsed = new WeakMap<Block, ParsedBlock>();

function keysOf(entry: CrtListEntry): string[] {
  const names = selectingNames(entry);
  return [entry.cert, ...(names.length === 0 ? [ANY_NAME] : names)];
}

function parseBlock(block: Block): ParsedBlock | undefined {
  const known = parsed.get(block);
  if (known !== undefined) return known;
  const entries = block.bytes.length === block.size ? parseCrtList(textOf(block)) : undefined;
  if (entries === undefined) return undefined;
  const positions = new Map<string, number[]>();
  for (const [position, entry] of entries.entries()) {
    for (const key of keysOf(entry)) {
      const list = positions.get(key);
      if (list === undefined) positions.set(key, [position]);
      else list.push(position);
    }
  }
  parsed.set(block, { entries, positions });
  return { entries, positions };
}

const entriesOf = (blocks: readonly Block[]): CrtListEntry[] => blocks.flatMap((block) => parseBlock(block)!.entries);

/** The entries of both lists without their common beginning and end. */
function differing(old: readonly CrtListEntry[], now: readonly CrtListEntry[]): CrtListEntry[] {
  const shortest = Math.min(old.length, now.length);
  let head = 0;
  let tail = 0;
  while (head < shortest && old[head]!.line === now[head]!.line) head++;
  while (head + tail < shortest && old.at(-1 - tail)!.line === now.at(-1 - tail)!.line) tail++;
  return [...old.slice(head, old.length - tail), ...now.slice(head, now.length - tail)];
}

/**
 * Returns, for each version and in order: the first entry, the changed entries, and those that share a certificate or
 * name with a changed one. Undefined if a version cannot be parsed.
 */
export function affectedEntries(
  before: readonly Block[],
  after: readonly Block[],
): readonly [old: CrtListEntry[], now: CrtListEntry[]] | undefined {
  if ([...before, ...after].some((block) => parseBlock(block) === undefined)) return undefined;
  const keys = new Set(
    splices(before, after)
      .flatMap(({ index, remove, insert }) =>
        differing(entriesOf(before.slice(index, index + remove)), entriesOf(insert)),
      )
      .flatMap(keysOf),
  );
  if (keys.has(ANY_NAME)) return [entriesOf(before), entriesOf(after)];
  keys.add(ANY_NAME);
  for (const blocks of [before, after]) {
    const first = blocks.map((block) => parseBlock(block)!.entries[0]).find((entry) => entry !== undefined);
    if (first !== undefined) keys.add(first.cert);
  }
  const select = (block: Block): CrtListEntry[] => {
    const { entries, positions } = parseBlock(block)!;
    if (keys.isDisjointFrom(positions)) return [];
    const shared = keys.intersection(positions);
    const selected = new Set(shared.values().flatMap((key) => positions.get(key)!));
    return [...selected].sort((a, b) => a - b).map((position) => entries[position]!);
  };
  return [before.flatMap(select), after.flatMap(select)];
}
