/**
 * Files that another process reads, such as a WAF's rules. A map entry can name one, so it must be on disk before the
 * operations run. After its removal it is retired: no longer part of the set, but still in the set's directory.
 */
import { linkSync, lstatSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ManifestFile } from "../api.ts";

/** When each path may be deleted, in Unix milliseconds. Null while the worker may still name it. */
export type RetiredFiles = Map<string, number | null>;

/** A file stays this long, for requests that were routed before the last map entry with its name was removed. */
const RETENTION_MS = 60_000;
/** One tenant's edits must not fill the volume, so the largest files go early. */
const MAX_RETIRED_BYTES = 16 * 1024 * 1024;

/** HAProxy does not read such a file, or else a change would need a reload. */
export const isSidecarFile = (file: Pick<ManifestFile, "kind" | "reload_on_change"> | null | undefined): boolean =>
  file?.kind === "general" && !file.reload_on_change;

export const hasExpired = (retired: RetiredFiles, now: number): boolean =>
  retired.values().some((expiresAt) => expiresAt !== null && expiresAt <= now);

/** Drops the files whose time is over, and starts the time of the others once the worker is up to date. */
export function expire(retired: RetiredFiles, now: number, isWorkerUpToDate: boolean): void {
  for (const [path, expiresAt] of retired) {
    if (expiresAt === null && isWorkerUpToDate) retired.set(path, now + RETENTION_MS);
    else if (expiresAt !== null && expiresAt <= now) retired.delete(path);
  }
}

/** Links these paths from one set's directory into another, as far as the limit allows. Returns the linked ones. */
export function carryOver(paths: Iterable<string>, from: string, to: string): string[] {
  const files: { path: string; bytes: number }[] = [];
  for (const path of paths) unlessReplaced(() => files.push({ path, bytes: lstatSync(join(from, path)).blocks * 512 }));
  const linked: string[] = [];
  let total = 0;
  // Among files of one size, the newest come first.
  for (const { path, bytes } of files.toReversed().toSorted((a, b) => a.bytes - b.bytes)) {
    total += bytes;
    if (total > MAX_RETIRED_BYTES) break;
    unlessReplaced(() => {
      mkdirSync(dirname(join(to, path)), { recursive: true, mode: 0o755 });
      linkSync(join(from, path), join(to, path));
      linked.push(path);
    });
  }
  return linked;
}

/** Ignores the errors for a file that is gone, or whose place a file of the set has taken. */
function unlessReplaced(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!["ENOENT", "EEXIST", "ENOTDIR", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
