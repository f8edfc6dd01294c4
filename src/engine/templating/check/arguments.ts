/** Checks the arguments and result counts of calls. */
import { commas, type Code } from "../emit/code.ts";
import type { Expression } from "../syntax/tree.ts";
import { Rendering } from "./rendering.ts";
import { CheckFault } from "./unit.ts";
import { type Value } from "./scope.ts";
import { FLOAT, isFloat, VOID, type FunctionType, type Type } from "./types.ts";

export type Call = Expression & { kind: "call" };

/** The positions of the arguments that keep their placeholders. Undefined for a template's own function: all do. */
type PassedOn = readonly number[] | undefined;

/** Whether the function's results are `(value, error)`. */
export const returnsError = ({ results }: FunctionType): boolean =>
  results.length === 2 && results[1]!.kind === "error";

export abstract class Arguments extends Rendering {
  protected notUsed(name: string, at: number): never {
    this.fail(at, `${name}(…) evaluated but not used`, "show it with {{ }} or assign it");
  }

  protected arity(name: string, expected: string, got: number, few: boolean, at: number): never {
    this.fail(at, `${few ? "not enough" : "too many"} arguments in call to ${name}: have ${got}, want ${expected}`);
  }

  /**
   * Emits the arguments, converted to the parameter types. `passesOn` is given when the callee is written in
   * TypeScript, and so expects plain JavaScript values.
   */
  protected args(name: string, type: FunctionType, x: Call, passesOn?: PassedOn): Code[] {
    return this.eachArgument(name, type, x, passesOn, (arg, to, position) => {
      const value = this.received(this.expression(arg, to), position, passesOn);
      return this.argument(name, value, to, arg.at, passesOn !== undefined);
    });
  }

  /** An argument as the callee gets it. */
  protected received(value: Value, position: number, passesOn: PassedOn): Value {
    return passesOn === undefined || passesOn.includes(position) ? value : this.inspected(value);
  }

  /**
   * Checks the number of arguments and expands `list...` and `g(f())`. `lower` emits the code of each ordinary
   * argument.
   */
  protected eachArgument(
    name: string,
    type: FunctionType,
    x: Call,
    passesOn: PassedOn,
    lower: (arg: Expression, to: Type, position: number) => Code,
  ): Code[] {
    const { params, variadic } = type;
    const fixed = variadic ? params.length - 1 : params.length;
    const forwarded = this.forwardedResults(name, params.slice(0, fixed), x, passesOn);
    if (forwarded !== undefined) return [forwarded];
    if (x.args.length < fixed) {
      this.arity(name, variadic ? `at least ${fixed}` : String(fixed), x.args.length, true, x.at);
    }
    if (!variadic && x.args.length > fixed) this.arity(name, String(fixed), x.args.length, false, x.at);
    if (x.spread && (!variadic || x.args.length !== params.length)) {
      this.fail(x.at, `cannot use ... in call to ${name}`);
    }
    return x.args.map((arg, i): Code => {
      const to = i < fixed ? params[i]! : params.at(-1)!;
      if (!x.spread || i < fixed) return lower(arg, to, i);
      const list = this.received(this.borrowed(arg), i, passesOn);
      return ["...(", this.convert(list, { kind: "slice", element: to }, arg.at, `argument to ${name}`), " ?? [])"];
    });
  }

  /** Handles `g(f())`, where f returns one result for each parameter of g. Returns undefined for any other call. */
  private forwardedResults(name: string, params: readonly Type[], x: Call, passesOn: PassedOn): Code | undefined {
    const [inner] = x.args;
    if (params.length < 2 || x.args.length !== 1 || x.piped || x.spread || inner?.kind !== "call") return undefined;
    try {
      const { code, results } = this.call(inner, params.length);
      const parts = results?.map((type, i) =>
        this.convert(this.received({ code: `$t[${i}]`, type }, i, passesOn), params[i]!, x.at, `argument to ${name}`),
      );
      return parts && ["...(($t) => [", commas(parts), "])(", code, ")"];
    } catch (fault) {
      // The caller reports the missing arguments.
      if (fault instanceof CheckFault) return undefined;
      throw fault;
    }
  }

  /**
   * Converts one argument to its parameter's type. With `plain` (the callee is written in TypeScript), an `any`
   * parameter gets a plain JavaScript value: a number for a float, the target for a pointer, and null for a nil list or
   * map.
   */
  protected argument(name: string, value: Value, to: Type, at: number, plain: boolean): Code {
    if (plain && to.kind === "any") {
      const { kind } = value.type;
      if (isFloat(value.type)) {
        return value.constant === undefined ? value.code : this.convert(value, FLOAT, at, `argument to ${name}`);
      }
      if (kind === "any" || kind === "pointer") return ["R_plain($, ", value.code, ")"];
      if (kind === "slice" || kind === "map") return value.code;
    }
    return this.convert(value, to, at, `argument to ${name}`);
  }

  /**
   * The value of a call whose context expects `wanted` values. `single` emits the call for one value, `pair` for
   * several.
   */
  protected outcome(
    results: readonly Type[],
    wanted: number,
    single: () => Code,
    pair: () => Code,
    at: number,
    name: string,
  ): Value {
    if (wanted > 1) {
      if (results.length !== wanted) {
        this.fail(
          at,
          `assignment mismatch: ${wanted} variables but ${name} returns ${results.length} value${results.length === 1 ? "" : "s"}`,
        );
      }
      return { code: pair(), type: results[0]!, results };
    }
    return { code: single(), type: results[0] ?? VOID };
  }
}
