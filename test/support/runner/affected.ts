/**
 * Finds the test files that a change may affect. A source file depends on every file or folder that one of its string
 * literals names. That covers imports, spawned scripts and data such as the chart.
 */
import { readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

const TYPE_IMPORT = /^(?:import|export) type [^;]*;/gm;
/** One literal, or several in a row as in `join(root, "src", "main.ts")`. A template counts up to its first `${`. */
const LITERALS = /(?<=["'`}])[\w./@-]+(?:", "[\w./@-]+)*(?=["'`]|\$\{)/g;
/** A change to one of these affects every test. */
const GLOBAL_INPUTS = ["package.json", "package-lock.json", "test/run.ts", "test/support/runner"];

const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** The existing files and folders that a source file names, relative to itself or to the repository. */
function readDependencies(file: string, root: string): string[] {
  if (!/\.(ts|m?js)$/.test(file) || !statSync(file, { throwIfNoEntry: false })?.isFile()) return [];
  const literals = readFileSync(file, "utf8").replaceAll(TYPE_IMPORT, "").match(LITERALS) ?? [];
  const paths = literals
    .flatMap((literal) => [literal.replaceAll('", "', "/"), ...literal.split('", "')])
    .flatMap((name) => {
      const path = name.replace(/^\//, "");
      // A single word such as "test" or "src" is rarely a path from the root.
      return [resolve(dirname(file), path), ...(/[/.]/.test(path) ? [resolve(root, path)] : [])];
    });
  return [...new Set(paths)].filter((path) => isWithin(path, root) && !isWithin(file, path) && exists(path));
}

function exists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // The literal is no path: it is too long, or leads through a file.
    return false;
  }
}

/** Returns the `tests` that depend on one of the `changed` files, directly or not. All paths are absolute. */
export function findAffected(root: string, tests: readonly string[], changed: readonly string[]): Set<string> {
  const containsChange = (path: string): boolean => changed.some((file) => isWithin(file, path));
  if (GLOBAL_INPUTS.some((path) => containsChange(resolve(root, path)))) return new Set(tests);

  const dependents = new Map(tests.map((test): [string, string[]] => [test, []]));
  // Iteration also visits the entries that the loop adds.
  for (const file of dependents.keys()) {
    for (const dependency of readDependencies(file, root)) {
      if (!dependents.has(dependency)) dependents.set(dependency, []);
      dependents.get(dependency)!.push(file);
    }
  }
  const affected = new Set(dependents.keys().filter(containsChange));
  for (const file of affected) for (const dependent of dependents.get(file)!) affected.add(dependent);
  return affected.intersection(new Set(tests));
}
