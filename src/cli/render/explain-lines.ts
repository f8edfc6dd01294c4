/** `haptic render --explain-lines`: prints the origin of each line. */
import { isAbsolute, relative } from "node:path";
import { packagePath } from "../../common/package-path.ts";
import type { ExplainedFile } from "../../engine/render/index.ts";
import type { ExplainedLine } from "../../engine/templating/index.ts";

/** Shortens a bundled library file's path to `libraries/…`. */
export function shortenPath(file: string): string {
  const inside = relative(packagePath("charts/haptic/charts"), file);
  return isAbsolute(file) && inside.startsWith("libraries/") ? inside : file;
}

function toCells({ origin }: ExplainedLine): readonly [place: string, object: string, position: string] {
  if (origin === undefined) return ["", "", ""];
  const { template, line, column, file, fileLine, object } = origin;
  const name = object && `${object.alias} ${object.namespace === "" ? "" : `${object.namespace}/`}${object.name}`;
  return [`${template}:${line}:${column}`, name ?? "", file === undefined ? "" : `${shortenPath(file)}:${fileLine}`];
}

/** Prefixes each line with its template location, source object and file position. */
export function explainedText({ lines }: ExplainedFile): string {
  const cells = lines.map(toCells);
  const widths = [0, 1, 2].map((column) => cells.reduce((most, cell) => Math.max(most, cell[column]!.length), 0));
  return lines
    .map(({ text }, i) => `${cells[i]!.map((cell, column) => cell.padEnd(widths[column]!)).join("  ")} | ${text}\n`)
    .join("");
}
