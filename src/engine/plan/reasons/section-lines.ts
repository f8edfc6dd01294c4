/** Summarizes the changed directives of a section. Values are shown only if they cannot be secret. */
import { joinBlocks } from "../tree/chunks.ts";
import { meaningfulLines } from "../plan.ts";
import { changeOf } from "./reasons.ts";
import { sectionKeyword, withoutMarker } from "../structure.ts";
import type { RenderPlan } from "../types.ts";

export interface ChangedLines {
  /** `maxconn 100 → 123, 2 × bind` */
  readonly change: string;
  /** One line for each directive that `change` names, for locating it in a template. */
  readonly samples: readonly { readonly line: string; readonly isRemoved: boolean }[];
}

/** Sections larger than this are not compared line by line. */
const MAX_SECTION_BYTES = 256 * 1024;
const MAX_SHOWN_CHANGES = 3;

/** Directives whose values are not secret. For all others, only the name is reported. */
const PUBLIC_DIRECTIVES = new Set(
  (
    "balance bind default_backend errorfile fullconn guid hard-stop-after hash-type id log-tag maxconn maxconnrate " +
    "maxsessrate maxsslconn maxsslrate mode monitor-uri mworker-max-reloads nbthread rate-limit retries retry-on " +
    "spread-checks ssl-default-bind-options stats-timeout thread-groups timeout"
  ).split(" "),
);
/** Directives whose second word is part of the name. */
const TWO_WORD_DIRECTIVES = new Set(
  "http-after-response http-request http-response no option rate-limit stats tcp-request tcp-response timeout".split(
    " ",
  ),
);

/**
 * Compares a section of haproxy.cfg in two plans. Undefined if it is too long, or if a plan was
 * read back from a pod and so lacks the text.
 */
export function changedLines(section: string, next: RenderPlan, baseline: RenderPlan): ChangedLines | undefined {
  const before = sectionLines(section, baseline);
  const after = sectionLines(section, next);
  if (before === undefined || after === undefined) return undefined;
  const removed = without(before, after);
  const added = without(after, before);
  if (removed.length + added.length === 0) return undefined;
  const removedByDirective = Map.groupBy(removed, directiveOf);
  const addedByDirective = Map.groupBy(added, directiveOf);
  const directives = new Set([...removedByDirective.keys(), ...addedByDirective.keys()]);
  const descriptions = [...directives].map((name) =>
    describeChange(name, removedByDirective.get(name) ?? [], addedByDirective.get(name) ?? []),
  );
  const shown = descriptions.slice(0, MAX_SHOWN_CHANGES);
  if (descriptions.length > shown.length) shown.push(`and ${descriptions.length - shown.length} more directives`);
  const samples = [...directives].slice(0, MAX_SHOWN_CHANGES).map((name) => ({
    line: (addedByDirective.get(name) ?? removedByDirective.get(name)!)[0]!,
    isRemoved: !addedByDirective.has(name),
  }));
  return { change: shown.join(", "), samples };
}

function describeChange(name: string, removed: readonly string[], added: readonly string[]): string {
  const oldLine = removed[0];
  const newLine = added[0];
  const isPublic = PUBLIC_DIRECTIVES.has(name.replace(/ .*/, ""));
  const valueOf = (line: string | undefined): string | undefined => line?.slice(name.length).trim();
  if (removed.length > 1 || added.length > 1) return `${name} (${removed.length} lines removed, ${added.length} added)`;
  if (!isPublic || valueOf(oldLine ?? newLine) === "") {
    if (oldLine === undefined) return `${name} is new`;
    return newLine === undefined ? `${name} is gone` : name;
  }
  return `${name} ${changeOf(valueOf(oldLine), valueOf(newLine))}`;
}

function directiveOf(line: string): string {
  const [first = "", second = ""] = line.split(/[ \t]+/);
  // If the first word does not look like a directive name, do not report it.
  if (!/^[a-z][a-z0-9._-]*$/i.test(first)) return "a line";
  // Drop parenthesized arguments, such as a variable's name.
  return TWO_WORD_DIRECTIVES.has(first) ? `${first} ${second.replace(/[(].*/, "")}`.trim() : first;
}

/** Multiset difference: the lines of `lines` that are not in `others`. */
function without(lines: readonly string[], others: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const line of others) counts.set(line, (counts.get(line) ?? 0) + 1);
  return lines.filter((line) => {
    const count = counts.get(line) ?? 0;
    if (count > 0) counts.set(line, count - 1);
    return count === 0;
  });
}

/** The non-comment lines of the sections with this header; undefined if the text is unavailable or too long. */
function sectionLines(section: string, plan: RenderPlan): readonly string[] | undefined {
  const config = [...plan.files.values()].find((file) => file.kind === "config");
  if (config === undefined || config.blocks.some(({ bytes, size }) => bytes.length !== size)) return undefined;
  const bytes = joinBlocks(config.blocks);
  const header = Buffer.from(section);
  const lines: string[] = [];
  for (let at = bytes.indexOf(header); at >= 0; at = bytes.indexOf(header, at + 1)) {
    if (at > 0 && bytes[at - 1] !== 0x0a) continue;
    const text = bytes.toString("utf8", at, Math.min(bytes.length, at + MAX_SECTION_BYTES + 1));
    const [first = "", ...rest] = text.split("\n");
    if (withoutMarker(first.trim()).replace(/\s+/g, " ") !== section) continue;
    const end = rest.findIndex((line) => sectionKeyword(line) !== undefined);
    if (end < 0 && text.length > MAX_SECTION_BYTES) return undefined;
    const body = rest.slice(0, end < 0 ? rest.length : end).join("\n");
    // Join lines that a backslash continues.
    lines.push(...meaningfulLines(body.replaceAll(/\\\n\s*/g, " ")));
  }
  return lines;
}
