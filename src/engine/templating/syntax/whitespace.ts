/** Whitespace control: trim markers, and the line rule that removes the line of a standalone tag. */
import { SyntaxFault } from "./problems.ts";
import type { Segment, TagSegment, TextSegment } from "./segments.ts";
import { StatementParser } from "./statements.ts";
import type { Token } from "./tokens.ts";
import type { Statement } from "./tree.ts";

/** The range of each text that is kept. Both rules read the original text and only narrow these ranges. */
type Ranges = Map<TextSegment, { from: number; to: number }>;

export const isSpace = (c: string | undefined): boolean => c === " " || c === "\t" || c === "\n" || c === "\r";

/** Shortens the text segments in place. */
export function applyWhitespaceControl(source: string, segments: readonly Segment[]): void {
  const ranges = applyTrimMarkers(segments);
  applyLineRule(source, segments, ranges);
  for (const [segment, { from, to }] of ranges) segment.text = segment.text.slice(from, to);
}

/**
 * Applies the dashes in `{%-` and `-%}`, which trim adjacent whitespace. A left one trims the preceding text even
 * across other `{% %}` statements; a right one trims the following text across any tag.
 */
function applyTrimMarkers(segments: readonly Segment[]): Ranges {
  const ranges: Ranges = new Map();
  let last: TextSegment | undefined;
  let trimNext = false;
  for (const segment of segments) {
    if (segment.kind === "text") {
      let from = 0;
      if (trimNext) while (isSpace(segment.text[from])) from++;
      ranges.set(segment, { from, to: segment.text.length });
      last = segment;
      trimNext = false;
      continue;
    }
    if (segment.trimLeft && last !== undefined) {
      const range = ranges.get(last)!;
      while (isSpace(last.text[range.to - 1])) range.to--;
    }
    if (segment.kind !== "statement") last = undefined;
    trimNext ||= segment.trimRight;
  }
  return ranges;
}

/** Collects the tags of each line. If there is only one, and only whitespace around it, the line can be removed. */
function applyLineRule(source: string, segments: readonly Segment[], ranges: Ranges): void {
  let scanned = 0;
  let lines = 1;
  // Offsets only grow, so each character is scanned once.
  const lineAt = (offset: number): number => {
    for (; scanned < offset; scanned++) if (source.charCodeAt(scanned) === 10) lines++;
    return lines;
  };
  let line = 0;
  let before: TextSegment | undefined;
  let tags: TagSegment[] = [];
  for (const segment of segments) {
    const text = segment.kind === "text" ? segment : undefined;
    // Text and comments belong to the line on which they end.
    const segmentLine = lineAt(text !== undefined || segment.kind === "comment" ? segment.end : segment.at);
    const endsLine = line < segmentLine || text?.end === source.length;
    if (endsLine) {
      const exempt = tags[0] === segments[0] && startsWithTrimmedLoop(segments);
      if (tags.length === 1 && !exempt && removesLine(tags[0]!)) removeLine(before, text, ranges);
      before = text;
      tags = [];
    }
    if (segment.kind !== "text") tags.push(segment);
    line = lineAt(segment.end);
  }
}

const OPENS_BLOCK: ReadonlySet<string> = new Set(["if", "for", "switch", "macro", "raw"]);

/**
 * Whether the template starts with `{%- for %}…{%- end %}`. The newline after the first tag is then kept, because
 * nothing else separates the iterations.
 */
function startsWithTrimmedLoop(segments: readonly Segment[]): boolean {
  const [first] = segments;
  if (first?.kind !== "statement" || !first.trimLeft || first.tokens[0]?.text !== "for") return false;
  let depth = 0;
  for (const segment of segments) {
    if (segment.kind !== "statement") continue;
    const { tokens } = segment;
    const hasLabel = tokens[1]?.text === ":";
    const word = tokens[hasLabel ? 2 : 0]?.text ?? "";
    if (OPENS_BLOCK.has(word) || StatementParser.usingAt(tokens) >= 0) depth++;
    else if (word === "end" && --depth === 0) return segment.trimLeft;
  }
  return false;
}

function removeLine(before: TextSegment | undefined, after: TextSegment | undefined, ranges: Ranges): void {
  const rest = /^[ \t\r]*(?:\n|$)/.exec(after?.text ?? "");
  if (rest === null) return;
  if (before !== undefined) {
    const range = ranges.get(before)!;
    const lineStart = before.text.lastIndexOf("\n") + 1;
    // A left marker has removed the previous newline. Removing this one too would join two lines.
    if (range.to < before.text.length || /[^ \t\r]/.test(before.text.slice(lineStart))) return;
    range.to = lineStart;
  }
  const range = after && ranges.get(after);
  if (range !== undefined) range.from = Math.max(range.from, rest[0].length);
}

const KEEPS_LINE: ReadonlySet<string> = new Set([
  "var",
  "const",
  "type",
  "return",
  "show",
  "case",
  "extends",
  "go",
  "defer",
]);

const keepsLine = (first: Token | undefined): boolean =>
  first === undefined || (first.kind === "keyword" && KEEPS_LINE.has(first.text));

/** Searches a tag, including its function literals, for a statement that makes the line rule remove the tag's line. */
class LineProbe extends StatementParser {
  found = false;

  override statement(): Statement {
    this.found ||= !keepsLine(this.token);
    const statement = super.statement();
    this.found ||= statement.kind === "show" && statement.values.every((x) => x.kind === "render" && !x.glob);
    return statement;
  }
}

function removesLine({ kind, tokens, at, closeAt }: TagSegment): boolean {
  if (tokens.length === 0) return kind === "comment" || kind === "block";
  if (kind !== "show" && !keepsLine(tokens[0])) return true;
  // The first word has not decided. A render or a further statement still can, and finding those takes the parser.
  const needsParsing = kind === "block" || tokens.some(({ text }) => text === "render" || text === "func");
  if (!needsParsing) return false;
  const probe = new LineProbe(
    kind === "show" ? [{ kind: "keyword", text: "show", at, end: at }, ...tokens] : tokens,
    closeAt,
  );
  try {
    probe.sequence();
  } catch (fault) {
    // The template parser reports syntax errors.
    if (!(fault instanceof SyntaxFault)) throw fault;
  }
  return probe.found;
}
