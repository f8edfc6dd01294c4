/** Checks variable declarations and assignments, and emits their code. */
import { commas, literal, type Code } from "../emit/code.ts";
import type { Expression, Statement } from "../syntax/tree.ts";
import { Targets } from "./targets.ts";
import { isRecordType } from "./records.ts";
import type { Symbol_, Value } from "./scope.ts";
import { ANY, BOOL, isValueType, typeKey, type Type } from "./types.ts";
import { EXPORTS_PREFIX } from "./unit.ts";

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

export abstract class Assignments extends Targets {
  /** Emits a variable's declaration. Its end is printed lazily, because a later statement can set `appended`. */
  protected bind(symbol: Symbol_, code: Code): Code {
    if (symbol.name === "_") return [code, ";\n"];
    const keyword = symbol.js.startsWith(EXPORTS_PREFIX) ? "" : "let ";
    return [`${keyword}${symbol.js} = `, code, () => (symbol.appended ? `, ${symbol.js}$o = false;\n` : ";\n")];
  }

  /**
   * Declares a variable with an initial value. If the value is a resource field that may be absent, the variable can
   * still be compared with nil.
   */
  protected bindValue(name: string, value: Value, at: number): Code {
    const nil = { optional: value.nullable !== undefined, keepsNil: value.stored !== undefined };
    return this.bind(this.addName(name, value.type, at, nil), value.nullable ?? value.code);
  }

  protected declaration(n: Statement & { kind: "var" }): Code {
    const type = n.type === undefined ? undefined : this.type(n.type);
    if (n.values.length === 1 && n.names.length > 1) {
      const { code, results } = this.multiple(n.values[0]!, n.names.length);
      const from = this.fresh("t");
      const symbols = n.names.map((name, i) => this.addName(name.name, type ?? results[i]!, name.at));
      const bindings = symbols.map((symbol, i) =>
        symbol.name === "_" ? "" : this.bind(symbol, this.part(from, i, results[i]!, type, n.at)),
      );
      return [`const ${from} = `, code, ";\n", bindings];
    }
    if (n.values.length === 0) {
      if (type === undefined) this.fail(n.at, "syntax error: missing type or value in declaration");
      return n.names.map((name) => this.bind(this.addName(name.name, type, name.at), this.zero(type)));
    }
    this.requireSameCount(n.at, n.names.length, n.values.length);
    this.iota = n.iota;
    const values = n.values.map((x) => this.expression(x, type));
    this.iota = undefined;
    if (n.constant) return this.constants(n, values, type);
    const settled = values.map((value, i): Value =>
      type === undefined
        ? this.settled(value, n.values[i]!.at)
        : { code: this.convert(value, type, n.values[i]!.at, "assignment"), type },
    );

    return this.bindAll(n.names, settled, ({ name, at }, value) => this.bindValue(name, value, at));
  }

  private requireSameCount(at: number, variables: number, values: number): void {
    if (variables === values) return;
    this.fail(at, `assignment mismatch: ${counted(variables, "variable")} but ${counted(values, "value")}`);
  }

  /** Evaluates all values before any of the names is bound, so that `a, b := b, a` reads the earlier variables. */
  private bindAll<N>(names: readonly N[], values: readonly Value[], bind: (name: N, value: Value) => Code): Code {
    if (names.length === 1) return bind(names[0]!, values[0]!);
    const temporaries = values.map(() => this.fresh("t"));
    const stores = values.map((value, i): Code => [`const ${temporaries[i]!} = `, value.nullable ?? value.code, ";\n"]);
    return [stores, names.map((name, i) => bind(name, this.temporary(temporaries[i]!, values[i]!)))];
  }

  /** Reads a value back from the JavaScript variable `js`, keeping whether it can be nil. */
  private temporary(js: string, { type, nullable, stored }: Value): Value {
    const nil = { optional: nullable !== undefined, keepsNil: stored !== undefined };
    return this.variable({ name: js, kind: "var", js, type, appended: false, ...nil }, false);
  }

  protected constants(n: Statement & { kind: "var" }, values: readonly Value[], type: Type | undefined): Code {
    n.names.forEach((name, i) => {
      const value = values[i]!;
      if (value.constant === undefined) this.fail(n.values[i]!.at, "const initializer is not a constant", "use var");
      if (type !== undefined) this.convert(value, type, n.values[i]!.at, "constant declaration");
      const { constant } = type === undefined ? value : this.typedConstant(value.constant, type, name.at);
      this.addName(name.name, type ?? value.type, name.at, { kind: "const", constant: constant! });
    });
    return "";
  }

  /** Emits result `i` of the array variable `from`, converted to the declared type `to`, if there is one. */
  protected part(from: string, i: number, type: Type, to: Type | undefined, at: number): Code {
    const value: Value = { code: `${from}[${i}]`, type };
    return to === undefined ? value.code : this.convert(value, to, at, "assignment");
  }

  /** Checks an expression that yields `count` values: a comma-ok form or a call. The emitted code yields an array. */
  protected multiple(x: Expression, count: number): { code: Code; results: readonly Type[] } {
    let inner = x;
    while (inner.kind === "paren") inner = inner.x;
    if (count === 2 && inner.kind === "index") {
      const object = this.borrowed(inner.x);
      const entry = this.hostEntry(object, inner);
      if (entry !== undefined) return { code: ["[$r = ", entry.code, ", $r !== null]"], results: [entry.type, BOOL] };
      if (isRecordType(object.type) && inner.index.kind === "string") {
        this.field(object.type.record, inner.index.text, inner.at);
      }
      if (object.type.kind === "map" || object.type.kind === "any") {
        const [keyType, element] = object.type.kind === "map" ? [object.type.key, object.type.element] : [ANY, ANY];
        const key = this.mapKey(this.expression(inner.index), keyType, inner.at);
        return {
          code: [this.site(inner.at), "$.lookup(", object.code, ", ", key, ", ", this.zero(element), ")"],
          results: [element, BOOL],
        };
      }
    }
    if (count === 2 && inner.kind === "selector") {
      const object = this.borrowed(inner.x);
      if (isRecordType(object.type)) this.field(object.type.record, inner.name, inner.at);
      if (object.type.kind === "map" || object.type.kind === "any") {
        const element = object.type.kind === "map" ? object.type.element : ANY;
        return {
          code: [this.site(inner.at), "$.lookup(", object.code, `, ${literal(inner.name)}, `, this.zero(element), ")"],
          results: [element, BOOL],
        };
      }
    }
    if (count === 2 && inner.kind === "assert" && inner.type !== undefined) {
      const type = this.type(inner.type);
      return {
        code: ["$.assertOk(", this.assertedOperand(inner, type), `, ${literal(typeKey(type))}, `, this.zero(type), ")"],
        results: [type, BOOL],
      };
    }
    if (inner.kind === "call") {
      const value = this.call(inner, count);
      if (value.results !== undefined) return { code: value.code, results: value.results };
    }
    this.fail(x.at, `assignment mismatch: ${count} variables but 1 value`);
  }

  /** Checks `a, b := …`. A name that this scope already has is assigned instead of declared. */
  protected definition(n: Statement & { kind: "assign" }): Code {
    const names = n.left.map((left) => {
      if (left.kind !== "name") this.fail(left.at, "non-name on left side of :=", "assign with =");
      return left;
    });
    if (!names.some((name) => name.name !== "_" && !this.scope.names.has(name.name))) {
      this.fail(n.at, "no new variables on left side of :=", "assign with =");
    }
    const bindPart = (name: Expression & { kind: "name" }, value: Value): Code => {
      const existing = this.scope.names.get(name.name);
      if (existing !== undefined) return this.store(name, value, name.at);
      return name.name === "_" ? "" : this.bindValue(name.name, value, name.at);
    };
    if (n.right.length === 1 && names.length > 1) {
      const { code, results } = this.multiple(n.right[0]!, names.length);
      const from = this.fresh("t");
      const bindings = names.map((name, i) => bindPart(name, { code: `${from}[${i}]`, type: results[i]! }));
      return [`const ${from} = `, code, ";\n", bindings];
    }
    this.requireSameCount(n.at, names.length, n.right.length);
    const values = n.right.map((x) => this.settled(this.expression(x), x.at));
    return this.bindAll(names, values, bindPart);
  }

  protected assignment(n: Statement & { kind: "assign" }): Code {
    if (n.left.length === 1 && n.right.length === 1) {
      const left = n.left[0]!;
      const right = n.right[0]!;
      if (left.kind === "name" && left.name === "_" && right.kind === "render") this.warnOfDiscardedText(right);
      const push = this.selfAppend(left, right);
      if (push !== undefined) return push;
      return this.store(left, this.expression(right, this.targetType(left)), n.at);
    }
    return this.evaluatedOnce(n.left, (left) => this.assignSeveral(n, left));
  }

  private assignSeveral(n: Statement & { kind: "assign" }, left: readonly Expression[]): Code {
    if (n.right.length === 1) {
      const { code, results } = this.multiple(n.right[0]!, left.length);
      const from = this.fresh("t");
      const stores = left.map((target, i) => this.store(target, { code: `${from}[${i}]`, type: results[i]! }, n.at));
      return ["{\n", `const ${from} = `, code, ";\n", stores, "}\n"];
    }
    if (n.right.length !== left.length) {
      this.fail(n.at, `assignment mismatch: ${left.length} variables but ${n.right.length} values`);
    }
    const values = n.right.map((x, i) => {
      const value = this.expression(x, this.targetType(left[i]!));
      return isValueType(value.type) ? this.settled(value, x.at) : value;
    });
    const temporaries = values.map(() => this.fresh("t"));
    return [
      "{\n",
      values.map((value, i): Code => [
        `const ${temporaries[i]!} = `,
        (value.stored && value.nullable) ?? value.code,
        ";\n",
      ]),
      left.map((destination, i) => {
        const { type, constant, stored } = values[i]!;
        const value: Value =
          stored === undefined
            ? { code: temporaries[i]!, type, ...(constant === undefined ? {} : { constant }) }
            : this.temporary(temporaries[i]!, values[i]!);
        return this.store(destination, value, n.at);
      }),
      "}\n",
    ];
  }

  /** The type of the assignment target, as a hint for literals that have no type of their own. */
  protected targetType(left: Expression): Type | undefined {
    return left.kind === "name" ? this.scope.lookup(left.name)?.type : undefined;
  }

  /**
   * Compiles `x = append(x, …)` to a push while x is the slice's only reference, so that appending in a loop stays
   * linear. The emitted variable `x$o` says whether x owns its slice in that way.
   */
  protected selfAppend(left: Expression, right: Expression): Code | undefined {
    if (left.kind !== "name" || right.kind !== "call" || right.spread) return undefined;
    const isBuiltInAppend = right.fn.kind === "name" && right.fn.name === "append" && !this.scope.lookup("append");
    const first = right.args[0];
    if (!isBuiltInAppend || first?.kind !== "name" || first.name !== left.name) return undefined;
    const symbol = this.scope.lookup(left.name);
    if (symbol?.kind !== "var" || symbol.imported === true) return undefined;
    if (symbol.type.kind !== "slice" && symbol.type.kind !== "any") return undefined;
    const { type } = this.appendTypes(this.visible(symbol.type), first.at);
    const parts = this.appended(right, type);
    const items = commas(parts);
    this.warnIfInherited(symbol, left.at);
    symbol.appended = true;
    const { js } = symbol;
    return [
      `if (${js}$o) `,
      this.site(right.at),
      parts.length === 1 ? [`R_push($, ${js}, `, items] : [`$.push(${js}, [`, items, "]"],
      `); else { ${js} = `,
      this.site(right.at),
      `$.append(${js}, [`,
      items,
      `]${this.appendTag(symbol.type)}); ${js}$o = $.owned(${js}); }\n`,
    ];
  }
}
