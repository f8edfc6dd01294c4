/** Checks the left side of an assignment, and emits the code that stores a value there. */
import { literal, type Code } from "../emit/code.ts";
import type { Expression } from "../syntax/tree.ts";
import { Calls } from "./calls.ts";
import { isRecordType } from "./records.ts";
import type { Symbol_, Value } from "./scope.ts";
import { ANY, isString, isValueType, typeName, isNil, sameType } from "./types.ts";

export abstract class Targets extends Calls {
  /**
   * A snippet rendered with `inherit_context` gets copies of the caller's variables that it assigns. These are the
   * copies.
   */
  protected readonly inheritedCopies = new Set<Symbol_>();

  protected warnIfInherited(symbol: Symbol_, at: number): void {
    if (this.inheritedCopies.has(symbol)) {
      this.host.warn(
        this.location(at),
        `assignment to ${symbol.name} does not reach the caller`,
        "inherit_context passes copies; store the value in a map that the caller declared",
      );
    }
  }

  /** Assigns a value to a variable, map entry, slice element or member. */
  protected store(left: Expression, value: Value, at: number): Code {
    switch (left.kind) {
      case "paren":
        return this.store(left.x, value, at);
      case "name":
        return this.storeInVariable(left, value, at);
      case "unary":
        return this.storeThroughPointer(left, value, at);
      case "index":
        return this.storeInElement(left, value, at);
      case "selector":
        return this.storeInMember(left, value, at);
      default:
        this.fail(left.at, "cannot assign to this expression");
    }
  }

  private storeInVariable(left: Expression & { kind: "name" }, value: Value, at: number): Code {
    if (left.name === "_") return [this.settled(value, at).code, ";\n"];
    const symbol = this.scope.lookup(left.name);
    if (symbol === undefined) {
      if (this.host.lookup.global(left.name) !== undefined || this.host.natives.has(left.name)) {
        this.fail(left.at, `cannot assign to ${left.name}`, "declare a variable with var");
      }
      return this.undefinedName(left.name, left.at);
    }
    if (symbol.kind !== "var") {
      this.fail(
        left.at,
        `cannot assign to ${left.name}`,
        `${left.name} is a ${symbol.kind === "const" ? "constant" : symbol.kind}`,
      );
    }
    this.warnIfInherited(symbol, left.at);
    const keepsNil = symbol.optional === true && (isNil(value.type) || sameType(value.type, symbol.type));
    const code = keepsNil
      ? (value.nullable ?? value.code)
      : this.convert(value, this.visible(symbol.type), at, "assignment");
    // The new value may be shared, so a later `x = append(x, …)` must copy it first.
    return [`${symbol.js} = `, code, ";", () => (symbol.appended ? ` ${symbol.js}$o = false;\n` : "\n")];
  }

  private storeThroughPointer(left: Expression & { kind: "unary" }, value: Value, at: number): Code {
    if (left.op !== "*") this.fail(left.at, "cannot assign to this expression");
    const pointer = this.borrowed(left.x);
    if (pointer.type.kind !== "pointer" && pointer.type.kind !== "any") {
      this.fail(left.at, `invalid operation: cannot indirect a value of type ${typeName(pointer.type)}`);
    }
    const element = pointer.type.kind === "pointer" ? pointer.type.element : ANY;
    return [this.site(at), "$.setTarget(", pointer.code, ", ", this.convert(value, element, at, "assignment"), ");\n"];
  }

  private storeInElement(left: Expression & { kind: "index" }, value: Value, at: number): Code {
    const object = this.structOf(this.borrowed(left.x), left.at);
    const { type } = object;
    if (isRecordType(type) && left.index.kind === "string") {
      return this.store({ kind: "selector", x: left.x, name: left.index.text, at: left.at }, value, at);
    }
    if (isString(type)) this.fail(left.at, "cannot assign to a byte of a string");
    if (type.kind !== "map" && type.kind !== "slice" && type.kind !== "array" && type.kind !== "any") {
      this.fail(left.at, `cannot assign to an element of ${typeName(type)}`);
    }
    const key =
      type.kind === "map"
        ? this.mapKey(this.expression(left.index), type.key, left.at)
        : this.inspected(this.expression(left.index)).code;
    const element = type.kind === "map" || type.kind === "slice" || type.kind === "array" ? type.element : ANY;
    return [
      this.site(at),
      "$.set(",
      object.code,
      ", ",
      key,
      ", ",
      this.convert(value, element, at, "assignment"),
      ");\n",
    ];
  }

  private storeInMember(left: Expression & { kind: "selector" }, value: Value, at: number): Code {
    const module = left.x.kind === "name" ? this.scope.lookup(left.x.name) : undefined;
    if (module?.kind === "module") {
      const symbol = module.exports!.get(left.name);
      if (symbol?.kind !== "var") this.fail(left.at, `cannot assign to ${module.name}.${left.name}`);
      return [`${symbol.js} = `, this.convert(value, symbol.type, at, "assignment"), ";\n"];
    }
    const object = this.structOf(this.borrowed(left.x), left.at);
    const { type } = object;
    if (type.kind === "struct") {
      const field = this.field(type, left.name, left.at);
      if (left.x.kind === "index" && isValueType(type) && this.isMapEntry(left.x)) {
        this.fail(left.at, "cannot assign to a field of a map entry", "change a copy and store it again");
      }
      const code = this.convert(value, field, at, "assignment");
      return [this.site(at), "$.setField(", object.code, `, ${literal(left.name)}, `, code, ");\n"];
    }
    if (type.kind !== "any" && !(type.kind === "map" && (isString(type.key) || type.key.kind === "any"))) {
      this.fail(left.at, `cannot assign to a member of ${typeName(type)}`);
    }
    return [
      this.site(at),
      "$.set(",
      object.code,
      `, ${literal(left.name)}, `,
      isRecordType(type)
        ? this.fieldValue(value, this.field(type.record, left.name, left.at), at)
        : this.convert(value, type.kind === "map" ? type.element : ANY, at, "assignment"),
      ");\n",
    ];
  }

  /**
   * Evaluates the operands of assignment targets once, before anything is assigned. `l[f()] += 1` calls f once, and in
   * `i, l[i] = 1, 2` the index is the old i.
   */
  protected evaluatedOnce(
    destinations: readonly Expression[],
    emitAssignment: (destinations: readonly Expression[]) => Code,
  ): Code {
    // With several targets, an earlier assignment can change a variable, so only literals keep their value.
    const isStable = (x: Expression): boolean =>
      x.kind === "string" || x.kind === "int" || x.kind === "rune" || (destinations.length === 1 && isRepeatable(x));
    const needsTemporary = (x: Expression): boolean =>
      (x.kind === "index" && !(isStable(x.index) && isRepeatable(x.x))) ||
      (x.kind === "selector" && !isRepeatable(x.x));
    const targets = destinations.map((x) => {
      let inner = x;
      while (inner.kind === "paren") inner = inner.x;
      return inner;
    });
    if (!targets.some(needsTemporary)) return emitAssignment(destinations);
    return this.inScope(() => {
      const before: Code[] = [];
      const evaluateNow = (x: Expression): Expression => {
        if (isStable(x) || (x.kind === "name" && isRepeatable(x) && this.scope.lookup(x.name) === undefined)) return x;
        const value = this.borrowed(x);
        if (value.constant !== undefined) return x;
        const name = this.fresh("$held");
        before.push([`const ${this.declareTemporary(name, value).js} = `, value.code, ";\n"]);
        return { kind: "name", name, at: x.at };
      };
      const rewritten = targets.map((x): Expression => {
        if (x.kind === "index" && needsTemporary(x)) {
          return {
            ...x,
            x: isRepeatable(x.x) ? x.x : evaluateNow(x.x),
            index: isStable(x.index) ? x.index : evaluateNow(x.index),
          };
        }
        return x.kind === "selector" && needsTemporary(x) ? { ...x, x: evaluateNow(x.x) } : x;
      });
      return ["{\n", before, emitAssignment(rewritten), "}\n"];
    });
  }

  /** Declares a temporary variable under a name that templates cannot spell. A struct is not copied into it. */
  private declareTemporary(name: string, value: Value): Symbol_ {
    const symbol: Symbol_ = {
      name,
      kind: "var",
      js: this.fresh("h"),
      type: value.type,
      appended: false,
      imported: true,
    };
    this.scope.names.set(name, symbol);
    return symbol;
  }

  private isMapEntry(x: Expression & { kind: "index" }): boolean {
    return this.borrowed(x.x).type.kind === "map";
  }
}

/** Whether the expression has no side effects, so that it can safely be evaluated twice. */
function isRepeatable(x: Expression): boolean {
  switch (x.kind) {
    case "name":
    case "string":
    case "int":
    case "rune":
      return true;
    case "paren":
      return isRepeatable(x.x);
    case "selector":
      return isRepeatable(x.x);
    case "index":
      return isRepeatable(x.x) && isRepeatable(x.index);
    case "unary":
      return x.op === "*" && isRepeatable(x.x);
    default:
      return false;
  }
}
