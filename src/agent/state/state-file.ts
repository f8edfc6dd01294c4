/**
 * The state file, which describes one version of HAProxy's files on disk. It holds the agent's in-memory state (the
 * model) and the digests of each file's blocks (runs of whole lines).
 *
 * It lies in each set's directory, so one symlink swap activates both. A separate state file needs a second rename. A
 * kill between the two would leave state that describes other files. State, sets and staged uploads must share one file
 * system, and the state cannot outlive the files.
 */
import { crc32 } from "node:zlib";
import type { WorkerIdentity } from "../../adapters/haproxy/index.ts";
import type { FileKind } from "../../engine/plan/types.ts";
import type { Token, WorkerRecord } from "../api.ts";
import { diffFiles } from "./file-index.ts";
import type { Model, StoredBlock, StoredFile } from "./model.ts";

/** The state file's form. Files are `[kind, reload_on_change, digest, [[block digest, size], …]]` by path. */
export interface StateDocument {
  readonly format: 1;
  readonly seq: number;
  readonly generation: number;
  readonly plan_id: string;
  readonly token: Token;
  readonly max_epoch: number;
  readonly running_plan_id: string;
  readonly worker_ops_plan_id: string;
  readonly worker: WorkerIdentity | null;
  readonly worker_record?: WorkerRecord | undefined;
  /** Pairs of plan ID and file set checksum. */
  readonly proofs?: readonly (readonly [string, string])[];
  /** Removed files that are still in the directory, and until when. */
  readonly retired?: readonly (readonly [string, number | null])[];
  readonly owed: string | null;
  readonly former: string | null;
  readonly pending_servers: readonly string[];
  readonly pending_backends: readonly string[];
  /**
   * Unix time in microseconds, taken before these files became the active ones. A worker started later has loaded them.
   */
  readonly folded_at: number;
  /** The inode number of the directory with the files. A mismatch shows that the directory was copied. */
  readonly folder?: number;
  readonly files: Readonly<
    Record<string, readonly [FileKind, boolean, string, readonly (readonly [string, number])[]]>
  >;
}

const GROUPS = 128;

/** Serializes state files. Files are spread over groups, and only the groups with a changed file are encoded again. */
export class StateEncoder {
  #files: ReadonlyMap<string, StoredFile> = new Map();
  readonly #groups = Array.from({ length: GROUPS }, () => new Set<StoredFile>());
  /** The JSON members of each group, each preceded by a separator. */
  readonly #encoded: Buffer[] = Array.from({ length: GROUPS }, () => Buffer.alloc(0));

  /** Returns the pieces of the file. `model.files` must not change afterwards. */
  encode(model: Model, createdAt: number, folder: number): Buffer[] {
    const { removed, added } = diffFiles(this.#files, model.files);
    this.#files = model.files;
    for (const file of removed) this.#groups[groupOf(file)]!.delete(file);
    for (const file of added) this.#groups[groupOf(file)]!.add(file);
    for (const group of new Set([...removed, ...added].map(groupOf))) {
      this.#encoded[group] = Buffer.from(Array.from(this.#groups[group]!, encodeFile).join(""));
    }
    const [first = Buffer.alloc(0), ...rest] = this.#encoded.filter((piece) => piece.length > 0);
    const head = `${JSON.stringify(headOf(model, createdAt, folder)).slice(0, -1)},"files":{`;
    return [Buffer.from(head), first.subarray(SEPARATOR.length), ...rest, Buffer.from("}}\n")];
  }
}

const SEPARATOR = ",\n";

const groupOf = ({ path }: StoredFile): number => crc32(path) % GROUPS;

function encodeFile({ path, kind, reload_on_change: reloadOnChange, digest, blocks }: StoredFile): string {
  const pairs = blocks.map((block) => [block.digest, block.size]);
  return `${SEPARATOR}${JSON.stringify(path)}:${JSON.stringify([kind, reloadOnChange, digest, pairs])}`;
}

function headOf(model: Model, createdAt: number, folder: number): Omit<StateDocument, "files"> {
  return {
    format: 1,
    seq: model.seq,
    generation: model.generation,
    plan_id: model.planId,
    token: model.token,
    max_epoch: model.maxEpoch,
    running_plan_id: model.runningPlanId,
    worker_ops_plan_id: model.workerOpsPlanId,
    worker: model.worker,
    worker_record: model.workerRecord,
    ...(model.checksums.size > 0 && { proofs: [...model.checksums] }),
    ...(model.retired.size > 0 && { retired: [...model.retired] }),
    owed: model.pendingReload,
    former: model.rollbackSet,
    pending_servers: [...model.pendingServers],
    pending_backends: [...model.pendingBackends],
    folded_at: createdAt,
    folder,
  };
}

export function decodeState(document: StateDocument): Model {
  const files = new Map<string, StoredFile>();
  for (const [path, [kind, reloadOnChange, digest, pairs]] of Object.entries(document.files)) {
    const blocks = pairs.map(([blockDigest, size]): StoredBlock => ({ digest: blockDigest, size }));
    const size = blocks.reduce((sum, block) => sum + block.size, 0);
    files.set(path, { path, kind, reload_on_change: reloadOnChange, digest, size, blocks });
  }
  return {
    seq: document.seq,
    generation: document.generation,
    planId: document.plan_id,
    token: document.token,
    maxEpoch: document.max_epoch,
    runningPlanId: document.running_plan_id,
    workerOpsPlanId: document.worker_ops_plan_id,
    worker: document.worker,
    workerRecord: document.worker_record,
    checksums: new Map(document.proofs ?? []),
    files,
    retired: new Map(document.retired ?? []),
    pendingReload: document.owed,
    rollbackSet: document.former,
    pendingServers: new Set(document.pending_servers),
    pendingBackends: new Set(document.pending_backends),
  };
}
