/** Template functions for nested lookups, defaults and conversions. */
import { intern } from "../../../common/intern.ts";
import { FailFault, TemplateFault } from "../runtime/faults.ts";
import { setMember } from "../runtime/guards.ts";
import { isMap } from "../runtime/matching.ts";
import { ErrorValue, FunctionValue, HostObject } from "../runtime/host.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { entryOf, kindOf, show, sortedKeys, textOf } from "../runtime/text.ts";
import { type Integer, normalizeInteger } from "../runtime/numbers.ts";
import { FloatValue, numberIn, PointerValue, StructValue } from "../runtime/values.ts";
import { define, type TemplateFunction } from "./define.ts";
import { memberOf } from "./paths.ts";
import { isTypedNil, TypeTag } from "../runtime/type-tags.ts";
import { DECIMAL } from "../runtime/coercion.ts";

/**
 * Converts a scalar to text. Lists and maps are rejected, so that text such as `map[a:1]` never ends up in a
 * configuration.
 */
export function scalarText(v: unknown, fn: string): string {
  if (typeof v === "object" && v !== null && !ErrorValue.is(v) && !FloatValue.is(v) && !HostObject.is(v)) {
    throw new TemplateFault(`${fn}: expected a scalar, got ${kindOf(v)}`, "use toJSON() or join()");
  }
  return v === null || v === undefined ? "" : show(v);
}

/** Implements `toint`: truncates floats and parses strings without trimming. Anything else yields 0. */
export function integerOf(v: unknown): Integer {
  if (typeof v === "number" && Number.isSafeInteger(v)) return v;
  const number = numberIn(v);
  if (typeof number === "bigint") return number;
  if (number !== undefined) return Math.abs(number) < 2 ** 63 ? normalizeInteger(BigInt(Math.trunc(number))) : 0;
  if (typeof v !== "string" || !/^[+-]?\d+$/.test(v)) return 0;
  if (v.length < 16) return Number(v) + 0;
  const value = BigInt(v.startsWith("+") ? v.slice(1) : v);
  return BigInt.asIntN(64, value) === value ? normalizeInteger(value) : 0;
}

const MAX_JSON_DEPTH = 100;
const TOO_DEEP = "toJSON: value is nested too deeply";

/** JSON with sorted keys. `indent` as in JSON.stringify. */
export function jsonText(runtime: Pick<Runtime, "charge" | "chargeText">, v: unknown, indent = ""): string {
  const write = (value: unknown, margin: string, depth: number): string => {
    runtime.charge(24);
    if (depth > MAX_JSON_DEPTH) throw new TemplateFault(TOO_DEEP);
    if (value === null || value === undefined || isTypedNil(value)) return "null";
    if (FloatValue.is(value)) return JSON.stringify(FloatValue.number(value));
    if (TypeTag.read(value) === "[]uint8") {
      return `"${Buffer.from((value as unknown[]).map((byte) => Number(integerOf(byte)))).toString("base64")}"`;
    }
    if (typeof value === "string") return JSON.stringify(value);
    if (typeof value === "number") {
      if (!Number.isFinite(value)) throw new TemplateFault(`toJSON: unsupported value ${show(value)}`);
      return JSON.stringify(value);
    }
    if (typeof value !== "object") return show(value);
    if (PointerValue.is(value)) return write(PointerValue.target(value), margin, depth + 1);
    if (HostObject.is(value) || FunctionValue.is(value)) {
      throw new TemplateFault(`toJSON: unsupported type ${kindOf(value)}`);
    }
    if (ErrorValue.is(value)) return JSON.stringify(ErrorValue.message(value));
    const inner = indent === "" ? "" : `${margin}${indent}`;
    const gap = indent === "" ? "" : `\n${inner}`;
    const end = indent === "" ? "" : `\n${margin}`;
    let out = "";
    if (Array.isArray(value)) {
      for (const item of value) out += `${out === "" ? "" : ","}${gap}${write(item, inner, depth + 1)}`;
      return out === "" ? "[]" : `[${out}${end}]`;
    }
    const colon = indent === "" ? ":" : ": ";
    for (const key of sortedKeys(value)) {
      out += `${out === "" ? "" : ","}${gap}${JSON.stringify(String(key))}${colon}${write(entryOf(value, key), inner, depth + 1)}`;
    }
    return out === "" ? "{}" : `{${out}${end}}`;
  };
  const text = write(v, "", 0);
  runtime.chargeText(text.length);
  return text;
}

/**
 * Deep-copies a template value to plain JSON that can outlive the run. Throws TemplateFault for a function or an object
 * that is implemented in TypeScript, such as a store.
 */
export function plainJson(v: unknown): unknown {
  return copyJson(v, 0);
}

/** The same as parsing `jsonText`, but several times faster for the usual values. */
function copyJson(v: unknown, depth: number): unknown {
  if (depth > MAX_JSON_DEPTH) throw new TemplateFault(TOO_DEEP);
  if (typeof v === "string") return intern(v);
  if (v === null || typeof v === "boolean") return v;
  if (typeof v === "number" && Number.isSafeInteger(v)) return v + 0;
  if (isTypedNil(v)) return null;
  if (PointerValue.is(v)) return copyJson(PointerValue.target(v), depth + 1);
  if (Array.isArray(v) && TypeTag.read(v) !== "[]uint8") {
    // `map` would create the list in the templates' VM context.
    const items: unknown[] = [];
    for (let i = 0; i < v.length; i++) items.push(copyJson(v[i], depth + 1));
    // A list that grew by `push` has spare capacity.
    return items.slice();
  }
  if (!isMap(v) && !StructValue.is(v)) {
    return JSON.parse(jsonText({ charge: () => undefined, chargeText: () => undefined }, v));
  }
  const copy = {};
  for (const key of sortedKeys(v)) setMember(copy, String(key), copyJson(entryOf(v, key), depth + 1));
  return copy;
}

const textOfPart = (part: unknown): string => scalarText(part, "first_seen");

export const valueFunctions: readonly TemplateFunction[] = [
  define({
    name: "fallback",
    passesOn: [0, 1],
    testsNil: true,
    signature: "func(value any, otherwise any) any",
    doc: "Returns otherwise if value is nil. Empty strings, 0 and false are kept.",
    examples: [['{{ nil | fallback("x") }} {{ "" | fallback("x") }}{{ 0 | fallback(5) }}', "x 0"]],
    run: (_: Runtime, value: unknown, otherwise: unknown) => value ?? otherwise,
  }),
  define({
    name: "coalesce",
    passesOn: [0, 1],
    testsNil: true,
    signature: "func(value any, otherwise any) any",
    doc: "Alias of fallback.",
    examples: [['{{ coalesce(nil, "x") }}', "x"]],
    run: (_: Runtime, value: unknown, otherwise: unknown) => value ?? otherwise,
  }),
  define({
    name: "dig",
    passesOn: [0],
    signature: "func(value any, keys ...any) any",
    doc: "Looks up keys in nested maps. Returns nil if a key is missing or a value is not a map. It does not index lists.",
    examples: [
      ['{{ map[string]any{"spec": map[string]any{"port": 80}} | dig("spec", "port") }}', "80"],
      ['{{ map[string]any{} | dig("spec", "port") | fallback("none") }}', "none"],
    ],
    run: (_: Runtime, value: unknown, ...keys: unknown[]) => {
      let at = value;
      for (const key of keys) {
        at = memberOf(at, textOf(key));
        if (at === null) return null;
      }
      return at;
    },
  }),
  define({
    name: "dig_string",
    passesOn: [0, 1],
    signature: "func(value any, otherwise any, keys ...any) string",
    doc: "Like dig, but returns a string and uses otherwise for nil.",
    examples: [['{{ dig_string(map[string]any{"a": 5}, "x", "a") }} {{ dig_string(nil, "x", "a") }}', "5 x"]],
    run: (_: Runtime, value: unknown, otherwise: unknown, ...keys: unknown[]) => {
      let at = value;
      for (const key of keys) at = memberOf(at, textOf(key));
      return scalarText(at ?? otherwise, "dig_string");
    },
  }),
  define({
    name: "isNil",
    passesOn: [0],
    testsNil: true,
    signature: "func(value any) bool",
    doc: "Reports whether value is nil, including a nil list or map stored in an any.",
    examples: [['{{ isNil(nil) }} {{ isNil("") }}', "true false"]],
    run: (_: Runtime, value: unknown) => value === null,
  }),
  define({
    name: "tostring",
    passesOn: [0],
    signature: "func(value any) string",
    doc: "Converts a scalar to a string. Nil is empty and numbers have no exponent. For lists and maps, use toJSON or join.",
    examples: [["{{ tostring(1.50) }} {{ tostring(true) }} [{{ tostring(nil) }}]", "1.5 true []"]],
    run: (_: Runtime, value: unknown) => scalarText(value, "tostring"),
  }),
  define({
    name: "toint",
    signature: "func(value any) int",
    doc: "Converts to an integer. Floats are truncated and strings are parsed without trimming. Anything else, including nil, yields 0.",
    examples: [['{{ toint("42") }} {{ toint(3.9) }} {{ toint("4x") }} {{ toint(nil) }}', "42 3 0 0"]],
    run: (_: Runtime, value: unknown) => integerOf(value),
  }),
  define({
    name: "tofloat",
    signature: "func(value any) float64",
    doc: "Converts to a float. Nil yields 0. A number too large for a float yields +Inf. A non-numeric string is an error, which a second result captures.",
    optionalError: true,
    examples: [['{{ tofloat("2.50") }} {{ tofloat(nil) }} {{ tofloat("1e999") }}', "2.5 0 +Inf"]],
    run: (_: Runtime, value: unknown) => {
      if (value === null) return 0;
      const number = numberIn(value);
      if (number !== undefined) return Number(number);
      const text = typeof value === "string" ? value : "";
      if (!DECIMAL.test(text)) throw new TemplateFault(`tofloat: ${JSON.stringify(textOf(value))} is not a number`);
      return Number(text);
    },
  }),
  define({
    name: "toJSON",
    signature: "func(value any) string",
    doc: "Encodes a value as compact JSON with sorted keys. A []byte becomes base64. Functions and infinite numbers are errors.",
    examples: [['{{ toJSON(map[string]any{"b": []any{1, "x"}, "a": nil}) }}', '{"a":null,"b":[1,"x"]}']],
    run: (runtime: Runtime, value: unknown) => jsonText(runtime, value),
  }),
  define({
    name: "debug",
    signature: "func(value any, label ...any) string",
    doc: "Formats a value as indented JSON in comment lines, with an optional label.",
    examples: [['{{ debug(map[string]any{"a": 1}, "item") }}', '# DEBUG item:\n# {\n#   "a": 1\n# }\n']],
    run: (runtime: Runtime, value: unknown, ...label: unknown[]) => {
      const head = label.length === 0 ? "# DEBUG:" : `# DEBUG ${scalarText(label[0], "debug")}:`;
      return `${head}\n${jsonText(runtime, value, "  ")
        .split("\n")
        .map((line) => `# ${line}\n`)
        .join("")}`;
    },
  }),
  define({
    name: "fail",
    signature: "func(message string) string",
    doc: "Stops the render with the message. In an incremental snippet, it affects only the current object.",
    examples: [['{% if false %}{{ fail("port is missing") }}{% end %}ok', "ok"]],
    effect: true,
    run: (_: Runtime, message: string) => {
      throw new FailFault(message);
    },
  }),
  define({
    name: "first_seen",
    signature: "func(parts ...any) bool",
    doc: "Returns true the first time a render sees this combination of parts, compared as strings. Without parts it is always true.",
    examples: [['{{ first_seen("a", 1) }} {{ first_seen("a", 1) }} {{ first_seen("a1") }}', "true false true"]],
    run: (runtime: Runtime, ...parts: unknown[]) => parts.length === 0 || runtime.firstSeen(parts, textOfPart),
  }),
];
