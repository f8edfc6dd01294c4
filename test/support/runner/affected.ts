/**
 * Finds the test files that a change may affect. A source file depends on every file or folder that one of its string
 * literals names. That covers imports, spawned scripts and data such as the chart. Markdown pages have a narrower rule.
 */
import { readFileSync, statSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { isPage, readsPage } from "./pages.ts";

const MODULE = /\.(ts|m?js)$/;
/** The comment for a source file that packs, copies or scans the repository. */
const WHOLE_CHECKOUT = /^\/\/ Depends on the whole checkout\b/m;
/** Test code that uses one of these starts `haptic` by a computed path. */
const STARTS_HAPTIC = /\b(hapticCommand|startDevCluster|DevPod)\b/;
const TYPE_IMPORT = /^(?:import|export) type [^;]*;/gm;
/** One literal, or several in a row as in `join(root, "src", "main.ts")`. A template counts up to its first `${`. */
const LITERALS = /(?<=["'`}])[\w./@-]+(?:", "[\w./@-]+)*(?=["'`]|\$\{)/g;
/** A change to one of these affects every test. */
const GLOBAL_INPUTS = ["package.json", "package-lock.json", "test/run.ts", "test/support/runner"];
/** These name pages only in messages and comments. */
const READ_NO_PAGES = ["src", "test/support/runner"];

const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

const readSource = (file: string): string =>
  MODULE.test(file) && statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file, "utf8") : "";

/** The existing files and folders that a source file names, relative to itself or to the repository. */
function readDependencies(file: string, root: string): string[] {
  const source = readSource(file);
  const literals = source.replaceAll(TYPE_IMPORT, "").match(LITERALS) ?? [];
  const paths = literals
    .flatMap((literal) => [literal.replaceAll('", "', "/"), ...literal.split('", "')])
    .flatMap((name) => {
      const path = name.replace(/^\//, "");
      // A single word such as "test" or "src" is rarely a path from the root.
      return [resolve(dirname(file), path), ...(/[/.]/.test(path) ? [resolve(root, path)] : [])];
    });
  const named = [...new Set(paths)].filter((path) => isWithin(path, root) && !isWithin(file, path) && exists(path));
  if (WHOLE_CHECKOUT.test(source)) named.push(root);
  if (isWithin(file, resolve(root, "test")) && STARTS_HAPTIC.test(source)) named.push(resolve(root, "src/main.ts"));
  return named;
}

function exists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // The literal is no path: it is too long, or leads through a file.
    return false;
  }
}

/** Which files depend on which, starting from the test files. All paths are absolute. */
export class Dependencies {
  readonly #root: string;
  readonly #tests: ReadonlySet<string>;
  readonly #dependents: Map<string, string[]>;

  constructor(root: string, tests: readonly string[]) {
    this.#root = root;
    this.#tests = new Set(tests);
    this.#dependents = new Map(tests.map((test) => [test, []]));
    // Iteration also visits the entries that the loop adds.
    for (const file of this.#dependents.keys()) {
      for (const dependency of readDependencies(file, root)) {
        if (!this.#dependents.has(dependency)) this.#dependents.set(dependency, []);
        this.#dependents.get(dependency)!.push(file);
      }
    }
  }

  /** The tests that depend on one of the `changed` files, directly or not. */
  findAffected(changed: readonly string[]): ReadonlySet<string> {
    const { pages = [], others = [] } = Object.groupBy(changed, (file) => (this.#isPage(file) ? "pages" : "others"));
    const containsChange = (path: string): boolean => others.some((file) => isWithin(file, path));
    if (GLOBAL_INPUTS.some((path) => containsChange(resolve(this.#root, path)))) return this.#tests;
    const affected = new Set([...this.#dependents.keys().filter(containsChange), ...this.#findReaders(pages)]);
    for (const file of affected) for (const dependent of this.#dependents.get(file)!) affected.add(dependent);
    return affected.intersection(this.#tests);
  }

  /**
   * Whether the tests that use this file are known. They are not for a file that nothing names, which may be read by a
   * computed path, or for a deleted module, whose importers no longer lead to it. A deleted test affects nothing.
   */
  isTraced(file: string): boolean {
    if (this.#isPage(file)) return true;
    if (MODULE.test(file) && !exists(file)) return file.endsWith(".test.ts");
    return this.#dependents.keys().some((path) => path !== this.#root && isWithin(file, path));
  }

  #isPage(file: string): boolean {
    return isPage(relative(this.#root, file));
  }

  #findReaders(pages: readonly string[]): string[] {
    if (pages.length === 0) return [];
    const mayRead = (file: string): boolean => !READ_NO_PAGES.some((path) => isWithin(file, resolve(this.#root, path)));
    const candidates = [...this.#dependents.keys()].filter(mayRead);
    return candidates.filter((file) => {
      const source = readSource(file);
      return source.includes(".md") && pages.some((page) => readsPage(source, relative(this.#root, page), this.#root));
    });
  }
}
