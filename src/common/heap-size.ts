/** The size of this process's JavaScript heap. */
import { constants, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";

/** bin/node-flags.mjs sets it. */
const SEMI_SPACE_MIB = Number(/--max-semi-space-size=(\d+)/.exec(process.execArgv.join(" "))?.[1] ?? 4);
/** V8's limit includes three semi-spaces, which hold no lasting objects. */
const YOUNG_GENERATION_BYTES = 3 * SEMI_SPACE_MIB * 2 ** 20;

/** V8 aborts the process when its live objects near this size. */
export const HEAP_LIMIT_BYTES: number = getHeapStatistics().heap_size_limit - YOUNG_GENERATION_BYTES;

/** Includes garbage. */
export const usedHeapBytes = (): number => getHeapStatistics().used_heap_size;

/** Calls `listener` after each collection of the whole heap, until the returned function is called. */
export function watchCollections(listener: () => void): () => void {
  const isMajor = ({ detail }: PerformanceEntry & { detail?: unknown }): boolean =>
    (detail as { kind: number }).kind === constants.NODE_PERFORMANCE_GC_MAJOR;
  const observer = new PerformanceObserver((entries) => {
    if (entries.getEntries().some(isMajor)) listener();
  });
  observer.observe({ type: "gc" });
  return () => observer.disconnect();
}
