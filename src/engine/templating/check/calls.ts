/**
 * Checks calls of builtins, conversions, macros, native functions, host methods and function values.
 *
 * A native function is a built-in template function written in TypeScript. A host object, such as `resources`, is one
 * that the program using this engine passes to templates.
 */
import { commas, literal, type Code } from "../emit/code.ts";
import type { Expression } from "../syntax/tree.ts";
import { CheckFault } from "./unit.ts";
import type { InlineMacro } from "./inline-macros.ts";
import { substituteLiterals } from "./inline-macros.ts";
import { Scope, type MacroInfo, type Symbol_, type Value } from "./scope.ts";
import { ANY, basicType, isString, STRING, typeName, type FunctionType, type Type, DURATION } from "./types.ts";
import { type Call, returnsError } from "./arguments.ts";
import { Builtins } from "./builtins.ts";

export abstract class Calls extends Builtins {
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
    if (fn.kind === "name") return this.namedCall(fn.name, x, wanted, hint);
    if (fn.kind === "selector") return this.memberCall(fn, x, wanted);
    return this.valueCall(x, wanted);
  }

  /** Checks `name(…)`. The first match wins: the template's names, builtins, globals, native functions, type names. */
  private namedCall(name: string, x: Call, wanted: number, hint: Type | undefined): Value {
    const symbol = this.scope.lookup(name);
    if (symbol !== undefined) return this.symbolCall(name, symbol, x, wanted);

    const builtin = this.builtin(name, x, wanted);
    if (builtin !== undefined) return builtin;

    const global = this.host.lookup.global(name);
    if (global?.kind === "func") {
      if (wanted === 0 && this.host.lookup.ask("pure", name)) this.notUsed(name, x.at);
      const args = this.args(name, global, x, []);
      return this.hostCall(global, this.global(name), args, x, wanted);
    }
    if (global !== undefined) return this.valueCall(x, wanted);

    if (this.host.natives.has(name)) return this.nativeCall(name, x, wanted, hint);
    const type = name === "Duration" ? DURATION : basicType(name);
    return type === undefined ? this.valueCall(x, wanted) : this.convertCall(type, x);
  }

  /** Checks `a.name(…)`: an export of an imported template, a method, or a member that holds a function. */
  private memberCall(fn: Expression & { kind: "selector" }, x: Call, wanted: number): Value {
    const module = fn.x.kind === "name" ? this.scope.lookup(fn.x.name) : undefined;
    if (module?.kind === "module") {
      const symbol = module.exports!.get(fn.name);
      if (symbol === undefined) this.fail(fn.at, `undefined: ${module.name}.${fn.name}`);
      return this.symbolCall(fn.name, symbol, x, wanted);
    }
    const object = this.borrowed(fn.x);
    if (object.type.kind === "error" && fn.name === "Error" && x.args.length === 0) {
      return { code: [this.site(x.at), "$.errorText(", object.code, ")"], type: STRING };
    }
    if (object.type.kind === "host") return this.methodCall(object, object.type.name, fn, x, wanted);
    return this.valueCall(x, wanted);
  }

  /** Calls a macro, type or variable that a template declared. */
  private symbolCall(name: string, symbol: Symbol_, x: Call, wanted: number): Value {
    if (symbol.macro !== undefined) return this.macroCall(name, symbol.macro, x);
    if (symbol.kind === "type") return this.convertCall(symbol.type, x);
    return this.valueCall(x, wanted);
  }

  private convertCall(to: Type, x: Call): Value {
    if (x.args.length !== 1 || x.spread) {
      this.fail(x.at, `conversion to ${typeName(to)} takes one value, got ${x.args.length}`);
    }
    return this.conversion(to, this.expression(x.args[0]!, to), x.at);
  }

  private hostCall(type: FunctionType, target: string, args: Code[], x: Call, wanted: number): Value {
    const withError = returnsError(type);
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
    const args = this.args(name, type, x, method.passesOn);
    const withError = returnsError(type);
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
}
