/**
 * Stores the controller's plans, its records of the deployed renders, as opaque blobs. A new leader reads them to learn
 * what the pod runs. A blob is either a snapshot of a whole plan, or a delta from another stored plan.
 *
 * Each blob is a numbered file. Its first line has the plan's ID and, for a delta, a tab and the ID of its base.
 */
import { linkSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { LIMITS } from "../api.ts";
import { discard } from "./symlinks.ts";
import type { Tree } from "./file-tree.ts";

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

interface StoredBlob {
  readonly planId: string;
  /** Undefined for a snapshot. */
  readonly baseId: string | undefined;
  readonly path: string;
}

/** `wx` follows no links. */
const NEW_FILE = { mode: 0o600, flag: "wx" } as const;

export class PlanStore {
  readonly #tree: Tree;
  readonly #plansInUse: () => readonly string[];
  /** By plan ID. Every delta's base is here too. */
  readonly #blobs = new Map<string, StoredBlob>();
  #publishedId: string | undefined;
  /** The plan of the newest apply, which may still be in progress. */
  #incomingId = "";
  #bytesSinceSnapshot = 0;
  #counter = 0;

  /** Each snapshot deletes the blobs that none of `plansInUse` needs. */
  constructor(tree: Tree, plansInUse: () => readonly string[]) {
    this.#tree = tree;
    this.#plansInUse = plansInUse;
  }

  async load(): Promise<void> {
    const { plansDir, planPath } = this.#tree;
    const names = await readdir(plansDir).catch(() => []);
    for (const name of names.toSorted((a, b) => Number(a) - Number(b))) {
      this.#counter = Math.max(this.#counter, Number(name) || 0);
      const blob = await readHeader(join(plansDir, name));
      if (blob !== undefined) this.#index(blob);
    }
    this.#keepOnly([...this.#blobs.keys()]);
    this.#publishedId = (await readHeader(planPath))?.planId;
  }

  /** Whether this plan can be read, from a snapshot and any deltas. */
  describes(planId: string): boolean {
    return this.#blobs.has(planId);
  }

  /** Whether `planId` is stored as deltas that lead through `earlierId`. */
  derivesFrom(planId: string, earlierId: string): boolean {
    return this.#chainOf(planId).some(({ baseId }) => baseId === earlierId);
  }

  /** A snapshot and the deltas that lead from it to this plan. Empty if the plan is unknown. */
  readChain(planId: string): Buffer[] {
    try {
      // Synchronous, so that no snapshot deletes a part of the chain meanwhile.
      return this.#chainOf(planId).map(({ path }) => withoutHeader(readFileSync(path)));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
      throw error;
    }
  }

  /**
   * Stores the blob of an apply. A delta is dropped if its base is unknown, or if deltas take too much space. The
   * controller then sends a snapshot.
   */
  add(planId: string, baseId: string | undefined, bytes: Uint8Array): void {
    this.#incomingId = planId;
    if (baseId !== undefined) {
      if (this.describes(planId) || !this.describes(baseId)) return;
      if (this.#bytesSinceSnapshot > LIMITS.planBlobBytes) return;
      this.#bytesSinceSnapshot += Math.max(LIMITS.minDeltaBytes, bytes.length);
    }
    const staged = this.#tree.stagingPath();
    const header = baseId === undefined ? `${planId}\n` : `${planId}\t${baseId}\n`;
    try {
      writeFileSync(staged, Buffer.concat([Buffer.from(header), bytes]), NEW_FILE);
      this.#commit(staged, planId, baseId);
    } catch (error) {
      discard(staged);
      throw error;
    }
  }

  /**
   * Streams a snapshot to disk and publishes it. Nothing changes if `isWanted` is false after the upload (returns
   * false), or if reading or writing fails (throws).
   */
  async store(planId: string, blob: Pieces, isWanted: () => boolean): Promise<boolean> {
    // A new staging file keeps concurrent uploads apart and is cleaned up after a crash.
    const staged = this.#tree.stagingPath();
    await rm(staged, { force: true });
    try {
      await writeFile(staged, headed(planId, blob), NEW_FILE);
      if (!isWanted()) return false;
      this.#commit(staged, planId, undefined);
      this.publish(planId);
      return true;
    } finally {
      discard(staged);
    }
  }

  /** Makes this plan's snapshot, if it has one, the state's `applied_plan`. `haptic diff` reads that. */
  publish(planId: string): void {
    const blob = this.#blobs.get(planId);
    if (blob === undefined || blob.baseId !== undefined) return;
    const staged = this.#tree.stagingPath();
    discard(staged);
    try {
      linkSync(blob.path, staged);
      renameSync(staged, this.#tree.planPath);
      this.#publishedId = planId;
    } finally {
      discard(staged);
    }
  }

  isPublished(planId: string): boolean {
    return planId !== "" && this.#publishedId === planId;
  }

  async readPublished(planId: string): Promise<Buffer | undefined> {
    if (!this.isPublished(planId)) return undefined;
    const bytes = await readFile(this.#tree.planPath).catch(() => undefined);
    return bytes !== undefined && headerOf(bytes) === planId ? withoutHeader(bytes) : undefined;
  }

  #commit(staged: string, planId: string, baseId: string | undefined): void {
    if (baseId === undefined) mkdirSync(this.#tree.plansDir, { recursive: true, mode: 0o700 });
    this.#counter += 1;
    const path = join(this.#tree.plansDir, String(this.#counter));
    renameSync(staged, path);
    this.#index({ planId, baseId, path });
    if (baseId !== undefined) return;
    this.#bytesSinceSnapshot = 0;
    this.#keepOnly([planId, this.#incomingId, ...this.#plansInUse()]);
  }

  #index(blob: StoredBlob): void {
    const replaced = this.#blobs.get(blob.planId);
    this.#blobs.set(blob.planId, blob);
    if (replaced !== undefined) discard(replaced.path);
  }

  #keepOnly(planIds: readonly string[]): void {
    const needed = new Set<string>();
    for (const planId of planIds.toReversed()) {
      if (!needed.has(planId)) for (const blob of this.#chainOf(planId)) needed.add(blob.planId);
    }
    for (const { planId, path } of this.#blobs.values()) {
      if (needed.has(planId)) continue;
      this.#blobs.delete(planId);
      discard(path);
    }
  }

  /** The snapshot comes first. Files left by an interrupted cleanup may lack their base, or form a cycle. */
  #chainOf(planId: string): StoredBlob[] {
    const chain: StoredBlob[] = [];
    let blob = this.#blobs.get(planId);
    while (blob !== undefined && chain.length < this.#blobs.size) {
      chain.push(blob);
      if (blob.baseId === undefined) return chain.toReversed();
      blob = this.#blobs.get(blob.baseId);
    }
    return [];
  }
}

const headerOf = (bytes: Buffer): string => bytes.toString("utf8", 0, Math.max(0, bytes.indexOf(0x0a)));
const withoutHeader = (bytes: Buffer): Buffer => bytes.subarray(bytes.indexOf(0x0a) + 1);

async function readHeader(path: string): Promise<StoredBlob | undefined> {
  const [planId = "", baseId] = (await readFile(path).then(headerOf, () => "")).split("\t");
  return planId === "" ? undefined : { planId, baseId, path };
}

async function* headed(planId: string, blob: Pieces): AsyncIterable<Uint8Array> {
  yield Buffer.from(`${planId}\n`);
  yield* blob;
}
