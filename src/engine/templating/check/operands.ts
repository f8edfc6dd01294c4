/** Converts and describes the operands of operators. */
import { literal } from "../emit/code.ts";
import { constantText } from "./constants.ts";
import type { Value } from "./scope.ts";
import { ANY, DURATION, INT, isBool, isDuration, isFloat, isInteger, isString, type Type } from "./types.ts";

function scalarKind(type: Type): "string" | "int" | "float" | "bool" | undefined {
  if (isString(type)) return "string";
  if (isInteger(type)) return "int";
  if (isFloat(type)) return "float";
  if (isBool(type)) return "bool";
  return undefined;
}

/** Converts an `any` towards the scalar type `to`. The result is still an `any`, because not every value converts. */
export function coerced(value: Value, to: Type): Value {
  const kind = scalarKind(to);
  return value.type.kind !== "any" || kind === undefined
    ? value
    : { code: [`R_${kind}($, `, value.code, ")"], type: ANY };
}

export const asNanoseconds = (value: Value): Value =>
  isDuration(value.type) ? { code: ["$.nanoseconds(", value.code, ")"], type: INT } : value;

export const asDuration = (value: Value): Value => ({ code: ["$.duration(", value.code, ")"], type: DURATION });

/** The type of the items that `contains` looks for in a container, and that `for x in` yields. */
export function containedType(container: Type): Type {
  if (container.kind === "map") return container.key;
  if (container.kind === "slice" || container.kind === "array") return container.element;
  return ANY;
}

/** Names a value in an error message. */
export function describeValue({ constant }: Value): string {
  if (constant === undefined) return "value";
  return typeof constant === "string" ? literal(constant) : constantText(constant);
}
