/**
 * Turns an update request from the controller into file changes. The request has a manifest, which lists the files, and
 * a body part for each file with new content. The digest of each new block (a run of whole lines) and of each file is
 * verified.
 */
import { AgentRequestError } from "../../common/errors.ts";
import { totalSize } from "../../engine/plan/index.ts";
import type { BlockRef, Manifest, ManifestFile } from "../api.ts";
import { readSized, SLICE, yieldToEventLoop } from "../state/file-io.ts";
import { rootDigest, sha256 } from "../state/digests.ts";
import { mayCollide } from "../state/file-index.ts";
import type { JournalFile } from "../state/journal.ts";
import { spliceBlocks, type StoredBlock, type StoredFile } from "../state/model.ts";
import { isSidecarFile } from "../state/retired-files.ts";
import { checkPathSet } from "../wire/validate-paths.ts";

/** A body part: in memory when small, else a staged file. */
export type Part = { readonly size: number; readonly bytes: Buffer } | { readonly size: number; readonly path: string };

export interface StagedSet {
  /** New or changed files; null = removed. */
  readonly changes: Map<string, StoredFile | null>;
  readonly journal: JournalFile[];
  /** The new blocks' bytes, in the order in which `journal` lists them. */
  readonly blocks: Uint8Array[];
  readonly removed: string[];
  /**
   * True if content is in temporary files or too large for the journal, or if another process may need a new file. The
   * complete file set must then be written to disk before the runtime operations run.
   */
  readonly large: boolean;
}

export type StagingOutcome =
  | { readonly ok: true; readonly set: StagedSet }
  | { readonly ok: false; readonly missing: string[] };

/** Changes larger than this many bytes skip the journal, and are written to disk as a complete file set. */
const JOURNAL_LIMIT = 1024 * 1024;

/** @throws AgentRequestError when a digest or size is not what the manifest says. */
export async function stage(
  files: ReadonlyMap<string, StoredFile>,
  manifest: Manifest,
  parts: ReadonlyMap<string, Part>,
): Promise<StagingOutcome> {
  const changes = new Map<string, StoredFile | null>();
  const journal: JournalFile[] = [];
  const blocks: Uint8Array[] = [];
  const missing: string[] = [];
  let large = false;
  for (const wanted of manifest.files ?? manifest.changed ?? []) {
    const held = files.get(wanted.path);
    const part = parts.get(wanted.path);
    if (held?.digest === wanted.digest && held.size === wanted.size) {
      if (held.kind !== wanted.kind || held.reload_on_change !== wanted.reload_on_change) {
        changes.set(wanted.path, { ...held, kind: wanted.kind, reload_on_change: wanted.reload_on_change });
        journal.push(journalFile(wanted, held.digest, []));
      }
      continue;
    }
    const staged = await stageFile(held, wanted, part);
    if (staged === undefined) {
      missing.push(wanted.path);
      continue;
    }
    changes.set(wanted.path, staged.file);
    if (changes.size % SLICE === 0) await yieldToEventLoop();
    journal.push(staged.journal);
    blocks.push(...staged.blocks);
    large ||= staged.file.staged !== undefined || (held === undefined && isSidecarFile(wanted));
  }
  if (missing.length > 0) return { ok: false, missing };
  const removed = removals(files, manifest);
  for (const path of removed) changes.set(path, null);
  // The manifest's paths were validated against each other. A delta must also not collide with the stored paths.
  if (manifest.files === undefined && [...changes.keys()].some((path) => mayCollide(files, path))) {
    checkPathSet([...files.keys(), ...changes.keys()].filter((path) => changes.get(path) !== null));
  }
  large ||= blocks.reduce((sum, block) => sum + block.length, 0) > JOURNAL_LIMIT;
  return { ok: true, set: { changes, journal, blocks, removed, large } };
}

function removals(files: ReadonlyMap<string, StoredFile>, manifest: Manifest): string[] {
  if (manifest.files === undefined) return (manifest.removed ?? []).filter((path) => files.has(path));
  const wanted = new Set(manifest.files.map((file) => file.path));
  return [...files.keys()].filter((path) => !wanted.has(path));
}

interface StagedFile {
  readonly file: StoredFile;
  readonly journal: JournalFile;
  readonly blocks: Uint8Array[];
}

async function stageFile(
  held: StoredFile | undefined,
  wanted: ManifestFile,
  part: Part | undefined,
): Promise<StagedFile | undefined> {
  if (wanted.patch !== undefined) {
    if (held === undefined || held.digest !== wanted.patch.base_digest || part === undefined) return undefined;
    return patchFile(held, wanted, wanted.patch.splices, await bytesOf(part));
  }
  if (part === undefined) return undefined;
  const refs = wanted.blocks ?? [{ digest: sha256(await bytesOf(part)), size: part.size }];
  checkRoot(wanted, refs);
  const bytes = await bytesOf(part);
  const inserted = cut(wanted.path, bytes, refs);
  const keep = "bytes" in part;
  const blocks = refs.map((ref, i): StoredBlock =>
    keep ? { ...ref, bytes: inserted[i]! } : { digest: ref.digest, size: ref.size },
  );
  const file = heldFile(wanted, blocks);
  if (!keep) file.staged = part.path;
  const splices = [{ index: 0, remove: held?.blocks.length ?? 0, insert: refs.map(pair) }];
  return { file, journal: journalFile(wanted, held?.digest ?? "", splices), blocks: keep ? inserted : [] };
}

function patchFile(
  held: StoredFile,
  wanted: ManifestFile,
  splices: NonNullable<ManifestFile["patch"]>["splices"],
  bytes: Buffer,
): StagedFile {
  const refs = splices.flatMap((splice) => splice.insert);
  const inserted = cut(wanted.path, bytes, refs);
  const content = inserted.values();
  const next = spliceBlocks<StoredBlock>(
    held.blocks,
    splices.map((splice) => ({
      ...splice,
      insert: splice.insert.map((ref) => ({ digest: ref.digest, size: ref.size, bytes: content.next().value! })),
    })),
  );
  if (next === undefined) {
    throw new AgentRequestError(
      `patch of ${wanted.path}: its splices do not fit the base's ${held.blocks.length} blocks`,
    );
  }
  checkRoot(wanted, next, held.blocks);
  const file = heldFile(wanted, next);
  const journalSplices = splices.map((splice) => ({
    index: splice.index,
    remove: splice.remove,
    insert: splice.insert.map(pair),
  }));
  return { file, journal: journalFile(wanted, held.digest, journalSplices), blocks: inserted };
}

function heldFile(wanted: ManifestFile, blocks: readonly StoredBlock[]): StoredFile {
  return {
    path: wanted.path,
    kind: wanted.kind,
    reload_on_change: wanted.reload_on_change,
    digest: wanted.digest,
    size: wanted.size,
    blocks,
  };
}

function journalFile(wanted: ManifestFile, prev: string, splices: JournalFile["splices"]): JournalFile {
  return {
    path: wanted.path,
    kind: wanted.kind,
    reload_on_change: wanted.reload_on_change,
    digest: wanted.digest,
    prev,
    splices,
  };
}

const pair = (ref: BlockRef): readonly [string, number] => [ref.digest, ref.size];

function checkRoot(wanted: ManifestFile, blocks: readonly BlockRef[], before: readonly BlockRef[] = []): void {
  if (rootDigest(blocks, before) !== wanted.digest) {
    throw new AgentRequestError(`${wanted.path}: its blocks do not have the digest ${wanted.digest}`);
  }
  if (totalSize(blocks) !== wanted.size) {
    throw new AgentRequestError(`${wanted.path}: its blocks are not ${wanted.size} bytes`);
  }
}

/** Cuts a part into its blocks and verifies each. */
function cut(path: string, bytes: Buffer, refs: readonly BlockRef[]): Uint8Array[] {
  const blocks: Uint8Array[] = [];
  let at = 0;
  for (const ref of refs) {
    const block = bytes.subarray(at, at + ref.size);
    if (block.length !== ref.size) throw new AgentRequestError(`${path}: its part is shorter than its blocks`);
    if (sha256(block) !== ref.digest) {
      throw new AgentRequestError(`${path}: a block does not have the digest ${ref.digest}`);
    }
    blocks.push(block);
    at += ref.size;
  }
  if (at !== bytes.length) throw new AgentRequestError(`${path}: its part is longer than its blocks`);
  return blocks;
}

function bytesOf(part: Part): Buffer | Promise<Buffer> {
  return "bytes" in part ? part.bytes : readSized(part.path, part.size);
}
