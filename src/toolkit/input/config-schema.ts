/** Validates and defaults a HAProxyTemplateConfig or HAProxyTemplateLibrary from a file, as the API server would. */
import type { ErrorObject, ValidateFunction } from "ajv";
import {
  API_VERSION,
  CONFIG_KIND,
  type ConfigProblem,
  fieldPath,
  type LoadedObject,
  objectName,
} from "../../engine/config/index.ts";
import { normalizeCustom, type StructuralSchema } from "../../engine/schema/index.ts";
import { splitField } from "../../engine/manifest/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { nearestName } from "../../common/spelling.ts";
import { specSchemas, validateConfigSpec, validateLibrarySpec } from "./crd-validator.generated.ts";

export type Finding = Pick<ConfigProblem, "kind" | "field" | "message" | "hint">;

export const REQUIRED = "is required";
const TYPE_NAMES: Readonly<Record<string, string>> = { object: "a map", array: "a list", integer: "an integer" };

export function describeError({ instancePath, keyword, params, message = "is invalid" }: ErrorObject): Finding {
  const keys = instancePath
    .split("/")
    .slice(1)
    .map((key) => (/^\d+$/.test(key) ? Number(key) : key.replaceAll("~1", "/").replaceAll("~0", "~")));
  const {
    type = "",
    allowedValues = [],
    missingProperty,
  } = params as { type?: string; allowedValues?: string[]; missingProperty?: string };
  const messages: Readonly<Record<string, string>> = {
    type: `must be ${TYPE_NAMES[type] ?? `a ${type}`}`,
    enum: `must be one of ${allowedValues.join(", ")}`,
    required: REQUIRED,
  };
  if (missingProperty !== undefined) keys.push(missingProperty);
  return { kind: "structure", field: fieldPath("spec", ...keys), message: messages[keyword] ?? message };
}

export function describeUnknown(field: string, object: unknown, root: StructuralSchema): Finding {
  if (/^(spec\.)?_/.test(field)) {
    const message = "ignored here, but kubectl apply and haptic dev reject it as an unknown field";
    return { kind: "ignored", field, message, hint: "define the YAML anchor where the value is first used" };
  }
  const keys = splitField(object, field);
  const name = keys.pop() ?? "";
  const parent = keys.reduce(
    (schema, key) =>
      schema.properties?.[key] ?? schema.items ?? ((schema.additionalProperties ?? {}) as StructuralSchema),
    root,
  );
  const known = Object.keys(parent.properties ?? {});
  const nearest = nearestName(name, known);
  const hint = nearest === undefined ? `valid fields: ${known.join(", ")}` : `did you mean "${nearest}"?`;
  return { kind: "structure", field, message: "unknown field", hint };
}

export function decodeConfigObject(loaded: LoadedObject): {
  readonly object: KubeObject;
  readonly problems: readonly ConfigProblem[];
} {
  const { status: _, ...input } = loaded.object;
  const schema: StructuralSchema = { properties: { spec: specSchemas[input.kind]! } };
  const { object, unknown } = normalizeCustom(input, schema);
  const findings = unknown.map((field) => describeUnknown(field, input, schema));
  if (input.apiVersion !== API_VERSION) {
    findings.push({ kind: "structure", field: "apiVersion", message: `must be ${API_VERSION}` });
  }
  const validate = (input.kind === CONFIG_KIND
    ? validateConfigSpec
    : validateLibrarySpec) as unknown as ValidateFunction;
  if (!validate(object["spec"])) findings.push(...validate.errors!.map(describeError));
  return {
    object: object as KubeObject,
    problems: findings.map((finding) => ({
      ...finding,
      object: objectName(input),
      position: loaded.locate(finding.field),
    })),
  };
}
