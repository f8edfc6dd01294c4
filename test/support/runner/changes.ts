/** Asks git which files have changed, for `--changed`, `--watch` and `--resume`. */
import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 500;

function git(root: string, ...args: string[]): string {
  try {
    return execFileSync("git", args, { cwd: root, encoding: "utf8", stdio: "pipe" });
  } catch (error) {
    throw new Error(
      `--changed, --since, --watch and --resume need a git checkout and a valid revision: ${String(error)}`,
      {
        cause: error,
      },
    );
  }
}

const listFiles = (root: string, command: string, ...args: string[]): string[] =>
  git(root, command, "-z", ...args)
    .split("\0")
    .filter((file) => file !== "")
    .map((file) => resolve(root, file));

/** The files that differ from the last commit that HEAD shares with `revision`, including untracked ones. */
export function listChanged(root: string, revision: string): string[] {
  return [
    ...listFiles(root, "diff", "--name-only", "--relative", "--no-renames", "--merge-base", revision, "--"),
    ...listFiles(root, "ls-files", "--others", "--exclude-standard"),
  ];
}

export const readCommit = (root: string): string => git(root, "rev-parse", "HEAD").trim();

/** Something that changes with a file, for each file that git does not ignore. */
export type FileStates = ReadonlyMap<string, unknown>;

export function readModificationTimes(root: string): Map<string, number> {
  const files = listFiles(root, "ls-files", "--cached", "--others", "--exclude-standard");
  return new Map(
    files.flatMap((file) => {
      const stats = statSync(file, { throwIfNoEntry: false });
      return stats?.isFile() ? [[file, stats.mtimeMs]] : [];
    }),
  );
}

/** The files that were added, changed or deleted. */
export const listDifferences = (before: FileStates, after: FileStates): string[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter((file) => before.get(file) !== after.get(file));

/**
 * Starts to watch the checkout. The returned function waits for the files saved since its previous call. It polls,
 * because `fs.watch` can neither leave out ignored folders nor follow a file that an editor replaces.
 */
export function watchFiles(root: string): () => Promise<string[]> {
  let known = readModificationTimes(root);
  return async () => {
    for (;;) {
      await sleep(POLL_MS);
      const before = known;
      const now = readModificationTimes(root);
      known = now;
      const saved = listDifferences(before, now);
      if (saved.length > 0) return saved;
    }
  };
}
