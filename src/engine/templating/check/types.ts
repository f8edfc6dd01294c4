/**
 * The static types of the template language. `any` accepts every value; using an `any` as another type is checked at
 * run time.
 */
import { literal } from "../emit/code.ts";
import { StatementParser } from "../syntax/statements.ts";
import { scanCode } from "../syntax/tokens.ts";
import type { Expression, Param, TypeNode } from "../syntax/tree.ts";
import { isHostSubtype } from "../runtime/host.ts";

export type Type =
  | { readonly kind: "any" | "error" | "void" }
  | { readonly kind: "basic"; readonly name: string }
  | { readonly kind: "untyped"; readonly name: "int" | "float" | "rune" | "string" | "bool" | "nil" }
  | { readonly kind: "slice"; readonly element: Type }
  | { readonly kind: "map"; readonly key: Type; readonly element: Type; readonly record?: StructType }
  | { readonly kind: "array"; readonly length: number; readonly element: Type }
  | { readonly kind: "pointer"; readonly element: Type }
  | StructType
  | ObjectType
  | FunctionType
  | { readonly kind: "host"; readonly name: string };

/**
 * A struct that a template declares. Its fields are filled in after its name is known, so that it can point to itself.
 */
export interface StructType {
  readonly kind: "struct";
  readonly name: string;
  /** Distinguishes types that have the same name. */
  readonly id: string;
  readonly fields: Map<string, Type>;
  /** Field tags, which unmarshalJSON and unmarshalYAML read. */
  readonly tags: Map<string, string>;
}

/** A `map[string]any` whose keys are the fields of `record`. */
export type RecordType = Type & { readonly kind: "map"; readonly record: StructType };

/**
 * The type of a watched resource or a nested object, derived from its schema. Values are plain JSON, passed by
 * reference.
 */
export interface ObjectType {
  readonly kind: "object";
  /** The name in templates: `resources.gateways.T`, `resources.gateways.SpecListeners`. */
  readonly name: string;
  /** The resource's alias, followed by the JSON names of the fields that lead to this type. */
  readonly path: readonly string[];
  /** Set for a whole resource. Type assertions compare it with the object. */
  readonly resource: { readonly apiVersion: string; readonly kind: string } | undefined;
  /** The schema allows fields that it does not list. */
  readonly open: boolean;
  /** Looks up a field by its JSON name or Go-style name. */
  field(name: string): ObjectField | undefined;
  /** The JSON names of all fields, for hints in errors. */
  names(): readonly string[];
  /** Looks up a nested type: `SpecListeners` is the type of an entry of `spec.listeners`. */
  nested(name: string): ObjectType | undefined;
}

export interface ObjectField {
  /** The field's name in JSON. */
  readonly json: string;
  readonly type: Type;
  /** The schema does not list the field as required. */
  readonly optional: boolean;
}

export interface FunctionType {
  readonly kind: "func";
  readonly params: readonly Type[];
  /** Whether the last parameter takes any number of values. `params` then has the element type for it. */
  readonly variadic: boolean;
  readonly results: readonly Type[];
}

export const ANY: Type = { kind: "any" };
export const ERROR: Type = { kind: "error" };
export const VOID: Type = { kind: "void" };
export const STRING: Type = { kind: "basic", name: "string" };
export const BOOL: Type = { kind: "basic", name: "bool" };
export const INT: Type = { kind: "basic", name: "int" };
export const FLOAT: Type = { kind: "basic", name: "float64" };
export const UINT8: Type = { kind: "basic", name: "uint8" };
export const RUNE: Type = { kind: "basic", name: "int32" };
export const ANY_SLICE: Type = { kind: "slice", element: ANY };

const INTEGERS = new Map<string, string>([
  ["int", "int"],
  ["int8", "int8"],
  ["int16", "int16"],
  ["int32", "int32"],
  ["int64", "int64"],
  ["rune", "int32"],
  ["uint", "uint"],
  ["uint8", "uint8"],
  ["uint16", "uint16"],
  ["uint32", "uint32"],
  ["uint64", "uint64"],
  ["byte", "uint8"],
]);
const FLOATS: ReadonlySet<string> = new Set(["float64", "float32"]);
/**
 * The format types of Scriggo, the Go template engine whose language this one implements. Here they are all `string`.
 */
const TEXTS: ReadonlySet<string> = new Set(["string", "html", "css", "js", "json", "markdown"]);

/** Resolves a predeclared type name such as `int` or `any`. */
export function basicType(name: string): Type | undefined {
  const integer = INTEGERS.get(name);
  if (integer !== undefined) return { kind: "basic", name: integer };
  if (FLOATS.has(name)) return { kind: "basic", name };
  if (TEXTS.has(name)) return STRING;
  if (name === "bool") return BOOL;
  if (name === "any") return ANY;
  if (name === "error") return ERROR;
  return undefined;
}

export const isString = (t: Type): boolean =>
  (t.kind === "basic" && t.name === "string") || (t.kind === "untyped" && t.name === "string");
export const isBool = (t: Type): boolean => (t.kind === "basic" || t.kind === "untyped") && t.name === "bool";
export const isNil = (t: Type): boolean => t.kind === "untyped" && t.name === "nil";
export const isFloat = (t: Type): boolean =>
  (t.kind === "basic" && FLOATS.has(t.name)) || (t.kind === "untyped" && t.name === "float");
export const isInteger = (t: Type): boolean =>
  (t.kind === "basic" && INTEGERS.has(t.name)) || (t.kind === "untyped" && (t.name === "int" || t.name === "rune"));
/** Structs and arrays are values: storing one copies it. */
export const isValueType = (t: Type): boolean => t.kind === "struct" || t.kind === "array";
export const DURATION: Type = { kind: "host", name: "Duration" };
export const isDuration = (t: Type): boolean => t.kind === "host" && t.name === "Duration";
export const isNumber = (t: Type): boolean => isInteger(t) || isFloat(t);

export function typeName(t: Type): string {
  switch (t.kind) {
    case "any":
      return "any";
    case "error":
      return "error";
    case "void":
      return "no value";
    case "basic":
      return t.name;
    case "untyped":
      return t.name === "nil" ? "nil" : `untyped ${t.name}`;
    case "slice":
      return `[]${typeName(t.element)}`;
    case "map":
      return t.record?.name ?? `map[${typeName(t.key)}]${typeName(t.element)}`;
    case "array":
      return `[${t.length}]${typeName(t.element)}`;
    case "pointer":
      return `*${typeName(t.element)}`;
    case "struct":
    case "object":
    case "host":
      return t.name;
    case "func": {
      const params = t.params
        .map((p, i) => (t.variadic && i === t.params.length - 1 ? `...${typeName(p)}` : typeName(p)))
        .join(", ");
      if (t.results.length === 0) return `func(${params})`;
      if (t.results.length === 1) return `func(${params}) ${typeName(t.results[0]!)}`;
      return `func(${params}) (${t.results.map(typeName).join(", ")})`;
    }
  }
}

/**
 * The string that identifies a type at run time. Like `typeName`, but a struct includes its declaration:
 * `<T@file:offset>`.
 */
export function typeKey(t: Type): string {
  switch (t.kind) {
    case "struct":
      return `<${t.id}>`;
    case "object":
      return t.resource === undefined ? "{}" : `{${t.resource.apiVersion}/${t.resource.kind}}`;
    case "slice":
      return `[]${typeKey(t.element)}`;
    case "array":
      return `[${t.length}]${typeKey(t.element)}`;
    case "pointer":
      return `*${typeKey(t.element)}`;
    case "map":
      return `map[${typeKey(t.key)}]${typeKey(t.element)}`;
    default:
      return typeName(t);
  }
}

/** The type a variable takes from an untyped constant. */
export function defaultType(t: Type): Type {
  if (t.kind !== "untyped") return t.kind === "void" ? ANY : t;
  switch (t.name) {
    case "int":
      return INT;
    case "float":
      return FLOAT;
    case "rune":
      return RUNE;
    case "string":
      return STRING;
    case "bool":
      return BOOL;
    case "nil":
      return ANY;
  }
}

export function sameType(a: Type, b: Type): boolean {
  return a === b || typeKey(a) === typeKey(b);
}

/** Whether one struct type is unnamed and has the fields of the other, which makes them assignable in Go. */
export function hasSameFields(a: StructType, b: StructType): boolean {
  const fields = ({ fields: all }: StructType): string => [...all].map(([name, t]) => `${name} ${typeKey(t)}`).join();
  return [a, b].some(({ id }) => id.startsWith("struct {")) && fields(a) === fields(b);
}

/** The JavaScript source of a type's zero value. */
export function zeroOf(t: Type): string {
  if (isString(t)) return '""';
  if (isNumber(t)) return "0";
  if (isBool(t)) return "false";
  if (t.kind === "struct") {
    const fields = [...t.fields].map(([name, type]) => `[${literal(name)}]: ${zeroOf(type)}`);
    return `$.struct(${literal(t.id)}, {${fields.join(", ")}})`;
  }
  if (t.kind === "array") return `$.array(${t.length}, () => (${zeroOf(t.element)}))`;
  return "null";
}

/** Whether a `from` value can be used as a `to` value: directly, after a run-time check, or not at all. */
export function assignable(from: Type, to: Type): "yes" | "check" | "no" {
  if (from.kind === "any" && to.kind !== "any") return "check";
  return isDirectlyAssignable(from, to) ? "yes" : "no";
}

function isDirectlyAssignable(from: Type, to: Type): boolean {
  if (to.kind === "any") return from.kind !== "void" && from.kind !== "host";
  if (isNil(from)) return to.kind !== "basic" && !isValueType(to);
  if (from.kind === "untyped") {
    if (isString(from)) return isString(to);
    return isBool(from) ? isBool(to) : isNumber(to);
  }
  // Unlike in Go, integer sizes, element types and signatures need not agree.
  if (isInteger(from) && isInteger(to)) return true;
  if (from.kind === "slice" && to.kind === "slice") return true;
  if (from.kind === "func" && to.kind === "func") return true;
  if (from.kind === "map" && to.kind === "map") return isMapAssignable(from, to);
  if (from.kind === "host" && to.kind === "host") return isHostSubtype(from.name, to.name);
  // Resource objects are plain maps at run time, so they convert to and from string-keyed maps.
  if (from.kind === "object" && to.kind === "map") return isString(to.key);
  if (from.kind === "map" && to.kind === "object") return isString(from.key);
  return sameType(from, to);
}

/** A record must have all fields of the target record. Other maps only need compatible keys. */
function isMapAssignable(from: Type & { kind: "map" }, to: Type & { kind: "map" }): boolean {
  if (from.record !== undefined && to.record !== undefined) {
    const { fields } = from.record;
    return to.record.fields.keys().every((name) => fields.has(name));
  }
  return sameType(from.key, to.key) || from.key.kind === "any" || to.key.kind === "any";
}

/** The callbacks with which `resolveType` looks up names and reports errors. */
export interface TypeNames {
  readonly host: (name: string) => boolean;
  /** Looks up a type that the template declared. */
  readonly declared?: (name: string) => Type | undefined;
  /** Type of a watched resource, or of an object in it: `resources.gateways.T`, `resources.gateways.SpecListeners`. */
  readonly resource?: (alias: string, nested: string) => Type | undefined;
  readonly unknown: (name: string, at: number) => void;
  readonly invalidKey?: (key: Type, at: number) => void;
  /** Evaluates the constant length of an array type. */
  readonly length?: (x: Expression) => number;
}

/** Resolves a type's syntax tree. An unknown name is reported to `unknown` and treated as `any`. */
export function resolveType(node: TypeNode, names: TypeNames): Type {
  switch (node.kind) {
    case "named": {
      const declared = names.declared?.(node.name);
      if (declared !== undefined) return declared;
      const basic = basicType(node.name);
      if (basic !== undefined) return basic;
      if (names.host(node.name)) return { kind: "host", name: node.name };
      const [base, alias, nested = "T", further] = node.name.split(".");
      if (base === "resources" && alias !== undefined && further === undefined) {
        const type = names.resource === undefined ? ANY : names.resource(alias, nested);
        if (type !== undefined) return type;
      }
      names.unknown(node.name, node.at);
      return ANY;
    }
    case "slice":
      return { kind: "slice", element: resolveType(node.element, names) };
    case "array":
      if (node.length === undefined) {
        names.unknown("[...]", node.at);
        return ANY;
      }
      return { kind: "array", length: names.length?.(node.length) ?? 0, element: resolveType(node.element, names) };
    case "map": {
      const key = resolveType(node.key, names);
      if (key.kind !== "any" && key.kind !== "basic" && key.kind !== "pointer" && !isValueType(key)) {
        names.invalidKey?.(key, node.key.at);
      }
      return { kind: "map", key, element: resolveType(node.element, names) };
    }
    case "pointer": {
      const element = resolveType(node.element, names);
      // `any`, objects implemented in TypeScript and resource objects are already references, so `*T` is T.
      return element.kind === "any" || element.kind === "host" || element.kind === "object"
        ? element
        : { kind: "pointer", element };
    }
    case "struct": {
      const fields = new Map(node.fields.map((field) => [field.name, resolveType(field.type, names)]));
      const text = [...fields].map(([name, type]) => `${name} ${typeName(type)}`).join("; ");
      const id = [...fields].map(([name, type]) => `${name} ${typeKey(type)}`).join("; ");
      return {
        kind: "struct",
        name: `struct { ${text} }`,
        id: `struct { ${id} }`,
        fields,
        tags: new Map(node.fields.map((field) => [field.name, field.tag])),
      };
    }
    case "func":
      return functionType(node.params, node.results, (t) => resolveType(t, names));
  }
}

export function functionType(
  params: readonly Param[],
  results: readonly TypeNode[],
  resolve: (node: TypeNode) => Type,
): FunctionType {
  return {
    kind: "func",
    params: params.map((p) => (p.type === undefined ? ANY : resolve(p.type))),
    variadic: params.at(-1)?.variadic ?? false,
    results: results.map(resolve),
  };
}

/**
 * Parses a type or signature that the program using this engine declares, such as `func(key any, make func() any) (any,
 * bool)`.
 */
export function parseType(
  text: string,
  host: (name: string) => boolean = () => false,
  resource?: (alias: string, nested: string) => Type | undefined,
): Type {
  const { tokens } = scanCode(`${text} %}`, 0, "%}", 0);
  const parser = new StatementParser(tokens, text.length);
  const node = parser.type();
  parser.finish();
  return resolveType(node, {
    host,
    ...(resource === undefined ? {} : { resource }),
    unknown: (name) => {
      throw new TypeError(`unknown type ${name} in declaration "${text}"`);
    },
  });
}
