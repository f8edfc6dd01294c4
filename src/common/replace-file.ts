/** Writes a file of the user, so that a failure such as a full disk leaves its old content. */
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join, resolve } from "node:path";

/** The file may be writable although its folder is not, it has another owner, or it is a mount point. */
const CANNOT_SWAP: ReadonlySet<unknown> = new Set(["EACCES", "EPERM", "EINVAL", "EROFS", "EBUSY"]);

/** Unlike `realpathSync`, this also follows a link to a file that does not exist yet. */
function followLinks(path: string): string {
  if (!fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path;
  return followLinks(resolve(fs.realpathSync(dirname(path)), fs.readlinkSync(path)));
}

/** Renames a complete copy over the file. */
function swap(path: string, bytes: Uint8Array, mode: number, old?: fs.Stats): void {
  const copy = join(dirname(path), `.haptic-${randomBytes(6).toString("hex")}`);
  try {
    fs.writeFileSync(copy, bytes, { flag: "wx", mode, flush: old !== undefined });
    if (old !== undefined) {
      fs.chownSync(copy, old.uid, old.gid);
      fs.chmodSync(copy, old.mode);
    }
    fs.renameSync(copy, path);
  } catch (error) {
    if (fs.existsSync(copy)) fs.rmSync(copy);
    throw Object.assign(error as Error, { message: (error as Error).message.replace(copy, () => path) });
  }
}

/** Writes over the old bytes without truncating them first, so that restoring them needs no free space. */
function overwrite(path: string, bytes: Uint8Array): void {
  const old = fs.readFileSync(path);
  const descriptor = fs.openSync(path, "r+");
  let written = 0;
  try {
    while (written < bytes.length) written += fs.writeSync(descriptor, bytes, written);
    fs.ftruncateSync(descriptor, bytes.length);
  } catch (error) {
    fs.ftruncateSync(descriptor, old.length);
    fs.writeSync(descriptor, old, 0, Math.min(written, old.length), 0);
    throw error;
  } finally {
    fs.closeSync(descriptor);
  }
}

/** An existing file keeps its symbolic and hard links, its owner and its mode. `mode` is for a new file. */
export function replaceFile(path: string, content: string | Uint8Array, mode = 0o666): void {
  const bytes = typeof content === "string" ? Buffer.from(content) : content;
  const old = fs.statSync(path, { throwIfNoEntry: false });
  if (old === undefined) return swap(followLinks(path), bytes, mode);
  // A device or a pipe, such as /dev/stdout, has no content to lose.
  if (!old.isFile()) return fs.writeFileSync(path, bytes);
  // A rename would also replace a read-only file.
  fs.accessSync(path, fs.constants.W_OK);
  if (old.nlink !== 1) return overwrite(path, bytes);
  try {
    swap(followLinks(path), bytes, 0o600, old);
  } catch (error) {
    if (!CANNOT_SWAP.has((error as NodeJS.ErrnoException).code)) throw error;
    overwrite(path, bytes);
  }
}
