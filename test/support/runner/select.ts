/** Turns the runner's arguments into test files. */
import { globSync, readFileSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { Dependencies } from "./affected.ts";
import { includesTier, readDirectives, type TestFile } from "./directives.ts";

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

/** Leaves out the files that the `ci` tier has run already, with the same cases, seeds and HAProxy versions. */
export function omitRunInCi(root: string, tests: readonly TestFile[]): TestFile[] {
  const dependencies = new Dependencies(
    resolve(root, ".."),
    tests.map(({ file }) => resolve(file)),
  );
  const readersOfTier = dependencies.findAffected([join(root, "support/tier.ts")]);
  const differsInCi = ({ file, tier, fullNeeds }: TestFile): boolean =>
    !includesTier("ci", tier) ||
    fullNeeds.length > 0 ||
    readersOfTier.has(resolve(file)) ||
    // The runner gives fast-check the day's seed.
    readFileSync(file, "utf8").includes("fast-check");
  return tests.filter(differsInCi);
}
