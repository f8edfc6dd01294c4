/**
 * The agent's in-memory model: the file set, its plan, the worker's state and any pending reload. After a crash, the
 * last checkpoint's state file and the journal rebuild the same model. A checkpoint writes the journaled changes to
 * disk as a complete set of HAProxy's files. An entry is the journal record of one accepted change.
 */
import type { WorkerIdentity } from "../../adapters/haproxy/index.ts";
import type { FileKind } from "../../engine/plan/types.ts";
import { type BlockRef, NO_TOKEN, type Token, type WorkerRecord } from "../api.ts";
import type { EntryRecord, JournalFile, JournalRecord, ReadRecord } from "./journal.ts";
import { notePending } from "../worker/removal-queue.ts";
import { changeFiles, copyFiles } from "./file-index.ts";
import { isSidecarFile, type RetiredFiles } from "./retired-files.ts";
import { keepChecksums } from "./plan-checksums.ts";

/** A run of whole lines of a stored file. `bytes` is kept in memory until a checkpoint has written it. */
export interface StoredBlock extends BlockRef {
  bytes?: Uint8Array;
}

export interface StoredFile {
  readonly path: string;
  readonly kind: FileKind;
  readonly reload_on_change: boolean;
  readonly digest: string;
  readonly size: number;
  readonly blocks: readonly StoredBlock[];
  /** Path of a staged file with the whole content, for large bodies. The checkpoint hard-links it into the set. */
  staged?: string;
}

export interface Model {
  /** The sequence number of the last journal record applied to this model. */
  seq: number;
  /** Increases with each accepted change of the file set. */
  generation: number;
  /**
   * The ID of the render (plan) that the files belong to. "" = unknown: the controller must then send all files and
   * request a reload.
   */
  planId: string;
  token: Token;
  /** The highest leader epoch ever seen, which increases with each change of leader. It survives a rollback. */
  maxEpoch: number;
  runningPlanId: string;
  workerOpsPlanId: string;
  /** The worker that `runningPlanId` and `workerOpsPlanId` describe. */
  worker: WorkerIdentity | null;
  /** What that worker has while a reload is pending, if it is known. */
  workerRecord: WorkerRecord | undefined;
  /** File set checksums of `runningPlanId` and `workerOpsPlanId`, where they differ from the applied plan. */
  checksums: Map<string, string>;
  files: Map<string, StoredFile>;
  retired: RetiredFiles;
  /** Why a reload is pending; null if none is. */
  pendingReload: string | null;
  /** The name of the set to restore if HAProxy rejects the pending reload. */
  rollbackSet: string | null;
  /** Servers (`backend/server`) that take no new traffic and wait for deletion. */
  pendingServers: Set<string>;
  pendingBackends: Set<string>;
}

export function emptyModel(): Model {
  return {
    seq: 0,
    generation: 0,
    planId: "",
    token: NO_TOKEN,
    maxEpoch: 0,
    runningPlanId: "",
    workerOpsPlanId: "",
    worker: null,
    workerRecord: undefined,
    checksums: new Map(),
    files: new Map(),
    retired: new Map(),
    pendingReload: null,
    rollbackSet: null,
    pendingServers: new Set(),
    pendingBackends: new Set(),
  };
}

/** Applies splices to a block list. Indexes refer to the old list and must ascend; otherwise returns undefined. */
export function spliceBlocks<T>(
  old: readonly T[],
  splices: readonly { readonly index: number; readonly remove: number; readonly insert: readonly T[] }[],
): T[] | undefined {
  const blocks: T[] = [];
  let at = 0;
  for (const { index, remove, insert } of splices) {
    if (
      !Number.isInteger(index) ||
      !Number.isInteger(remove) ||
      index < at ||
      remove < 0 ||
      index + remove > old.length
    ) {
      return undefined;
    }
    for (; at < index; at++) blocks.push(old[at] as T);
    for (const block of insert) blocks.push(block);
    at = index + remove;
  }
  for (; at < old.length; at++) blocks.push(old[at] as T);
  return blocks;
}

/** Rebuilds a file from a journal entry. */
function fileFromJournal(
  file: JournalFile,
  before: StoredFile | undefined,
  bytes: Iterator<Uint8Array>,
): StoredFile | undefined {
  const splices = file.splices.map((splice) => ({
    index: splice.index,
    remove: splice.remove,
    insert: splice.insert.map(([digest, size]): StoredBlock => ({
      digest,
      size,
      bytes: bytes.next().value as Uint8Array,
    })),
  }));
  if (file.prev !== "" && before?.digest !== file.prev) return undefined;
  const blocks = spliceBlocks(file.prev === "" ? [] : (before?.blocks ?? []), splices);
  if (blocks === undefined) return undefined;
  return {
    path: file.path,
    kind: file.kind,
    reload_on_change: file.reload_on_change,
    digest: file.digest,
    size: blocks.reduce((sum, block) => sum + block.size, 0),
    blocks,
  };
}

/** Applies one journal record during recovery. Returns false if it does not fit the model, which is then unreliable. */
export function replay(model: Model, { record, blocks }: ReadRecord, checkpointName: string | null): boolean {
  if (record.seq <= model.seq) return true;
  if (record.type === "entry") {
    // A `staged` entry holds no file content, because its files go directly into a checkpoint. That checkpoint was
    // never written, so none of the entry's operations ran. Skip the entry.
    if (record.staged) return true;
    const changes = new Map<string, StoredFile | null>();
    const bytes = blocks.values();
    for (const file of record.files) {
      const next = fileFromJournal(file, model.files.get(file.path), bytes);
      if (next === undefined) return false;
      changes.set(file.path, next);
    }
    for (const path of record.removed) changes.set(path, null);
    applyEntry(model, record, changes, checkpointName);
    return true;
  }
  applyRecord(model, record);
  return true;
}

/** Applies an accepted entry to the model. */
export function applyEntry(
  model: Model,
  entry: EntryRecord,
  changes: ReadonlyMap<string, StoredFile | null>,
  checkpointName: string | null,
): void {
  if (entry.scheduled) keepChecksums(model);
  model.workerRecord = entry.scheduled ? workerRecordAfter(model, entry) : undefined;
  for (const [path, file] of changes) {
    if (file !== null) model.retired.delete(path);
    else if (entry.keep_removed === true && isSidecarFile(model.files.get(path))) model.retired.set(path, null);
  }
  changeFiles(model.files, changes);
  model.seq = Math.max(model.seq, entry.seq);
  model.generation += 1;
  model.planId = entry.plan_id;
  model.token = entry.token;
  model.maxEpoch = Math.max(model.maxEpoch, entry.token.leader_epoch);
  model.workerOpsPlanId = entry.worker_ops_plan_id;
  if (entry.worker_ops_plan_proof !== undefined) {
    model.checksums.set(entry.worker_ops_plan_id, entry.worker_ops_plan_proof);
  }
  if (entry.scheduled) {
    model.pendingReload ??= SCHEDULED;
    model.rollbackSet ??= checkpointName;
  } else {
    model.runningPlanId = entry.plan_id;
  }
  notePending(model, entry.ops);
}

function workerRecordAfter(
  { workerRecord, planId, workerOpsPlanId }: Model,
  entry: EntryRecord,
): WorkerRecord | undefined {
  if (entry.worker_update !== undefined) {
    const { base_plan_id: baseId, views } = entry.worker_update;
    return { base_plan_id: baseId, plan_id: entry.plan_id, views, missed_ops: [] };
  }
  // The controller did not say where these operations lead.
  if (entry.ops.length > 0) return undefined;
  const isUpToDate = planId !== "" && workerOpsPlanId === planId;
  return workerRecord ?? (isUpToDate ? { base_plan_id: planId, plan_id: planId, missed_ops: [] } : undefined);
}

/**
 * The reason for a pending reload that the agent itself needs; undefined if none is pending or an apply scheduled it.
 */
export function recoveryReason({ pendingReload }: Model): string | undefined {
  return pendingReload === null || pendingReload === SCHEDULED ? undefined : pendingReload;
}

const SCHEDULED = "scheduled";

/** The pending reload's reason while a large entry is checkpointed but its operations may not have finished. */
export function inProgressReason(entry: number): string {
  return `the operations of entry ${entry} are not known to be done`;
}

/** Applies any journal record other than an entry to the model. */
export function applyRecord(model: Model, record: Exclude<JournalRecord, { type: "entry" }>): void {
  model.seq = Math.max(model.seq, record.seq);
  switch (record.type) {
    case "done":
      model.worker = record.worker;
      if (model.workerRecord !== undefined && record.missed_ops !== undefined) {
        model.workerRecord = { ...model.workerRecord, missed_ops: record.missed_ops };
      }
      if (model.pendingReload === inProgressReason(record.entry)) {
        model.pendingReload = null;
        model.rollbackSet = null;
      }
      break;
    case "loaded":
      model.runningPlanId = record.plan_id;
      model.workerOpsPlanId = record.plan_id;
      keepChecksums(model);
      model.workerRecord = undefined;
      model.worker = record.worker;
      model.pendingReload = null;
      model.rollbackSet = null;
      model.pendingServers.clear();
      model.pendingBackends.clear();
      break;
    case "owed":
      model.pendingReload = record.reason;
      model.workerRecord = record.worker_record;
      model.workerOpsPlanId = "";
      break;
    case "token":
      model.token = record.token;
      model.maxEpoch = Math.max(model.maxEpoch, record.token.leader_epoch);
      break;
    case "deleted":
      for (const name of record.names) {
        model.pendingServers.delete(name);
        model.pendingBackends.delete(name);
      }
      break;
  }
}

/** A copy that later changes do not touch (blocks are shared). */
export function snapshotOf(model: Model): Model {
  return {
    ...model,
    files: copyFiles(model.files),
    retired: new Map(model.retired),
    checksums: new Map(model.checksums),
    pendingServers: new Set(model.pendingServers),
    pendingBackends: new Set(model.pendingBackends),
  };
}
