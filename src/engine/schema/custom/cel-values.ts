/** Converts JSON values for CEL: integers become BigInts, timestamps become Dates, and property names are escaped. */
import { isRecord } from "../../../common/json.ts";
import { own } from "../objects.ts";
import type { Fields } from "../objects.ts";
import type { StructuralSchema } from "./structural.ts";

const RESERVED = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(
    " ",
  ),
);

/** Escapes a property name as Kubernetes does: `a-b` becomes `a__dash__b`. Undefined if CEL cannot refer to it. */
export function celName(property: string): string | undefined {
  if (RESERVED.has(property)) return `__${property}__`;
  const escaped = property
    .replaceAll("__", "__underscores__")
    .replaceAll(".", "__dot__")
    .replaceAll("-", "__dash__")
    .replaceAll("/", "__slash__");
  return /^[A-Za-z_][A-Za-z0-9_]*$/.test(escaped) ? escaped : undefined;
}

/** The CEL library inspects an object's `constructor`, so these keys are safe only in a Map. */
const UNSAFE_KEYS = ["__proto__", "constructor"];

function objectValue(value: Fields, schema: StructuralSchema): Fields | Map<string, unknown> {
  if (isRecord(schema.additionalProperties) && UNSAFE_KEYS.some((key) => Object.hasOwn(value, key))) {
    const items = schema.additionalProperties as StructuralSchema;
    return new Map(Object.keys(value).map((key) => [key, celValue(value[key], items)]));
  }
  const result: Fields = {};
  const extra = isRecord(schema.additionalProperties) ? (schema.additionalProperties as StructuralSchema) : undefined;
  for (const key of Object.keys(value)) {
    const property = schema.properties === undefined ? undefined : own(schema.properties, key);
    if (property !== undefined) {
      const name = celName(key);
      if (name !== undefined) result[name] = celValue(value[key], property as StructuralSchema);
    } else if (extra !== undefined) {
      result[key] = celValue(value[key], extra);
    } else if (!UNSAFE_KEYS.includes(key)) {
      result[key] = celValue(value[key], {});
    }
  }
  return result;
}

/** Converts a value for CEL by its schema. */
export function celValue(value: unknown, schema: StructuralSchema): unknown {
  if (typeof value === "number") {
    if (schema.type === "number") return value;
    return Number.isSafeInteger(value) ? BigInt(value) : value;
  }
  if (typeof value === "string" && (schema.format === "date-time" || schema.format === "date")) return new Date(value);
  if (Array.isArray(value)) return value.map((item) => celValue(item, schema.items ?? {}));
  if (!isRecord(value)) return value;
  const known = schema["x-kubernetes-embedded-resource"] === true ? { ...schema, type: "object" } : schema;
  return objectValue(value, known);
}
