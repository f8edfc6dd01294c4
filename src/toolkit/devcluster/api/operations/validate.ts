/** Validates an object before it is stored. Failures are thrown as 422. */
import {
  type ApiObject,
  asText,
  at,
  type FieldError,
  fieldInvalid,
  invalid,
  type RuleContext,
  validateCustomResource,
} from "../../../../engine/schema/index.ts";
import type { View } from "../resources/definition.ts";
import { metadataErrors } from "./metadata.ts";

function goTypeName(value: unknown): string {
  if (typeof value === "number") return "float64";
  if (typeof value === "boolean") return "bool";
  return typeof value;
}

/** Validates the replica counts that a custom resource's scale subresource points to. */
function scaleErrors(view: View, object: ApiObject): FieldError[] {
  const { scale } = view.definition;
  const errors: FieldError[] = [];
  for (const path of scale === undefined ? [] : [scale.spec, scale.status]) {
    const value = at(object, ...path);
    const text = `.${path.join(".")}`;
    if (value === undefined || value === null) continue;
    if (!Number.isInteger(value)) {
      const actual = goTypeName(value);
      const detail = `${text} accessor error: ${asText(value)} is of the type ${actual}, expected int64`;
      errors.push(fieldInvalid(text, 0, detail));
    } else if ((value as number) < 0) {
      errors.push(fieldInvalid(text, value, "should be a non-negative integer"));
    }
  }
  return errors;
}

export function validateObject(view: View, object: ApiObject, old: ApiObject | undefined, context: RuleContext): void {
  const errors = metadataErrors(view, object, old);
  if (view.schema !== undefined) {
    errors.push(...validateCustomResource(object, old, view.schema, scaleErrors(view, object)));
  }
  errors.push(...(view.definition.rules.validate?.(object, old, context) ?? []));
  if (errors.length === 0) return;
  const name = object.metadata.name ?? "";
  throw invalid(view.definition, name, errors);
}
