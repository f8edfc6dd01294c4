/** Checks list, map and struct literals, and the pointer operators `&` and `*`. */
import { commas, literal, type Code } from "../emit/code.ts";
import { nearestName } from "../../../common/spelling.ts";
import type { Expression } from "../syntax/tree.ts";
import { Fraction } from "./constants.ts";
import { Comparisons } from "./comparisons.ts";
import { isRecordType } from "./records.ts";
import type { Symbol_, Value } from "./scope.ts";
import {
  ANY,
  INT,
  isFloat,
  isInteger,
  isNil,
  isString,
  isValueType,
  typeName,
  type RecordType,
  type StructType,
  type Type,
} from "./types.ts";

/**
 * Emits a property name of an object literal. A computed name is slower, so only `__proto__` and non-literal keys get
 * one.
 */
function property(key: Code): Code {
  const name = typeof key === "string" && /^"(?:[^"\\]|\\.)*"$/.test(key) && key !== '"__proto__"';
  return name ? [key, ": "] : ["[", key, "]: "];
}

/** An `any` and a host object are references already, so a pointer to one has the same type. */
function pointerTo(code: Code, element: Type): Value {
  const isReference = element.kind === "any" || element.kind === "host";
  return { code, type: isReference ? element : { kind: "pointer", element } };
}

export abstract class Composites extends Comparisons {
  protected abstract expression(x: Expression, hint?: Type): Value;
  protected abstract borrowed(x: Expression): Value;
  protected abstract variable(symbol: Symbol_, aliases: boolean): Value;
  protected abstract store(left: Expression, value: Value, at: number): Code;

  protected arrayLength(x: Expression): number {
    const value = this.expression(x);
    if (value.constant === undefined) this.fail(x.at, "the length of an array must be a constant");
    const length = this.fitIndex(value, x.at);
    if (length > 100_000n) this.fail(x.at, `array of ${length} elements is too large`);
    return Number(length);
  }

  // --- pointers ----------------------------------------------------------------------------------------------------

  /** Emits `*p`. Resource objects, maps and slices are already references, so `*x` is x for them. */
  protected dereference(p: Value, at: number): Value {
    if (p.nullable !== undefined) return { code: [this.site(at), "$.present(", p.nullable, ")"], type: p.type };
    if (p.type.kind === "pointer") return { code: [this.site(at), "$.deref(", p.code, ")"], type: p.type.element };
    if (p.type.kind === "any") return { code: ["$.target(", p.code, ")"], type: ANY };
    if (p.type.kind === "map" || p.type.kind === "slice" || p.type.kind === "object") return p;
    this.fail(at, `invalid operation: cannot indirect a value of type ${typeName(p.type)}`);
  }

  /** Emits `&x`, `&T{…}`, `&list[i]` or `&s.field`. */
  protected address(x: Expression & { kind: "unary" }, hint: Type | undefined): Value {
    let inner = x.x;
    while (inner.kind === "paren") inner = inner.x;
    if (inner.kind === "composite") {
      const wanted = hint?.kind === "pointer" ? hint.element : hint;
      const value = this.expression(inner, wanted);
      // Maps and slices are references already.
      if (!isValueType(value.type)) return value;
      return pointerTo(["$.cell(", value.code, ")"], value.type);
    }
    if (inner.kind === "name") return this.addressOfSymbol(inner, this.scope.lookup(inner.name), x.at);
    if (inner.kind === "selector" && inner.x.kind === "name") {
      const exported = this.scope.lookup(inner.x.name)?.exports;
      if (exported !== undefined) return this.addressOfSymbol(inner, exported.get(inner.name), x.at);
    }
    const part = inner.kind === "index" || inner.kind === "selector" ? this.addressOfPart(inner, x.at) : undefined;
    return part ?? this.fail(x.at, "invalid operation: cannot take address of this expression");
  }

  /** Emits `&name` or `&module.name`. */
  private addressOfSymbol(
    x: Expression & { kind: "name" | "selector" },
    symbol: Symbol_ | undefined,
    at: number,
  ): Value {
    if (symbol?.kind === "macro" || symbol?.lazy !== undefined) {
      const value = this.expression(x);
      return pointerTo(["$.cell(", value.code, ")"], value.type);
    }
    if (symbol?.kind !== "var") this.fail(at, `invalid operation: cannot take address of ${x.name}`);
    if (symbol.type.kind === "map" || symbol.type.kind === "any") return this.variable(symbol, true);
    return this.variablePointer(x, symbol);
  }

  /** Emits `&list[i]` or `&s.field`. Returns undefined for a part without an address, such as a map's entry. */
  private addressOfPart(x: Expression & { kind: "index" | "selector" }, at: number): Value | undefined {
    const object = this.borrowed(x.x);
    const base = this.structOf(object, x.at);
    const { type } = base;
    const key: Code = x.kind === "selector" ? literal(x.name) : this.expression(x.index).code;
    if (x.kind === "selector" && type.kind === "struct") {
      return pointerTo(["$.place(", base.code, ", ", key, ")"], this.field(type, x.name, x.at));
    }
    if (x.kind === "index" && (type.kind === "slice" || type.kind === "array")) {
      return pointerTo([this.site(at), "$.place(", base.code, ", ", key, ")"], type.element);
    }
    if (type.kind === "any") return this.expression(x);
    return undefined;
  }

  protected variablePointer(x: Expression, symbol: Symbol_): Value {
    const set = this.store(x, { code: "$v", type: symbol.type }, x.at);
    return {
      code: ["$.pointer(() => ", this.variable(symbol, false).code, ", ($v) => { ", set, " })"],
      type: { kind: "pointer", element: symbol.type },
    };
  }

  /** Dereferences a pointer to a struct or array, so that selectors and indexes work through it. */
  protected structOf(object: Value, at: number): Value {
    return object.type.kind === "pointer" && isValueType(object.type.element) ? this.dereference(object, at) : object;
  }

  protected field(type: StructType, name: string, at: number): Type {
    const field = type.fields.get(name);
    if (field !== undefined) return this.visible(field);
    const near = nearestName(name, type.fields.keys());
    this.fail(at, `${type.name} has no field ${name}`, near === undefined ? undefined : `did you mean "${near}"?`);
  }

  /** Converts a value for a record's field of this type. Nil stays nil, so that untyped readers see it as absent. */
  protected fieldValue(value: Value, type: Type, at: number): Code {
    const convert = (given: Value): Code => this.convert(given, type, at, "field");
    if (isNil(value.type)) return "null";
    const mayBeNil = value.type.kind === "any" ? value.code : value.nullable;
    if (mayBeNil === undefined || type.kind !== "basic") return convert(value);
    return ["(($r = ", mayBeNil, ") === null ? null : ", convert({ code: "$r", type: value.type }), ")"];
  }

  /** Checks that a constant index is a non-negative integer, and returns it. */
  protected fitIndex(index: Value, at: number): bigint {
    if (!isInteger(index.type) && !isFloat(index.type)) {
      this.fail(at, `invalid index: must be an integer, not ${typeName(index.type)}`);
    }
    const value = this.fitConstant(index.constant!, INT, at) as bigint;
    if (value < 0n) this.fail(at, `invalid index ${value}: must not be negative`);
    return value;
  }

  // --- literals ----------------------------------------------------------------------------------------------------

  protected composite(x: Expression & { kind: "composite" }, hint: Type | undefined): Value {
    let type = hint;
    if (x.type?.kind === "array" && x.type.length === undefined) {
      // The length of [...]T is that of the literal.
      const element = this.type(x.type.element);
      type = { kind: "array", length: this.items(x, element, Infinity).length, element };
    } else if (x.type !== undefined) {
      type = this.type(x.type);
    }
    // In a list of pointers, `{…}` is short for `&T{…}`.
    if (x.type === undefined && type?.kind === "pointer" && isValueType(type.element)) {
      const value = this.composite(x, type.element);
      return { code: ["$.cell(", value.code, ")"], type };
    }
    if (type?.kind === "slice") return this.tagged(["[", commas(this.items(x, type.element, Infinity)), "]"], type);
    if (type?.kind === "array") {
      const { length, element } = type;
      const items = this.items(x, element, length);
      return { code: [`$.array(${length}, () => (`, this.zero(element), "), [", commas(items), "])"], type };
    }
    if (type?.kind === "struct") return this.structLiteral(x, type);
    if (type !== undefined && isRecordType(type)) return this.recordLiteral(x, type);
    if (type?.kind === "map") return this.mapLiteral(x, type);
    this.fail(
      x.at,
      type === undefined ? "missing type in composite literal" : `invalid composite literal type ${typeName(type)}`,
    );
  }

  private mapLiteral(x: Expression & { kind: "composite" }, type: Type & { kind: "map" }): Value {
    const { key: keyType, element: elementType } = type;
    const seen = new Set<unknown>();
    const pairs = x.elements.map((element) => {
      if (element.key === undefined) this.fail(element.value.at, "missing key in map literal");
      const key = this.expression(element.key, keyType);
      if (key.constant !== undefined) {
        const id = key.constant instanceof Fraction ? key.constant.toNumber() : key.constant;
        if (seen.has(id)) this.fail(element.key.at, `duplicate key ${JSON.stringify(String(id))} in map literal`);
        seen.add(id);
      }
      return [
        this.mapKey(key, keyType, element.key.at, "map key"),
        this.convert(this.expression(element.value, elementType), elementType, element.value.at, "map literal"),
      ] as const;
    });
    if (isString(keyType) && pairs.length === 0 && elementType.kind !== "any") {
      return this.tagged("R_dictionary()", type);
    }
    // A computed key makes even "__proto__" an own property.
    if (isString(keyType)) {
      return this.tagged(["{", commas(pairs.map(([key, value]): Code => [property(key), value])), "}"], type);
    }
    const entries = commas(pairs.map(([key, value]): Code => ["[", key, ", ", value, "]"]));
    return this.tagged([this.site(x.at), "$.map([", entries, "])"], type);
  }

  /**
   * Emits the elements of a slice or array literal in order. Keys are indexes, and gaps are filled with zero values.
   */
  private items(x: Expression & { kind: "composite" }, element: Type, length: number): Code[] {
    const items: Code[] = [];
    const seen = new Set<number>();
    let next = 0;
    for (const { key, value } of x.elements) {
      if (key !== undefined) {
        const index = this.expression(key);
        if (index.constant === undefined) this.fail(key.at, "index of a list literal must be a constant");
        const position = this.fitIndex(index, key.at);
        if (position > 100_000n) this.fail(key.at, "index of a list literal is too large");
        next = Number(position);
      }
      if (seen.has(next)) this.fail(value.at, `duplicate index ${next} in list literal`);
      if (next >= length) this.fail(value.at, `invalid index ${next}: out of bounds [0:${length}]`);
      seen.add(next);
      items[next++] = this.convert(this.expression(value, element), element, value.at, "slice literal");
    }
    return Array.from(items, (item) => item ?? this.zero(element));
  }

  /** The map has only the given fields. A key may be quoted, as a keyword must be. */
  private recordLiteral(x: Expression & { kind: "composite" }, type: RecordType): Value {
    const members = new Map<string, Code>();
    for (const { key, value } of x.elements) {
      if (key?.kind !== "name" && key?.kind !== "string") {
        this.fail(value.at, `missing field name in ${typeName(type)} literal`);
      }
      const name = key.kind === "name" ? key.name : key.text;
      const field = this.field(type.record, name, key.at);
      if (members.has(name)) this.fail(key.at, `duplicate field ${name} in ${typeName(type)} literal`);
      members.set(name, [property(literal(name)), this.fieldValue(this.expression(value, field), field, value.at)]);
    }
    return this.tagged(["{", commas([...members.values()]), "}"], type);
  }

  private structLiteral(x: Expression & { kind: "composite" }, type: StructType): Value {
    const names = [...type.fields.keys()];
    const given = new Map<string, Code>();
    const named = x.elements.some((element) => element.key !== undefined);
    if (!named && x.elements.length > 0 && x.elements.length !== names.length) {
      this.fail(x.at, `too ${x.elements.length < names.length ? "few" : "many"} values in ${type.name} literal`);
    }
    x.elements.forEach(({ key, value }, i) => {
      if (named && key?.kind !== "name") this.fail(value.at, `mixture of fields and values in ${type.name} literal`);
      const at = key?.at ?? value.at;
      const name = key?.kind === "name" ? key.name : names[i]!;
      const field = this.field(type, name, at);
      if (given.has(name)) this.fail(at, `duplicate field ${name} in ${type.name} literal`);
      given.set(name, this.convert(this.expression(value, field), field, value.at, `${type.name} literal`));
    });
    const members = names.map((name): Code => [
      property(literal(name)),
      given.get(name) ?? this.zero(type.fields.get(name)!),
    ]);
    return { code: [`$.struct(${literal(type.id)}, {`, commas(members), "})"], type, isFresh: true };
  }
}
