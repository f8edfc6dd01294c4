/**
 * The JSONPath parser for the configuration, template functions and CRD printer columns. Every dialect has dotted
 * names, backslash escapes, quoted names (`['a.b']`), indexes (`[0]`) and wildcards (`[*]`, `.*`).
 */

export type PathSegment =
  | { readonly type: "key"; readonly key: string }
  | { readonly type: "index"; readonly index: number }
  | { readonly type: "all" };

export interface Dialect<Filter = never> {
  /** Sticky. Matches an unquoted name, including its escapes. */
  readonly name: RegExp;
  /** Sticky. Matches the number in `[0]`. */
  readonly index: RegExp;
  /** Outside quotes, this character ends the path. */
  readonly terminator?: string;
  /** Accepts `a.[0]` for `a[0]`. */
  readonly allowsDotBeforeBracket?: boolean;
  /** `*` is a complete segment: it needs no dot, and no name starts with it. */
  readonly reservesStar?: boolean;
  /** Makes a segment from the expression in `[?(…)]`. Without it, filters are errors. */
  readonly parseFilter?: (expression: string) => Filter;
}

interface SyntaxProblem {
  readonly offset: number;
  readonly message: string;
}

export interface ParsedPath<Filter> {
  readonly segments: (PathSegment | Filter)[];
  /** The offset after the last valid segment. */
  readonly end: number;
  readonly problem?: SyntaxProblem;
}

type Scanned<Filter> = { readonly segment: PathSegment | Filter; readonly end: number } | SyntaxProblem;

const QUOTED = /'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"/sy;
const FILTER = /\?\((?:[^()]|\([^()]*\))*\)/y;

function matchAt(pattern: RegExp, text: string, offset: number): string | undefined {
  pattern.lastIndex = offset;
  return pattern.exec(text)?.[0];
}

const keySegment = (escaped: string): PathSegment => ({ type: "key", key: escaped.replace(/\\(.)/gs, "$1") });

/** Parses up to the end of the text, the terminator or the first problem. The `$` and the first dot are optional. */
export function parseSegments<Filter = never>(text: string, dialect: Dialect<Filter>): ParsedPath<Filter> {
  const segments: (PathSegment | Filter)[] = [];
  let end = text.startsWith("$") ? 1 : 0;
  let isAfterBracket = false;
  while (end < text.length && text[end] !== dialect.terminator) {
    const hasDot = text[end] === ".";
    const at = hasDot ? end + 1 : end;
    const isBracket = text[at] === "[" && (!hasDot || dialect.allowsDotBeforeBracket === true);
    const isStar = text[at] === "*" && dialect.reservesStar === true;
    let scanned: Scanned<Filter>;
    if (isBracket) scanned = scanBracket(text, at, dialect);
    else if (isStar) scanned = { segment: { type: "all" }, end: at + 1 };
    else if (isAfterBracket && !hasDot) scanned = { offset: at, message: `expected "." or "[" before "${text[at]}"` };
    else scanned = scanName(text, at, dialect, segments.length === 0);
    if ("message" in scanned) return { segments, end, problem: scanned };
    segments.push(scanned.segment);
    end = scanned.end;
    isAfterBracket = isBracket || isStar;
  }
  return { segments, end };
}

function scanName(text: string, at: number, dialect: Dialect<unknown>, isFirst: boolean): Scanned<never> {
  const name = matchAt(dialect.name, text, at);
  if (name !== undefined) return { segment: name === "*" ? { type: "all" } : keySegment(name), end: at + name.length };
  const char = text[at];
  if (char === "\\") return { offset: at + 1, message: "a backslash must be followed by the character it escapes" };
  if (char === ".") return { offset: at, message: "a field name is missing before this dot" };
  if (char !== undefined && char !== dialect.terminator) {
    return { offset: at, message: `"${char}" is not part of a field name` };
  }
  const message = isFirst ? "the expression names no field" : "a field name is missing after the last dot";
  return { offset: at, message };
}

function scanBracket<Filter>(text: string, open: number, dialect: Dialect<Filter>): Scanned<Filter> {
  const at = open + 1;
  const close = (segment: PathSegment | Filter, { length }: string): Scanned<Filter> =>
    text[at + length] === "]" ? { segment, end: at + length + 1 } : { offset: at + length, message: 'expected "]"' };
  if (text[at] === "*") return close({ type: "all" }, "*");
  if (text[at] === "'" || text[at] === '"') {
    const quoted = matchAt(QUOTED, text, at);
    if (quoted === undefined) return { offset: open, message: "this quoted name has no end" };
    return close(keySegment(quoted.slice(1, -1)), quoted);
  }
  const index = matchAt(dialect.index, text, at);
  if (index !== undefined) return close({ type: "index", index: Number(index) }, index);
  const filter = matchAt(FILTER, text, at);
  if (filter !== undefined && dialect.parseFilter !== undefined) {
    return close(dialect.parseFilter(filter.slice(2, -1)), filter);
  }
  return { offset: at, message: 'expected a number, "*" or a quoted name' };
}
