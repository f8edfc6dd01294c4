/**
 * The steps of an apply, a reload and a rollback. The agent's state machines decide their order. An apply is a request
 * from the controller that updates the pod's HAProxy files and runtime state. An entry is its record in the journal,
 * and the model is the agent's in-memory state. A checkpoint writes the journaled changes to disk as a complete set of
 * HAProxy's files.
 */
import { AgentRequestError, AgentTreeError, RuntimeError, RuntimeTokenError } from "../../common/errors.ts";
import {
  masterReload,
  sameWorker,
  type OpOutcome,
  type ReloadVerdict,
  type WorkerIdentity,
  type WorkerInfo,
} from "../../adapters/haproxy/index.ts";
import { type MissedOp, missedOps } from "../../engine/plan/index.ts";
import { subjectOf } from "../worker/removal-queue.ts";
import { LIMITS, type Conflict, type Manifest } from "../api.ts";
import { admit, conflictOf, type ApplyAction } from "./fencing.ts";
import { GuardBarrier } from "./guard-barrier.ts";
import type { StateStore } from "../state/state-store.ts";
import type { EntryRecord } from "../state/journal.ts";
import type { Rejection } from "../reload/rejection-cache.ts";
import { snapshotOf, inProgressReason, type Model, type StoredFile } from "../state/model.ts";
import { checksumOfFiles } from "../state/file-index.ts";
import { checksumOf } from "../state/plan-checksums.ts";
import { stage, type Part, type StagedSet } from "./staging.ts";

export type StageOutcome =
  | { readonly kind: "conflict"; readonly conflict: Conflict }
  | { readonly kind: "missing"; readonly missing: string[] }
  | { readonly kind: "noop" }
  | { readonly kind: "known_bad"; readonly rejection: Rejection }
  | { readonly kind: "change"; readonly way: Exclude<ApplyAction, "noop">; readonly set: StagedSet };

const NOTHING: StagedSet = { changes: new Map(), journal: [], blocks: [], removed: [], large: false };

/**
 * Prepares an apply without changing the active files: makes a validated plan the rollback target, rejects an outdated
 * request and verifies the content.
 */
export async function stageApply(
  store: StateStore,
  manifest: Manifest,
  parts: ReadonlyMap<string, Part>,
): Promise<StageOutcome> {
  await store.settleSuspicion();
  await promoteIfValidated(store, manifest);
  const verdict = admit(store.model, manifest, store.tree);
  if (!verdict.ok) return { kind: "conflict", conflict: verdict.conflict };
  if (verdict.way === "noop") {
    takeToken(store, manifest);
    return { kind: "noop" };
  }
  store.inputVersions = manifest.input_versions;
  if (verdict.way === "revert") {
    // `filesOf` compares with the last checkpoint, so the checkpoint must be current.
    await store.checkpoint();
    return { kind: "change", way: "revert", set: lastGoodSet(store) };
  }
  const outcome = await stage(store.model.files, manifest, parts);
  if (!outcome.ok) return { kind: "missing", missing: outcome.missing };
  const { set } = outcome;
  const checksum = checksumOfFiles(store.model.files, set.changes);
  if ((manifest.plan_proof ?? "") !== "" && manifest.plan_proof !== checksum) {
    if (manifest.files !== undefined) throw new AgentRequestError("manifest: plan_proof does not match its files");
    const message = "the delta does not produce the plan's files: send the full set with mode reload";
    return { kind: "conflict", conflict: conflictOf(store.model, store.tree, "unknown_baseline", message) };
  }
  const rejection = store.knownBad.find(checksum, store.options.now());
  if (rejection !== undefined) return { kind: "known_bad", rejection };
  const way = verdict.way !== "reload" && needsReload(store, set) ? "reload" : verdict.way;
  return { kind: "change", way, set };
}

/** Promotes the applied plan to last known good if the manifest says that it passed validation. */
async function promoteIfValidated(store: StateStore, manifest: Manifest): Promise<void> {
  const plan = manifest.validated_plan_id;
  if (plan === undefined || plan === "" || plan !== store.model.planId || plan === store.tree.lkgPlanId) return;
  const { validated_plan_proof: checksum } = manifest;
  if ((checksum ?? "") !== "" && checksum !== checksumOf(store.model, plan)) return;
  if (manifest.token.leader_epoch < store.model.maxEpoch) return;
  await store.checkpoint();
  if (store.tree.lastCheckpoint?.planId === plan) store.tree.promote();
}

function takeToken(store: StateStore, manifest: Manifest): void {
  const { token } = store.model;
  const { leader_epoch: epoch, render_seq: seq } = manifest.token;
  if (epoch > token.leader_epoch || (epoch === token.leader_epoch && seq > token.render_seq)) {
    store.append({ type: "token", seq: store.nextSeq(), token: { leader_epoch: epoch, render_seq: seq } });
  }
}

/** True if a changed general file has `reload_on_change`, even if the controller requested no reload. */
function needsReload(store: StateStore, set: StagedSet): boolean {
  for (const [path, file] of set.changes) {
    const flagged = file ?? store.model.files.get(path);
    if (flagged?.reload_on_change === true && flagged.kind === "general") return true;
  }
  return false;
}

function lastGoodSet(store: StateStore): StagedSet {
  const name = store.tree.lkgName;
  if (name === undefined) throw new AgentTreeError("there is no last good configuration");
  return differenceTo(store, store.tree.filesOf(name));
}

function differenceTo(store: StateStore, files: ReadonlyMap<string, StoredFile>): StagedSet {
  const changes = new Map<string, StoredFile | null>();
  for (const [path, file] of files) if (store.model.files.get(path)?.digest !== file.digest) changes.set(path, file);
  const removed = [...store.model.files.keys()].filter((path) => !files.has(path));
  for (const path of removed) changes.set(path, null);
  return { ...NOTHING, changes, removed, large: true };
}

/**
 * Whether the worker's runtime state is the one that the manifest's in-place operations were computed against. Those
 * are the operations that run while a reload is pending.
 */
export function fitsWorker(store: StateStore, manifest: Manifest): boolean {
  const { expected_worker_ops_plan_id: expected, expected_worker_ops_plan_proof: checksum } = manifest;
  const { model } = store;
  if (expected !== undefined && expected !== model.workerOpsPlanId) return false;
  const held = checksumOf(model, model.workerOpsPlanId);
  return checksum === undefined || checksum === "" || held === "" || checksum === held;
}

type EntryMode = "operate" | "scheduled";

/**
 * The journal entry for a staged change. It must be appended at once: if a later record is checkpointed first, the
 * entry counts as part of that checkpoint.
 */
function entryOf(store: StateStore, manifest: Manifest, set: StagedSet, mode: EntryMode, planId: string): EntryRecord {
  const scheduled = mode === "scheduled";
  const isInPlace = scheduled && fitsWorker(store, manifest);
  const inPlace = scheduled && !isInPlace ? [] : manifest.in_place_ops;
  const ops = scheduled ? inPlace : [...manifest.ops, ...inPlace, ...(manifest.op_batches ?? []).flat()];
  const partial = inPlace.length > 0 ? (manifest.worker_ops_plan_id ?? "") : store.model.workerOpsPlanId;
  const partialChecksum =
    scheduled && partial !== "" && inPlace.length > 0 ? manifest.worker_ops_plan_proof : undefined;
  return {
    type: "entry",
    seq: store.nextSeq(),
    plan_id: planId,
    prev_plan_id: store.model.planId,
    token: manifest.token,
    worker: store.session === undefined ? null : { pid: store.worker.pid, startMicros: store.worker.startMicros },
    worker_ops_plan_id: scheduled ? partial : planId,
    ...(partialChecksum !== undefined && { worker_ops_plan_proof: partialChecksum }),
    ...(isInPlace && { worker_update: manifest.worker_update }),
    ops,
    scheduled,
    staged: set.large,
    files: set.large ? [] : set.journal,
    removed: set.removed,
    keep_removed: manifest.keep_removed,
  };
}

/**
 * Writes a staged change to the journal, and returns its entry. A large set is checkpointed at once, with a reload
 * marked as pending until its operations finish. After this step, crash recovery arrives at the new set.
 */
export async function writeEntry(
  store: StateStore,
  manifest: Manifest,
  set: StagedSet,
  mode: EntryMode,
  planId = manifest.plan_id,
): Promise<EntryRecord> {
  if (set.large) await store.checkpoint();
  const entry = entryOf(store, manifest, set, mode, planId);
  if (!set.large) {
    store.begin(entry, set.changes, set.blocks);
    return entry;
  }
  const former = store.model.rollbackSet ?? store.tree.lastCheckpoint?.name ?? null;
  const before = snapshotOf(store.model);
  store.begin(entry, set.changes, []);
  store.take(entry, set.changes);
  if (!entry.scheduled) {
    store.model.pendingReload = inProgressReason(entry.seq);
    store.model.rollbackSet = former;
  }
  try {
    await store.checkpoint();
  } catch (error) {
    // Recovery skips the journal entry: it is marked `staged`, and no checkpoint has its sequence number.
    store.abandon(before);
    throw error;
  }
  return entry;
}

export interface Operated {
  readonly ok: boolean;
  readonly outcomes: OpOutcome[];
}

/** Runs an entry's operations. A lost connection counts as a rejection. */
export async function operateEntry(
  store: StateStore,
  entry: EntryRecord,
  set: StagedSet | undefined,
  redo = false,
): Promise<Operated> {
  try {
    const outcomes: OpOutcome[] = [];
    const barrier = new GuardBarrier((ops) => store.operate(ops, set?.changes, redo, entry.scheduled));
    for (let at = 0; at < entry.ops.length; at += LIMITS.opsPerBatch) {
      const batch = entry.ops.slice(at, at + LIMITS.opsPerBatch);
      // After a rejection a reload follows, so skip the remaining batches, unless they are in-place operations.
      if (entry.scheduled || outcomes.every((outcome) => outcome.ok)) {
        outcomes.push(...(await barrier.run(batch)));
      } else {
        outcomes.push(
          ...batch.map(() => ({ ok: false, output: "skipped: an operation in an earlier batch was rejected" })),
        );
      }
    }
    return { ok: outcomes.every((outcome) => outcome.ok), outcomes };
  } catch (error) {
    if (!(error instanceof RuntimeTokenError || error instanceof RuntimeError)) throw error;
    return { ok: false, outcomes: entry.ops.map(() => ({ ok: false, output: error.message })) };
  }
}

/** Records in the journal that all operations but `missed` succeeded, and applies the entry to the model. */
export function commitEntry(store: StateStore, entry: EntryRecord, set: StagedSet, missed: MissedOp[] = []): void {
  const { pid, startMicros } = store.worker;
  // The `done` record of a scheduled entry amends the worker's record, which the entry creates.
  if (!set.large && entry.scheduled) store.take(entry, set.changes);
  const done = { type: "done", seq: store.nextSeq(), entry: entry.seq, worker: { pid, startMicros } } as const;
  store.append(missed.length > 0 ? { ...done, missed_ops: missed } : done);
  if (!set.large && !entry.scheduled) store.take(entry, set.changes);
  store.operated.push(...entry.ops);
}

/**
 * Accepts the file set after a rejected operation, and marks a reload as pending to repair the worker. The entry is
 * applied to the model even if the checkpoint fails, because it is already in the journal and the next entry builds on
 * it.
 */
export async function requireReload(
  store: StateStore,
  entry: EntryRecord,
  set: StagedSet,
  reason: string,
  outcomes: readonly OpOutcome[],
): Promise<void> {
  const missed = missedOps(entry.ops, outcomes);
  // A server or backend whose deletion was skipped is still in traffic, and must not count as draining.
  if (set.large) {
    for (const name of missed.filter(({ kind }) => kind.endsWith("_del")).flatMap((op) => subjectOf(op) ?? [])) {
      store.model.pendingServers.delete(name);
      store.model.pendingBackends.delete(name);
    }
  } else {
    const ops = entry.ops.filter((_, index) => outcomes[index]?.ok === true);
    await store.checkpoint().catch(() => undefined);
    const former = store.model.rollbackSet ?? store.tree.lastCheckpoint?.name ?? null;
    store.take({ ...entry, ops, scheduled: true, worker_ops_plan_id: "" }, set.changes);
    store.model.rollbackSet = former;
  }
  const record = { base_plan_id: entry.prev_plan_id, plan_id: entry.plan_id, missed_ops: missed };
  store.requireReload(reason, record);
}

/** Writes a file set that needs a reload. The previous set is kept for rollback. */
export function takeForReload(
  store: StateStore,
  manifest: Manifest,
  set: StagedSet,
  planId = manifest.plan_id,
): Promise<EntryRecord> {
  const { worker_update: _unused, ...rest } = manifest;
  return writeEntry(store, { ...rest, in_place_ops: [] }, { ...set, large: true }, "scheduled", planId);
}

/** Asks the master to reload, once. Throws a retriable MasterError while it is busy or re-executing itself. */
export async function reloadMaster(store: StateStore, timeoutMs: number): Promise<ReloadVerdict> {
  await store.checkpoint();
  return store.tree.whileRead(() => masterReload(store.options.masterSocket, timeoutMs));
}

/**
 * Attaches to the new worker after a reload, records the set that it loaded and promotes that set to last known good.
 */
export async function adoptWorker(store: StateStore, former: WorkerIdentity | undefined): Promise<WorkerInfo> {
  const worker = await store.attach();
  if (sameWorker(worker, former)) {
    store.detach();
    throw new RuntimeError("the new worker has not taken the socket yet");
  }
  noteLoaded(store);
  return worker;
}

/** Records that a worker which the agent did not start has loaded the last checkpoint. */
export function adoptStarted(store: StateStore): void {
  const { pid, startMicros } = store.worker;
  store.append({
    type: "loaded",
    seq: store.nextSeq(),
    plan_id: store.tree.lastCheckpoint?.planId ?? "",
    worker: { pid, startMicros },
  });
}

export function noteLoaded(store: StateStore): void {
  const { pid, startMicros } = store.worker;
  const { planId } = store.tree.lastCheckpoint ?? { planId: "" };
  store.append({ type: "loaded", seq: store.nextSeq(), plan_id: planId, worker: { pid, startMicros } });
  if (planId !== "") store.tree.promote();
}

const ROLLED_BACK = "the previous configuration must be reloaded";
const REVERTED = "the last good configuration was restored";

/**
 * Whether a reload is pending and may run. A restored set lacks the revocations and endpoints that the worker took while
 * it waited, so its reload is held until a leader sends a plan.
 */
export function isReloadWanted({ pendingReload, rollbackSet, workerRecord }: Model): boolean {
  if (pendingReload === null) return false;
  if (rollbackSet !== null || workerRecord === undefined) return true;
  return pendingReload === ROLLED_BACK ? workerRecord.views === undefined : pendingReload !== REVERTED;
}

/** Restores the last known good files and leaves the worker as it is. Returns false if the worker's state is unknown. */
export async function revertWithoutReload(store: StateStore, manifest: Manifest): Promise<boolean> {
  const { planId, workerOpsPlanId, workerRecord } = store.model;
  if (workerRecord === undefined && workerOpsPlanId !== planId) return false;
  const name = store.tree.lkgName!;
  const { model: restored } = store.tree.readSet(name);
  takeToken(store, manifest);
  await store.replace({
    ...store.model,
    files: store.tree.filesOf(name),
    planId: restored.planId,
    runningPlanId: restored.planId,
    workerOpsPlanId: "",
    workerRecord: workerRecord ?? { base_plan_id: planId, plan_id: planId, missed_ops: [] },
    checksums: restored.checksums,
    pendingReload: REVERTED,
    rollbackSet: null,
    generation: store.model.generation + 1,
  });
  return true;
}

/**
 * Restores the previous file set after HAProxy rejected a reload. If the worker has run operations since, or if HAProxy
 * has started one with the rejected set, the restored set must be reloaded too. Returns true if that cannot wait.
 */
export async function rollBack(store: StateStore, hasNewWorker = false): Promise<boolean> {
  await store.checkpoint();
  const { rollbackSet: former } = store.model;
  if (former === null) throw new AgentTreeError("there is no file set to roll back to");
  const { model: restored } = store.tree.readSet(former);
  const reason = restored.pendingReload === REVERTED ? REVERTED : ROLLED_BACK;
  const touched =
    hasNewWorker || restored.pendingReload === reason || store.model.workerOpsPlanId !== restored.workerOpsPlanId;
  await store.replace({
    ...store.model,
    files: store.tree.filesOf(former),
    planId: restored.planId,
    token: restored.token,
    runningPlanId: restored.runningPlanId,
    workerOpsPlanId: touched ? "" : restored.workerOpsPlanId,
    workerRecord: touched && !hasNewWorker ? store.model.workerRecord : undefined,
    checksums: restored.checksums,
    pendingReload: touched ? reason : null,
    rollbackSet: null,
    generation: store.model.generation + 1,
  });
  return touched && isReloadWanted(store.model);
}
