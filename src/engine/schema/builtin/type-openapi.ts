/** Generates OpenAPI schemas without descriptions for built-in types, for `kubectl explain` and field name checks. */
import type { Fields } from "../objects.ts";
import type { FieldNode, ScalarType, StructNode, TypeNode } from "./type-node.ts";

const SCALARS: Readonly<Partial<Record<ScalarType, Fields>>> = {
  bool: { type: "boolean" },
  int32: { type: "integer", format: "int32" },
  int64: { type: "integer", format: "int64" },
  double: { type: "number", format: "double" },
  intOrString: { format: "int-or-string", oneOf: [{ type: "integer" }, { type: "string" }] },
  quantity: { oneOf: [{ type: "string" }, { type: "number" }] },
};

/** Fields that Go always serializes, but that the API declares optional. */
const MARKED_OPTIONAL = new Set(["EndpointSlice.ports"]);

/** A field without `omitempty` is required, except for structs, times and IntOrString, which Go cannot omit anyway. */
function isRequired({ presence, type }: FieldNode): boolean {
  if (presence !== "always" || type.kind === "struct") return false;
  return type.kind !== "scalar" || !["time", "microTime", "intOrString"].includes(type.type);
}

/** A struct's name in the OpenAPI document. `kubectl explain` shows its last part as the type. */
const referenceOf = (node: StructNode): string => `io.k8s.api.${node.name}`;

/** Converts a type to a schema. A struct becomes a `$ref`, and is added to `named`. */
function schemaOf(node: TypeNode, named: Map<string, StructNode>): Fields {
  switch (node.kind) {
    case "any":
      return { type: "object" };
    case "scalar":
      return SCALARS[node.type] ?? { type: "string" };
    case "map":
      return { type: "object", additionalProperties: schemaOf(node.values, named) };
    case "list":
      return { type: "array", items: schemaOf(node.items, named) };
    case "struct":
      named.set(referenceOf(node), node);
      return { allOf: [{ $ref: `#/components/schemas/${referenceOf(node)}` }] };
  }
}

function structSchema(node: StructNode, named: Map<string, StructNode>, head: Fields = {}): Fields {
  const properties: Fields = { ...head };
  const required: string[] = [];
  for (const [name, field] of node.fields) {
    properties[name] = schemaOf(field.type, named);
    if (isRequired(field) && !MARKED_OPTIONAL.has(`${node.name}.${name}`)) required.push(name);
  }
  return { type: "object", ...(required.length > 0 && { required }), properties };
}

/** Returns the schema of a built-in kind, and adds those of its nested structs to `schemas`. */
export function openApiOfKind(kind: StructNode, schemas: Fields): Fields {
  const named = new Map<string, StructNode>();
  const schema = structSchema(kind, named, { apiVersion: { type: "string" }, kind: { type: "string" } });
  // `structSchema` adds nested structs to `named`, and this loop then visits them too.
  for (const [name, node] of named) schemas[name] ??= structSchema(node, named);
  return schema;
}
