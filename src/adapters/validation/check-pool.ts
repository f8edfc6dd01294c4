/** Runs `haproxy -c` with bounded parallelism, once per distinct set of files. */
import { hash } from "node:crypto";
import pLimit, { type LimitFunction } from "p-limit";
import { type Checker, type CheckVerdict, createChecker, createSpawner } from "../haproxy/index.ts";
import type { PlanFile } from "../../engine/plan/types.ts";

const CHECK_TIMEOUT_MS = 60_000;

export class CheckPool {
  readonly #spawner = createSpawner();
  readonly #idle: Checker[];
  readonly #limit: LimitFunction;
  readonly #verdicts = new Map<string, Promise<CheckVerdict>>();
  readonly #signal: AbortSignal;
  readonly #masksInput: boolean;

  constructor(binary: string, size: number, signal: AbortSignal, masksInput: boolean) {
    this.#masksInput = masksInput;
    const options = { binary, spawner: this.#spawner, limitMs: CHECK_TIMEOUT_MS };
    this.#idle = Array.from({ length: size }, () => createChecker(options));
    this.#limit = pLimit(size);
    this.#signal = signal;
  }

  /** The number of distinct checks so far. */
  get count(): number {
    return this.#verdicts.size;
  }

  check(files: readonly PlanFile[]): Promise<CheckVerdict> {
    const key = hash("sha256", files.map(({ path, digest }) => `${path} ${digest}`).join("\n"));
    const run = async (): Promise<CheckVerdict> => {
      const checker = this.#idle.pop()!;
      const verdict = await checker.check(files, this.#signal).finally(() => this.#idle.push(checker));
      return this.#masksInput ? verdict : { ...verdict, message: verdict.unmasked() };
    };
    if (!this.#verdicts.has(key)) this.#verdicts.set(key, this.#limit(run));
    return this.#verdicts.get(key)!;
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#verdicts.values());
    await Promise.all(this.#idle.map((checker) => checker.close()));
    await this.#spawner.close();
  }
}
