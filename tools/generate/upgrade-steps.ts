/**
 * Copies the tables under "Required steps" of docs/releases/ into `haptic preflight`, because the image has no docs.
 * With --check, fails if the copy is outdated.
 */
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";

const FILE = "src/cli/preflight/upgrade-steps.generated.ts";
/** Past versions share this page, with a section for each. */
const SHARED_PAGE = "docs/releases/earlier.md";
const CONDITION = /\s*<!-- if: (.*?) -->/;

const root = resolve(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const toPlainText = (cell: string): string =>
  cell
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replaceAll("\\|", "|")
    .trim();

function readSteps(version: string, section: string): object[] {
  const rows = section.match(/^\| (?!If you have \|).*/gm) ?? [];
  // Early versions have other tables there.
  if (!section.includes("| If you have |")) return [];
  return rows.map((row) => {
    const cells = row.replace(CONDITION, "").split(/(?<!\\)\|/);
    if (cells.length !== 5) throw new Error(`The notes of ${version} need three cells in this row: ${row}`);
    const [subject, change, action] = cells.slice(1).map(toPlainText);
    return { subject, change, action, condition: CONDITION.exec(row)?.[1] };
  });
}

/** The notes of each version, in which "Required steps" is a second-level heading. */
function readNotes(page: string): { version: string; page: string; notes: string }[] {
  if (page !== SHARED_PAGE) return [{ version: basename(page, ".md"), page, notes: read(page) }];
  const [, ...sections] = read(page).split(/^## /m);
  return sections.map((section) => {
    const version = section.slice(0, section.indexOf("\n"));
    return { version, page: `${page}#${version.replaceAll(".", "")}`, notes: section.replaceAll(/^###/gm, "##") };
  });
}

/** Sorting by this key puts `0.2.0-preview` before `0.2.0`. */
const sortKey = (version: string): string => `${version}.`;

const releases = globSync("docs/releases/*.md", { cwd: root })
  .flatMap(readNotes)
  .toSorted((a, b) => sortKey(a.version).localeCompare(sortKey(b.version), "en", { numeric: true }))
  .flatMap(({ version, page, notes }) => {
    const section = notes.split(/^## /m).find((each) => each.startsWith("Required steps\n"));
    return section === undefined ? [] : [{ version, page, steps: readSteps(version, section) }];
  });

const text = `// Generated from docs/releases/ by \`npm run generate\`. Do not edit.
import type { Release } from "./upgrade-steps.ts";

export const RELEASES: readonly Release[] = [
${releases
  .map(({ version, page, steps }) => {
    const lines = steps.map((step) => `    ${JSON.stringify(step)},\n`).join("");
    return `  { version: "${version}", page: "${page}", steps: [\n${lines}  ] },`;
  })
  .join("\n")}
];
`;

if (!process.argv.includes("--check")) {
  writeFileSync(join(root, FILE), text);
} else if (!existsSync(join(root, FILE)) || read(FILE) !== text) {
  console.error(`${FILE} is outdated. Run npm run generate steps.`);
  process.exitCode = 1;
}
