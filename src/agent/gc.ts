/**
 * Keeps the agent's memory small, if `--expose-gc` is set (see bin/node-flags.mjs). When the agent is idle after
 * writing files, it runs a minor collection (from 0.3 ms). If the process has grown, it also runs a full collection
 * that releases V8's spare pages (up to 65 ms). Otherwise V8 would keep 30 MiB for 12 MiB of live objects.
 */

/** Growth of resident memory, in bytes, that triggers a full collection. */
const GROWTH = 6 * 1024 * 1024;
/** Minimum time between full collections. */
const REST_MS = 10_000;

export interface MemoryDeps {
  /** V8's `gc` function; undefined without `--expose-gc`. */
  readonly collect: ((options: NodeJS.GCOptions) => void) | undefined;
  /** Resident memory of the process, bytes. */
  readonly resident: () => number;
  /** Monotonic clock in milliseconds. */
  readonly monotonic: () => number;
}

export class Memory {
  readonly #deps: MemoryDeps;
  /** Resident memory after the last full collection. */
  #least = 0;
  #collectedAt = Number.NEGATIVE_INFINITY;

  constructor(deps: MemoryDeps) {
    this.#deps = deps;
  }

  collectIfNeeded(): void {
    const { collect, resident, monotonic } = this.#deps;
    if (collect === undefined) return;
    collect({ type: "minor" });
    if (monotonic() - this.#collectedAt < REST_MS || resident() < this.#least + GROWTH) return;
    this.#collectedAt = monotonic();
    // Only a last-resort collection returns pages to the operating system.
    collect({ type: "major", execution: "sync", flavor: "last-resort" });
    this.#least = resident();
  }
}
