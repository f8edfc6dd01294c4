/**
 * The agent's state: its in-memory model, the files on disk, the journal and the connection to the HAProxy worker. An
 * entry is the journal record of one accepted change, with its runtime API operations. A checkpoint writes the
 * journaled changes to disk as a complete set of HAProxy's files.
 *
 * Writes are ordered so that a crash at any point leaves either the old or the new file set. The state machines decide
 * when each step runs.
 */
import { join } from "node:path";
import { AgentTreeError, RuntimeError, RuntimeTokenError } from "../../common/errors.ts";
import {
  connectWorker,
  type RuntimeSession,
  masterProcesses,
  runOps,
  sameWorker,
  type OpOutcome,
  type WorkerInfo,
} from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { ApplyResult, WorkerRecord } from "../api.ts";
import { ensureSet } from "../lifecycle/bootstrap.ts";
import {
  emptyInventory,
  nameResolver,
  readInventory,
  recordOps,
  withCreations,
  type Inventory,
} from "../worker/inventory.ts";
import { RemovalSchedule } from "../worker/removal-queue.ts";
import { UnusedFiles } from "../worker/unused-files.ts";
import { weighCommands } from "../worker/weights.ts";
import { Journal, type EntryRecord, type JournalRecord } from "./journal.ts";
import { RejectionCache } from "../reload/rejection-cache.ts";
import { emptyModel, replay, applyEntry, applyRecord, type StoredFile, type Model } from "./model.ts";
import type { AgentNote, Note } from "../observe/events.ts";
import type { AgentPaths } from "../options.ts";
import { PRIVATE_DIR } from "../wire/validate-paths.ts";
import { changeFiles } from "./file-index.ts";
import { expire, hasExpired } from "./retired-files.ts";
import { Tree } from "./file-tree.ts";

export interface StateStoreOptions extends Pick<AgentPaths, "baseDir" | "config" | "masterSocket" | "workerSocket"> {
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** How long a removed server's streams may continue before they are closed. Default: until they end. */
  readonly removalGraceMs?: number;
  /** Receives events for logs and metrics. */
  readonly note?: Note;
  /** Wraps each batch of runtime operations, which `run` sends to the worker. */
  readonly aroundOperations?: <T>(session: RuntimeSession, ops: readonly Op[], run: () => Promise<T>) => Promise<T>;
}

export class StateStore {
  readonly options: StateStoreOptions;
  readonly tree: Tree;
  model: Model = emptyModel();
  session: RuntimeSession | undefined;
  inventory: Inventory = emptyInventory();
  lastApply: ApplyResult | undefined;
  /** The `input_versions` of the last change. It is not stored, because a leader can do without it. */
  inputVersions: string | undefined;
  readonly knownBad = new RejectionCache();
  /** Operations that the worker accepted, and whose effect has not been read back from it and verified yet. */
  operated: Op[] = [];
  readonly removals: RemovalSchedule;
  readonly unusedFiles = new UnusedFiles();
  /** Called when the current worker connection closes or its worker is stopping. */
  onWorkerLost: (() => void) | undefined;
  /** Maps a manifest path to the name under which the worker loaded the file. */
  nameOf: (path: string) => string = (path) => path;
  #journal: Journal | undefined;
  #checkpointing: Promise<void> | undefined;
  #last = 0;
  /** True once files and journal are loaded. A checkpoint before that would write an empty set. */
  #recovered = false;
  /** True if the last attempt to truncate the journal failed. */
  #uncut = false;
  #attaching = 0;
  /** The entry whose operations are running: in the journal, but not yet in the model. */
  #open: { readonly entry: EntryRecord; readonly changes: ReadonlyMap<string, StoredFile | null> } | undefined;
  /** Entries since the last checkpoint, in order, for replaying their operations. */
  #pendingEntries: EntryRecord[] = [];
  #done = new Map<number, { pid: number; startMicros: number }>();

  constructor(options: StateStoreOptions) {
    this.options = options;
    this.removals = new RemovalSchedule(options.now, options.removalGraceMs);
    this.tree = new Tree({ baseDir: options.baseDir, now: options.now, rollbackSet: () => this.model.rollbackSet });
  }

  note(note: AgentNote): void {
    this.options.note?.(note);
  }

  /** True if the journal is not empty although everything is checkpointed, which violates an invariant. */
  get journalLingers(): boolean {
    return this.#open === undefined && !this.dirty && !this.#uncut && (this.#journal?.size ?? 0) > 0;
  }

  /** True once the state has been loaded from disk. */
  get recovered(): boolean {
    return this.#recovered;
  }

  /** True if the journal has changes that are not in the last checkpoint. */
  get dirty(): boolean {
    return this.#recovered && this.#checkpointableSeq > (this.tree.lastCheckpoint?.seq ?? -1);
  }

  /** The last `seq` that a checkpoint may include. An entry whose operations are running stays in the journal. */
  get #checkpointableSeq(): number {
    return this.#open === undefined ? this.model.seq : this.#open.entry.seq - 1;
  }

  /** The plans that a leader may need: the applied one, the targets of a rollback or revert, and the worker's. */
  get plansInUse(): string[] {
    const { planId, runningPlanId, workerRecord: worker } = this.model;
    return [planId, runningPlanId, this.tree.lkgPlanId, ...(worker ? [worker.base_plan_id, worker.plan_id] : [])];
  }

  get pendingEntries(): readonly EntryRecord[] {
    return this.#pendingEntries;
  }

  /** The worker that ran an entry's operations, if known. */
  doneBy(entry: number): { pid: number; startMicros: number } | undefined {
    return this.#done.get(entry);
  }

  /** Allocates the next journal sequence number. */
  nextSeq(): number {
    this.#last += 1;
    return this.#last;
  }

  /**
   * Loads the checkpoint and replays the journal. Damaged state does not stop the agent. It forgets which render (plan)
   * its files belong to, so that the controller sends them again.
   */
  async recover(): Promise<{ intact: boolean }> {
    this.#recovered = false;
    const outcome = await this.#read();
    this.#recovered = true;
    return outcome;
  }

  async #read(): Promise<{ intact: boolean }> {
    const loaded = await this.tree.load();
    this.#journal?.close();
    const { journal, records } = Journal.open(this.tree.journalPath);
    this.#journal = journal;
    this.#open = undefined;
    this.#last = Math.max(loaded?.model.seq ?? 0, ...records.map(({ record }) => record.seq));
    this.#pendingEntries = [];
    this.#done.clear();
    if (loaded === undefined) {
      this.model = await ensureSet(this.tree, {
        config: this.options.config,
        workerSocket: this.options.workerSocket,
        listenSocket: join(this.options.baseDir, PRIVATE_DIR, "bootstrap.sock"),
      });
      journal.cut(Number.MAX_SAFE_INTEGER);
      return { intact: true };
    }
    this.model = loaded.model;
    let intact = !loaded.mayBeOutdated && loaded.damaged.length === 0;
    for (const read of records) {
      if (!intact) break;
      const fresh = read.record.seq > (this.tree.lastCheckpoint?.seq ?? 0);
      intact = replay(this.model, read, this.tree.lastCheckpoint?.name ?? null);
      if (!fresh) continue;
      if (read.record.type === "entry" && !read.record.staged) this.#pendingEntries.push(read.record);
      if (read.record.type === "done") this.#done.set(read.record.entry, read.record.worker);
    }
    if (!intact) this.#discardDamaged(loaded.damaged);
    // The agent crashed between the last checkpoint and the journal's truncation.
    else if (this.model.seq === this.tree.lastCheckpoint?.seq && records.length > 0) this.#cutJournal(this.#last);
    return { intact };
  }

  /** True if files may have been changed or deleted outside the agent. They are checked before the next apply. */
  suspect = false;

  /** Returns the paths of checkpointed files that do not match their digests. */
  async checkFiles(): Promise<readonly string[]> {
    if (!this.#recovered) return [];
    const { lastCheckpoint: checkpoint } = this.tree;
    const damaged = await this.tree.damaged();
    // Ignore the result if a newer checkpoint has replaced the directory meanwhile.
    if (damaged.length === 0 || this.tree.lastCheckpoint !== checkpoint) return [];
    this.suspect = true;
    return damaged;
  }

  /**
   * Rechecks files that may have been modified outside the agent. If any is damaged, the applied plan becomes unknown,
   * so that the controller sends it again. No apply may be in progress.
   */
  async settleSuspicion(): Promise<void> {
    if (!this.suspect) return;
    const damaged = await this.tree.damaged();
    this.suspect = false;
    if (damaged.length > 0) this.#discardDamaged(damaged);
  }

  #discardDamaged(damaged: readonly string[]): void {
    this.tree.forget(damaged);
    changeFiles(
      this.model.files,
      damaged.map((path) => [path, null]),
    );
    this.model.seq = this.#last;
    this.model.planId = "";
    this.model.runningPlanId = "";
    this.model.workerOpsPlanId = "";
    this.model.workerRecord = undefined;
  }

  /**
   * Connects to the current worker and the master, and reads which files the worker has loaded.
   * @throws RuntimeError or MasterError if HAProxy is not running.
   */
  async attach(): Promise<WorkerInfo> {
    this.detach();
    this.#attaching += 1;
    const generation = this.#attaching;
    const session = await connectWorker(this.options);
    try {
      if (session.info.stopping) throw new RuntimeError("the worker is stopping");
      await masterProcesses(this.options.masterSocket, 5_000);
      const inventory = await readInventory(session, this.inventory.generation + 1);
      // A later attempt has overtaken this one; a forgotten connection would keep its worker alive.
      if (generation !== this.#attaching) throw new RuntimeError("another attempt to find the worker has begun");
      this.inventory = inventory;
    } catch (error) {
      session.close();
      throw error;
    }
    this.nameOf = nameResolver(this.options.baseDir, this.inventory);
    this.session = session;
    session.onClose(() => {
      if (this.session === session) this.onWorkerLost?.();
    });
    return session.info;
  }

  detach(): void {
    this.#attaching += 1;
    const session = this.session;
    this.session = undefined;
    session?.close();
  }

  get worker(): WorkerInfo {
    if (this.session === undefined || this.session.closed) throw new RuntimeError("HAProxy is not running");
    return this.session.info;
  }

  /** Appends a record to the journal and applies it to the model. */
  append(record: Exclude<JournalRecord, EntryRecord>): void {
    this.#opened.append(record);
    if (record.type === "loaded") {
      this.#noteRemovals("superseded", this.model.pendingServers.size, this.model.pendingBackends.size);
      // The unverified operations ran on the previous worker.
      this.operated = [];
      this.unusedFiles.clear();
    }
    applyRecord(this.model, record);
    if (record.type === "done") this.#done.set(record.entry, record.worker);
  }

  /**
   * Marks a reload as pending. If the journal write fails, recovery still sees that the last entry has no `done`
   * record. Without `workerRecord`, the worker's state becomes unknown.
   */
  requireReload(reason: string, workerRecord?: WorkerRecord): void {
    const record = { type: "owed", seq: this.nextSeq(), reason, worker_record: workerRecord } as const;
    try {
      this.append(record);
    } catch {
      applyRecord(this.model, record);
    }
  }

  /** Appends an entry to the journal. Call `take` after its operations to apply it to the model. */
  begin(entry: EntryRecord, changes: ReadonlyMap<string, StoredFile | null>, blocks: readonly Uint8Array[]): void {
    this.#opened.append(entry, blocks);
    this.#open = { entry, changes };
    if (!entry.staged) this.#pendingEntries.push(entry);
  }

  get #opened(): Journal {
    if (this.#journal === undefined) throw new AgentTreeError("the journal is not open");
    return this.#journal;
  }

  /** True while an entry's operations are running. */
  get isOperating(): boolean {
    return this.#open !== undefined;
  }

  /** Applies to the model an entry whose operations were interrupted by the worker's exit. Entries are never undone. */
  settle(): void {
    if (this.#open !== undefined) this.take(this.#open.entry, this.#open.changes);
  }

  /** Applies a journaled entry to the model. */
  take(entry: EntryRecord, changes: ReadonlyMap<string, StoredFile | null>): void {
    this.#open = undefined;
    const { pendingServers: servers, pendingBackends: backends } = this.model;
    const former = servers.size;
    const formerBackends = backends.size;
    this.unusedFiles.note(this.model, changes);
    applyEntry(this.model, entry, changes, this.tree.lastCheckpoint?.name ?? null);
    this.#noteRemovals("deferred", servers.size - former, backends.size - formerBackends);
  }

  #noteRemovals(outcome: "deferred" | "superseded", servers: number, backends: number): void {
    if (servers > 0) this.note({ what: "removal", kind: "server", outcome, count: servers });
    if (backends > 0) this.note({ what: "removal", kind: "backend", outcome, count: backends });
  }

  /** Restores the model after an entry's checkpoint failed. */
  abandon(before: Model): void {
    this.#open = undefined;
    this.model = before;
  }

  /** Writes the current model to disk if it has changed. Waits for a checkpoint in progress first. */
  async checkpoint(): Promise<void> {
    while (this.#checkpointing !== undefined) await this.#checkpointing;
    const { retired, pendingReload } = this.model;
    const now = this.options.now();
    if (!this.dirty && !hasExpired(retired, now)) return;
    expire(retired, now, pendingReload === null);
    await this.#writeCheckpoint({ ...this.model, seq: this.#checkpointableSeq });
  }

  /** Replaces the whole model, writing it to disk first. No apply may be in progress. */
  async replace(model: Model): Promise<void> {
    while (this.#checkpointing !== undefined) await this.#checkpointing;
    const next = { ...model, seq: this.nextSeq() };
    await this.#writeCheckpoint(next, () => (this.model = next));
  }

  /** `onWritten` runs before any waiting checkpoint continues. */
  async #writeCheckpoint(model: Model, onWritten?: () => void): Promise<void> {
    this.#checkpointing = this.tree
      .checkpoint(model)
      .then((set) => {
        onWritten?.();
        this.#pendingEntries = this.#pendingEntries.filter((entry) => entry.seq > set.seq);
        for (const entry of this.#done.keys()) if (entry <= set.seq) this.#done.delete(entry);
        this.#cutJournal(set.seq);
      })
      .catch(async (error: unknown) => {
        // A file that the new set reuses from the previous one may be missing.
        if (isLoss(error)) await this.checkFiles();
        throw error;
      })
      .finally(() => {
        this.#checkpointing = undefined;
      });
    await this.#checkpointing;
  }

  /** Drops checkpointed records. If that fails, recovery skips them by their sequence numbers. */
  #cutJournal(seq: number): void {
    try {
      this.#journal?.cut(seq);
      this.#uncut = false;
    } catch {
      this.#uncut = true;
      // The next checkpoint retries.
    }
  }

  /** Reads a file's content. `changes` holds files that are not in the model yet. */
  async contentOf(path: string, changes?: ReadonlyMap<string, StoredFile | null>): Promise<Buffer | undefined> {
    const file = changes?.get(path) ?? this.model.files.get(path);
    return file === undefined ? undefined : this.tree.content(file);
  }

  /** Runs operations on the connected worker. `changes` = files that are not in the model yet. */
  async operate(
    requested: readonly Op[],
    changes: ReadonlyMap<string, StoredFile | null> | undefined,
    redo: boolean,
    isInPlace = false,
  ): Promise<OpOutcome[]> {
    if (requested.length === 0) return [];
    void this.worker;
    const ops = withCreations(this.inventory, requested, this.nameOf);
    const content = (path: string): Promise<Buffer | undefined> => this.contentOf(path, changes);
    const session = this.session!;
    const { revived, lingering } = this.removals;
    const { workerSocket } = this.options;
    const run = (): Promise<OpOutcome[]> =>
      runOps(session, ops, { nameOf: this.nameOf, workerSocket, content, redo, isInPlace, revived, lingering });
    const outcomes = await (this.options.aroundOperations?.(session, ops, run) ?? run()).catch((error: unknown) => {
      // Every operation that passed manifest validation should be expressible as a command.
      if (error instanceof RuntimeTokenError) this.note({ what: "broken", invariant: "ops_executable" });
      throw error;
    });
    for (const [i, outcome] of outcomes.entries()) {
      if (!outcome.ok) this.note({ what: "operation refused", kind: ops[i]!.kind });
    }
    recordOps(this.inventory, ops, outcomes, this.nameOf);
    const commands = weighCommands(ops, this.inventory);
    if (commands.length > 0) await session.batch(commands);
    return outcomes;
  }

  /**
   * Reports the worker as lost if it is stopping. After an external reload, the connection stays with the old worker,
   * and the new worker must be reconciled.
   */
  async checkWorker(): Promise<void> {
    const { session } = this;
    const info = await session?.refreshInfo().catch(() => undefined);
    if (info?.stopping === true && this.session === session) this.onWorkerLost?.();
  }

  /** Whether the connected worker is the one that the model describes. */
  get sameWorker(): boolean {
    return sameWorker(this.model.worker, this.session?.info);
  }

  close(): void {
    this.detach();
    this.#journal?.close();
  }
}

/** True if the error means that files are missing, unlike a full or read-only file system. */
function isLoss(error: unknown): boolean {
  return error instanceof AgentTreeError || (error as NodeJS.ErrnoException).code === "ENOENT";
}
