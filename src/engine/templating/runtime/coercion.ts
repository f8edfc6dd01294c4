/** Implicit conversion of an `any` to the type of the other operand, a variable or a parameter. */
import { normalizeInteger } from "./numbers.ts";
import { show } from "./text.ts";
import { numberIn } from "./values.ts";

export type ScalarKind = "string" | "int" | "float" | "bool";

export const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;

/** Nil becomes the zero value. A value that cannot be converted is returned unchanged, for the caller to reject. */
export function coerce(value: unknown, kind: ScalarKind): unknown {
  const number = numberIn(value);
  switch (kind) {
    case "string":
      return value === null || number !== undefined || typeof value === "boolean" ? show(value) : value;
    case "int":
      if (typeof value === "string" && /^[+-]?\d{1,18}$/.test(value)) return normalizeInteger(BigInt(value));
      // A fraction is kept: truncating it would silently turn `0.25 * 100` into 0.
      return Number.isSafeInteger(number) ? number : (value ?? 0);
    case "float":
      return typeof value === "string" && DECIMAL.test(value) ? Number(value) : (value ?? 0);
    case "bool":
      return value === "true" || value === "false" ? value === "true" : (value ?? false);
  }
}
