/** Asks git which files have changed, for `--changed` and `--watch`. */
import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 500;

function listFiles(root: string, command: string, ...args: string[]): string[] {
  try {
    return execFileSync("git", [command, "-z", ...args], { cwd: root, encoding: "utf8", stdio: "pipe" })
      .split("\0")
      .filter((file) => file !== "")
      .map((file) => resolve(root, file));
  } catch (error) {
    throw new Error(`--changed, --since and --watch need a git checkout and a valid revision: ${String(error)}`, {
      cause: error,
    });
  }
}

/** The files that differ from the last commit that HEAD shares with `revision`, including untracked ones. */
export function listChanged(root: string, revision: string): string[] {
  return [
    ...listFiles(root, "diff", "--name-only", "--relative", "--no-renames", "--merge-base", revision, "--"),
    ...listFiles(root, "ls-files", "--others", "--exclude-standard"),
  ];
}

function readModificationTimes(root: string): Map<string, number | undefined> {
  const files = listFiles(root, "ls-files", "--cached", "--others", "--exclude-standard");
  return new Map(files.map((file) => [file, statSync(file, { throwIfNoEntry: false })?.mtimeMs]));
}

/**
 * Starts to watch the checkout. The returned function waits for the files saved since its previous call. It polls,
 * because `fs.watch` can neither leave out ignored folders nor follow a file that an editor replaces.
 */
export function watchFiles(root: string): () => Promise<string[]> {
  let known = readModificationTimes(root);
  return async () => {
    for (;;) {
      await sleep(POLL_MS);
      const [before, now] = [known, readModificationTimes(root)];
      known = now;
      const saved = [...new Set([...before.keys(), ...now.keys()])].filter(
        (file) => before.get(file) !== now.get(file),
      );
      if (saved.length > 0) return saved;
    }
  };
}
