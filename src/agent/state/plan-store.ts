/**
 * Stores the controller's plan, its record of the deployed render, as an opaque blob. A new leader reads it to learn
 * what the pod runs.
 */
import { renameSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { discard } from "./symlinks.ts";
import type { Tree } from "./file-tree.ts";

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** The file holds the plan's id, a line feed, and the blob. */
export class PlanStore {
  readonly #tree: Tree;
  #planId: string | undefined;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  async load(): Promise<void> {
    const bytes = await readFile(this.#tree.planPath).catch(() => undefined);
    const end = bytes?.indexOf(0x0a) ?? -1;
    this.#planId = bytes === undefined || end < 0 ? undefined : bytes.toString("utf8", 0, end);
  }

  /** Whether a blob of this plan is stored. */
  holds(planId: string): boolean {
    return planId !== "" && this.#planId === planId;
  }

  /**
   * Streams a blob to disk. The previous blob stays if `isWanted` is false after the upload (returns false), or if
   * reading or writing fails (throws).
   */
  async store(planId: string, blob: Pieces, isWanted: () => boolean = () => true): Promise<boolean> {
    // A new staging file keeps concurrent uploads apart and is cleaned up after a crash. `wx` follows no links.
    const next = this.#tree.stagingPath();
    await rm(next, { force: true });
    try {
      await writeFile(next, headed(planId, blob), { mode: 0o600, flag: "wx" });
      if (!isWanted()) return false;
      renameSync(next, this.#tree.planPath);
      this.#planId = planId;
      return true;
    } finally {
      discard(next);
    }
  }

  async read(planId: string): Promise<Buffer | undefined> {
    if (!this.holds(planId)) return undefined;
    const bytes = await readFile(this.#tree.planPath).catch(() => undefined);
    const end = bytes?.indexOf(0x0a) ?? -1;
    return bytes === undefined || bytes.toString("utf8", 0, end) !== planId ? undefined : bytes.subarray(end + 1);
  }
}

async function* headed(planId: string, blob: Pieces): AsyncIterable<Uint8Array> {
  yield Buffer.from(`${planId}\n`);
  yield* blob;
}
