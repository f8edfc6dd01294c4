/** Applies large tree updates in batches, so that they do not block the event loop. */
import type { ChunkedTree } from "../../plan/index.ts";
import type { Slices } from "../graph/time-slicer.ts";

const BATCH = 256;

/**
 * Like `tree.update(changes)`. Batching does not affect the result, because a tree's shape depends only on its content.
 */
export async function updateInSlices<V>(
  tree: ChunkedTree<V>,
  changes: ReadonlyMap<string, V | undefined>,
  slices: Slices,
): Promise<ChunkedTree<V>> {
  if (changes.size <= BATCH * 2) return tree.update(changes);
  // Sort the keys, so that each batch touches only adjacent chunks.
  const keys = [...changes.keys()].sort();
  let result = tree;
  for (let i = 0; i < keys.length; i += BATCH) {
    const piece = new Map<string, V | undefined>();
    for (const key of keys.slice(i, i + BATCH)) piece.set(key, changes.get(key));
    result = result.update(piece);
    if (slices.due()) await slices.turn();
  }
  return result;
}
