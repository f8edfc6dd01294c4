/** Reads files, directories and standard input. */
import { isUtf8 } from "node:buffer";
import { closeSync, fstatSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { type Documents, parseDocuments } from "./documents.ts";
import { MemoryBudget } from "./memory-budget.ts";

const STDIN = "-";
/** Cached, because standard input can be read only once, but `haptic diff` may need it for both sides of the diff. */
let stdinText: string | undefined;

const POLL_MS = 2;

/** A pipe that another Node process has touched is non-blocking, and fails with EAGAIN until its writer is ready. */
function readBlocking(descriptor: number, buffer: Buffer): number {
  for (;;) {
    try {
      return readSync(descriptor, buffer);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    }
  }
}

function readBytes(descriptor: number): Buffer {
  const { size } = fstatSync(descriptor);
  const { maxFileBytes } = new MemoryBudget();
  const chunks: Buffer[] = [];
  const buffer = Buffer.allocUnsafe(64 * 1024);
  for (let total = 0; Math.max(size, total) <= maxFileBytes;) {
    const count = readBlocking(descriptor, buffer);
    if (count === 0) return Buffer.concat(chunks);
    chunks.push(Buffer.from(buffer.subarray(0, count)));
    total += count;
  }
  throw new Error(`the file exceeds the limit of ${maxFileBytes / 2 ** 20} MiB`);
}

export function decodeText(bytes: Buffer): string {
  const mark = bytes.toString("hex", 0, 2);
  if (mark === "fffe" || mark === "feff") {
    return new TextDecoder(mark === "fffe" ? "utf-16le" : "utf-16be").decode(bytes);
  }
  const text = new TextDecoder().decode(bytes);
  if (isUtf8(bytes) && !bytes.includes(0)) return text;
  const line = text.slice(0, text.indexOf(bytes.includes(0) ? "\0" : "\uFFFD")).split("\n").length;
  throw new Error(`line ${line} is not UTF-8 text; save the file as UTF-8, or as UTF-16 with a byte order mark`);
}

/** Reads a UTF-8 or UTF-16 file; `-` is standard input. */
export function readText(path: string): string {
  if (path === STDIN) return (stdinText ??= decodeText(readBytes(0)));
  const descriptor = openSync(path, "r");
  try {
    return decodeText(readBytes(descriptor));
  } finally {
    closeSync(descriptor);
  }
}

export const isDataFile = (name: string): boolean => /\.(ya?ml|json)$/.test(name);

/** Skips hidden entries: editor lock files, `.git`, and the `..data` directories of mounted ConfigMaps. */
function listFiles(path: string, recursive: boolean): string[] {
  if (path === STDIN || !statSync(path).isDirectory()) return [path];
  return readdirSync(path, { recursive, encoding: "utf8" })
    .filter((name) => isDataFile(name) && !/(^|\/)\./.test(name))
    .sort()
    .map((name) => join(path, name));
}

function orProblem(file: string, read: () => Documents[]): Documents[] {
  try {
    return read();
  } catch (error) {
    return [{ documents: [], problems: [{ file, message: `cannot be read: ${(error as Error).message}` }] }];
  }
}

/** A directory stands for its *.yaml, *.yml and *.json files, in name order. Never throws. */
export function readDocuments(paths: readonly string[], { recursive = false } = {}): Documents {
  const budget = new MemoryBudget();
  const readFile = (path: string): Documents[] => {
    const name = path === STDIN ? "stdin" : path;
    return orProblem(name, () => [parseDocuments(readText(path), name, budget)]);
  };
  const results = paths.flatMap((path) => orProblem(path, () => listFiles(path, recursive).flatMap(readFile)));
  return {
    documents: results.flatMap(({ documents }) => documents),
    problems: results.flatMap(({ problems }) => problems),
  };
}
