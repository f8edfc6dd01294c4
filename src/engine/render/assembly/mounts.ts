/**
 * A mount is text that is inserted into a file after the file's template has run. It is either the output of an
 * incremental snippet for all its objects, or a fragment: the joined strings that snippets published in one cell (a
 * named key-value table).
 */
import type { EntryChange } from "../../stores/index.ts";
import type { Slices } from "../graph/time-slicer.ts";
import type { Publication } from "../state/nodes.ts";
import type { Publications } from "../state/publications.ts";
import { updateInSlices } from "./batch-update.ts";
import type { FragmentSlot, MountSlot } from "./segments.ts";
import { emptyMount, type MountBlocks, mountBlocks, type MountTree } from "./snippet-output.ts";

interface Mount {
  readonly tree: MountTree;
  /** The text of `tree`, cut into hashed blocks. If `stale` is set, it is the text of an earlier tree. */
  readonly blocks?: MountBlocks | undefined;
  readonly stale: boolean;
}

const EMPTY: Mount = { tree: emptyMount(), stale: true };

/**
 * A value that is not a string can be skipped here, because it already fails the root template that prints the
 * fragment.
 */
function fragmentEntry({ value }: Publication, separator: string): string {
  return (typeof value === "string" ? value : "") + separator;
}

export class Mounts {
  /** By snippet name or fragment key. */
  readonly #mounts: Map<string, Mount>;
  /** The fragments that templates print, by key. Text is built only for these. */
  #fragments: ReadonlyMap<string, FragmentSlot>;

  constructor(from?: Mounts) {
    this.#mounts = new Map(from && from.#mounts);
    this.#fragments = from === undefined ? new Map() : from.#fragments;
  }

  async update(name: string, texts: ReadonlyMap<string, string | undefined>, slices: Slices): Promise<void> {
    const mount = this.#mounts.get(name) ?? EMPTY;
    const tree = await updateInSlices(mount.tree, texts, slices);
    if (tree !== mount.tree) this.#mounts.set(name, { tree, blocks: mount.blocks, stale: true });
  }

  /** Updates the fragments in use from the changed published values, which are grouped by cell. */
  async updateFragments(
    changes: ReadonlyMap<string, readonly EntryChange<Publication>[]>,
    slices: Slices,
  ): Promise<void> {
    for (const { key, cell, separator } of this.#fragments.values()) {
      const own = changes.get(cell);
      if (own === undefined) continue;
      // Remove all old entries first: a published key can change twice in one render, and another key can take its
      // position (`order`).
      const texts = new Map<string, string | undefined>();
      for (const { before } of own) if (before !== undefined) texts.set(before.order, undefined);
      for (const winner of new Map(own.map((change) => [change.key, change.after])).values()) {
        if (winner !== undefined) texts.set(winner.order, fragmentEntry(winner, separator));
      }
      await this.update(key, texts, slices);
    }
  }

  /** Builds the fragments that are new and drops those that are no longer listed. */
  async useFragments(slots: readonly FragmentSlot[], publications: Publications, slices: Slices): Promise<void> {
    const used = new Map(slots.map((slot) => [slot.key, slot]));
    for (const key of this.#fragments.keys()) if (!used.has(key)) this.#mounts.delete(key);
    for (const { key, cell, separator } of used.values()) {
      if (this.#fragments.has(key)) continue;
      const texts = new Map(
        publications.byRank(cell).map((winner) => [winner.order, fragmentEntry(winner, separator)]),
      );
      await this.update(key, texts, slices);
    }
    this.#fragments = used;
  }

  /** Returns the same tree object as long as the text is unchanged. */
  tree(slot: MountSlot | FragmentSlot): MountTree {
    return (this.#mounts.get(nameOf(slot)) ?? EMPTY).tree;
  }

  /** The text as it appears in the file, without the trailing separator. */
  finalTree(slot: MountSlot | FragmentSlot): MountTree {
    return withoutLastSeparator(this.tree(slot), slot.kind === "mount" ? "" : slot.separator);
  }

  text(slot: FragmentSlot): string {
    return [...this.finalTree(slot).values()].join("");
  }

  async blocks(slot: MountSlot | FragmentSlot, slices: Slices): Promise<MountBlocks> {
    const { tree, blocks: known, stale } = this.#mounts.get(nameOf(slot)) ?? EMPTY;
    if (!stale) return known!;
    const blocks = await mountBlocks(this.finalTree(slot), known, slices);
    this.#mounts.set(nameOf(slot), { tree, blocks, stale: false });
    return blocks;
  }
}

const nameOf = (slot: MountSlot | FragmentSlot): string => (slot.kind === "mount" ? slot.snippet : slot.key);

function withoutLastSeparator(tree: MountTree, separator: string): MountTree {
  const last = tree.chunks.at(-1);
  if (separator === "" || last === undefined) return tree;
  return tree.update(new Map([[last.keys.at(-1)!, last.values.at(-1)!.slice(0, -separator.length)]]));
}
