/** Checksum and directories of a file set, updated with each change so that an apply never walks all files. */
import { formatChecksum, checksumTerm, type ChecksumFile } from "../../plan/index.ts";

export interface IndexedFile extends ChecksumFile {
  readonly reload_on_change: boolean;
}
type Files = ReadonlyMap<string, IndexedFile>;
/** New or changed files by path; null removes one. */
type Changes<F> = Iterable<readonly [string, F | null]>;

interface FileIndex {
  sum: bigint;
  /** May include directories that no longer hold a file. */
  readonly directories: Set<string>;
}

const indexes = new WeakMap<Files, FileIndex>();

const termOf = (file: IndexedFile | null | undefined): bigint =>
  file ? checksumTerm(file, file.reload_on_change) : 0n;

function* parentsOf(path: string): Generator<string> {
  for (let at = path.indexOf("/"); at > 0; at = path.indexOf("/", at + 1)) yield path.slice(0, at);
}

function add(index: FileIndex, file: IndexedFile): void {
  index.sum += termOf(file);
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

/** The only way to modify the model's files: it keeps their index current. */
export function changeFiles<F extends IndexedFile>(files: Map<string, F>, changes: Changes<F>): void {
  const index = indexOf(files);
  for (const [path, file] of changes) {
    index.sum -= termOf(files.get(path));
    if (file === null) {
      files.delete(path);
    } else {
      files.set(path, file);
      add(index, file);
    }
  }
}

/** The checksum (`plan_proof` in the API) that `files` would have after `changes`. */
export function checksumOfFiles(files: Files, changes: Changes<IndexedFile> = []): string {
  let { sum } = indexOf(files);
  for (const [path, file] of changes) sum += termOf(file) - termOf(files.get(path));
  return formatChecksum(sum);
}

/** False if a new file at `path` certainly is neither a directory of the set nor below one of its files. */
export function mayCollide(files: Files, path: string): boolean {
  return indexOf(files).directories.has(path) || parentsOf(path).some((parent) => files.has(parent));
}
