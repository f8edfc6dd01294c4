/**
 * Finds the template line that wrote a line of haproxy.cfg by comparing their text. Unlike `traceOrigins`, it needs no
 * second render, so the controller can afford to use it whenever it explains a reload.
 */
import { canonicalJson, sectionKeyword, sha256 } from "../../plan/index.ts";
import type { Digest, PlanConfiguration, TemplateLocation } from "../../plan/types.ts";
import type { RenderSource, RenderSpec } from "./spec.ts";

const MAIN = "haproxy.cfg";
/** The minimum number of matching characters that identifies a template line. */
const MIN_MATCH_LENGTH = 4;
const TAG = /\{\{.*?(?:\}\}|$)|\{%.*?(?:%\}|$)|\{#.*?(?:#\}|$)/;
const LEADING_TAGS = /^(?:\s*\{[{%#].*?[}%#]\})+/;
const STRING_LITERAL = /"((?:[^"\\]|\\.)*)"|`([^`]*)`/g;

interface TemplateLine {
  readonly source: RenderSource;
  readonly number: number;
  readonly text: string;
}

export class ConfigurationSource implements PlanConfiguration {
  readonly name: string;
  readonly #spec: RenderSpec;
  readonly #configSources: readonly RenderSource[];
  readonly #allSources: readonly RenderSource[];
  readonly #main: RenderSource | undefined;
  #id: Digest | undefined;
  #settingsDigest: Digest | undefined;

  constructor(spec: RenderSpec, sources: readonly RenderSource[]) {
    this.#spec = spec;
    // Skip the templates of maps, files, certificates and Kubernetes objects, which write nothing to haproxy.cfg.
    this.#configSources = sources.filter(({ name }) => !/^(map|file|cert|k8s):/.test(name));
    this.#main = sources.find(({ name }) => name === MAIN);
    this.#allSources = sources;
    this.name = this.#main?.configuration ?? this.#main?.origin?.object ?? "";
  }

  get id(): Digest {
    return (this.#id ??= sha256(canonicalJson([this.#spec, this.#allSources.map(({ name, text }) => [name, text])])));
  }

  get #settingsId(): Digest {
    return (this.#settingsDigest ??= sha256(canonicalJson(this.#spec.templatingSettings ?? {})));
  }

  /**
   * Returns the first of these that exists:
   *
   * 1. A matching line that was edited since `other` (`isEdited`).
   * 2. A matching line of the section or of a snippet (`isExact`).
   * 3. The first edited line, if all edits are in one template (`isEdited`).
   * 4. The section's header, or else the main template as a whole.
   *
   * If the settings have changed too, any line may write something new. An edited line must then match best of all.
   */
  locate(section: string, line?: string, other?: PlanConfiguration): TemplateLocation | undefined {
    if (this.#main === undefined) return undefined;
    const isComparable = other instanceof ConfigurationSource && other !== this;
    const edited = isComparable ? this.#editedSince(other) : [];
    const hasOtherSettings = isComparable && edited.length > 0 && other.#settingsId !== this.#settingsId;
    const rivals = hasOtherSettings ? this.#configSources.flatMap(linesOf) : [];
    const best = findBestMatch([...edited, ...rivals], line ?? section, edited);
    if (best !== undefined && edited.includes(best)) return { ...toLocation(best.source, best.number), isEdited: true };
    const main = linesOf(this.#main);
    const start = main.findIndex(({ text }) => isHeader(text) && matchLength(text, section) > 0);
    const end = main.findIndex(({ text }, index) => index > start && isHeader(text));
    const sectionLines = start < 0 ? [] : main.slice(start, end < 0 ? undefined : end);
    const snippets = this.#configSources.filter((source) => source !== this.#main).flatMap(linesOf);
    const found = line === undefined ? undefined : findBestMatch([...sectionLines, ...snippets], line, sectionLines);
    // No literal text matches. If only one template was edited, it probably wrote the line.
    const isOneEdit = edited.length > 0 && edited.every(({ source }) => source === edited[0]!.source);
    if (found === undefined && isOneEdit && !hasOtherSettings) {
      return { ...toLocation(edited[0]!.source, edited[0]!.number), isEdited: true };
    }
    if (found !== undefined) return { ...toLocation(found.source, found.number), isExact: true };
    const location = sectionLines[0] ?? findBestMatch(snippets, section);
    return toLocation(location?.source ?? this.#main, location?.number);
  }

  /** The lines that the other configuration's template of the same name does not have. */
  #editedSince(other: ConfigurationSource): TemplateLine[] {
    const before = new Map(other.#configSources.map(({ name, text }) => [name, text]));
    return this.#configSources
      .filter(({ name, text }) => before.get(name) !== text)
      .flatMap((source) => {
        const old = new Set(before.get(source.name)?.split("\n"));
        return linesOf(source).filter(({ text }) => !old.has(text) && text.trim() !== "");
      });
  }
}

const linesOf = (source: RenderSource): TemplateLine[] =>
  source.text.split("\n").map((text, index) => ({ source, number: index + 1, text }));

const isHeader = (text: string): boolean => sectionKeyword(text.replace(LEADING_TAGS, "")) !== undefined;

const collapseSpaces = (text: string): string => text.replaceAll(/\s+/g, " ");

/** How many characters of `line` the literal text of a template line accounts for; 0 if it cannot have written it. */
function matchLength(template: string, line: string): number {
  const parts = collapseSpaces(template).trim().split(TAG);
  // An exact match gets an extra point, so that it wins over a line with tags.
  if (parts.length === 1 && parts[0] === line) return line.length + 1;
  const literals = parts.map((part) => part.trim());
  const first = literals.find((literal) => literal !== "") ?? "";
  if (parts.length > 1 && line.startsWith(first)) {
    let offset = 0;
    let length = 0;
    // Literal parts inside a conditional may be missing from the line.
    for (const literal of literals) {
      const index = line.indexOf(literal, offset);
      if (index >= 0) {
        offset = index + literal.length;
        length += literal.length;
      }
    }
    if (length > 0) return length;
  }
  // The template may also build the line from a string literal in code.
  const starts = [...template.matchAll(STRING_LITERAL)].map((match) => (match[1] ?? match[2]!).split("%")[0]!.trim());
  return Math.max(0, ...starts.filter((start) => line.startsWith(start)).map(({ length }) => length - 1));
}

/** The best match. A tie between two templates identifies neither, unless one of the lines is `preferred`. */
function findBestMatch(
  candidates: readonly TemplateLine[],
  line: string,
  preferred: readonly TemplateLine[] = [],
): TemplateLine | undefined {
  const wanted = collapseSpaces(line).trim();
  // Scoring all lines of the bundled libraries would block the event loop, and few contain the start of the keyword.
  const start = wanted.split(" ")[0]!.slice(0, 3);
  const scores = candidates.map(({ text }) => (text.includes(start) ? matchLength(text, wanted) : 0));
  const best = scores.reduce((most, score) => Math.max(most, score), MIN_MATCH_LENGTH);
  const winners = candidates.filter((_, index) => scores[index] === best);
  const isUnique = winners.every(({ source }) => source === winners[0]!.source);
  return winners.find((winner) => preferred.includes(winner)) ?? (isUnique ? winners[0] : undefined);
}

function toLocation({ name, origin }: RenderSource, line: number | undefined): TemplateLocation {
  const fallback = name === MAIN ? "haproxyConfig.template" : `templateSnippets.${name}.template`;
  const field = origin?.field.replace(/^spec\./, "") ?? fallback;
  const position = origin?.file === undefined ? "" : ` at ${origin.file}:${(origin.line ?? 1) + (line ?? 1) - 1}`;
  return { object: origin?.object ?? "", field: `${field}${line === undefined ? "" : ` line ${line}`}${position}` };
}
