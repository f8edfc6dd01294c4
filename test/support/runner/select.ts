/** Turns the runner's arguments into test files. */
import { globSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { readDirectives, type TestFile, type Tier, TIERS } from "./directives.ts";

/**
 * A selector is a file, a folder, or an area: a folder or file name anywhere below `root`, or an `area` directive.
 * A named file always runs; folders and areas are limited to `tier`. Benchmarks run only by file or folder.
 */
export function selectFiles(root: string, selectors: readonly string[], tier: Tier): TestFile[] {
  const read = (file: string): TestFile => readDirectives(relative(process.cwd(), resolve(file)), root);
  const find = (folder: string, pattern: string): TestFile[] =>
    globSync(pattern, { cwd: folder }).map((file) => read(join(folder, file)));
  const inTier = (test: TestFile): boolean => TIERS.indexOf(test.tier) <= TIERS.indexOf(tier);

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
    if (!found.some(inTier)) throw new Error(`"${selector}" has no test in the ${tier} tier. Add --tier full.`);
    return found.filter(inTier);
  };

  const tests = selectors.length === 0 ? find(root, "**/*.test.ts").filter(inTier) : selectors.flatMap(match);
  return [...new Map(tests.map((test) => [test.file, test])).values()].sort((a, b) => a.file.localeCompare(b.file));
}
