/** Decodes objects that were read from files, as the API server would store them. */
import { isRecord } from "../../common/json.ts";
import type { ApiObject, Fields } from "./objects.ts";
import { rulesOf } from "./rules/index.ts";
import { shapes } from "./builtin/shapes.ts";
import { builtinType } from "./builtin/compact-types.ts";
import { DecodeError, decodeObject } from "./builtin/go-codec.ts";
import { applyDefaults, dropNulls, prune, type StructuralSchema } from "./custom/structural.ts";
import { openApiOfKind } from "./builtin/type-openapi.ts";
import { schemaErrors } from "./custom/validate.ts";

export interface FieldIssue {
  readonly field: string;
  readonly message: string;
}

export interface Decoded {
  /** The object as the API server would store it. */
  readonly object: Fields;
  /** Paths of the fields that were dropped. */
  readonly unknown: readonly string[];
  readonly errors: readonly FieldIssue[];
}

export interface KnownKind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
  decode(object: Fields): Decoded;
}

/** One OpenAPI v3 document with all built-in kinds. */
export function builtinOpenApi(): unknown {
  const schemas: Fields = {};
  for (const { group, version, kind } of shapes) {
    schemas[kind] = {
      ...openApiOfKind(builtinType(kind), schemas),
      "x-kubernetes-group-version-kind": [{ group, version, kind }],
    };
  }
  return { components: { schemas } };
}

function decodeBuiltin(kind: string, input: Fields): Decoded {
  const unknown: string[] = [];
  try {
    const object = decodeObject(input, builtinType(kind), { unknown });
    rulesOf(kind).defaults?.(object as ApiObject, undefined);
    return { object, unknown, errors: [] };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { object: input, unknown, errors: [error.issue ?? { field: "", message: error.message }] };
  }
}

export const builtinKinds: readonly KnownKind[] = shapes.map(({ group, version, kind, plural, cluster }) => ({
  apiVersion: group === "" ? version : `${group}/${version}`,
  kind,
  plural,
  namespaced: cluster !== true,
  decode: (object) => decodeBuiltin(kind, object),
}));

/** Prunes and defaults a copy of a custom resource. */
export function normalizeCustom(input: Fields, schema: StructuralSchema): Omit<Decoded, "errors"> {
  const unknown: string[] = [];
  const object = prune(input, schema, "", unknown, true) as Fields;
  applyDefaults(object, schema);
  dropNulls(object, schema);
  return { object, unknown };
}

interface CrdSpec {
  readonly group?: string;
  readonly scope?: string;
  readonly names?: { readonly kind?: string; readonly plural?: string };
  readonly versions?: ({
    readonly name?: string;
    readonly schema?: { readonly openAPIV3Schema?: StructuralSchema };
  } | null)[];
}

/** The kinds that a CustomResourceDefinition or a list of them defines. Empty for other documents. */
export function customKinds(document: unknown): KnownKind[] {
  if (!isRecord(document)) return [];
  if (Array.isArray(document["items"])) return document["items"].flatMap(customKinds);
  const { group, scope, names, versions } = (document["spec"] ?? {}) as CrdSpec;
  if (document["kind"] !== "CustomResourceDefinition" || !Array.isArray(versions)) return [];
  return versions.map((version) => ({
    apiVersion: `${group}/${version?.name}`,
    kind: names?.kind ?? "",
    plural: names?.plural ?? "",
    namespaced: scope !== "Cluster",
    decode(input) {
      const schema = version?.schema?.openAPIV3Schema ?? { "x-kubernetes-preserve-unknown-fields": true };
      const { object, unknown } = normalizeCustom(input, schema);
      return { object, unknown, errors: schemaErrors(object, undefined, schema) };
    },
  }));
}
