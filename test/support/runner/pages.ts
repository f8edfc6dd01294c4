/**
 * Finds out whether a source file reads a Markdown page. Any of these reads docs/guides/jwt.md:
 *
 *     read("../guides/jwt.md")
 *     ["jwt", "cors"].map((name) => read(`docs/guides/${name}.md`))
 *     names.map((name) => read(`docs/guides/${name}.md`)), in a file that names no guide
 *     globSync("docs/guides/*.md")
 *
 * A file that finds its pages in another way gives their pattern in a comment.
 */
import { globSync } from "node:fs";
import { basename, dirname, join, matchesGlob } from "node:path";

const NAMES = /[\w./-]+\.md(?=["'`])/g;
const PATTERNS = /[\w./{},-]*\*[\w./*-]*\.md\b/g;
const COMPUTED_NAME = "}.md`";
const FOLDERS_OF_COMPUTED_NAMES = /[\w./-]+(?=\/\$\{[^}]*\}\.md`)/g;

/** The path starts at the root of the repository. Helm packs the chart's Markdown, so that counts as data. */
export const isPage = (path: string): boolean => path.endsWith(".md") && !path.startsWith("charts/");

/** Each path is relative to some folder, so only its end is compared. */
const findPaths = (source: string, expression: RegExp): string[] =>
  (source.match(expression) ?? []).map((path) => path.replace(/^[./]+/, ""));

export function readsPage(source: string, page: string, root: string): boolean {
  if (findPaths(source, NAMES).some((name) => `/${page}`.endsWith(`/${name}`))) return true;
  if (findPaths(source, PATTERNS).some((pattern) => matchesGlob(page, `**/${pattern}`))) return true;
  if (!source.includes(COMPUTED_NAME)) return false;
  const isNamed = (path: string): boolean => {
    const name = basename(path, ".md");
    return source.includes(`"${name}"`) || source.includes(`/${name}"`);
  };
  if (isNamed(page)) return true;
  const folder = dirname(page);
  const readsFolder = findPaths(source, FOLDERS_OF_COMPUTED_NAMES).some((path) => `/${folder}`.endsWith(`/${path}`));
  return readsFolder && !globSync("*.md", { cwd: join(root, folder) }).some(isNamed);
}
