/**
 * Rate limit for reloads. Each reload leaves an old worker until its last connection ends (or `hard-stop-after`), so
 * frequent reloads with long connections would fill the pod with workers. The interval between reloads therefore grows
 * with the number of old workers.
 */
import { readFile } from "node:fs/promises";
import { masterProcesses } from "../../adapters/haproxy/index.ts";

export interface ReloadLimits {
  /** The interval between reloads without old workers. 0 disables the rate limit. */
  readonly leastMs: number;
  /** The upper bound of the interval. */
  readonly mostMs: number;
  /** Memory budget for all old workers. If one more would exceed it, the interval is `mostMs`. */
  readonly memoryBytes: number;
}

export const pacingDefaults: ReloadLimits = { leastMs: 5_000, mostMs: 600_000, memoryBytes: 512 * 1024 * 1024 };

export interface OldWorkers {
  readonly count: number;
  /** Their total private memory; undefined if their processes are not visible. */
  readonly bytes: number | undefined;
}

/** Using 1/PARTS of the memory budget counts as one old worker. */
const PARTS = 4;

/**
 * The minimum milliseconds between reloads, doubled for each old worker. If their memory is known, small workers count
 * less: the interval doubles per quarter of the budget in use. If one more worker of average size would exceed the
 * budget, the maximum applies.
 */
export function reloadInterval({ leastMs, mostMs, memoryBytes }: ReloadLimits, oldWorkers: OldWorkers): number {
  if (leastMs === 0) return 0;
  const maxIntervalMs = Math.max(leastMs, mostMs);
  if (oldWorkers.bytes === undefined) return Math.min(maxIntervalMs, leastMs * 2 ** oldWorkers.count);
  const averageWorkerBytes = oldWorkers.count === 0 ? 0 : oldWorkers.bytes / oldWorkers.count;
  if (oldWorkers.bytes + averageWorkerBytes > memoryBytes) return maxIntervalMs;
  return Math.min(maxIntervalMs, leastMs * 2 ** Math.min(oldWorkers.count, (PARTS * oldWorkers.bytes) / memoryBytes));
}

/**
 * Counts the old workers and their memory. `activePid` is the active worker's PID, which HAProxy lists as old after a
 * failed reload.
 * @throws MasterError if the master does not respond.
 */
export async function readOldWorkers(masterSocket: string, activePid: number | undefined): Promise<OldWorkers> {
  const processes = await masterProcesses(masterSocket, 2_000);
  const oldWorkers = processes.filter(({ type, pid }) => type === "old-worker" && pid !== activePid);
  const sizes = await Promise.all(oldWorkers.map(({ pid }) => readPrivateMemory(pid)));
  return {
    count: oldWorkers.length,
    bytes: sizes.includes(undefined) ? undefined : sizes.reduce<number>((sum, size) => sum + size!, 0),
  };
}

/** If HAProxy's container has its own PID namespace, `pid` may be an unrelated process here. */
async function readPrivateMemory(pid: number): Promise<number | undefined> {
  const status = await readFile(`/proc/${pid}/status`, "utf8").catch(() => "");
  return anonymousMemory(status);
}

/** A process's private memory in bytes, from the text of `/proc/PID/status`; undefined if it is not HAProxy. */
export function anonymousMemory(status: string): number | undefined {
  if (!/^Name:\s*haproxy/.test(status)) return undefined;
  const kib = /^RssAnon:\s*(\d+) kB$/m.exec(status)?.[1];
  return kib === undefined ? undefined : Number(kib) * 1024;
}

/** Tracks the start of the last reload and the current minimum interval. */
export class ReloadLimiter {
  #limits: ReloadLimits;
  readonly #monotonic: () => number;
  #lastReloadAt = Number.NEGATIVE_INFINITY;
  #intervalMs: number;

  constructor(limits: ReloadLimits, monotonic: () => number) {
    this.#limits = limits;
    this.#monotonic = monotonic;
    this.#intervalMs = limits.leastMs;
  }

  get intervalMs(): number {
    return this.#intervalMs;
  }

  /** Milliseconds until a reload may begin. */
  get restMs(): number {
    return Math.max(0, this.#lastReloadAt + this.#intervalMs - this.#monotonic());
  }

  get minIntervalMs(): number {
    return this.#limits.leastMs;
  }

  set minIntervalMs(leastMs: number) {
    if (leastMs === this.#limits.leastMs) return;
    this.#limits = { ...this.#limits, leastMs };
    this.#intervalMs = leastMs;
  }

  reloadBegins(): void {
    this.#lastReloadAt = this.#monotonic();
    this.#intervalMs = this.#limits.leastMs;
  }

  /** Recomputes the interval for these old workers, and returns `restMs`. */
  weigh(oldWorkers: OldWorkers): number {
    this.#intervalMs = reloadInterval(this.#limits, oldWorkers);
    return this.restMs;
  }
}
