/** The entries of one map file across its versions. An update parses only the blocks that are new. */
import type { PlanFile } from "../../engine/plan/types.ts";
import { indexMap } from "../../common/map-file.ts";

type Entries = ReadonlyMap<string, string>;

const MAX_REPLACED_VALUES = 8;

export class ParsedMap {
  /** Undefined while the map does not exist. */
  file: PlanFile | undefined;
  readonly entries = new Map<string, string>();
  /** The last values that each key had before its current one. */
  readonly replaced = new Map<string, readonly string[]>();
  /** The keys whose values the last update changed, and the digest of the file before it. */
  lastChange: { readonly from: string | undefined; readonly keys: readonly string[] } | undefined;
  /** By digest, in the order of the file. */
  #blocks: ReadonlyMap<string, Entries> = new Map();

  update(file: PlanFile | undefined): void {
    if (file?.digest === this.file?.digest) return;
    const before = this.#blocks;
    const blocks = new Map(
      file?.blocks.map(({ digest, bytes }) => [digest, before.get(digest) ?? indexMap(Buffer.from(bytes).toString())]),
    );
    const keys: string[] = [];
    const pending = findTouchedKeys(before, blocks);
    for (const entries of blocks.values()) {
      for (const key of pending.intersection(entries)) {
        pending.delete(key);
        if (this.#set(key, entries.get(key)!)) keys.push(key);
      }
    }
    for (const key of pending) {
      this.entries.delete(key);
      this.replaced.delete(key);
      keys.push(key);
    }
    this.lastChange = { from: this.file?.digest, keys };
    this.file = file;
    this.#blocks = blocks;
  }

  /** Returns whether the value is new. */
  #set(key: string, value: string): boolean {
    const old = this.entries.get(key);
    if (old === value) return false;
    if (old !== undefined) this.replaced.set(key, [...(this.replaced.get(key) ?? []), old].slice(-MAX_REPLACED_VALUES));
    this.entries.set(key, value);
    return true;
  }
}

/** The keys of the blocks that came, went or moved. A move matters because the first line with a key wins. */
function findTouchedKeys(before: ReadonlyMap<string, Entries>, after: ReadonlyMap<string, Entries>): Set<string> {
  const oldOrder = [...before.keys()].filter((digest) => after.has(digest));
  const newOrder = [...after.keys()].filter((digest) => before.has(digest));
  const unmoved = new Set(oldOrder.filter((digest, i) => newOrder[i] === digest));
  return new Set(
    [...before, ...after].flatMap(([digest, entries]) => (unmoved.has(digest) ? [] : [...entries.keys()])),
  );
}
