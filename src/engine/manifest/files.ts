/** Reads files, directories and standard input. */
import { isUtf8 } from "node:buffer";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { legacyHookDecode as decodeByMark } from "@exodus/bytes/encoding-lite.js";
import { readAtMost } from "../../common/streams.ts";
import { type Documents, parseDocuments } from "./documents.ts";
import { MemoryBudget } from "./memory-budget.ts";

const STDIN = "-";
/** Undefined if it is too large. */
let stdin: Buffer | undefined;

/** Call this before reading `-`. The input is kept, because `haptic diff` may need it for both sides of the diff. */
export async function loadStdin(): Promise<void> {
  stdin = await readAtMost(process.stdin, new MemoryBudget().maxFileBytes);
}

export function decodeText(bytes: Buffer): string {
  const text = decodeByMark(bytes, "utf-8");
  // A file may hold the replacement character itself. UTF-16 has zero bytes, and only UTF-8 is checked for damage.
  const position = text.search(isUtf8(bytes) || bytes.includes(0) ? /\0/ : /\uFFFD/);
  if (position === -1) return text;
  const line = text.slice(0, position).split("\n").length;
  throw new Error(`line ${line} is not UTF-8 text; save the file as UTF-8, or as UTF-16 with a byte order mark`);
}

/** Reads a UTF-8 or UTF-16 file; `-` is standard input. */
export function readText(path: string): string {
  const { maxFileBytes } = new MemoryBudget();
  const isTooLarge = path === STDIN ? stdin === undefined : statSync(path).size > maxFileBytes;
  if (isTooLarge) throw new Error(`the file exceeds the limit of ${maxFileBytes / 2 ** 20} MiB`);
  return decodeText(path === STDIN ? stdin! : readFileSync(path));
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
