import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

let root: string | undefined;

/** Writes an executable and returns its path. It is not in /dev/shm, which containers mount with `noexec`. */
export function writeScript(name: string, text: string): string {
  if (root === undefined) {
    root = mkdtempSync(join(tmpdir(), "haptic-scripts-"));
    process.once("exit", () => rmSync(root!, { recursive: true, force: true }));
  }
  const path = join(mkdtempSync(`${root}/`), name);
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}
