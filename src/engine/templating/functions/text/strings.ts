/** Template functions for strings. Those with an `any` parameter convert any scalar to a string first. */
import { createHash } from "node:crypto";
import { editDistance } from "../../../../common/spelling.ts";
import { TemplateFault } from "../../runtime/faults.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { byteLength, format, textOf } from "../../runtime/text.ts";
import { define, type TemplateFunction } from "../define.ts";
import { sprintf } from "./sprintf.ts";
import { integerOf, scalarText } from "../values.ts";

const SPACE = "\\t-\\r \\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000";
const LEADING_SPACE = new RegExp(`^[${SPACE}]+`, "u");
const STARTS_WITH_SPACE = new RegExp(`^[${SPACE}]`, "u");

/** Removes leading and trailing Unicode whitespace. */
export function stripped(s: string): string {
  const start = LEADING_SPACE.exec(s)?.[0].length ?? 0;
  let end = s.length;
  while (end > start && LEADING_SPACE.test(s[end - 1]!)) end--;
  return s.slice(start, end);
}

function mapCase(s: string, convert: (c: string) => string): string {
  // A character that would map to several, such as ß, is left unchanged, so that the character count stays the same.
  if (!/[^\0-\x7f]/.test(s)) return convert(s);
  return Array.from(s, (c) => {
    const converted = convert(c);
    return [...converted].length === 1 ? converted : c;
  }).join("");
}

const lower = (s: string): string => mapCase(s, (c) => c.toLowerCase());
const upper = (s: string): string => mapCase(s, (c) => c.toUpperCase());

function chargeReplace(runtime: Runtime, s: string, from: string, to: string): void {
  runtime.charge(s.length >> 4);
  if (to.length > from.length) runtime.chargeText(Math.ceil(s.length / Math.max(1, from.length)) * to.length);
}

function replaced(runtime: Runtime, s: string, from: string, to: string): string {
  chargeReplace(runtime, s, from, to);
  if (from !== "") return s.includes(from) ? s.split(from).join(to) : s;
  // Go puts the replacement before each character and at the end.
  return to + Array.from(s, (c) => c + to).join("");
}

function splitText(runtime: Runtime, s: string, separator: string, limit = -1): string[] {
  runtime.charge(separator === "" ? s.length * 2 : s.length >> 2);
  if (limit === 0) return [];
  const parts = separator === "" ? Array.from(s) : s.split(separator);
  if (limit < 0 || parts.length <= limit) return parts;
  return [...parts.slice(0, limit - 1), parts.slice(limit - 1).join(separator)];
}

function trimSet(s: string, cutset: string, left: boolean, right: boolean): string {
  const set = new Set(cutset);
  const points = Array.from(s);
  let from = 0;
  let to = points.length;
  if (left) while (from < to && set.has(points[from]!)) from++;
  if (right) while (to > from && set.has(points[to - 1]!)) to--;
  return points.slice(from, to).join("");
}

const byteIndex = (s: string, at: number): number => (at < 0 ? -1 : byteLength(s.slice(0, at)));

function indexAny(s: string, set: string): number {
  // A search for each of a few characters is faster than a loop over the text.
  if (/^[\0-\x7f]{0,8}$/.test(set)) {
    const found = set.split("").map((c) => s.indexOf(c));
    return found.reduce((first, at) => (at >= 0 && (first < 0 || at < first) ? at : first), -1);
  }
  const wanted = new Set(set);
  let at = 0;
  for (const c of s) {
    if (wanted.has(c)) return at;
    at += c.length;
  }
  return -1;
}

/** Whether a character separates words: any ASCII character but letters, digits and `_`, and Unicode whitespace. */
const separates = (c: string): boolean => (c <= "\x7f" ? !/[0-9A-Za-z_]/.test(c) : STARTS_WITH_SPACE.test(c));

/** Uppercases the first character that is not a word separator. */
function capital(s: string): string {
  let start = 0;
  for (const c of s) {
    if (!separates(c)) return s.slice(0, start) + upper(c) + s.slice(start + c.length);
    start += c.length;
  }
  return s;
}

/** Uppercases the first character of each word. */
function capitals(s: string): string {
  let before = " ";
  return Array.from(s, (c) => {
    const converted = separates(before) ? upper(c) : c;
    before = c;
    return converted;
  }).join("");
}

/** A new word starts at an uppercase letter next to a lowercase one, and after any character but a letter or digit. */
function kebab(s: string): string {
  const points = Array.from(s);
  const isLower = (c: string | undefined): boolean => c !== undefined && /^\p{Ll}$/u.test(c);
  let out = "";
  points.forEach((c, i) => {
    if (isLower(c) || /^\p{Nd}$/u.test(c)) {
      out += c;
    } else if (/^\p{Lu}$/u.test(c)) {
      if (out !== "" && !out.endsWith("-") && (isLower(points[i - 1]) || isLower(points[i + 1]))) out += "-";
      out += lower(c);
    } else if (out !== "" && !out.endsWith("-")) {
      out += "-";
    }
  });
  return out.replace(/-$/, "");
}

const BLANKS_AT_END = /[ \n\r\t\f]+$/;

/**
 * Abbreviates as the Go template engine Scriggo does: a text of at least n characters and more than n bytes is cut at
 * whitespace in its first n - 2 characters.
 */
function abbreviated(given: string, n: number): string {
  const s = given.replace(BLANKS_AT_END, "");
  if (byteLength(s) <= n) return s;
  if (n < 3) return "";
  const points = Array.from(s);
  if (points.length < n) return s;
  const kept = points.slice(0, n - 2).join("");
  const blank = kept.search(/[ \n\r\t\f][^ \n\r\t\f]*$/);
  return `${(blank > 0 ? kept.slice(0, blank) : "").replace(BLANKS_AT_END, "").replace(/[.,]$/, "")}...`;
}

export function joined(runtime: Runtime, items: unknown, separator: string): string {
  if (!Array.isArray(items)) return "";
  runtime.charge(items.length * 8);
  // V8 has no fast path for the methods of a list from the templates' VM context.
  const parts: string[] = [];
  let length = 0;
  for (let i = 0; i < items.length; i++) {
    const part = textOf(items[i]);
    parts.push(part);
    length += part.length + separator.length;
  }
  runtime.chargeText(length);
  return parts.join(separator);
}

const indentFunction = define({
  name: "indent",
  signature: "func(text any, width ...any) string",
  doc: "Indents lines by width spaces (default 4) or by a string. Two optional bools, both false by default, also indent the first line and blank lines. A negative width is an error, which a second result captures.",
  optionalError: true,
  examples: [
    ['{{ indent("a\\nb\\n\\nc", 2) }}', "a\n  b\n\n  c"],
    ['{{ indent("a\\nb", "> ", true) }}', "> a\n> b"],
  ],
  run: (runtime: Runtime, value: unknown, ...options: unknown[]) => {
    const text = scalarText(value, "indent");
    const given = options[0] ?? 4;
    const width = typeof given === "string" ? given : Number(integerOf(given));
    if (typeof width === "number" && width < 0) throw new TemplateFault("indent: width is negative");
    const lines = text.split("\n");
    if (typeof width === "number") runtime.chargeText(width * lines.length);
    const margin = typeof width === "string" ? width : " ".repeat(width);
    runtime.chargeText(margin.length * lines.length);
    const [, indentsFirst, indentsBlank] = options;
    const isSkipped = (line: string, i: number): boolean =>
      (i === 0 && indentsFirst !== true) || (stripped(line) === "" && indentsBlank !== true);
    return lines.map((line, i) => (isSkipped(line, i) ? line : margin + line)).join("\n");
  },
});

export const stringFunctions: readonly TemplateFunction[] = [
  define({
    name: "toLower",
    signature: "func(s string) string",
    doc: "Converts to lowercase.",
    examples: [['{{ toLower("ÄbC") }}', "äbc"]],
    run: (r: Runtime, s: string) => (r.charge(s.length >> 4), lower(s)),
  }),
  define({
    name: "toUpper",
    signature: "func(s string) string",
    doc: "Converts to uppercase, one character at a time.",
    examples: [['{{ toUpper("äbß") }}', "ÄBß"]],
    run: (r: Runtime, s: string) => (r.charge(s.length >> 4), upper(s)),
  }),
  define({
    name: "title",
    signature: "func(s any) string",
    doc: "Capitalizes each word and lowercases the rest.",
    examples: [['{{ title("hello WORLD-wide") }}', "Hello World-Wide"]],
    run: (_: Runtime, s: unknown) =>
      lower(scalarText(s, "title")).replace(
        /(^|[^\p{L}\p{N}_'’])(\p{L})/gu,
        (_all, before: string, letter: string) => before + upper(letter),
      ),
  }),
  define({
    name: "capitalize",
    signature: "func(s string) string",
    doc: "Uppercases the first letter, digit or underscore.",
    examples: [['{{ capitalize("abc def") }}', "Abc def"]],
    run: (_: Runtime, s: string) => capital(s),
  }),
  define({
    name: "capitalizeAll",
    signature: "func(s string) string",
    doc: "Uppercases the first character of each word. Words consist of letters, digits and underscores.",
    examples: [['{{ capitalizeAll("abc def") }}', "Abc Def"]],
    run: (_: Runtime, s: string) => capitals(s),
  }),
  define({
    name: "toKebab",
    signature: "func(s string) string",
    doc: "Converts to kebab-case.",
    examples: [['{{ toKebab("maxConnRate limit_x") }}', "max-conn-rate-limit-x"]],
    run: (_: Runtime, s: string) => kebab(s),
  }),
  define({
    name: "abbreviate",
    signature: "func(s string, n int) string",
    doc: "Shortens a string to at most n characters, cutting at whitespace and appending three dots. The result is empty if it must be shortened and n is below 3.",
    examples: [['{{ abbreviate("one two three", 10) }}', "one two..."]],
    run: (_: Runtime, s: string, n: number) => abbreviated(s, n),
  }),
  define({
    name: "replace",
    signature: "func(s any, old any, new any) string",
    doc: "Replaces all occurrences.",
    examples: [['{{ "a.b.c" | replace(".", "_") }}', "a_b_c"]],
    run: (r: Runtime, s: unknown, from: unknown, to: unknown) =>
      replaced(r, scalarText(s, "replace"), scalarText(from, "replace"), scalarText(to, "replace")),
  }),
  define({
    name: "replaceAll",
    signature: "func(s string, old string, new string) string",
    doc: "Replaces all occurrences.",
    examples: [['{{ replaceAll("aXbX", "X", "-") }}', "a-b-"]],
    run: (r: Runtime, s: string, from: string, to: string) => replaced(r, s, from, to),
  }),
  define({
    name: "split",
    signature: "func(s string, separator string) []string",
    doc: "Splits at each separator. An empty separator splits into characters.",
    examples: [['{{ split("a,b,c", ",") | join(" ") }}', "a b c"]],
    run: (r: Runtime, s: string, by: string) => splitText(r, s, by),
  }),
  define({
    name: "splitN",
    signature: "func(s string, separator string, n int) []string",
    doc: "Splits into at most n parts, the last of which holds the remainder. A negative n means no limit.",
    examples: [['{{ splitN("a,b,c", ",", 2) | join(" ") }}', "a b,c"]],
    run: (r: Runtime, s: string, by: string, n: number) => splitText(r, s, by, n),
  }),
  define({
    name: "splitAfter",
    signature: "func(s string, separator string) []string",
    doc: "Like split, but each part keeps its separator.",
    examples: [['{{ splitAfter("a,b", ",") | join("|") }}', "a,|b"]],
    run: (r: Runtime, s: string, by: string) =>
      splitText(r, s, by).map((part, i, all) => (i < all.length - 1 ? part + by : part)),
  }),
  define({
    name: "splitAfterN",
    signature: "func(s string, separator string, n int) []string",
    doc: "Like splitN, but each part keeps its separator.",
    examples: [['{{ splitAfterN("a,b,c", ",", 2) | join("|") }}', "a,|b,c"]],
    run: (r: Runtime, s: string, by: string, n: number) =>
      splitText(r, s, by, n).map((part, i, all) => (i < all.length - 1 ? part + by : part)),
  }),
  define({
    name: "join",
    passesOn: [0, 1],
    signature: "func(items any, separator string) string",
    doc: "Joins items with a separator. Nil items are empty. A value that is not a list yields an empty string.",
    examples: [['{{ []any{"a", 1, true} | join("-") }}', "a-1-true"]],
    run: (r: Runtime, items: unknown, separator: string) => joined(r, items, separator),
  }),
  define({
    name: "join_key",
    signature: "func(separator string, parts ...any) string",
    doc: "Joins scalar arguments with a separator.",
    examples: [['{{ join_key("_", "ns", "svc", 80) }}', "ns_svc_80"]],
    run: (r: Runtime, separator: string, ...parts: unknown[]) => {
      const texts = parts.map((part) => scalarText(part, "join_key"));
      return joined(r, texts, separator);
    },
  }),
  define({
    name: "strip",
    signature: "func(s any) string",
    doc: "Removes leading and trailing whitespace.",
    examples: [['[{{ strip("  a b\\n") }}]', "[a b]"]],
    run: (_: Runtime, s: unknown) => stripped(scalarText(s, "strip")),
  }),
  define({
    name: "trimSpace",
    signature: "func(s any) string",
    doc: "Alias of strip.",
    examples: [['[{{ trimSpace(" a ") }}]', "[a]"]],
    run: (_: Runtime, s: unknown) => stripped(scalarText(s, "trimSpace")),
  }),
  define({
    name: "trim",
    signature: "func(s string, cutset string) string",
    doc: "Removes the characters in cutset from both ends.",
    examples: [['{{ trim("/a/b/", "/") }}', "a/b"]],
    run: (_: Runtime, s: string, set: string) => trimSet(s, set, true, true),
  }),
  define({
    name: "trimLeft",
    signature: "func(s string, cutset string) string",
    doc: "Removes the characters in cutset from the start.",
    examples: [['{{ trimLeft("//a/", "/") }}', "a/"]],
    run: (_: Runtime, s: string, set: string) => trimSet(s, set, true, false),
  }),
  define({
    name: "trimRight",
    signature: "func(s string, cutset string) string",
    doc: "Removes the characters in cutset from the end.",
    examples: [['{{ trimRight("/a//", "/") }}', "/a"]],
    run: (_: Runtime, s: string, set: string) => trimSet(s, set, false, true),
  }),
  define({
    name: "trimPrefix",
    signature: "func(s string, prefix string) string",
    doc: "Removes the prefix if present.",
    examples: [['{{ trimPrefix("www.a.b", "www.") }}', "a.b"]],
    run: (_: Runtime, s: string, p: string) => (s.startsWith(p) ? s.slice(p.length) : s),
  }),
  define({
    name: "trimSuffix",
    signature: "func(s string, suffix string) string",
    doc: "Removes the suffix if present.",
    examples: [['{{ trimSuffix("a/", "/") }}', "a"]],
    run: (_: Runtime, s: string, p: string) => (s.endsWith(p) ? s.slice(0, s.length - p.length) : s),
  }),
  define({
    name: "editDistance",
    signature: "func(a string, b string) int",
    doc: "Counts the insertions, deletions, replacements and adjacent swaps that turn a into b. Compares the first 512 characters.",
    examples: [['{{ editDistance("atuh-urls", "auth-url") }}', "2"]],
    run: (_: Runtime, a: string, b: string) => editDistance(a.slice(0, 512), b.slice(0, 512)),
  }),
  define({
    name: "hasPrefix",
    signature: "func(s string, prefix string) bool",
    doc: "Reports whether s starts with prefix.",
    examples: [['{{ hasPrefix("/api", "/") }}', "true"]],
    run: (_: Runtime, s: string, p: string) => s.startsWith(p),
  }),
  define({
    name: "hasSuffix",
    signature: "func(s string, suffix string) bool",
    doc: "Reports whether s ends with suffix.",
    examples: [['{{ hasSuffix("a.pem", ".pem") }}', "true"]],
    run: (_: Runtime, s: string, p: string) => s.endsWith(p),
  }),
  define({
    name: "index",
    signature: "func(s string, part string) int",
    doc: "Returns the byte offset of the first occurrence, or -1.",
    examples: [['{{ index("äb", "b") }} {{ index("a", "x") }}', "2 -1"]],
    run: (_: Runtime, s: string, p: string) => byteIndex(s, s.indexOf(p)),
  }),
  define({
    name: "lastIndex",
    signature: "func(s string, part string) int",
    doc: "Returns the byte offset of the last occurrence, or -1.",
    examples: [['{{ lastIndex("a/b/c", "/") }}', "3"]],
    run: (_: Runtime, s: string, p: string) => byteIndex(s, s.lastIndexOf(p)),
  }),
  define({
    name: "indexAny",
    signature: "func(s string, characters string) int",
    doc: "Returns the byte offset of the first of these characters, or -1.",
    examples: [['{{ indexAny("a=b;c", ";=") }}', "1"]],
    run: (_: Runtime, s: string, set: string) => byteIndex(s, indexAny(s, set)),
  }),
  define({
    name: "runeCount",
    signature: "func(s string) int",
    doc: "Counts characters, whereas len counts bytes.",
    examples: [['{{ runeCount("äb") }} {{ len("äb") }}', "2 3"]],
    run: (_: Runtime, s: string) => Array.from(s).length,
  }),
  define({
    name: "isdigit",
    signature: "func(s any) bool",
    doc: "Reports whether the value is non-empty and contains only digits.",
    examples: [['{{ isdigit("080") }} {{ isdigit("8a") }} {{ isdigit("") }}', "true false false"]],
    run: (_: Runtime, s: unknown) => /^\p{Nd}+$/u.test(scalarText(s, "isdigit")),
  }),
  define({
    name: "basename",
    signature: "func(path string) string",
    doc: "Returns the last element of a path, ignoring trailing slashes.",
    examples: [['{{ basename("/etc/maps/host.map") }} {{ basename("") }}', "host.map ."]],
    run: (_: Runtime, path: string) => {
      if (path === "") return ".";
      return path.replace(/\/+$/, "") === "" ? "/" : path.replace(/\/+$/, "").split("/").at(-1);
    },
  }),
  define({
    name: "strings_contains",
    signature: "func(s any, part any) bool",
    doc: "Reports whether s contains part.",
    examples: [['{{ strings_contains("abc", "b") }}', "true"]],
    run: (_: Runtime, s: unknown, p: unknown) =>
      scalarText(s, "strings_contains").includes(scalarText(p, "strings_contains")),
  }),
  define({
    name: "strings_split",
    signature: "func(s any, separator any) []string",
    doc: "Like split, for any scalars.",
    examples: [['{{ strings_split("a b", " ") | join(",") }}', "a,b"]],
    run: (r: Runtime, s: unknown, by: unknown) =>
      splitText(r, scalarText(s, "strings_split"), scalarText(by, "strings_split")),
  }),
  define({
    name: "strings_splitn",
    signature: "func(s any, separator any, n int) []string",
    doc: "Like splitN, for any scalars.",
    examples: [['{{ strings_splitn("a:b:c", ":", 2) | join(" ") }}', "a b:c"]],
    run: (r: Runtime, s: unknown, by: unknown, n: number) =>
      splitText(r, scalarText(s, "strings_splitn"), scalarText(by, "strings_splitn"), n),
  }),
  define({
    name: "strings_trim",
    signature: "func(s any) string",
    doc: "Alias of strip.",
    examples: [['[{{ strings_trim(" a ") }}]', "[a]"]],
    run: (_: Runtime, s: unknown) => stripped(scalarText(s, "strings_trim")),
  }),
  define({
    name: "strings_lower",
    signature: "func(s any) string",
    doc: "Like toLower, for any scalar.",
    examples: [['{{ strings_lower("AB") }}', "ab"]],
    run: (_: Runtime, s: unknown) => lower(scalarText(s, "strings_lower")),
  }),
  indentFunction,
  define({
    name: "on_own_lines",
    signature: "func(texts ...string) string",
    doc: "With a render_glob or render expression, adds a newline before the output if its first line is not blank, and between snippets that would share a line. It removes nothing and adds nothing at the end. With strings, it trims blank lines around each one and ends it with a newline.",
    examples: [['{{ on_own_lines("\\n\\n  a\\n b", " \\n", "c\\n\\n") }}', "  a\n b\nc\n"]],
    run: (runtime: Runtime, ...texts: string[]) => {
      let out = "";
      for (const text of texts) {
        runtime.charge(1 + (text.length >> 4));
        const kept = text.replace(/^(?:[ \t\r]*\n)+/, "").replace(/\s+$/, "");
        if (kept !== "") out += `${kept}\n`;
      }
      runtime.chargeText(out.length);
      return out;
    },
  }),
  define({
    name: "make_guid",
    signature: "func(parts ...any) string",
    doc: "Joins parts with colons for HAProxy's guid. A result above 127 bytes is truncated and ends with a hash.",
    examples: [['{{ make_guid("be", "default", "web") }}', "be:default:web"]],
    run: (r: Runtime, ...parts: unknown[]) => {
      const texts = parts.map((part) => scalarText(part, "make_guid"));
      const whole = joined(r, texts, ":");
      if (byteLength(whole) <= 127) return whole;
      const hash = createHash("sha256").update(whole).digest("hex").slice(0, 16);
      const start = Buffer.from(whole).subarray(0, 110).toString("utf8");
      // The cut may have split a character.
      return `${start.replace(/\uFFFD+$/, "")}-${hash}`;
    },
  }),
  define({
    name: "sprint",
    formats: true,
    signature: "func(values ...any) string",
    doc: "Formats values with %v, adding a space between two operands if neither is a string.",
    examples: [['{{ sprint("a", 1, 2, "b") }}', "a1 2b"]],
    run: (_: Runtime, ...values: unknown[]) => {
      const texts = values.map((value, i) => {
        if (typeof value === "string") return value;
        return i > 0 && typeof values[i - 1] !== "string" ? ` ${format(value)}` : format(value);
      });
      return texts.join("");
    },
  }),
  define({
    name: "sprintf",
    formats: true,
    signature: "func(format string, values ...any) string",
    doc: "Formats like Go's fmt.Sprintf. Supports `%s %v %d %q %x %X %o %O %b %c %U %t %f %e %E %g %G %T %%`, flags, width, precision, `*` and argument indexes such as `%[2]s`.",
    examples: [['{{ sprintf("%s:%05d|%-4s|%.2f %q %x", "a", 42, "b", 1.5, "q", 255) }}', 'a:00042|b   |1.50 "q" ff']],
    run: (r: Runtime, text: string, ...values: unknown[]) => sprintf(r, text, values),
  }),
];
