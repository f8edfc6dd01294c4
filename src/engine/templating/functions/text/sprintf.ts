/** The template function `sprintf`, with Go's formatting verbs. */
import { bytesOfText } from "../../runtime/bytes.ts";
import { nanosecondsOf } from "../../runtime/durations.ts";
import { TemplateFault } from "../../runtime/faults.ts";
import { formatFloat } from "../../runtime/floats.ts";
import { HostObject } from "../../runtime/host.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { format, kindOf } from "../../runtime/text.ts";
import { TypeTag } from "../../runtime/type-tags.ts";
import { FloatValue, numberIn } from "../../runtime/values.ts";

/** The groups are the flags, width, precision, argument index and verb. `*` takes a size from the arguments. */
const DIRECTIVE = /%([-+# 0]*)([1-9]\d*|(?:\[\d+\])?\*)?(?:\.((?:\[\d+\])?\*|\d*))?(\[\d+\])?([a-zA-Z%])/g;

interface Directive {
  readonly verb: string;
  readonly flags: string;
  /** A negative width aligns to the left. */
  readonly width: number;
  /** Negative if no precision is given. */
  readonly precision: number;
}

/** Formats only if each directive is a plain `%s` with a string or `%d` with an int, as most are. */
function formatPlain(text: string, values: readonly unknown[]): string | undefined {
  const parts: (string | number)[] = [];
  let from = 0;
  for (const value of values) {
    const at = text.indexOf("%", from);
    const verb = plainVerb(value);
    if (at < 0 || verb === undefined || text[at + 1] !== verb) return undefined;
    parts.push(text.slice(from, at), value as string | number);
    from = at + 2;
  }
  if (text.includes("%", from)) return undefined;
  parts.push(text.slice(from));
  return parts.join("");
}

function plainVerb(value: unknown): "s" | "d" | undefined {
  if (typeof value === "string") return "s";
  return Number.isSafeInteger(value) ? "d" : undefined;
}

/** As in Go, a wrong verb or a missing value is written as `%!d(string=x)` or `%!d(MISSING)`. */
export function sprintf(runtime: Runtime, text: string, values: readonly unknown[]): string {
  const plain = formatPlain(text, values);
  if (plain !== undefined) return plain;
  let next = 0;
  let reordered = false;
  // An explicit index, as in `%[2]d`, also moves the position for the directives after it.
  const takeValue = (spec: string | undefined): unknown => {
    if (spec?.startsWith("[") === true) {
      next = Number.parseInt(spec.slice(1), 10) - 1;
      reordered = true;
    }
    return values[next++];
  };
  const readSize = (spec: string): number => (spec.endsWith("*") ? Number(numberIn(takeValue(spec))) : Number(spec));
  const out = text.replace(
    DIRECTIVE,
    (
      _: string,
      flags: string,
      widthSpec: string | undefined,
      precisionSpec: string | undefined,
      index: string | undefined,
      verb: string,
    ) => {
      if (verb === "%") return "%";
      let width = readSize(widthSpec ?? "0");
      let precision = readSize(precisionSpec ?? "-1");
      let errors = "";
      if (!Number.isInteger(width)) {
        width = 0;
        errors += "%!(BADWIDTH)";
      }
      if (!Number.isInteger(precision)) {
        precision = -1;
        errors += "%!(BADPREC)";
      }
      const value = takeValue(index);
      if (value === undefined) return `${errors}%!${verb}(${index === undefined ? "MISSING" : "BADINDEX"})`;
      return errors + formatValue(runtime, value, { verb, flags, width, precision }, 0);
    },
  );
  const extra = reordered ? [] : values.slice(next);
  return extra.length === 0 ? out : `${out}%!(EXTRA ${extra.map(describe).join(", ")})`;
}

const describe = (v: unknown): string => (v === null ? "<nil>" : `${kindOf(v)}=${format(v)}`);

function formatValue(runtime: Runtime, value: unknown, directive: Directive, depth: number): string {
  const { verb } = directive;
  if (verb === "T") return pad(runtime, TypeTag.read(value) ?? kindOf(value), directive);
  const v = TypeTag.read(value) === "[]uint8" && "sqxX".includes(verb) ? runtime.bytesText(value) : value;
  if (Array.isArray(v)) {
    if (depth > 100) throw new TemplateFault("sprintf: value is nested too deeply");
    runtime.charge(v.length * 8);
    return `[${v.map((item) => formatValue(runtime, item, directive, depth + 1)).join(" ")}]`;
  }
  const body = formatScalar(v, directive);
  return body === undefined ? `%!${verb}(${describe(v)})` : pad(runtime, body, directive);
}

function pad(runtime: Runtime, body: string, { verb, flags, width }: Directive): string {
  const missing = width === 0 ? 0 : Math.abs(width) - Array.from(body).length;
  if (missing <= 0) return body;
  runtime.chargeText(missing);
  if (width < 0 || flags.includes("-")) return body + " ".repeat(missing);
  if (!flags.includes("0")) return " ".repeat(missing) + body;
  // Zeros go between the sign or "0x" and the digits.
  const prefix = verb === "s" ? "" : /^[-+ ]?(?:0[xX])?/.exec(body)![0];
  return prefix + "0".repeat(missing) + body.slice(prefix.length);
}

/** Undefined when the verb does not apply to the value. */
function formatScalar(v: unknown, directive: Directive): string | undefined {
  const { verb, flags, precision } = directive;
  if (typeof v === "boolean") return verb === "t" || verb === "v" ? String(v) : undefined;
  if (verb === "d" && HostObject.is(v) && HostObject.typeName(v) === "Duration") {
    return formatInteger(nanosecondsOf(v), directive);
  }
  const number = numberIn(v);
  if (number === undefined) {
    return typeof v === "string" || "vs".includes(verb) || (verb === "q" && v !== null)
      ? formatString(format(v), directive)
      : undefined;
  }
  if (verb === "v") {
    return precision >= 0 && (FloatValue.is(v) || kindOf(v) === "float64")
      ? formatFloat(Number(number), "g", Math.min(precision, 100))
      : format(v);
  }
  // JSON does not distinguish 2 from 2.0, so whole numbers take both integer and float verbs.
  if ("eEfFgG".includes(verb)) {
    const lower = verb.toLowerCase();
    const defaultPrecision = lower === "g" ? -1 : 6;
    const text = formatFloat(Number(number), lower, precision >= 0 ? Math.min(precision, 100) : defaultPrecision);
    return (/^[-+]/.test(text) ? "" : plusSign(flags)) + (verb === lower ? text : text.replace("e", "E"));
  }
  return typeof number === "bigint" || Number.isInteger(number) ? formatInteger(BigInt(number), directive) : undefined;
}

const plusSign = (flags: string): string => {
  if (flags.includes("+")) return "+";
  return flags.includes(" ") ? " " : "";
};

const BASES: Readonly<Record<string, readonly [radix: number, prefix: string]>> = {
  d: [10, ""],
  b: [2, "0b"],
  o: [8, "0"],
  O: [8, "0o"],
  x: [16, "0x"],
  X: [16, "0x"],
};

function formatInteger(n: bigint, { verb, flags, precision }: Directive): string | undefined {
  if (verb === "c") return character(n);
  if (verb === "q") return quote(character(n), "'", flags);
  if (verb === "U") return `U+${n.toString(16).toUpperCase().padStart(4, "0")}`;
  const base = BASES[verb];
  if (base === undefined) return undefined;
  const [radix, prefix] = base;
  const sign = n < 0n ? "-" : plusSign(flags);
  const hasPrefix = flags.includes("#") || verb === "O";
  const digits = (n < 0n ? -n : n).toString(radix).padStart(Math.min(precision, 100), "0");
  const text = sign + (hasPrefix ? prefix : "") + digits;
  return verb === "X" ? text.toUpperCase() : text;
}

function formatString(whole: string, { verb, flags, precision }: Directive): string | undefined {
  const text = precision < 0 ? whole : Array.from(whole).slice(0, precision).join("");
  if (verb === "s" || verb === "v") return text;
  if (verb === "q") return quote(text, '"', flags);
  if (verb !== "x" && verb !== "X") return undefined;
  const digits = bytesOfText(text).toString("hex");
  const hex = (flags.includes("#") ? "0x" : "") + (flags.includes(" ") ? digits.replace(/..(?!$)/g, "$& ") : digits);
  return verb === "X" ? hex.toUpperCase() : hex;
}

/** Quotes text as a Go literal. The flag `+` escapes everything outside ASCII. */
function quote(text: string, mark: string, flags: string): string {
  const escaped = text.replace(/["'\\]|[^ -~]/gu, (c) => {
    if (c === mark || c === "\\") return `\\${c}`;
    const point = c.codePointAt(0)!;
    const isPrintable = !/[\p{C}\p{Z}]/u.test(c);
    if (isPrintable && (point < 0x80 || !flags.includes("+"))) return c;
    // The control characters 7 to 13 have escapes of one letter.
    if (point >= 7 && point <= 13) return `\\${"abtnvfr"[point - 7]!}`;
    const hex = point.toString(16).padStart(8, "0");
    const isInvalidUtf8Byte = point >= 0xdc80 && point <= 0xdcff;
    if (point < 0x80 || isInvalidUtf8Byte) return `\\x${hex.slice(6)}`;
    return point > 0xffff ? `\\U${hex}` : `\\u${hex.slice(4)}`;
  });
  return mark + escaped + mark;
}

/** Returns the character of a code point, or U+FFFD for an invalid one. */
function character(point: bigint): string {
  return point >= 0 && point <= 0x10ffff ? String.fromCodePoint(Number(point)).toWellFormed() : "\uFFFD";
}
