/**
 * Finds misspelled fields of variables that the compiler treats as `any`, such as a hook's `ingress` or `route`. They
 * are warnings: such a field is nil at run time, and `ingress` may also hold a route of Gateway API.
 */
import { nearestName } from "../../common/spelling.ts";
import type { Loaded } from "../input/loading.ts";
import { createCursor, findOwner } from "./cursor.ts";
import { findRegions, type Region, toFileSpan, toLineAndColumns } from "./regions.ts";
import { CHAIN, type Context, findShape } from "./shapes.ts";
import { analyze } from "./templates.ts";
import { matchAt } from "./tokens.ts";
import type { Problem, SourceFile } from "./types.ts";

/** What follows the key of a target, as in `x["key"] = 1` or `x.key, y = 1, 2`. */
const ASSIGNMENT = new RegExp(String.raw`\]?(?:\s*,\s*${CHAIN})*\s*[-+]?=(?![=>])`, "y");

/** Whether templates both assign and read a key of a record. A misspelled key is usually used in only one way. */
function isOwnKey(record: string, key: string, context: Context): boolean {
  const templates = context.templates.all.filter(({ text }) => text.includes(key));
  const accesses = templates.flatMap((template) =>
    analyze(template).tokens.flatMap(({ text, end }, index, tokens): "read" | "write" | [] => {
      const previous = tokens[index - 1];
      // The comma is that of `dig(x, "key")`.
      const isAccess = previous?.text === "." ? text === key : text === `"${key}"` && /^[[,]$/.test(previous!.text);
      if (!isAccess) return [];
      const site = { template, at: previous!.at };
      const owner = findOwner(site);
      if (owner === undefined || findShape(owner, site, context)?.record !== record) return [];
      return matchAt(ASSIGNMENT, template.text, end) === undefined ? "read" : "write";
    }),
  );
  const kinds = new Set(accesses);
  return kinds.has("read") && kinds.has("write");
}

function checkRegion(region: Region, file: SourceFile, loaded: Loaded): Problem[] {
  const context = { ...createCursor(file, region.from, loaded), skipsGuesses: true };
  const template = { name: region.name, text: region.value, file: file.name };
  const { tokens } = analyze(template);
  return tokens.flatMap(({ kind, text: name, at, end }, index): Problem | [] => {
    if (kind !== "name" || tokens[index - 1]?.text !== "." || tokens[index + 1]?.text === "(") return [];
    const site = { template, at: tokens[index - 1]!.at };
    const owner = findOwner(site);
    const shape = owner === undefined ? undefined : findShape(owner, site, context);
    if (shape?.lacks?.(name) !== true) return [];
    const nearest = nearestName(
      name,
      shape.entries().map(({ label }) => label),
    );
    // Every kind has the same metadata. Elsewhere, a name that resembles none may belong to another kind or hook.
    if (nearest === undefined && !owner!.endsWith(".metadata")) return [];
    if (shape.record !== undefined && isOwnKey(shape.record, name, context)) return [];
    const hint = nearest === undefined ? "check its name" : `did you mean "${nearest}"?`;
    const message = `${owner} has no field ${name} (${hint})`;
    const { line, columns } = toLineAndColumns(file.text, toFileSpan(region, at, end));
    const position = { file: file.name, line };
    return { severity: "warning", message, text: `${file.name}:${line}: warning: ${message}`, position, columns };
  });
}

export const findMisspellings = (file: SourceFile, loaded: Loaded): Problem[] =>
  findRegions(file.text).flatMap((region) => checkRegion(region, file, loaded));
