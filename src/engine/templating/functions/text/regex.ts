/** Regular expressions in RE2 syntax (linear time), and version comparison. */
import { LRUCache } from "lru-cache";
import { RE2JS } from "re2js";
import { TemplateFault } from "../../runtime/faults.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";
import { makeRegexp } from "./regexps.ts";
import { scalarText } from "../values.ts";

type Test = (text: string) => boolean;

const cache = new Map<string, RememberedTest>();
const CACHE_SIZE = 500;
const LONGEST = 4096;
const compiledPatterns = new LRUCache<string, RE2JS>({ max: 64, memoMethod: (pattern) => RE2JS.compile(pattern) });
/**
 * The cache of match results starts a new generation after this many results, counted across all patterns. A result
 * that goes unused for a whole generation is evicted. The cache helps because a re-rendered object tests the same names
 * and addresses again.
 */
const GENERATION = 16_384;
/** Results for longer texts, in characters, are not cached. */
const REMEMBERED_TEXT = 2048;
/** A result counts once more for each this many characters of its text. */
const WEIGHT_STEP = 256;
/** The number of cached results in the current generation. */
let young = 0;

interface RememberedTest {
  readonly test: Test;
  /** Starts a new generation, and evicts the results that the last one did not use. */
  readonly age: () => void;
  readonly forget: () => void;
}

/** Returns a cached test function for an RE2 pattern. A literal with optional anchors bypasses the regex engine. */
export function regexTest(pattern: string): Test {
  const known = cache.get(pattern);
  if (known !== undefined) return known.test;
  const made = makeTest(pattern);
  // Templates can compute any number of patterns, so evict the oldest.
  if (cache.size >= CACHE_SIZE) {
    const [oldest, { forget }] = cache.entries().next().value!;
    cache.delete(oldest);
    forget();
  }
  cache.set(pattern, made);
  return made.test;
}

function makeTest(pattern: string): RememberedTest {
  const simple = /^(\^?)((?:[^\\.+*?()|[\]{}^$]|\\[.+*?()|[\]{}^$\\/-])*)(\$?)$/.exec(pattern);
  if (simple !== null) {
    const literal = simple[2]!.replace(/\\(.)/g, "$1");
    const test = literalTest(simple[1] !== "", literal, simple[3] !== "");
    return { test, age: () => undefined, forget: () => undefined };
  }
  const compiled = compiledRegex(pattern);
  return remembering((text) => compiled.matcher(text).find());
}

function literalTest(atStart: boolean, literal: string, atEnd: boolean): Test {
  if (atStart && atEnd) return (text) => text === literal;
  if (atStart) return (text) => text.startsWith(literal);
  if (atEnd) return (text) => text.endsWith(literal);
  return (text) => text.includes(literal);
}

/**
 * Caches a test's results. The regex engine takes microseconds per match, and far longer when its code is not in the
 * CPU cache.
 */
function remembering(test: Test): RememberedTest {
  let now = new Map<string, boolean>();
  let before = new Map<string, boolean>();
  let weight = 0;
  return {
    test: (text) => {
      if (text.length > REMEMBERED_TEXT) return test(text);
      const known = now.get(text);
      if (known !== undefined) return known;
      const answer = before.get(text) ?? test(text);
      if (young >= GENERATION) {
        for (const each of cache.values()) each.age();
        young = 0;
      }
      now.set(copyString(text), answer);
      const added = 1 + Math.floor(text.length / WEIGHT_STEP);
      weight += added;
      young += added;
      return answer;
    },
    age: () => {
      weight = 0;
      before = now;
      now = new Map();
    },
    forget: () => {
      young -= weight;
      weight = 0;
      now = new Map();
      before = new Map();
    },
  };
}

/** Copies a string. In V8, a substring of 13 or more characters keeps its whole parent string alive. */
function copyString(text: string): string {
  return text.length < 13 ? text : (JSON.parse(JSON.stringify(text)) as string);
}

/** Compiles an RE2 pattern. Throws TemplateFault if it is invalid or too long. */
export function compiledRegex(pattern: string): RE2JS {
  if (pattern.length > LONGEST) throw new TemplateFault(`regular expression is longer than ${LONGEST} characters`);
  try {
    return compiledPatterns.memo(pattern);
  } catch (error) {
    throw new TemplateFault(
      `invalid regular expression ${JSON.stringify(pattern)}: ${(error as Error).message}`,
      "patterns are RE2: no look-around, no back-references",
    );
  }
}

/** Parses the major and minor number of a version. Returns undefined if the text is not a version. */
function version(text: string): [number, number] | undefined {
  const parts = /^v?(\d+)(?:\.(\d+))?/.exec(text.trim());
  return parts === null ? undefined : [Number(parts[1]), Number(parts[2] ?? 0)];
}

export const regexFunctions: readonly TemplateFunction[] = [
  define({
    name: "regex_search",
    signature: "func(text any, pattern any) bool",
    doc: "Reports whether the RE2 pattern matches anywhere in the text. An invalid pattern stops the render.",
    examples: [
      ['{{ regex_search("web-01.prod", `^web-\\d+\\.`) }}', "true"],
      ['{{ regex_search("abc", "x|y") }}', "false"],
    ],
    run: (runtime: Runtime, text: unknown, pattern: unknown) => {
      const subject = scalarText(text, "regex_search");
      const expression = scalarText(pattern, "regex_search");
      runtime.charge(8 + 4 * subject.length * (1 + (expression.length >> 4)));
      return regexTest(expression)(subject);
    },
  }),
  define({
    name: "join_tokens",
    signature: "func(text string, pattern string, advice string) string",
    doc: "Splits the text at white space and joins the parts. A part that the RE2 pattern does not match stops the render with the advice. If the text is a render_glob or render expression and the other arguments are constants, the error points to the snippet that printed the part.",
    examples: [['{{ join_tokens(" a;\\n b;c; ", `^(\\w;)+$`, "Print only items.") }}', "a;b;c;"]],
    run: (runtime: Runtime, text: string, pattern: string, advice: string) => {
      if (text === "") return text;
      runtime.charge(8 + 4 * text.length * (1 + (pattern.length >> 4)));
      const tokens = text.match(/\S+/g) ?? [];
      const unexpected = tokens.find((token) => !regexTest(pattern)(token));
      if (unexpected !== undefined) {
        throw new TemplateFault(`unexpected text ${JSON.stringify(unexpected.slice(0, 60))}`, advice);
      }
      return tokens.join("");
    },
  }),
  define({
    name: "regexp",
    signature: "func(pattern string) Regexp",
    doc: "Compiles an RE2 pattern into a Regexp. ReplaceAll expands $1, ${name} and $$. In methods that take n, -1 means all matches. An invalid pattern stops the render.",
    examples: [
      ['{{ regexp(`(\\w+)@(\\w+)`).ReplaceAll("me@home", "$2.$1") }}', "home.me"],
      ['{% var re = regexp("a+") %}{{ re.FindAll("aa b a", -1) | join(",") }} {{ re.Match("xyz") }}', "aa,a false"],
    ],
    run: (runtime: Runtime, pattern: string) => {
      runtime.charge(64 + pattern.length * 8);
      return makeRegexp(runtime, pattern, compiledRegex(pattern));
    },
  }),
  define({
    name: "regex_error",
    signature: "func(pattern string) string",
    doc: "Why a pattern is not valid RE2, or the empty string. Use it on patterns from watched objects: the other functions stop the render on an invalid one.",
    examples: [
      ['[{{ regex_error("a+") }}]', "[]"],
      ['{{ regex_error("(a") contains "missing closing )" }}', "true"],
    ],
    run: (runtime: Runtime, pattern: string) => {
      runtime.charge(100 + 20 * pattern.length);
      try {
        compiledRegex(pattern);
        return "";
      } catch (error) {
        return (error as Error).message;
      }
    },
  }),
  define({
    name: "sanitize_regex",
    signature: "func(text any) string",
    doc: "Escapes regular expression metacharacters.",
    examples: [['{{ sanitize_regex("a.b/c*") }}', "a\\.b/c\\*"]],
    run: (_: Runtime, text: unknown) => scalarText(text, "sanitize_regex").replace(/[\\.+*?()|[\]{}^$]/g, "\\$&"),
  }),
  define({
    name: "semver_gte",
    signature: "func(version any, least any) bool",
    doc: "Reports whether version is at least the given major and minor version. Returns false if version cannot be parsed.",
    examples: [['{{ semver_gte("3.4.1", "3.3") }} {{ semver_gte("3.2", "3.10") }}', "true false"]],
    run: (_: Runtime, given: unknown, least: unknown) => {
      const wanted = version(scalarText(least, "semver_gte"));
      if (wanted === undefined) {
        throw new TemplateFault(`semver_gte: ${JSON.stringify(scalarText(least, "semver_gte"))} is not a version`);
      }
      const have = version(scalarText(given, "semver_gte"));
      return have !== undefined && (have[0] > wanted[0] || (have[0] === wanted[0] && have[1] >= wanted[1]));
    },
  }),
];
