/** Derives template types from OpenAPI schemas. Each field is available by its JSON name and by a Go-style name. */
import type { ObjectField, ObjectType, Type } from "../check/types.ts";
import { ANY, ANY_SLICE, BOOL, FLOAT, INT, STRING } from "../check/types.ts";

/** The parts of an OpenAPI v3 schema that decide a type. */
export interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly type?: string;
  readonly format?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly "x-kubernetes-int-or-string"?: boolean;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean;
  readonly "x-kubernetes-embedded-resource"?: boolean;
  readonly "x-kubernetes-group-version-kind"?: unknown;
}

/** Resolves a `$ref` within its document. Returns undefined if the target is missing. */
export type Resolve = (reference: string) => Schema | undefined;

/** The Go-style name of a field: capitalized, with `_` for every character that is not a letter or digit. */
export function goName(json: string): string {
  const safe = json.replace(/[^\p{L}\p{N}_]/gu, "_");
  const [first = ""] = safe;
  return first.toUpperCase() + safe.slice(first.length);
}

/** The standard `metadata` fields (metav1.ObjectMeta), for schemas that do not describe them. */
const METADATA: Schema = {
  type: "object",
  properties: {
    name: { type: "string" },
    generateName: { type: "string" },
    namespace: { type: "string" },
    uid: { type: "string" },
    resourceVersion: { type: "string" },
    generation: { type: "integer" },
    creationTimestamp: { type: "string" },
    deletionTimestamp: { type: "string" },
    deletionGracePeriodSeconds: { type: "integer" },
    selfLink: { type: "string" },
    labels: { type: "object", additionalProperties: { type: "string" } },
    annotations: { type: "object", additionalProperties: { type: "string" } },
    finalizers: { type: "array", items: { type: "string" } },
    managedFields: {
      type: "array",
      items: {
        type: "object",
        properties: {
          manager: { type: "string" },
          operation: { type: "string" },
          apiVersion: { type: "string" },
          time: { type: "string" },
          fieldsType: { type: "string" },
          fieldsV1: { type: "object" },
          subresource: { type: "string" },
        },
      },
    },
    ownerReferences: {
      type: "array",
      items: {
        type: "object",
        required: ["apiVersion", "kind", "name", "uid"],
        properties: {
          apiVersion: { type: "string" },
          kind: { type: "string" },
          name: { type: "string" },
          uid: { type: "string" },
          controller: { type: "boolean" },
          blockOwnerDeletion: { type: "boolean" },
        },
      },
    },
  },
};

class SchemaObject implements ObjectType {
  readonly kind = "object";
  readonly name: string;
  readonly path: readonly string[];
  readonly resource: ObjectType["resource"];
  readonly open: boolean;
  readonly #schema: Schema;
  readonly #resolve: Resolve;
  readonly #fields = new Map<string, ObjectField>();
  readonly #jsonNames = new Map<string, string>();

  constructor(path: readonly string[], schema: Schema, resolve: Resolve, resource: ObjectType["resource"]) {
    const [alias, ...fields] = path;
    this.name = `resources.${alias}.${fields.length === 0 ? "T" : fields.map(goName).join("")}`;
    this.path = path;
    this.resource = resource;
    this.open = schema["x-kubernetes-preserve-unknown-fields"] === true || allowsOthers(schema);
    this.#schema = schema;
    this.#resolve = resolve;
    // A JSON name wins over the Go-style name of another field.
    const properties = Object.keys(schema.properties ?? {});
    if (resource !== undefined) properties.push("apiVersion", "kind", "metadata");
    for (const json of properties) this.#jsonNames.set(goName(json), json);
    for (const json of properties) this.#jsonNames.set(json, json);
  }

  field(name: string): ObjectField | undefined {
    const json = this.#jsonNames.get(name);
    if (json === undefined) return undefined;
    let field = this.#fields.get(json);
    if (field === undefined) {
      // An embedded resource must have apiVersion and kind. A top-level object may omit them, because its URL implies
      // them.
      const embedded = this.resource?.kind === "" && (json === "apiVersion" || json === "kind");
      const optional = !embedded && !(this.#schema.required ?? []).includes(json);
      field = { json, type: typeOf(this.#property(json), [...this.path, json], this.#resolve), optional };
      this.#fields.set(json, field);
    }
    return field;
  }

  #property(json: string): Schema {
    const { properties } = this.#schema;
    const given = properties !== undefined && Object.hasOwn(properties, json) ? properties[json]! : {};
    if (this.resource === undefined) return given;
    if (json === "metadata") return resolved(given, this.#resolve).properties === undefined ? METADATA : given;
    return json === "apiVersion" || json === "kind" ? { type: "string" } : given;
  }

  names(): readonly string[] {
    return [...new Set(this.#jsonNames.values())];
  }

  nested(name: string): ObjectType | undefined {
    // Try longer field names first: SpecListeners may be `spec.listeners` or a field `specListeners`.
    const fields = this.names().toSorted((a, b) => b.length - a.length);
    for (const json of fields) {
      const own = goName(json);
      if (!name.startsWith(own)) continue;
      let { type } = this.field(json)!;
      while (type.kind === "slice" || type.kind === "map") type = type.element;
      if (type.kind !== "object") continue;
      const found = name === own ? type : type.nested(name.slice(own.length));
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

const allowsOthers = (schema: Schema): boolean =>
  schema.additionalProperties !== undefined && schema.additionalProperties !== false;

/** Replaces an `allOf` of one element with that element. Undefined if it only adds constraints to the schema's type. */
function unwrapAllOf({ allOf, ...outer }: Schema): Schema | undefined {
  if (allOf?.length !== 1 || outer.properties !== undefined) return undefined;
  const inner = allOf[0]!;
  const isDescribed = allowsOthers(outer) || outer["x-kubernetes-preserve-unknown-fields"] === true;
  const addsType = !isDescribed && (inner.type !== undefined || outer.type === undefined);
  return inner.$ref !== undefined || addsType ? { ...inner, ...outer } : undefined;
}

/** Follows `$ref` and `allOf`. Keywords next to a reference, such as descriptions and defaults, are ignored. */
function resolved(schema: Schema, resolve: Resolve): Schema {
  let at = schema;
  for (let steps = 0; steps < 40; steps++) {
    const next = at.$ref === undefined ? unwrapAllOf(at) : (resolve(at.$ref) ?? {});
    if (next === undefined) return at;
    at = next;
  }
  return {};
}

/** Converts the schema of the field at `path` to a template type. */
function typeOf(given: Schema, path: readonly string[], resolve: Resolve): Type {
  const schema = resolved(given, resolve);
  if (schema["x-kubernetes-int-or-string"] === true) return ANY;
  switch (schema.type) {
    case "string":
      return schema.oneOf !== undefined || schema.anyOf !== undefined || schema.format === "int-or-string"
        ? ANY
        : STRING;
    case "integer":
      return INT;
    case "number":
      return FLOAT;
    case "boolean":
      return BOOL;
    case "array":
      return schema.items === undefined ? ANY_SLICE : { kind: "slice", element: typeOf(schema.items, path, resolve) };
    case "object":
    case undefined: {
      const embedded = schema["x-kubernetes-embedded-resource"] === true;
      if (schema.properties !== undefined || embedded) {
        const resource = embedded ? { apiVersion: "", kind: "" } : undefined;
        return new SchemaObject(path, schema, resolve, resource);
      }
      if (schema.type === undefined || schema["x-kubernetes-preserve-unknown-fields"] === true) return ANY;
      const { additionalProperties } = schema;
      const element = typeof additionalProperties === "object" ? typeOf(additionalProperties, path, resolve) : ANY;
      return { kind: "map", key: STRING, element };
    }
    default:
      return ANY;
  }
}

/** The type of a whole resource; undefined when the schema does not describe its fields. */
export function resourceType(
  alias: string,
  schema: Schema,
  resolve: Resolve,
  apiVersion: string,
  kind: string,
): ObjectType | undefined {
  const whole = resolved(schema, resolve);
  if (whole.properties === undefined) return undefined;
  return new SchemaObject([alias], whole, resolve, { apiVersion, kind });
}
