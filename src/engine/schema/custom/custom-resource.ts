/**
 * Validates a custom resource against its schema, and then against its CEL rules unless a schema error prevents that.
 */
import type { ApiObject } from "../objects.ts";
import type { FieldError } from "../status.ts";
import { celErrors, hasRules } from "./cel-rules.ts";
import type { StructuralSchema } from "./structural.ts";
import { schemaErrors } from "./validate.ts";

/** Schema errors after which the CEL rules cannot run safely. */
const BLOCKING = new Set([
  "FieldValueRequired",
  "FieldValueTypeInvalid",
  "FieldValueNotSupported",
  "FieldValueTooLong",
  "FieldValueTooMany",
]);

const SKIPPED: FieldError = {
  field: "",
  reason: "FieldValueInvalid",
  message:
    "Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation",
};

/** `more` has errors from other checks. They are listed between the schema errors and the CEL errors. */
export function validateCustomResource(
  object: ApiObject,
  old: ApiObject | undefined,
  schema: StructuralSchema,
  more: readonly FieldError[] = [],
): FieldError[] {
  const errors = [...schemaErrors(object, old, schema), ...more];
  if (!hasRules(schema)) return errors;
  if (errors.some((error) => BLOCKING.has(error.reason))) return [...errors, SKIPPED];
  return [...errors, ...celErrors(object, old, schema)];
}
