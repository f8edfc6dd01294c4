/**
 * Checks expressions and emits their JavaScript.
 *
 * A host object, such as `resources`, is one that the program using this engine passes to templates. A host function is
 * a global function passed in the same way.
 */
import { literal, type Code } from "../emit/code.ts";
import { unsafeNames } from "../runtime/guards.ts";
import { nearestName } from "../../../common/spelling.ts";
import type { Expression, Named, RenderExpression, Statement } from "../syntax/tree.ts";
import { Composites } from "./composites.ts";
import { constantCode, parseFloat_, parseInteger } from "./constants.ts";
import { coerced } from "./operands.ts";
import { isRecordType } from "./records.ts";
import type { MacroInfo, Symbol_, Value } from "./scope.ts";
import { terminates } from "./terminating.ts";
import {
  ANY,
  isFloat,
  isInteger,
  isString,
  isValueType,
  STRING,
  typeKey,
  typeName,
  UINT8,
  type FunctionType,
  type ObjectType,
  type RecordType,
  type Type,
  assignable,
} from "./types.ts";

/**
 * Whether emitted code can read `x["name"]` directly: the name is neither a built-in prototype member nor like an
 * index.
 */
export function isPlainProperty(name: string): boolean {
  return !unsafeNames.has(name) && !/^\d/.test(name);
}

/** Builtin functions of the language. They can be called, but not used as values. */
export const BUILTINS: ReadonlySet<string> = new Set(
  "len cap append copy delete make new panic recover print println complex real imag".split(" "),
);

/** Builds the syntax tree of `resources.ALIAS.List()`, which a bare alias stands for. */
function listOf(alias: string, at: number): Expression & { kind: "call" } {
  const store: Expression = { kind: "selector", x: { kind: "name", name: "resources", at }, name: alias, at };
  return {
    kind: "call",
    fn: { kind: "selector", x: store, name: "List", at },
    args: [],
    spread: false,
    piped: false,
    at,
  };
}

export abstract class Expressions extends Composites {
  /** The value of `iota`: the row of the `const` group that is being declared. */
  protected iota: number | undefined;
  protected abstract call(x: Expression & { kind: "call" }, wanted: number, hint?: Type): Value;
  protected abstract functionLiteral(
    params: readonly { name: string; type: Type; at: number }[],
    type: FunctionType,
    body: readonly Statement[],
    resultNames?: readonly Named[],
  ): Code;

  /** Checks one expression. `hint` is the expected type, which lambdas and literals without a type use. */
  protected expression(x: Expression, hint?: Type): Value {
    switch (x.kind) {
      case "bad":
        return { code: "null", type: ANY };
      case "string":
        return this.constantValue(x.text, { kind: "untyped", name: "string" });
      case "int":
        return this.constantValue(parseInteger(x.text), { kind: "untyped", name: "int" });
      case "float":
        return this.constantValue(parseFloat_(x.text) ?? this.fail(x.at, "constant is too large"), {
          kind: "untyped",
          name: "float",
        });
      case "rune":
        return this.constantValue(BigInt(x.text.codePointAt(0)!), { kind: "untyped", name: "rune" });
      case "paren":
        return this.expression(x.x, hint);
      case "name":
        return this.name(x.name, x.at, true);
      case "unary":
        if (x.op === "&") return this.address(x, hint);
        if (x.op === "*") return this.dereference(this.borrowed(x.x), x.at);
        return this.unaryOperator(x.op, this.borrowed(x.x), x.at);
      case "binary":
        return this.binary(x);
      case "call":
        return this.call(x, 1, hint);
      case "selector":
        return this.selector(x);
      case "index":
        return this.index(x);
      case "slice":
        return this.sliced(x);
      case "assert":
        return this.typeAssertion(x);
      case "composite":
        return this.composite(x, hint);
      case "func":
        return this.functionExpression(x);
      case "lambda":
        return this.lambdaExpression(x, hint);
      case "type":
        this.fail(x.at, "type is not an expression");
      // eslint-disable-next-line no-fallthrough -- fail never returns
      case "render":
        return { code: this.renderedText(x), type: STRING };
      case "default":
        return this.defaulted(x);
    }
  }

  private typeAssertion(x: Expression & { kind: "assert" }): Value {
    if (x.type === undefined) this.fail(x.at, "syntax error: use of .(type) outside type switch");
    const type = this.type(x.type);
    const code: Code = [this.site(x.at), "$.assert(", this.assertedOperand(x, type), `, ${literal(typeKey(type))})`];
    return { code: isFloat(type) ? ["$.asFloat(", code, ")"] : code, type };
  }

  private functionExpression(x: Expression & { kind: "func" }): Value {
    const params = x.params.map((p) => ({
      name: p.name,
      type: p.type === undefined ? ANY : this.type(p.type),
      at: p.at,
    }));
    const type: FunctionType = {
      kind: "func",
      params: params.map((p) => p.type),
      variadic: x.params.at(-1)?.variadic ?? false,
      results: x.results.map((r) => this.type(r)),
    };
    if (type.results.length > 0 && !terminates(x.body)) {
      this.fail(x.at, "missing return", "every code path must end with return");
    }
    return { code: this.functionLiteral(params, type, x.body, x.resultNames), type };
  }

  private lambdaExpression(x: Expression & { kind: "lambda" }, hint: Type | undefined): Value {
    const wanted = hint?.kind === "func" ? hint.params[0] : undefined;
    const param = { name: x.param, type: wanted ?? ANY, at: x.at };
    const type: FunctionType = { kind: "func", params: [param.type], variadic: false, results: [ANY] };
    return { code: this.functionLiteral([param], type, [{ kind: "return", values: [x.body], at: x.at }]), type };
  }

  /**
   * Emits the `x` of `x.(T)`. Unlike in Go, `x` may already have the type, so that one template works with and without
   * resource schemas.
   */
  protected assertedOperand(x: Expression & { kind: "assert" }, to: Type): Code {
    const value = this.expression(x.x);
    if (value.type.kind !== "error" && assignable(value.type, to) === "no") {
      this.fail(x.at, `invalid type assertion: operand is not any but ${typeName(value.type)}`);
    }
    return value.nullable === undefined || isFloat(to)
      ? this.convert(value, ANY, x.at, "type assertion")
      : value.nullable;
  }

  /**
   * Emits a read of a name. `aliases` means that the value may be stored, so a later append must copy the variable's
   * slice.
   */
  protected name(name: string, at: number, aliases: boolean): Value {
    const symbol = this.scope.lookup(name);
    if (symbol !== undefined) {
      if (symbol.constant !== undefined) {
        return { code: constantCode(symbol.constant), type: symbol.type, constant: symbol.constant };
      }
      if (symbol.kind === "module") this.fail(at, `use of package ${name} without selector`);
      if (symbol.kind === "type") this.fail(at, `${name} is a type, not an expression`);
      if (symbol.macro !== undefined) {
        const { macro } = symbol;
        return this.macroValue(macro);
      }
      return this.variable(symbol, aliases);
    }
    if (name === "true" || name === "false") {
      return this.constantValue(name === "true", { kind: "untyped", name: "bool" });
    }
    if (name === "iota" && this.iota !== undefined) {
      return this.constantValue(BigInt(this.iota), { kind: "untyped", name: "int" });
    }
    if (name === "nil") return { code: "null", type: { kind: "untyped", name: "nil" } };
    const type = this.host.lookup.global(name);
    if (type === undefined && !this.host.natives.has(name) && this.host.lookup.ask("watched", name)) {
      return this.call(listOf(name, at), 1);
    }
    // A host function cannot be used as a value, because its arguments are checked only at compile time.
    if (type?.kind === "func") this.fail(at, `${name} must be called`, `write ${name}(…), or a lambda that calls it`);
    if (type !== undefined) return { code: this.global(name), type, path: this.global(name) };
    const native = this.host.natives.get(name);
    if (native !== undefined) return { code: `$.native(${literal(name)})`, type: native.type };
    if (BUILTINS.has(name)) this.fail(at, `${name} must be called`);
    return this.undefinedName(name, at);
  }

  /** Emits a read of a variable. With `aliases` the value may be stored, so a later append must copy the slice. */
  protected variable(symbol: Symbol_, aliases: boolean): Value {
    const type = this.visible(symbol.type);
    if (symbol.lazy !== undefined) return { code: [`(${symbol.js} ??= `, symbol.lazy, ")"], type };
    if (symbol.optional === true) {
      const code: Code = [`(${symbol.js} ?? `, this.zero(type), ")"];
      return { code, type, nullable: symbol.js, ...(symbol.keepsNil === true && { stored: symbol.js }) };
    }
    if (!aliases) return { code: symbol.js, type };
    return { code: () => (symbol.appended ? `(${symbol.js}$o = false, ${symbol.js})` : symbol.js), type };
  }

  private macroValue(macro: MacroInfo): Value {
    const type: FunctionType = {
      kind: "func",
      params: macro.params.map((p) => this.visible(p.type)),
      variadic: macro.params.at(-1)?.variadic ?? false,
      results: [STRING],
    };
    return { code: { node: "reference", fn: macro.node, target: macro.target }, type };
  }

  /**
   * Checks an expression whose value is read but not stored, so that a slice variable can still be appended to in
   * place.
   */
  protected borrowed(x: Expression): Value {
    if (x.kind === "paren") return this.borrowed(x.x);
    return x.kind === "name" ? this.name(x.name, x.at, false) : this.expression(x);
  }

  private binary(x: Expression & { kind: "binary" }): Value {
    switch (x.op) {
      case "&&":
      case "||":
      case "and":
      case "or":
        return this.logical(x.op, this.borrowed(x.left), this.borrowed(x.right), x.at);
      case "==":
      case "!=":
      case "<":
      case "<=":
      case ">":
      case ">=": {
        const left = this.borrowed(x.left);
        const right = this.borrowed(x.right);
        return this.comparison(x.op, coerced(left, right.type), coerced(right, left.type), x.at);
      }
      case "contains":
        return this.containment(this.borrowed(x.left), this.inspected(this.borrowed(x.right)), x.at);
      default: {
        const left = this.borrowed(x.left);
        const right = this.borrowed(x.right);
        if (x.op === "|" && right.type.kind === "func" && (x.right.kind === "name" || x.right.kind === "selector")) {
          const hint = `write ${x.right.name}() with parentheses`;
          this.fail(x.right.at, "syntax error: the right side of a pipe must be a call", hint);
        }
        return this.arithmetic(x.op, left, right, x.at);
      }
    }
  }

  private selector(x: Expression & { kind: "selector" }): Value {
    const module = x.x.kind === "name" ? this.scope.lookup(x.x.name) : undefined;
    if (module?.kind === "module") {
      const symbol = module.exports!.get(x.name);
      if (symbol === undefined) this.fail(x.at, `undefined: ${module.name}.${x.name}`);
      if (symbol.constant !== undefined) {
        return { code: constantCode(symbol.constant), type: symbol.type, constant: symbol.constant };
      }
      if (symbol.kind === "type") this.fail(x.at, `${module.name}.${x.name} is a type, not an expression`);
      return symbol.macro === undefined ? this.variable(symbol, true) : this.macroValue(symbol.macro);
    }
    const object = this.structOf(this.borrowed(x.x), x.at);
    const { type } = object;
    if (type.kind === "object") return this.objectField(object, type, x.name, x.at);
    if (isRecordType(type)) return this.recordField(object, type, x.name, x.at);
    if (type.kind === "struct") return this.member(object, x.name, this.field(type, x.name, x.at), x.at, true);
    if (object.json === true && type.kind === "map" && type.element.kind === "basic") {
      return this.optional(this.member(object, x.name, ANY, x.at, true).code, type.element, x.at);
    }
    if (type.kind === "map" && (isString(type.key) || type.key.kind === "any")) {
      return this.member(object, x.name, type.element, x.at, isString(type.key));
    }
    if (type.kind === "any") return this.member(object, x.name, ANY, x.at, true);
    if (type.kind === "host") {
      const member = this.host.lookup.ask("member", type.name, x.name);
      if (member !== undefined) {
        return {
          code: [this.site(x.at), "$.member(", object.code, `, ${literal(type.name)}, ${literal(x.name)})`],
          type: member,
          ...(object.path === undefined ? {} : { path: `${object.path}.${x.name}` }),
        };
      }
      if (this.host.lookup.ask("method", type.name, x.name) !== undefined) {
        this.fail(x.at, `method ${typeName(type)}.${x.name} must be called`, `write .${x.name}(…)`);
      }
      this.unknownMember(type.name, x.name, x.at);
    }
    this.fail(x.at, `cannot select ${x.name} of a value of type ${typeName(type)}`);
  }

  protected unknownMember(typeName_: string, name: string, at: number): never {
    const host = this.host.lookup.unrecorded.declarations.hostTypes.get(typeName_)!;
    const near = nearestName(name, [...host.members.keys(), ...host.methods.keys()]);
    this.fail(
      at,
      `${typeName_} has no member ${name}`,
      near === undefined ? host.unknownHint : `did you mean "${near}"?`,
    );
  }

  /** Emits a read of a resource field, by its JSON name or Go-style name. An absent field yields the zero value. */
  private objectField(object: Value, type: ObjectType, name: string, at: number): Value {
    const field = this.host.lookup.field(type, name);
    if (field !== undefined) {
      // Objects may not match their schema, so the field's type is checked at run time.
      const { code } = this.member(object, field.json, ANY, at, true);
      const json = name === field.json;
      // An optional number or bool behaves like a Go pointer, so it can be nil. An optional string does not, unless it
      // is selected by its JSON name.
      if (field.type.kind === "basic" && (json || (field.optional && !isString(field.type)))) {
        return this.optional(code, field.type, at);
      }
      return { code: this.checked(code, field.type, at), type: field.type, json };
    }
    if (type.open) return this.member(object, name, ANY, at, true);
    const near = nearestName(name, type.names());
    const hint = near === undefined ? `it has ${type.names().join(", ")}` : `did you mean "${near}"?`;
    this.fail(at, `${typeName(type)} has no field ${name}`, hint);
  }

  /** Emits a read of a record's field. Untyped code may have written it, so it is converted like an `any`. */
  private recordField(object: Value, { record }: RecordType, name: string, at: number): Value {
    const type = this.field(record, name, at);
    const untyped = this.member(object, name, ANY, at, true);
    if (type.kind === "any") return untyped;
    const value = { code: this.convert(untyped, type, at, "field", name), type, stored: untyped.code };
    return type.kind === "basic" ? { ...value, nullable: this.fieldValue(untyped, type, at) } : value;
  }

  /** A scalar that may be absent. It reads as the zero value, and can also be compared with nil and dereferenced. */
  private optional(code: Code, type: Type, at: number): Value {
    return {
      code: this.checked(code, type, at),
      type,
      nullable: ["(($r = ", code, ") === null ? null : ", this.checked("$r", type, at), ")"],
    };
  }

  /** Emits `object[name]` for an indexable host object such as `resources`. An unknown member yields nil. */
  protected hostEntry({ code, type }: Value, x: Expression & { kind: "index" }): Value | undefined {
    const host = type.kind === "host" ? this.host.lookup.ask("hostType", type.name) : undefined;
    if (host?.element === undefined) return undefined;
    const key = this.mapKey(this.expression(x.index), STRING, x.at);
    const known = x.index.kind === "string" ? this.host.lookup.ask("member", typeName(type), x.index.text) : undefined;
    return {
      code: [this.site(x.at), "$.member(", code, `, ${literal(typeName(type))}, `, key, ")"],
      type: known ?? host.element,
    };
  }

  /** Emits `m.name`. A nil map or missing key yields nil, or the zero value for a typed map. */
  private member(object: Value, name: string, element: Type, at: number, plainObject: boolean): Value {
    const zero = isValueType(element) ? "null" : this.zero(element);
    if (isValueType(element) && object.type.kind === "map") {
      const code: Code = [
        this.site(at),
        "$.entry(",
        object.code,
        `, ${literal(name)}, () => `,
        this.zero(element),
        ")",
      ];
      return { code, type: element };
    }
    if (plainObject && isPlainProperty(name)) {
      return { code: this.plainMember(object.code, name, zero, at), type: element };
    }
    return { code: [this.site(at), "$.get(", object.code, `, ${literal(name)}, `, zero, ")"], type: element };
  }

  /** Reads the property directly. Only a miss checks that the object is a map. */
  private plainMember(object: Code, name: string, zero: Code, at: number): Code {
    const again = typeof object === "string" && /^[\w$]+$/.test(object) ? object : "$r";
    const first: Code = again === "$r" ? ["($r = ", object, ")"] : object;
    return [
      "(",
      first,
      `?.[${literal(name)}] ?? `,
      this.site(at),
      `R_missing($, ${again}, ${literal(name)}, `,
      zero,
      "))",
    ];
  }

  private index(x: Expression & { kind: "index" }): Value {
    const object = this.structOf(this.listed(this.borrowed(x.x), x.at), x.at);
    const { type } = object;
    const entry = this.hostEntry(object, x);
    if (entry !== undefined) return entry;
    if (isRecordType(type) && x.index.kind === "string") return this.recordField(object, type, x.index.text, x.at);
    if (type.kind === "map") {
      const key = this.mapKey(this.expression(x.index), type.key, x.at);
      if (object.json === true && type.element.kind === "basic") {
        return this.optional(["R_dug($, ", object.code, ", ", key, ")"], type.element, x.at);
      }
      if (isValueType(type.element)) {
        const code: Code = [
          this.site(x.at),
          "$.entry(",
          object.code,
          ", ",
          key,
          ", () => ",
          this.zero(type.element),
          ")",
        ];
        return { code, type: type.element };
      }
      if (isString(type.key) && x.index.kind === "string") {
        return this.member(object, x.index.text, type.element, x.at, true);
      }
      return {
        code: [this.site(x.at), "$.get(", object.code, ", ", key, ", ", this.zero(type.element), ")"],
        type: type.element,
      };
    }
    if (type.kind === "object" && x.index.kind === "string") return this.objectField(object, type, x.index.text, x.at);
    const index = this.inspected(this.expression(x.index));
    if (type.kind === "object") {
      return { code: [this.site(x.at), "$.index(", object.code, ", ", index.code, ")"], type: ANY };
    }
    if (type.kind === "slice" || type.kind === "array" || isString(type)) {
      const constant = index.constant === undefined ? undefined : this.fitIndex(index, x.at);
      if (index.type.kind !== "any" && constant === undefined && !isInteger(index.type)) {
        this.fail(x.at, `invalid index: must be an integer, not ${typeName(index.type)}`);
      }
      const length = type.kind === "array" ? type.length : Infinity;
      if (constant !== undefined && constant >= length) {
        this.fail(x.at, `invalid index ${constant}: out of bounds [0:${length}]`);
      }
      const at: Code = constant === undefined ? index.code : constantCode(constant);
      if (isString(type)) return { code: [this.site(x.at), "$.byteAt(", object.code, ", ", at, ")"], type: UINT8 };
      return {
        code: [this.site(x.at), "R_at($, ", object.code, ", ", at, ")"],
        type: (type as Type & { kind: "slice" | "array" }).element,
      };
    }
    if (type.kind === "any") {
      return { code: [this.site(x.at), "$.index(", object.code, ", ", index.code, ")"], type: ANY };
    }
    this.fail(x.at, `invalid operation: type ${typeName(type)} does not support indexing`);
  }

  private sliced(x: Expression & { kind: "slice" }): Value {
    // The result shares elements with the variable, so a later append to the variable must copy the slice.
    const object = this.structOf(this.listed(this.expression(x.x), x.at), x.at);
    const bound = (part: Expression | undefined): Code => {
      if (part === undefined) return "null";
      const value = this.expression(part);
      if (value.constant !== undefined) return constantCode(this.fitIndex(value, part.at));
      if (value.type.kind !== "any" && !isInteger(value.type)) {
        this.fail(part.at, `invalid slice index: must be an integer, not ${typeName(value.type)}`);
      }
      return value.code;
    };
    const { type } = object;
    if (!isString(type) && type.kind !== "slice" && type.kind !== "array" && type.kind !== "any") {
      this.fail(x.at, `cannot slice a value of type ${typeName(type)}`);
    }
    if (x.max !== undefined && isString(type)) this.fail(x.at, "a string has no capacity to slice to");
    const max: Code = x.max === undefined ? "" : [", ", bound(x.max)];
    return {
      code: [this.site(x.at), "$.slice_(", object.code, ", ", bound(x.low), ", ", bound(x.high), max, ")"],
      type: slicedType(type),
    };
  }

  protected abstract defaulted(x: Expression & { kind: "default" }): Value;
  protected abstract renderedText(x: RenderExpression): Code;
}

/** The type of `x[low:high]`, given the type of `x`. */
function slicedType(type: Type): Type {
  if (isString(type)) return STRING;
  if (type.kind === "array") return { kind: "slice", element: type.element };
  return type;
}
