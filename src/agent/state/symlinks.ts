/** Symlink and removal helpers that stay correct when the file system reports errors. */
import { readlinkSync, renameSync, rmSync, symlinkSync } from "node:fs";

/** The last component of a link's target; undefined if it cannot be read. */
export function readLink(path: string): string | undefined {
  try {
    return linkTarget(path)?.split("/").at(-1);
  } catch {
    return undefined;
  }
}

/** A link's target; undefined if the path is not a link. Throws on other file system errors. */
export function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "EINVAL") return undefined;
    throw error;
  }
}

/** Removes a file or directory, ignoring errors. */
export function discard(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    // This only wastes space until the next start.
  }
}

/** Atomically repoints a link. A rename can succeed despite an error, so the link is checked before rethrowing. */
export function replaceLink(link: string, target: string): void {
  const next = `${link}.new`;
  rmSync(next, { force: true });
  symlinkSync(target, next);
  try {
    renameSync(next, link);
  } catch (error) {
    if (linkTarget(link) !== target) throw error;
  }
}
