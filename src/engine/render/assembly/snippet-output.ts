/**
 * The output of one incremental snippet, sorted by the namespace and name of each instance. It is stored in a chunked
 * tree whose chunks become the file's blocks, so that a changed instance rebuilds only one chunk.
 *
 * An incremental snippet is a template that runs once per watched object; each such run is cached as an instance. A
 * block is a hashed piece of a file, about 16 KiB long.
 */
import { bytesOfText } from "../../templating/index.ts";
import { ChunkedTree, commonEnds, cutBytes } from "../../plan/index.ts";
import type { Block, TreeChunk } from "../../plan/types.ts";
import { endsLine } from "./line-blocks.ts";
import type { Slices } from "../graph/time-slicer.ts";

/** Text by instance key. The tree's digest is never used, so each text serves as its own digest. */
export type MountTree = ChunkedTree<string>;

export function emptyMount(): MountTree {
  return ChunkedTree.empty<string>((text) => text);
}

/** A tree's text as one list of blocks. */
export interface MountBlocks {
  readonly tree: MountTree;
  readonly blocks: readonly Block[];
  /** The index of each chunk's first block, followed by the total number of blocks. */
  readonly starts: readonly number[];
  /** Whether every block ends with a newline. */
  readonly whole: boolean;
}

/** Builds a tree's blocks. `before` is the previous result; the blocks of its unchanged chunks are reused. */
export async function mountBlocks(
  tree: MountTree,
  before: MountBlocks | undefined,
  slices: Slices,
): Promise<MountBlocks> {
  const [head, tail] = before === undefined ? [0, 0] : commonEnds(before.tree.chunks, tree.chunks);
  const starts = before?.starts.slice(0, head) ?? [];
  let blocks = before?.blocks.slice(0, before.starts[head]) ?? [];
  let whole = before?.whole !== false;
  const known = before && blocksByChunk(before, head, tail);
  for (const chunk of tree.chunks.slice(head, tree.chunks.length - tail)) {
    starts.push(blocks.length);
    for (const block of known?.get(chunk) ?? chunkBlocks(chunk)) {
      blocks.push(block);
      whole &&= endsLine(block);
    }
    if (slices.due()) await slices.turn();
  }
  if (before !== undefined && tail > 0) {
    const from = before.starts[before.tree.chunks.length - tail] as number;
    const moved = blocks.length - from;
    for (let i = before.tree.chunks.length - tail; i < before.tree.chunks.length; i++) {
      starts.push((before.starts[i] as number) + moved);
    }
    blocks = blocks.concat(before.blocks.slice(from));
  }
  starts.push(blocks.length);
  // Check again if an earlier block lacked its newline, because that block may have been replaced.
  return { tree, blocks, starts, whole: before?.whole === false ? blocks.every(endsLine) : whole };
}

/** The blocks of the chunks between the first and the last change. Most of these chunks are unchanged too. */
function blocksByChunk(
  { tree, blocks, starts }: MountBlocks,
  head: number,
  tail: number,
): Map<TreeChunk<string>, readonly Block[]> {
  const between = tree.chunks.slice(head, tree.chunks.length - tail);
  return new Map(between.map((chunk, i) => [chunk, blocks.slice(starts[head + i], starts[head + i + 1])]));
}

/** The blocks of a chunk: one, unless its text is long. */
function chunkBlocks(chunk: TreeChunk<string>): readonly Block[] {
  let text = "";
  for (const value of chunk.values) text += value;
  return cutBytes(bytesOfText(text));
}
