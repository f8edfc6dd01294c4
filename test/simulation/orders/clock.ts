/** Simulated time, which passes only while nothing else can run. */
import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";
import { excludePauses } from "../../../src/adapters/kube/clock.ts";

// The thread pool would finish these in any order.
for (const name of ["gzip", "gunzip"] as const) {
  const value = (input, ...rest) => {
    const done = rest.pop();
    process.nextTick(done, null, zlib[`${name}Sync`](input, ...rest));
  };
  Object.defineProperty(zlib, name, { value });
}
syncBuiltinESMExports();

const isRunnable = (resource: string): boolean => resource === "Immediate" || resource.startsWith("FSReq");

async function untilIdle(): Promise<void> {
  // The list has the callback that is running.
  do await new Promise((resolve) => setImmediate(resolve));
  while (process.getActiveResourcesInfo().filter(isRunnable).length > 1);
}

/** A whole hour at which the certificates that a test issues now are valid. */
const START = new Date().setUTCMinutes(60, 0, 0);

interface Timer {
  readonly due: number;
  readonly callback: () => void;
}

export class Clock {
  #now = 0;
  /** The next to fire is last. */
  readonly #timers: Timer[] = [];

  readonly forResponses = excludePauses(this);
  readonly now = (): number => this.#now;
  readonly wallClock = (): number => START + this.#now;

  readonly setTimeout = (callback: () => void, ms: number): Timer => {
    const timer = { due: this.#now + Math.max(0, Math.ceil(ms)), callback };
    this.#timers.splice(this.#timers.findLastIndex(({ due }) => due > timer.due) + 1, 0, timer);
    return timer;
  };

  readonly clearTimeout = (timer: Timer): void => {
    const index = this.#timers.indexOf(timer);
    if (index !== -1) this.#timers.splice(index, 1);
  };

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = (): void => {
        this.clearTimeout(timer);
        reject(signal!.reason);
      };
      const timer = this.setTimeout(() => resolve(signal?.removeEventListener("abort", abort)), ms);
      signal?.addEventListener("abort", abort, { once: true });
    });
  }

  async advance(ms: number): Promise<void> {
    const end = this.#now + ms;
    await untilIdle();
    while ((this.#timers.at(-1)?.due ?? Infinity) <= end) {
      const timer = this.#timers.pop()!;
      this.#now = timer.due;
      timer.callback();
      await untilIdle();
    }
    this.#now = end;
  }
}
