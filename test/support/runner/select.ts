/** Turns the runner's arguments into test files. */
import { globSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { readDirectives, type TestFile } from "./directives.ts";

/**
 * A selector is a file, a folder, or an area: a folder or file name anywhere below `root`, or an `area` directive.
 * Benchmarks run only by file or folder.
 */
export function selectFiles(root: string, selectors: readonly string[]): TestFile[] {
  const read = (file: string): TestFile => readDirectives(relative(process.cwd(), resolve(file)), root);
  const find = (folder: string, pattern: string): TestFile[] =>
    globSync(pattern, { cwd: folder }).map((file) => read(join(folder, file)));

  const match = (selector: string): TestFile[] => {
    if (statSync(selector, { throwIfNoEntry: false })?.isFile()) return [read(selector)];
    const folder = [resolve(root, selector), resolve(selector)].find(
      (path) => path.startsWith(`${root}/`) && statSync(path, { throwIfNoEntry: false })?.isDirectory(),
    );
    const found = [
      ...(folder === undefined ? [] : find(folder, "**/*.{test,bench}.ts")),
      ...find(root, "**/*.test.ts").filter(({ file, areas }) =>
        [...relative(root, resolve(file)).split(/[/.]/), ...areas].includes(selector),
      ),
    ];
    if (found.length === 0) throw new Error(`no test file, folder or area matches "${selector}"`);
    return found;
  };

  const tests = selectors.length === 0 ? find(root, "**/*.test.ts") : selectors.flatMap(match);
  return [...new Map(tests.map((test) => [test.file, test])).values()].sort((a, b) => a.file.localeCompare(b.file));
}
