/**
 * The `regex_replace` processor: RE2, one line at a time, with Go's replacement syntax ($1, ${name}, $$). Literal
 * patterns, and patterns for leading or trailing whitespace, bypass the regex engine.
 */
import { RE2JS } from "re2js";

/** Rewrites one line. Returns it unchanged if nothing matches. */
export type LineRule = (line: string) => string;

export interface LineProcessor {
  readonly rule: LineRule;
  /** Whether the rule can change only whitespace that HAProxy ignores. */
  readonly blanksOnly: boolean;
}

/** A piece of a replacement: text, or a group by number or name. */
type Piece = { readonly text: string } | { readonly group: number | string };

/** Compiles a rule. Throws re2js's error if the pattern is not valid RE2. */
export function lineProcessor(pattern: string, replacement: string): LineProcessor {
  const expression = RE2JS.compile(pattern);
  const pieces = parseReplacement(replacement);
  if (pieces.every((piece) => "text" in piece)) {
    const text = pieces.map((piece) => piece.text).join("");
    const fast = whitespaceRule(pattern, text) ?? literalRule(pattern, text);
    if (fast !== undefined) return fast;
  }
  return { rule: (line) => replaceAll(expression, pieces, line), blanksOnly: false };
}

/** Applies the rules to each line. A trailing carriage return is removed first. */
export function replaceLines(text: string, rules: readonly LineRule[]): string {
  let out = "";
  let copiedUpTo = 0;
  for (let at = 0; at < text.length;) {
    const newline = text.indexOf("\n", at);
    const end = newline < 0 ? text.length : newline;
    const before = text.slice(at, end);
    let line = before.endsWith("\r") ? before.slice(0, -1) : before;
    for (const rule of rules) line = rule(line);
    if (line !== before) {
      out += text.slice(copiedUpTo, at) + line;
      copiedUpTo = end;
    }
    at = end + 1;
  }
  return copiedUpTo === 0 && out === "" ? text : out + text.slice(copiedUpTo);
}

// --- fast paths ------------------------------------------------------------------------------------------------------

/** Maps RE2 whitespace classes to the characters that they match. */
const BLANKS: ReadonlyMap<string, string> = new Map([
  [" ", " "],
  ["[ ]", " "],
  ["\\t", "\t"],
  ["[\\t]", "\t"],
  ["[ \\t]", " \t"],
  ["[\\t ]", " \t"],
  ["[[:blank:]]", " \t"],
  ["\\s", " \t\n\f\r"],
  ["[\\s]", " \t\n\f\r"],
  ["[[:space:]]", " \t\n\v\f\r"],
]);

/** The fast path for `^BLANKS+`, `BLANKS+$`, `^BLANKS+$`, the same with `*`, and `^$`. */
function whitespaceRule(pattern: string, text: string): LineProcessor | undefined {
  const withoutFlag = pattern.replace(/^\(\?m\)/, "");
  const blanksOnly = /^[ \t]*$/.test(text);
  if (withoutFlag === "^$") return { rule: (line) => (line === "" ? text : line), blanksOnly };
  const shape = /^(\^?)(.*?)([+*])(\$?)$/s.exec(withoutFlag);
  const blanks = BLANKS.get(shape?.[2] ?? "");
  if (shape === null || blanks === undefined) return undefined;
  const [, startAnchor, , quantifier, endAnchor] = shape;
  const minLength = quantifier === "+" ? 1 : 0;
  if (startAnchor !== "" && endAnchor !== "") {
    return {
      rule: (line) => (line.length >= minLength && countLeading(line, blanks) === line.length ? text : line),
      blanksOnly,
    };
  }
  if (startAnchor !== "") {
    return {
      rule: (line) => {
        const length = countLeading(line, blanks);
        return length < minLength ? line : replaceRange(line, 0, length, text);
      },
      blanksOnly,
    };
  }
  if (endAnchor !== "") {
    return {
      rule: (line) => {
        let start = line.length;
        while (start > 0 && blanks.includes(line[start - 1]!)) start--;
        return line.length - start < minLength ? line : replaceRange(line, start, line.length, text);
      },
      blanksOnly,
    };
  }
  return undefined;
}

function countLeading(line: string, blanks: string): number {
  let length = 0;
  while (length < line.length && blanks.includes(line[length]!)) length++;
  return length;
}

const replaceRange = (line: string, from: number, to: number, text: string): string =>
  to - from === text.length && line.startsWith(text, from) ? line : line.slice(0, from) + text + line.slice(to);

/** The fast path for a pattern without operators: a plain string search. */
function literalRule(pattern: string, text: string): LineProcessor | undefined {
  if (pattern === "" || !/^(?:[^\\.+*?()|[\]{}^$]|\\[.+*?()|[\]{}^$\\/_-])*$/.test(pattern)) return undefined;
  const literal = pattern.replace(/\\(.)/g, "$1");
  return { rule: (line) => (line.includes(literal) ? line.split(literal).join(text) : line), blanksOnly: false };
}

// --- the general case --------------------------------------------------------------------------------------------------

/** Parses `$name` (greedy), `${name}` and `$$`. Any other `$` is literal. */
function parseReplacement(replacement: string): Piece[] {
  const pieces: Piece[] = [];
  let text = "";
  for (let at = 0; at < replacement.length;) {
    const [whole, braced, plain] = /^\$(?:\{([\p{L}\p{Nd}_]+)\}|([\p{L}\p{Nd}_]+))/u.exec(replacement.slice(at)) ?? [];
    const name = braced ?? plain;
    if (whole === undefined || name === undefined) {
      text += replacement[at];
      at += replacement.startsWith("$$", at) ? 2 : 1;
      continue;
    }
    if (text !== "") pieces.push({ text });
    text = "";
    pieces.push({ group: /^(?:0|[1-9]\d{0,7})$/.test(name) ? Number(name) : name });
    at += whole.length;
  }
  if (text !== "") pieces.push({ text });
  return pieces;
}

/** Replaces all matches like Go's ReplaceAllString, which ignores an empty match directly after another match. */
function replaceAll(expression: RE2JS, pieces: readonly Piece[], line: string): string {
  const matcher = expression.matcher(line);
  if (!matcher.find(0)) return line;
  let out = "";
  let copied = 0;
  for (let from = 0; ;) {
    const start = matcher.start();
    const end = matcher.end();
    out += line.slice(copied, start);
    if (end > copied || start === 0) {
      for (const piece of pieces) out += "text" in piece ? piece.text : groupText(expression, matcher, piece.group);
    }
    copied = end;
    // Advance by a whole code point after an empty match, which would otherwise repeat forever.
    const next = from + (line.codePointAt(from)! > 0xffff ? 2 : 1);
    from = end > from ? end : next;
    if (from > line.length || !matcher.find(from)) return out + line.slice(copied);
  }
}

/** A group's text, or "" if the group did not participate in the match or does not exist. */
function groupText(expression: RE2JS, matcher: ReturnType<RE2JS["matcher"]>, group: number | string): string {
  if (typeof group === "number") return group > matcher.groupCount() ? "" : (matcher.group(group) ?? "");
  return Object.hasOwn(expression.namedGroups(), group) ? (matcher.group(group) ?? "") : "";
}
