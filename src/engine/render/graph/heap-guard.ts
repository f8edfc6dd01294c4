/** Stops a render that fills the heap, before V8 would abort the process. */
import { OutOfMemoryError } from "../../../common/errors.ts";
import { HEAP_LIMIT_BYTES, usedHeapBytes, watchCollections } from "../../../common/heap-size.ts";

const MAX_LIVE_SHARE = 0.9;
/** A render that has added less goes on, so that endpoints and small changes still flow while memory is low. */
const MIN_ADDED_SHARE = 0.05;

/** The heap's size after its last collection. Garbage alone can fill it to nine tenths. */
let liveBytes = 0;
let isWatching = false;

function watchLiveBytes(): void {
  isWatching = true;
  watchCollections(() => {
    liveBytes = usedHeapBytes();
  });
}

export class HeapGuard {
  #leastUsedBytes = Infinity;

  /** Call it between the slices of one render. @throws OutOfMemoryError */
  check(): void {
    const used = usedHeapBytes();
    // Watching costs a little for each collection, so most processes never start it.
    if (!isWatching && used > HEAP_LIMIT_BYTES / 2) watchLiveBytes();
    this.#leastUsedBytes = Math.min(this.#leastUsedBytes, used);
    const isFull = Math.min(used, liveBytes) > HEAP_LIMIT_BYTES * MAX_LIVE_SHARE;
    if (isFull && used - this.#leastUsedBytes > HEAP_LIMIT_BYTES * MIN_ADDED_SHARE) {
      throw new OutOfMemoryError(HEAP_LIMIT_BYTES);
    }
  }
}
