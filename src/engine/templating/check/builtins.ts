/** Checks calls of the builtins that the language takes from Go, such as `len`, `append` and `make`. */
import { commas, literal, type Code } from "../emit/code.ts";
import { byteLength } from "../runtime/text.ts";
import { namedType } from "../syntax/expressions.ts";
import type { Expression } from "../syntax/tree.ts";
import { type Value } from "./scope.ts";
import { ANY, ANY_SLICE, INT, isNil, isString, typeName, VOID, type Type, typeKey } from "./types.ts";
import type { Call } from "./arguments.ts";
import { NativeCalls } from "./native-calls.ts";

export abstract class Builtins extends NativeCalls {
  /** Checks a call of a builtin. Returns undefined if `name` is not one. */
  protected builtin(name: string, x: Call, wanted: number): Value | undefined {
    const requireArguments = (least: number, most: number): void => {
      if (x.args.length < least) {
        this.arity(name, most === Infinity ? `at least ${least}` : String(least), x.args.length, true, x.at);
      }
      if (x.args.length > most) this.arity(name, String(most), x.args.length, false, x.at);
    };
    const requireResultUsed = (): void => {
      if (wanted === 0) this.notUsed(name, x.at);
    };
    switch (name) {
      case "len":
        requireArguments(1, 1);
        requireResultUsed();
        return this.lenCall(x);
      case "cap":
        requireArguments(1, 1);
        requireResultUsed();
        return this.capCall(x);
      case "append":
        requireArguments(1, Infinity);
        requireResultUsed();
        return this.appendCall(x);
      case "delete":
        requireArguments(2, 2);
        return this.deleteCall(x);
      case "make":
        requireArguments(1, 3);
        requireResultUsed();
        return this.makeCall(x);
      case "new":
        requireArguments(1, 1);
        requireResultUsed();
        return this.newCall(x);
      case "copy":
        requireArguments(2, 2);
        return this.copyCall(x);
      case "panic":
        requireArguments(1, 1);
        return this.panicCall(x);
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

  private lenCall(x: Call): Value {
    const value = this.listed(this.borrowed(x.args[0]!), x.at);
    const { type } = value;
    if (typeof value.constant === "string") return this.constantValue(BigInt(byteLength(value.constant)), INT);
    if (type.kind === "array") return this.constantValue(BigInt(type.length), INT);
    if (!isString(type) && type.kind !== "slice" && type.kind !== "map" && type.kind !== "any") {
      this.fail(x.args[0]!.at, `invalid argument for len: ${typeName(type)} has no length`);
    }
    if (type.kind === "slice") return { code: ["($r = ", value.code, ", $r === null ? 0 : $r.length)"], type: INT };
    return { code: [this.site(x.at), "$.len(", value.code, ")"], type: INT };
  }

  private capCall(x: Call): Value {
    const value = this.listed(this.borrowed(x.args[0]!), x.at);
    const { type } = value;
    if (type.kind === "array") return this.constantValue(BigInt(type.length), INT);
    if (type.kind !== "slice" && type.kind !== "any") {
      this.fail(x.args[0]!.at, `invalid argument for cap: ${typeName(type)} has no capacity`);
    }
    return { code: [this.site(x.at), "$.cap(", value.code, ")"], type: INT };
  }

  private appendCall(x: Call): Value {
    const list = x.args[0]!.kind === "name" ? this.borrowed(x.args[0]) : this.expression(x.args[0]!);
    const { type: target } = this.appendTypes(list.type, x.args[0]!.at);
    const items = this.appended(x, target);
    return {
      code: [this.site(x.at), "$.append(", list.code, ", [", commas(items), `]${this.appendTag(list.type)})`],
      type: target,
    };
  }

  private deleteCall(x: Call): Value {
    const map = this.borrowed(x.args[0]!);
    if (map.type.kind !== "map" && map.type.kind !== "any") {
      this.fail(x.args[0]!.at, `invalid argument for delete: ${typeName(map.type)} is not a map`);
    }
    const key = this.mapKey(
      this.expression(x.args[1]!),
      map.type.kind === "map" ? map.type.key : ANY,
      x.args[1]!.at,
      "map key",
    );
    return { code: [this.site(x.at), "$.remove(", map.code, ", ", key, ")"], type: VOID };
  }

  private makeCall(x: Call): Value {
    const type = this.typeArgument(x.args[0]!, "make needs a slice or map type");
    const sizes = x.args.slice(1).map((arg) => this.convert(this.expression(arg), INT, arg.at, "make"));
    if (type.kind === "map") return this.tagged(isString(type.key) ? "{}" : "$.map([])", type);
    if (type.kind !== "slice") this.fail(x.args[0]!.at, `cannot make type ${typeName(type)}`);
    if (sizes.length === 0) this.fail(x.at, "make of a slice needs its length", `[]${typeName(type.element)}{}`);
    const code: Code = [this.site(x.at), "$.make(() => (", this.zero(type.element), "), ", commas(sizes), ")"];
    return this.tagged(code, type);
  }

  private newCall(x: Call): Value {
    const type = this.typeArgument(x.args[0]!, "new needs a type");
    return { code: ["$.cell(", this.zero(type), ")"], type: { kind: "pointer", element: type } };
  }

  private copyCall(x: Call): Value {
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

  private panicCall(x: Call): Value {
    const value = this.convert(this.expression(x.args[0]!), ANY, x.at, "panic");
    return { code: [this.site(x.at), "$.panic(", value, ")"], type: VOID };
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
