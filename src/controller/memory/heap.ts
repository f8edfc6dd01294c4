/** The JavaScript heap of this process. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { getHeapStatistics } from "node:v8";
import { HEAP_LIMIT_BYTES, usedHeapBytes, watchCollections } from "../../common/heap-size.ts";

export interface Heap {
  readonly limitBytes: number;
  /** Calls `listener` after each collection of the whole heap, until the returned function is called. */
  watchCollections(listener: () => void): () => void;
  /** The size of all objects, including garbage. */
  usedBytes(): number;
  /** The size of the heap's pages in memory, and of its objects' buffers. */
  residentBytes(): number;
  /** The CPU time that the heap's thread has used. */
  threadCpuMs(): number;
  /** How long the thread has waited for a free core. 0 if the system does not report that. */
  threadWaitMs(): number;
  /** The container's CPU limit in cores, or Infinity. */
  cpuLimit(): number;
  /** Stops the thread to compact the heap and release its empty pages. */
  shrink(): void;
}

function readThreadWaitMs(): number {
  try {
    const [, waitNs] = readFileSync("/proc/thread-self/schedstat", "latin1").split(" ");
    return Number(waitNs) / 1e6;
  } catch {
    return 0;
  }
}

/** The files with the CPU quota and its period, in cgroup v2 and v1. */
const CPU_QUOTA_FILES = [["cpu.max"], ["cpu/cpu.cfs_quota_us", "cpu/cpu.cfs_period_us"]];

/** `os.availableParallelism` would not do, because it is never below 1. */
export function readCpuLimit(cgroup = "/sys/fs/cgroup"): number {
  for (const files of CPU_QUOTA_FILES) {
    try {
      const words = files.flatMap((file) => readFileSync(join(cgroup, file), "latin1").split(" "));
      const cores = Number(words[0]) / Number(words[1]);
      // Without a limit, the quota is "max" or -1.
      return cores > 0 ? cores : Infinity;
    } catch {
      // The system has the other version, or none.
    }
  }
  return Infinity;
}

/** Undefined without `--expose-gc`, which bin/node-flags.mjs sets. */
export function findProcessHeap(): Heap | undefined {
  const { gc } = globalThis;
  if (gc === undefined) return undefined;
  return {
    limitBytes: HEAP_LIMIT_BYTES,
    watchCollections,
    usedBytes: usedHeapBytes,
    residentBytes() {
      const statistics = getHeapStatistics();
      return statistics.total_physical_size + statistics.external_memory;
    },
    threadCpuMs() {
      const { user, system } = process.threadCpuUsage();
      return (user + system) / 1_000;
    },
    threadWaitMs: readThreadWaitMs,
    cpuLimit: readCpuLimit,
    // An ordinary collection keeps the pages for later use.
    shrink: () => gc({ type: "major", execution: "sync", flavor: "last-resort" }),
  };
}
