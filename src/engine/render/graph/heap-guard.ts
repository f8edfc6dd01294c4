/** Stops a render that fills the heap, before V8 would abort the process. */
import { OutOfMemoryError } from "../../../common/errors.ts";
import { HEAP_LIMIT_BYTES, usedHeapBytes } from "../../../common/heap-size.ts";

const MAX_USED_SHARE = 0.9;
/** A render that has added less goes on, so that endpoints and small changes still flow while memory is low. */
const MIN_ADDED_SHARE = 0.05;

export class HeapGuard {
  #leastUsedBytes = Infinity;

  /** Call it between the slices of one render. @throws OutOfMemoryError */
  check(): void {
    const used = usedHeapBytes();
    this.#leastUsedBytes = Math.min(this.#leastUsedBytes, used);
    if (used > HEAP_LIMIT_BYTES * MAX_USED_SHARE && used - this.#leastUsedBytes > HEAP_LIMIT_BYTES * MIN_ADDED_SHARE) {
      throw new OutOfMemoryError(HEAP_LIMIT_BYTES);
    }
  }
}
