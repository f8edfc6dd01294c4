/**
 * Checks calls of builtins, conversions, macros, native functions, host methods and function values.
 *
 * A native function is a built-in template function written in TypeScript. A host object, such as `resources`, is one
 * that the program using this engine passes to templates.
 */
import { commas, literal, type Code } from "../emit/code.ts";
import { byteLength } from "../runtime/text.ts";
import { namedType } from "../syntax/expressions.ts";
import type { Expression } from "../syntax/tree.ts";
import { CheckFault } from "./unit.ts";
import type { InlineMacro } from "./inline-macros.ts";
import { substituteLiterals } from "./inline-macros.ts";
import { Scope, type MacroInfo, type Value } from "./scope.ts";
import {
  ANY,
  ANY_SLICE,
  basicType,
  INT,
  isNil,
  isString,
  STRING,
  typeName,
  VOID,
  type FunctionType,
  type Type,
  DURATION,
  typeKey,
} from "./types.ts";
import type { Call } from "./arguments.ts";
import { NativeCalls } from "./native-calls.ts";

export abstract class Calls extends NativeCalls {
  /** Emits the string that `{{ x }}` writes. */
  protected abstract shownText(x: Expression): Code;

  /** `wanted` is the number of values that the context expects: 0 for a statement. */
  protected call(x: Call, wanted: number, hint?: Type): Value {
    let { fn } = x;
    while (fn.kind === "paren" && fn.x.kind !== "func") fn = fn.x;
    if (fn.kind === "type" && fn.type.kind === "pointer" && fn.type.element.kind === "named") {
      // The parser cannot tell the call `(*p)(…)` from the conversion `(*T)(…)`.
      const { name, at } = fn.type.element;
      if (this.scope.lookup(name)?.kind === "var") {
        return this.valueCall({ ...x, fn: { kind: "unary", op: "*", x: { kind: "name", name, at }, at } }, wanted);
      }
    }
    if (fn.kind === "type") return this.convertCall(this.type(fn.type), x);
    if (fn.kind === "name") {
      const symbol = this.scope.lookup(fn.name);
      if (symbol?.macro !== undefined) return this.macroCall(fn.name, symbol.macro, x);
      if (symbol?.kind === "type") return this.convertCall(symbol.type, x);
      if (symbol === undefined) {
        const builtin = this.builtin(fn.name, x, wanted);
        if (builtin !== undefined) return builtin;
        const global = this.host.lookup.global(fn.name);
        if (global?.kind === "func") {
          if (wanted === 0 && this.host.lookup.ask("pure", fn.name)) this.notUsed(fn.name, x.at);
          const args = this.args(fn.name, global, x, true);
          return this.hostCall(global, this.global(fn.name), args, x, wanted);
        }
        if (global === undefined && this.host.natives.has(fn.name)) return this.nativeCall(fn.name, x, wanted, hint);
        if (global === undefined && fn.name === "Duration") return this.convertCall(DURATION, x);
        const basic = global === undefined ? basicType(fn.name) : undefined;
        if (basic !== undefined) return this.convertCall(basic, x);
      }
    }
    if (fn.kind === "selector") {
      const module = fn.x.kind === "name" ? this.scope.lookup(fn.x.name) : undefined;
      if (module?.kind === "module") {
        const symbol = module.exports!.get(fn.name);
        if (symbol === undefined) this.fail(fn.at, `undefined: ${module.name}.${fn.name}`);
        if (symbol.macro !== undefined) return this.macroCall(fn.name, symbol.macro, x);
        if (symbol.kind === "type") return this.convertCall(symbol.type, x);
        return this.valueCall(x, wanted);
      }
      const object = this.borrowed(fn.x);
      if (object.type.kind === "error" && fn.name === "Error" && x.args.length === 0) {
        return { code: [this.site(x.at), "$.errorText(", object.code, ")"], type: STRING };
      }
      if (object.type.kind === "host") return this.methodCall(object, object.type.name, fn, x, wanted);
    }
    return this.valueCall(x, wanted);
  }

  private convertCall(to: Type, x: Call): Value {
    if (x.args.length !== 1 || x.spread) {
      this.fail(x.at, `conversion to ${typeName(to)} takes one value, got ${x.args.length}`);
    }
    return this.conversion(to, this.expression(x.args[0]!, to), x.at);
  }

  private hostCall(type: FunctionType, target: string, args: Code[], x: Call, wanted: number): Value {
    const withError = type.results.length === 2 && type.results[1]!.kind === "error";
    const plain: Code = [this.site(x.at), `$.value(${target}(`, commas(args), "))"];
    const pair: Code = withError
      ? [this.site(x.at), `$.attempt(${target}, [`, commas(args), "], ", this.zero(type.results[0]!), ")"]
      : plain;
    const name = x.fn.kind === "name" ? x.fn.name : "call";
    return this.outcome(
      type.results,
      wanted,
      () => (type.results.length > 1 && !withError ? [plain, "[0]"] : plain),
      () => pair,
      x.at,
      name,
    );
  }

  private methodCall(
    object: Value,
    hostName: string,
    fn: Expression & { kind: "selector" },
    x: Call,
    wanted: number,
  ): Value {
    const method = this.host.lookup.ask("method", hostName, fn.name);
    if (method === undefined) this.unknownMember(hostName, fn.name, fn.at);
    const { type } = method;
    const name = `${hostName}.${fn.name}`;
    const args = this.args(name, type, x, true);
    const withError = type.results.length === 2 && type.results[1]!.kind === "error";
    const named: Code = [object.code, `, ${literal(hostName)}, ${literal(fn.name)}`];
    const target: Code = [named, ", [", commas(args), "]"];
    const plain = this.methodOf(object, fn.name, named, args, x.at);
    const invocation: Code = method.suspends ? { node: "delegate", code: plain } : plain;
    // Watched objects are read with `resources.ALIAS.Method()`. When output is being traced to its origin, record that
    // alias for the returned objects.
    const alias = this.host.piece === undefined ? undefined : /\.(\w+)$/.exec(object.path ?? "")?.[1];
    const traced: Code = alias === undefined ? invocation : [`$.noted(${literal(alias)}, `, invocation, ")"];
    const code: Code = ["(", traced, " ?? null)"];
    const pair: Code = withError
      ? [this.site(x.at), "$.attemptMethod(", target, ", ", this.zero(type.results[0]!), ")"]
      : code;
    return this.outcome(
      type.results,
      wanted,
      () => (type.results.length > 1 && !withError ? [code, "[0]"] : code),
      () => pair,
      x.at,
      name,
    );
  }

  /** Emits a call of a host method. If the receiver is constant during a run, the method is looked up only once. */
  private methodOf(object: Value, name: string, named: Code, args: readonly Code[], at: number): Code {
    const site = this.site(at);
    if (object.path === undefined) return [site, "$.method(", named, ", [", commas(args), "])"];
    const bound = this.boundMethod(`${object.path}.${name}`);
    return ["(", bound, ` ?? (${bound} = `, site, "$.bound(", named, ")))", site, "(", commas(args), ")"];
  }

  private macroCall(name: string, macro: MacroInfo, x: Call): Value {
    const variadic = macro.params.at(-1)?.variadic ?? false;
    const type: FunctionType = {
      kind: "func",
      params: macro.params.map((p) => this.visible(p.type)),
      variadic,
      results: [STRING],
    };
    const args = this.args(name, type, x);
    const inlined =
      x.args.length !== macro.params.length || x.spread || macro.inline === undefined
        ? undefined
        : this.inlineCall(macro, macro.inline, x);
    if (inlined !== undefined) return { code: inlined, type: STRING };
    return {
      code: { node: "call", fn: macro.node, target: [this.site(x.at), macro.target], args: commas(args) },
      type: STRING,
    };
  }

  /** Inlines a small macro. Every argument must be a variable or a string literal, so that none is evaluated twice. */
  private inlineCall(macro: MacroInfo, { source, parts }: InlineMacro, x: Call): Code | undefined {
    const texts = new Map<string, string>();
    const scope = new Scope(undefined);
    for (const [i, { name, type }] of macro.params.entries()) {
      const arg = x.args[i]!;
      if (arg.kind === "string" && isString(type)) {
        texts.set(name, arg.text);
        continue;
      }
      const symbol = arg.kind === "name" ? this.scope.lookup(arg.name) : undefined;
      if (symbol?.kind !== "var" || (symbol.type.kind !== "any" && !isString(symbol.type))) return undefined;
      if (type.kind !== "any" && !(isString(type) && isString(symbol.type))) return undefined;
      scope.names.set(name, { ...symbol, name, type });
    }
    const outer = [this.scope, this.source, this.from] as const;
    this.from = { ...this.location(x.at), called: true };
    this.source = source;
    this.scope = scope;
    try {
      const codes = parts.map((part) =>
        typeof part === "string" ? literal(part) : this.shownText(substituteLiterals(part, texts)),
      );
      return ['R_charged($, "" + ', codes.flatMap((code, i) => (i === 0 ? [code] : [" + ", code])), ")"];
    } catch (fault) {
      // Fall back to a normal call, which reports the bad argument at run time.
      if (fault instanceof CheckFault) return undefined;
      throw fault;
    } finally {
      [this.scope, this.source, this.from] = outer;
    }
  }

  private valueCall(x: Call, wanted: number): Value {
    const fn = this.borrowed(x.fn);
    if (fn.type.kind === "func") {
      const args = this.args(x.fn.kind === "name" ? x.fn.name : "function", fn.type, x);
      const code: Code = [this.site(x.at), { node: "callValue", fn: fn.code, args: commas(args) }];
      const { results } = fn.type;
      return this.outcome(
        results,
        wanted,
        () => (results.length > 1 ? ["(", code, ")[0]"] : code),
        () => code,
        x.at,
        "function",
      );
    }
    if (fn.type.kind !== "any") this.fail(x.at, `cannot call a value of type ${typeName(fn.type)}`);
    if (x.spread) this.fail(x.at, "cannot use ... in a call of an any value");
    const args = x.args.map((arg) => this.convert(this.expression(arg), ANY, arg.at, "argument"));
    const code: Code = [this.site(x.at), { node: "callValue", fn: fn.code, args: commas(args) }];
    if (wanted > 1) {
      return {
        code: ["$.several(", code, `, ${wanted})`],
        type: ANY,
        results: Array.from({ length: wanted }, () => ANY),
      };
    }
    return { code, type: ANY };
  }

  // --- builtins ----------------------------------------------------------------------------------------------------

  private builtin(name: string, x: Call, wanted: number): Value | undefined {
    const count = (least: number, most: number): void => {
      if (x.args.length < least) {
        this.arity(name, most === Infinity ? `at least ${least}` : String(least), x.args.length, true, x.at);
      }
      if (x.args.length > most) this.arity(name, String(most), x.args.length, false, x.at);
    };
    const used = (): void => {
      if (wanted === 0) this.notUsed(name, x.at);
    };
    switch (name) {
      case "len":
      case "cap": {
        count(1, 1);
        used();
        const value = this.listed(this.borrowed(x.args[0]!), x.at);
        const { type } = value;
        if (name === "cap") {
          if (type.kind === "array") return this.constantValue(BigInt(type.length), INT);
          if (type.kind !== "slice" && type.kind !== "any") {
            this.fail(x.args[0]!.at, `invalid argument for cap: ${typeName(type)} has no capacity`);
          }
          return { code: [this.site(x.at), "$.cap(", value.code, ")"], type: INT };
        }
        if (typeof value.constant === "string") return this.constantValue(BigInt(byteLength(value.constant)), INT);
        if (type.kind === "array") return this.constantValue(BigInt(type.length), INT);
        if (!isString(type) && type.kind !== "slice" && type.kind !== "map" && type.kind !== "any") {
          this.fail(x.args[0]!.at, `invalid argument for ${name}: ${typeName(type)} has no length`);
        }
        if (type.kind === "slice") return { code: ["($r = ", value.code, ", $r === null ? 0 : $r.length)"], type: INT };
        return { code: [this.site(x.at), "$.len(", value.code, ")"], type: INT };
      }
      case "append": {
        count(1, Infinity);
        used();
        const list = x.args[0]!.kind === "name" ? this.borrowed(x.args[0]) : this.expression(x.args[0]!);
        const { type: target } = this.appendTypes(list.type, x.args[0]!.at);
        const items = this.appended(x, target);
        return {
          code: [this.site(x.at), "$.append(", list.code, ", [", commas(items), `]${this.appendTag(list.type)})`],
          type: target,
        };
      }
      case "delete": {
        count(2, 2);
        const map = this.borrowed(x.args[0]!);
        if (map.type.kind !== "map" && map.type.kind !== "any") {
          this.fail(x.args[0]!.at, `invalid argument for delete: ${typeName(map.type)} is not a map`);
        }
        const key = this.convert(
          this.expression(x.args[1]!),
          map.type.kind === "map" ? map.type.key : ANY,
          x.args[1]!.at,
          "map key",
        );
        return { code: [this.site(x.at), "$.remove(", map.code, ", ", key, ")"], type: VOID };
      }
      case "make": {
        count(1, 3);
        used();
        const type = this.typeArgument(x.args[0]!, "make needs a slice or map type");
        const sizes = x.args.slice(1).map((arg) => this.convert(this.expression(arg), INT, arg.at, "make"));
        if (type.kind === "map") return this.tagged(isString(type.key) ? "{}" : "$.map([])", type);
        if (type.kind !== "slice") this.fail(x.args[0]!.at, `cannot make type ${typeName(type)}`);
        if (sizes.length === 0) this.fail(x.at, "make of a slice needs its length", `[]${typeName(type.element)}{}`);
        const code: Code = [this.site(x.at), "$.make(() => (", this.zero(type.element), "), ", commas(sizes), ")"];
        return this.tagged(code, type);
      }
      case "new": {
        count(1, 1);
        used();
        const type = this.typeArgument(x.args[0]!, "new needs a type");
        return { code: ["$.cell(", this.zero(type), ")"], type: { kind: "pointer", element: type } };
      }
      case "copy": {
        count(2, 2);
        const target = this.borrowed(x.args[0]!);
        const from = this.borrowed(x.args[1]!);
        if (target.type.kind !== "slice" && target.type.kind !== "any") {
          this.fail(x.args[0]!.at, `invalid argument for copy: ${typeName(target.type)} is not a slice`);
        }
        if (from.type.kind !== "slice" && from.type.kind !== "any" && !isString(from.type)) {
          this.fail(x.args[1]!.at, `invalid argument for copy: ${typeName(from.type)} is not a slice`);
        }
        return { code: [this.site(x.at), "$.copyItems(", target.code, ", ", from.code, ")"], type: INT };
      }
      case "panic": {
        count(1, 1);
        const value = this.convert(this.expression(x.args[0]!), ANY, x.at, "panic");
        return { code: [this.site(x.at), "$.panic(", value, ")"], type: VOID };
      }
      case "recover":
        this.fail(x.at, "recover is not supported", "handle the error: v, err := f()");
      // eslint-disable-next-line no-fallthrough -- fail never returns
      case "print":
      case "println":
        this.fail(x.at, `${name} is not supported`, "show the values, or use debug()");
      // eslint-disable-next-line no-fallthrough -- fail never returns
      case "complex":
      case "real":
      case "imag":
        this.fail(x.at, "complex numbers are not supported");
      // eslint-disable-next-line no-fallthrough -- fail never returns
      default:
        return undefined;
    }
  }

  /** Resolves a type that is passed as an argument: `make([]int, 3)`, `new(T)`. */
  private typeArgument(x: Expression, problem: string): Type {
    const node = x.kind === "type" ? x.type : namedType(x);
    if (node === undefined) this.fail(x.at, problem);
    return this.type(node);
  }

  /**
   * The extra argument of the runtime's `append` that records the result's type, for type assertions. "" if it is
   * unknown.
   */
  protected appendTag(list: Type): string {
    return list.kind === "slice" ? `, ${literal(typeKey(list))}` : "";
  }

  /** The result type of append: the slice's own type, or []any for nil and `any`. */
  protected appendTypes(list: Type, at: number): { type: Type & { kind: "slice" } } {
    if (list.kind === "slice") return { type: list };
    if (list.kind !== "any" && !isNil(list)) {
      this.fail(at, `first argument to append must be a slice, not ${typeName(list)}`);
    }
    return { type: ANY_SLICE as Type & { kind: "slice" } };
  }

  protected appended(x: Call, target: Type & { kind: "slice" }): Code[] {
    return x.args.slice(1).map((arg, i) => {
      if (x.spread && i === x.args.length - 2) {
        return ["...$.list(", this.convert(this.borrowed(arg), target, arg.at, "argument to append"), ")"];
      }
      return this.convert(this.expression(arg, target.element), target.element, arg.at, "argument to append");
    });
  }
}
