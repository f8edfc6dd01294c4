/** Runs `haproxy -c` with bounded parallelism, once per distinct set of files. */
import { hash } from "node:crypto";
import { type Checker, type CheckVerdict, createChecker, createSpawner } from "../haproxy/index.ts";
import type { PlanFile } from "../plan/types.ts";

const CHECK_TIMEOUT_MS = 60_000;

export class CheckPool {
  readonly #spawner = createSpawner();
  readonly #slots: readonly { readonly checker: Checker; pending: number }[];
  readonly #verdicts = new Map<string, Promise<CheckVerdict>>();
  readonly #signal: AbortSignal;

  constructor(binary: string, size: number, signal: AbortSignal) {
    const options = { binary, spawner: this.#spawner, nice: 0, limitMs: CHECK_TIMEOUT_MS };
    this.#slots = Array.from({ length: size }, () => ({ checker: createChecker(options), pending: 0 }));
    this.#signal = signal;
  }

  /** The number of distinct checks so far. */
  get count(): number {
    return this.#verdicts.size;
  }

  check(files: readonly PlanFile[]): Promise<CheckVerdict> {
    const key = hash("sha256", files.map(({ path, digest }) => `${path} ${digest}`).join("\n"));
    if (!this.#verdicts.has(key)) {
      const slot = this.#slots.reduce((best, each) => (each.pending < best.pending ? each : best));
      slot.pending++;
      this.#verdicts.set(
        key,
        slot.checker.check(files, this.#signal).finally(() => slot.pending--),
      );
    }
    return this.#verdicts.get(key)!;
  }

  async close(): Promise<void> {
    await Promise.all(this.#slots.map(({ checker }) => checker.close()));
    await this.#spawner.close();
  }
}
