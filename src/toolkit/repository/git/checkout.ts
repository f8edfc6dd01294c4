/** Reads a Git checkout with commands that write nothing, and that run no hook or filter. */
import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, readFileSync, readlinkSync, type Stats } from "node:fs";
import { dirname, join } from "node:path";
import { UsageError } from "../../../common/errors.ts";
import { isUnreadable, toAbsentContent, Tree, type TreeFile } from "./tree.ts";

const LINK_MODE = "120000";
/** One call reads all of these. Other files are read when they are needed. */
const LIKELY_NEEDED = /\.(ya?ml|json|tpl|tf|jsonnet|libsonnet|j2)$/;
const FETCH_HINT = "Fetch the branch with its history: fetch-depth: 0 on GitHub, or GIT_DEPTH: 0 on GitLab.";

/** Git's own search would stop at committed files that look like a bare repository, and obey their configuration. */
export function findCheckoutRoot(directory: string): string {
  for (let each = directory; each !== dirname(each); each = dirname(each)) {
    if (existsSync(join(each, ".git"))) return each;
  }
  return directory;
}

function statIfPresent(path: string): Stats | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch (error) {
    // A file has replaced one of its directories.
    if ((error as NodeJS.ErrnoException).code === "ENOTDIR") return undefined;
    throw error;
  }
}

/** Undoes what Git does to a file when it checks it out, so that this does not count as an edit. */
function readCheckedOut(path: string, stored: Buffer | undefined): Buffer {
  // The old version of a file that git-crypt has unlocked is still encrypted, so only commits are comparable.
  if (stored && isUnreadable(stored)) return stored;
  const content = readFileSync(path);
  if (stored === undefined || !content.includes("\r\n")) return content;
  return content.toString("latin1").replaceAll("\r\n", "\n") === stored.toString("latin1") ? stored : content;
}

export class Checkout {
  readonly root: string;
  readonly #blobs = new Map<string, Buffer>();

  constructor(directory: string) {
    this.root = process.env["GIT_DIR"] ? directory : findCheckoutRoot(directory);
    this.root = this.#query(
      ["rev-parse", "--show-toplevel"],
      "--base requires a Git checkout",
      "Run it in one, or pass OLD and NEW.",
    );
  }

  #run(args: readonly string[], input = ""): Buffer {
    const options = { cwd: this.root, input, maxBuffer: Infinity };
    const { error, status, stdout, stderr } = spawnSync("git", ["-c", "core.fsmonitor=false", ...args], options);
    if (status !== 0) throw new UsageError(error?.message ?? stderr.toString().trim());
    return stdout;
  }

  #query(args: readonly string[], problem: string, hint: string): string {
    try {
      return this.#run(args).toString().trimEnd();
    } catch (error) {
      throw new UsageError([problem, (error as Error).message].filter(Boolean).join(": "), hint);
    }
  }

  #list(command: string, ...args: string[]): string[] {
    return this.#run([command, "-z", ...args])
      .toString()
      .split("\0")
      .filter(Boolean);
  }

  #loadBlobs(ids: readonly string[]): void {
    const missing = ids.filter((id) => !this.#blobs.has(id));
    if (missing.length === 0) return;
    // Each blob follows the line "ID blob SIZE", and ends with a line break.
    const output = this.#run(["cat-file", "--batch"], `${missing.join("\n")}\n`);
    let offset = 0;
    for (const id of missing) {
      const start = output.indexOf("\n", offset) + 1;
      const size = Number(output.toString("latin1", offset, start).split(" ")[2]);
      if (Number.isNaN(size)) {
        this.#blobs.set(id, toAbsentContent(id));
        offset = start;
        continue;
      }
      this.#blobs.set(id, output.subarray(start, start + size));
      offset = start + size + 1;
    }
  }

  #listCommit(commit: string): Map<string, TreeFile> {
    const files = new Map<string, TreeFile>();
    const needed: string[] = [];
    for (const entry of this.#list("ls-tree", "-r", commit)) {
      const [, mode, type, id = "", path = ""] = /^(\d+) (\w+) (\w+)\t(.*)$/s.exec(entry)!;
      if (type === "commit") {
        // Like a broken link, a submodule names content that the tree lacks.
        files.set(path, { isLink: true, read: () => Buffer.from(`/${id}`) });
        continue;
      }
      const read = (): Buffer => {
        this.#loadBlobs([id]);
        return this.#blobs.get(id)!;
      };
      files.set(path, { isLink: mode === LINK_MODE, read });
      if (LIKELY_NEEDED.test(path)) needed.push(id);
    }
    this.#loadBlobs(needed);
    return files;
  }

  get remoteUrls(): string[] {
    return (
      this.#run(["remote", "--verbose"])
        .toString()
        .match(/(?<=\t)\S+/g) ?? []
    );
  }

  resolve(ref: string): string {
    const args = ["rev-parse", "--verify", "--quiet", "--end-of-options", `${ref}^{commit}`];
    return this.#query(args, `--base: ${ref} is not a commit of this checkout`, FETCH_HINT);
  }

  findMergeBase(ref: string): string {
    return this.#query(
      ["merge-base", this.resolve(ref), "HEAD"],
      `--base: ${ref} and HEAD have no common commit`,
      FETCH_HINT,
    );
  }

  readCommit(commit: string): Tree {
    return new Tree(this.#listCommit(commit));
  }

  /** Includes uncommitted edits, and the new files that Git does not ignore. */
  readWorkTree(): Tree {
    const committed = this.#listCommit("HEAD");
    const files = new Map<string, TreeFile>();
    for (const entry of this.#list("ls-files", "-t", "--cached", "--others", "--exclude-standard")) {
      const path = entry.slice(2);
      const absolute = join(this.root, path);
      const stats = statIfPresent(absolute);
      const stored = committed.get(path);
      const isOutsideSparseCheckout = entry.startsWith("S");
      if (stats?.isSymbolicLink()) {
        files.set(path, { isLink: true, read: () => readlinkSync(absolute, "buffer") });
      } else if (stats?.isFile()) {
        files.set(path, { isLink: false, read: () => readCheckedOut(absolute, stored?.read()) });
      } else if (stored && (isOutsideSparseCheckout || (stored.isLink && stats?.isDirectory()))) {
        files.set(path, stored);
      }
    }
    return new Tree(files);
  }
}
