/**
 * The type tree that server-side apply, strategic merge, decoding and managedFields work on. compact-types.ts builds it
 * for built-in kinds, and structural.ts for custom resources.
 */

export type ScalarType =
  | "string"
  | "bool"
  | "int32"
  | "int64"
  | "double"
  | "bytes"
  | "time"
  | "microTime"
  | "quantity"
  | "intOrString";

export interface ScalarNode {
  readonly kind: "scalar";
  readonly type: ScalarType;
}

export interface FieldNode {
  readonly type: TypeNode;
  /** The protobuf field number, or 0 if there is none. */
  readonly number: number;
  /** When Go serializes the field: always, unless it is empty, or when its pointer is set. */
  readonly presence: "always" | "omitEmpty" | "pointer";
  /** Strategic merge: a patch that sets a field clears the others (`$retainKeys`). */
  readonly retainKeys: boolean;
  /** The schema's default value. It identifies a list item that omits one of its `x-kubernetes-list-map-keys`. */
  readonly default?: unknown;
}

export interface StructNode {
  readonly kind: "struct";
  readonly name: string;
  readonly fields: Map<string, FieldNode>;
  readonly atomic: boolean;
  /** Unknown fields are kept (x-kubernetes-preserve-unknown-fields). */
  readonly open: boolean;
  /** Inlined structs by protobuf number. Unlike in JSON, their fields are nested in protobuf. */
  readonly inlined: ReadonlyMap<number, StructNode>;
  readonly nullable?: boolean;
}

export interface MapNode {
  readonly kind: "map";
  readonly values: TypeNode;
  readonly atomic: boolean;
}

export interface ListNode {
  readonly kind: "list";
  readonly items: TypeNode;
  readonly list: "atomic" | "set" | "map";
  readonly keys: readonly string[];
  /** The strategic merge key. "" merges the list as a set; undefined replaces it. */
  readonly mergeKey: string | undefined;
}

/** An untyped value: maps are merged key by key, and lists are atomic. */
export interface AnyNode {
  readonly kind: "any";
}

export type TypeNode = ScalarNode | StructNode | MapNode | ListNode | AnyNode;

export const anyNode: AnyNode = { kind: "any" };
const untypedList: ListNode = { kind: "list", items: anyNode, list: "atomic", keys: [], mergeKey: undefined };
const untypedMap: MapNode = { kind: "map", values: anyNode, atomic: false };

/** Deduces the type of an untyped node from its value. */
export function deduce(node: TypeNode, value: unknown): TypeNode {
  if (node.kind !== "any") return node;
  if (Array.isArray(value)) return untypedList;
  if (typeof value === "object" && value !== null) return untypedMap;
  return node;
}

/** The type of the field `name` of a struct or map; unknown fields of an open struct are untyped. */
export function fieldType(node: TypeNode, name: string): TypeNode | undefined {
  if (node.kind === "map") return node.values;
  if (node.kind === "any") return anyNode;
  if (node.kind !== "struct") return undefined;
  return node.fields.get(name)?.type ?? (node.open ? anyNode : undefined);
}
