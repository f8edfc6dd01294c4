/**
 * Writes the reference of the libraries' public interface, and the names that get no warning. With --check, fails if a
 * file is outdated.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Outline } from "../../src/engine/config/interface/outline.ts";
import { readLibraries } from "../release/names/collect.ts";
import { readPublic } from "../release/names/public.ts";
import { formatStableNames, STABLE_FILE } from "../release/names/stable.ts";

const PAGE = "docs/reference/public-interface.md";
const root = resolve(import.meta.dirname, "../..");
const libraries = readLibraries(root);
const { snippets = {}, exports = {} } = readPublic(libraries);

/** The declaration as it is written, without comments and a function's body. */
function formatSignature(snippet: string, name: string): string {
  const text = libraries.templateSnippets?.[snippet]?.template ?? "";
  const declaration = new Outline(text).declarations.get(name);
  if (declaration === undefined) throw new Error(`_public lists ${name}, which ${snippet} does not export`);
  const source = text.slice(text.indexOf(name, declaration.at)).replaceAll(/ *\/\/.*/g, "");
  const alias = /^\w+ = (\w+)\.(\w+)\n/.exec(source);
  const imported = alias && new Outline(text).imports.find((each) => each.alias === alias[1]);
  if (imported) return formatSignature(imported.path, alias[2]!);
  if (declaration.kind === "type") {
    const fields = /\{([^}]*)\}/.exec(source)![1]!.trim();
    return `${name}{${fields.replaceAll(/\s*\n\s*/g, "; ")}}`;
  }
  const head = /^(.*?)\s*(?:\{|-?%\})/s.exec(source)![1]!;
  return head.replace(" = func", "").replaceAll(/\s+/g, " ").replace("( ", "(").replace(/,? \)/, ")");
}

const sorted = <T>(record: Readonly<Record<string, T>>): [string, T][] =>
  Object.entries(record).toSorted(([a], [b]) => (a < b ? -1 : 1));

const exportRows = sorted(exports).flatMap(([snippet, members]) =>
  Object.entries(members).map(
    ([name, doc], index) =>
      `| ${index === 0 ? `\`${snippet}\` ` : ""}| \`${formatSignature(snippet, name)}\` | ${doc} |`,
  ),
);

const page = `<!-- Generated from the libraries' public.yaml by \`npm run generate\`. Do not edit. -->

# Public snippets and functions

Your templates can replace or import parts of the bundled libraries. The names on this page keep working after an upgrade, as do the [extension points](libraries.md#extension-points)
and [settings](operator-settings.md). Every other snippet and export is [internal](libraries.md#internal-names).

## Snippets

Replace one by giving your snippet its name. Check your copy for [newer settings](libraries.md#outdated-copies) after an upgrade.

| Snippet | Purpose |
|---|---|
${sorted(snippets)
  .map(([name, doc]) => `| \`${name}\` | ${doc} |`)
  .join("\n")}

## Functions and types

Import one as in \`{% import "util-names" for AgeRank %}\`. You can omit the fields of a struct that you do not need.

| Import | Declaration | Purpose |
|---|---|---|
${exportRows.join("\n")}
`;

for (const [file, text] of [
  [PAGE, page],
  [STABLE_FILE, formatStableNames(root, libraries)],
] as const) {
  const path = join(root, file);
  if (!process.argv.includes("--check")) {
    writeFileSync(path, text);
  } else if (!existsSync(path) || readFileSync(path, "utf8") !== text) {
    console.error(`${file} is outdated. Run npm run generate interface.`);
    process.exitCode = 1;
  }
}
