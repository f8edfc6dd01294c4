/** Compares the types of two compilations. */
import { type StructType, type Type, typeKey, typeName } from "../../../src/engine/templating/check/types.ts";

const isUntypedMap = (type: Type): boolean => type.kind === "any" || typeKey(type) === "map[string]any";

/** The fields of a struct or a record. */
export function structOf(type: Type): StructType | undefined {
  if (type.kind === "struct") return type;
  return type.kind === "map" ? type.record : undefined;
}

/**
 * Whether code that was written for `before` means the same with `after`. That is stricter than assignability. A record
 * may replace an untyped map, because a template that does not import it sees an `any`.
 */
export function isKept(before: Type, after: Type, open: readonly StructType[] = []): boolean {
  const old = structOf(before);
  const current = structOf(after);
  if (old === undefined && current !== undefined) return after.kind === "map" && isUntypedMap(before);
  if (before.kind !== after.kind) return false;
  if (old !== undefined) {
    if (current === undefined) return false;
    if (open.includes(old)) return true;
    const isFieldKept = ([name, type]: [string, Type]): boolean =>
      current.fields.has(name) && isKept(type, current.fields.get(name)!, [...open, old]);
    return old.fields.entries().every(isFieldKept);
  }
  if (before.kind === "func" && after.kind === "func") {
    const areKept = (a: readonly Type[], b: readonly Type[]): boolean =>
      a.length === b.length && a.every((type, index) => isKept(type, b[index]!, open));
    const hasSameParams = before.variadic === after.variadic && areKept(before.params, after.params);
    return hasSameParams && areKept(before.results, after.results);
  }
  if ("key" in before && "key" in after && !isKept(before.key, after.key, open)) return false;
  if ("element" in before && "element" in after) return isKept(before.element, after.element, open);
  return typeName(before) === typeName(after);
}

export function describeChange(before: Type, after: Type): string {
  const names = [typeName(before), typeName(after)];
  return names[0] === names[1] ? `has other fields in ${names[0]}` : `was ${names[0]} and is ${names[1]}`;
}
