/**
 * Improves the mapping from output lines to template lines. A directive that template code builds from strings seems to
 * come from the statement that prints it. Matching the directive's start against the string literals in the templates
 * finds the code that built it.
 */
import type { ExplainedLine, LineOrigin, TemplateSource } from "../templating/index.ts";

/** A literal that starts with a word and a space, up to its first escape or format verb. */
const DIRECTIVE_START = /["`]([a-z][\w.-]{2,} [^"`\\%]*)/g;

interface Literal {
  readonly start: string;
  readonly origin: LineOrigin;
}

function* findLiterals({ name, text, origin }: TemplateSource): Generator<Literal> {
  for (const [index, line] of text.split("\n").entries()) {
    for (const { 1: start, index: offset } of line.matchAll(DIRECTIVE_START)) {
      const position = origin?.file !== undefined && { file: origin.file, fileLine: (origin.line ?? 1) + index };
      const owner = origin && { definedBy: origin.object };
      yield { start: start!, origin: { template: name, line: index + 1, column: offset + 1, ...owner, ...position } };
    }
  }
}

const firstWord = (text: string): string => text.slice(0, text.indexOf(" ") + 1);

/**
 * Moves each output line's origin to the longest string literal that the line starts with. The origin stays if its
 * template line already contains the directive's keyword, or if two templates have that literal.
 */
export function refineOrigins(lines: readonly ExplainedLine[], sources: readonly TemplateSource[]): ExplainedLine[] {
  const literals = Map.groupBy(sources.values().flatMap(findLiterals), ({ start }) => firstWord(start));
  const sourceLines = new Map(sources.map(({ name, text }) => [name, text.split("\n")]));
  return lines.map((line) => {
    const { origin } = line;
    const text = line.text.trim();
    const word = firstWord(text);
    if (origin === undefined || sourceLines.get(origin.template)?.[origin.line - 1]?.includes(word) !== false) {
      return line;
    }
    const [best, ...others] = (literals.get(word) ?? [])
      .filter(({ start }) => text.startsWith(start))
      .sort((a, b) => b.start.length - a.start.length);
    if (best === undefined) return line;
    if (others.some((other) => other.start === best.start && other.origin.template !== best.origin.template)) {
      return line;
    }
    return { text: line.text, origin: { ...best.origin, ...(origin.object && { object: origin.object }) } };
  });
}
