/** Type-checks an applied configuration. Unknown fields, wrong types and duplicate list items are errors. */
import { isRecord } from "../../../../common/json.ts";
import { deduce, fieldType, type ScalarType, type TypeNode } from "../../../../engine/schema/index.ts";
import { fieldElement, pathText } from "./field-set.ts";
import { itemElement } from "./list-items.ts";

const expected = (type: ScalarType): string => {
  if (type === "bool") return "boolean";
  return type === "int32" || type === "int64" || type === "double" ? "numeric (int or float)" : "string";
};

function scalarFits(value: unknown, type: ScalarType): boolean {
  switch (type) {
    case "bool":
      return typeof value === "boolean";
    case "int32":
    case "int64":
    case "double":
      return typeof value === "number" || typeof value === "bigint";
    case "intOrString":
    case "quantity":
      return typeof value === "number" || typeof value === "string";
    default:
      return typeof value === "string";
  }
}

const described = (value: unknown): string => {
  if (typeof value === "string") return `"${value}"`;
  return isRecord(value) || Array.isArray(value)
    ? `&value.valueUnstructured{Value:${JSON.stringify(value)}}`
    : `&value.valueUnstructured{Value:${String(value)}}`;
};

const goType = (value: unknown): string => {
  if (Array.isArray(value)) return "[]interface {}";
  if (isRecord(value)) return "map[string]interface {}";
  return typeof value === "boolean" ? "bool" : typeof value;
};

function check(value: unknown, node: TypeNode, path: readonly string[], errors: string[]): void {
  if (value === null || value === undefined) return;
  const type = deduce(node, value);
  if (type.kind === "any") return;
  if (type.kind === "scalar") {
    if (!scalarFits(value, type.type)) {
      const wanted = expected(type.type);
      const got = wanted.startsWith("numeric") ? goType(value) : described(value);
      errors.push(`${pathText(path)}: expected ${wanted}, got ${got}`);
    }
    return;
  }
  if (type.kind === "list") {
    if (!Array.isArray(value)) {
      errors.push(`${pathText(path)}: expected list, got ${described(value)}`);
      return;
    }
    const seen = new Set<string>();
    for (const [i, item] of value.entries()) {
      const element = type.list === "atomic" ? `i:${i}` : itemElement(type, item);
      if (element === undefined) {
        errors.push(
          `${pathText(path)}: element ${i}: associative list with keys has an element that omits all key fields [${type.keys.map((key) => JSON.stringify(key)).join(" ")}] (and doesn't have default values for any key fields)`,
        );
        continue;
      }
      if (seen.has(element)) errors.push(`${pathText(path)}: duplicate entries for key ${pathText([element])}`);
      seen.add(element);
      check(item, type.items, [...path, element], errors);
    }
    return;
  }
  if (!isRecord(value)) {
    errors.push(`${pathText(path)}: expected map, got ${described(value)}`);
    return;
  }
  for (const key of Object.keys(value).toSorted()) {
    if (path.length === 0 && (key === "apiVersion" || key === "kind")) continue;
    const child = fieldType(type, key);
    const childPath = [...path, fieldElement(key)];
    if (child === undefined) errors.push(`${pathText(childPath)}: field not declared in schema`);
    else check(value[key], child, childPath, errors);
  }
}

/** Returns the type errors, worded like those of Kubernetes' structured-merge-diff. */
export function typedErrors(value: unknown, node: TypeNode): readonly string[] {
  const errors: string[] = [];
  check(value, node, [], errors);
  return errors;
}
