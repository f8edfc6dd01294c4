/**
 * Checksum and directories of HAProxy's set of files. They are updated with each change, so that no change has to walk
 * all files.
 */
import { formatChecksum, checksumTerm, type ChecksumFile } from "../../engine/plan/index.ts";

export interface IndexedFile extends ChecksumFile {
  readonly reload_on_change: boolean;
}
type Files = ReadonlyMap<string, IndexedFile>;
/** New or changed files by path; null removes one. */
type Changes<F> = Iterable<readonly [string, F | null]>;

interface FileIndex {
  /** The sum of one term for each file, so that a change only subtracts the old term and adds the new one. */
  sum: bigint;
  /** May include directories that no longer hold a file. */
  readonly directories: Set<string>;
}

const indexes = new WeakMap<Files, FileIndex>();

const checksumTermOf = (file: IndexedFile | null | undefined): bigint =>
  file ? checksumTerm(file, file.reload_on_change) : 0n;

function* parentsOf(path: string): Generator<string> {
  for (let at = path.indexOf("/"); at > 0; at = path.indexOf("/", at + 1)) yield path.slice(0, at);
}

function add(index: FileIndex, file: IndexedFile): void {
  index.sum += checksumTermOf(file);
  for (const parent of parentsOf(file.path)) index.directories.add(parent);
}

function indexOf(files: Files): FileIndex {
  let index = indexes.get(files);
  if (index === undefined) {
    index = { sum: 0n, directories: new Set() };
    for (const file of files.values()) add(index, file);
    indexes.set(files, index);
  }
  return index;
}

/** Modifies `files` and keeps their index current. Any other modification would leave the index stale. */
export function changeFiles<F extends IndexedFile>(files: Map<string, F>, changes: Changes<F>): void {
  const index = indexOf(files);
  for (const [path, file] of changes) {
    index.sum -= checksumTermOf(files.get(path));
    if (file === null) {
      files.delete(path);
    } else {
      files.set(path, file);
      add(index, file);
    }
  }
}

export function copyFiles<F extends IndexedFile>(files: ReadonlyMap<string, F>): Map<string, F> {
  const copy = new Map<string, F>();
  // The Map constructor would allocate a pair for each entry.
  files.forEach((file, path) => copy.set(path, file));
  const index = indexes.get(files);
  if (index !== undefined) indexes.set(copy, { sum: index.sum, directories: new Set(index.directories) });
  return copy;
}

/**
 * Compares files by identity, so a changed file is both removed and added. Copies of one map keep their order, and
 * walking both in step finds the unchanged files without a lookup.
 */
export function diffFiles<F extends IndexedFile>(
  before: ReadonlyMap<string, F>,
  after: ReadonlyMap<string, F>,
): { removed: F[]; added: F[] } {
  const oldFiles = [...before.values()];
  const newFiles = [...after.values()];
  const removed: F[] = [];
  const added: F[] = [];
  for (let oldIndex = 0, newIndex = 0; oldIndex < oldFiles.length || newIndex < newFiles.length;) {
    const oldFile = oldFiles[oldIndex];
    const newFile = newFiles[newIndex];
    if (oldFile === newFile) {
      oldIndex++;
      newIndex++;
    } else if (oldFile !== undefined && (newFile === undefined || after.get(oldFile.path) !== oldFile)) {
      if (after.get(oldFile.path) !== oldFile) removed.push(oldFile);
      oldIndex++;
    } else {
      if (before.get(newFile!.path) !== newFile) added.push(newFile!);
      newIndex++;
    }
  }
  return { removed, added };
}

/** The checksum (`plan_proof` in the API) that `files` would have after `changes`. */
export function checksumOfFiles(files: Files, changes: Changes<IndexedFile> = []): string {
  let { sum } = indexOf(files);
  for (const [path, file] of changes) sum += checksumTermOf(file) - checksumTermOf(files.get(path));
  return formatChecksum(sum);
}

/** Whether `path` may be an existing directory or have an existing file as a parent. False positives are possible. */
export function mayCollide(files: Files, path: string): boolean {
  return indexOf(files).directories.has(path) || parentsOf(path).some((parent) => files.has(parent));
}
