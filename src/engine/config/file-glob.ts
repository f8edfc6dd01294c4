/** File patterns with the rules of Go's path/filepath.Match. */
import { RE2JS } from "re2js";

/** One character inside `[...]`. A backslash, "]" or "-" must be escaped. */
const CLASS_CHARACTER = String.raw`(?:\\.|[^\\\]-])`;
const RANGE = new RegExp(`(${CLASS_CHARACTER})(?:-(${CLASS_CHARACTER}))?`, "gsu");
/** A class such as `[^a-z]`, capturing its negation and members, or else one plain or escaped character. */
const TOKEN = new RegExp(String.raw`\[(\^|(?!\^))((?:${RANGE.source})+)\]|\\.|[^\\[]`, "gsuy");

const codePoint = (character: string): number => character.codePointAt(character.startsWith("\\") ? 1 : 0)!;
const literal = (character: string): string => `\\x{${codePoint(character).toString(16)}}`;

/** Undefined for a malformed pattern. `*` and `?` do not match `/`. */
export function compileFileGlob(pattern: string): ((path: string) => boolean) | undefined {
  let source = "";
  let consumed = 0;
  for (const [token, negation, members] of pattern.matchAll(TOKEN)) {
    consumed += token.length;
    if (members === undefined) {
      source += tokenSource(token);
      continue;
    }
    const ranges = [...members.matchAll(RANGE)].map(([, low, high]) => [low!, high ?? low!] as const);
    if (ranges.some(([low, high]) => codePoint(low) > codePoint(high))) return undefined;
    source += `[${negation}${ranges.map((range) => range.map(literal).join("-")).join("")}]`;
  }
  // TOKEN is sticky, so matching stops at the first malformed token.
  if (consumed < pattern.length) return undefined;
  const expression = RE2JS.compile(source);
  // The text before the first special character rules out most paths without running the expression.
  const [prefix] = /^[^*?[\\]*/.exec(pattern)!;
  return (path) => path.startsWith(prefix) && expression.matches(path);
}

/** The regular expression for a wildcard or a literal token. */
function tokenSource(token: string): string {
  if (token === "*") return "[^/]*";
  if (token === "?") return "[^/]";
  return literal(token);
}
