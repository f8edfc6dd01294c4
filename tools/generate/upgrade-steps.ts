/**
 * Copies the tables under "Required steps" of docs/releases/ into `haptic preflight`, because the image has no docs.
 * With --check, fails if the copy is outdated.
 */
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";

const FILE = "src/cli/preflight/upgrade-steps.generated.ts";
const CONDITION = /\s*<!-- if: (.*?) -->/;

const root = resolve(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const toPlainText = (cell: string): string =>
  cell
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replaceAll("\\|", "|")
    .trim();

function readSteps(page: string, section: string): object[] {
  const rows = section.match(/^\| (?!If you have \|).*/gm) ?? [];
  // Early versions have other tables there.
  if (!section.includes("| If you have |")) return [];
  return rows.map((row) => {
    const cells = row.replace(CONDITION, "").split(/(?<!\\)\|/);
    if (cells.length !== 5) throw new Error(`${page}: this row needs three cells: ${row}`);
    const [subject, change, action] = cells.slice(1).map(toPlainText);
    return { subject, change, action, condition: CONDITION.exec(row)?.[1] };
  });
}

const releases = globSync("docs/releases/*.md", { cwd: root })
  .toSorted((a, b) => a.localeCompare(b, "en", { numeric: true }))
  .flatMap((page) => {
    const section = read(page)
      .split(/^## /m)
      .find((each) => each.startsWith("Required steps\n"));
    return section === undefined ? [] : [{ version: basename(page, ".md"), steps: readSteps(page, section) }];
  });

const text = `// Generated from docs/releases/ by \`npm run generate\`. Do not edit.
import type { Release } from "./upgrade-steps.ts";

export const RELEASES: readonly Release[] = [
${releases
  .map(({ version, steps }) => {
    const lines = steps.map((step) => `    ${JSON.stringify(step)},\n`).join("");
    return `  { version: "${version}", steps: [\n${lines}  ] },`;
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
