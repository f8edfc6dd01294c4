/**
 * Compiles `dig(object, keys…)` to optional chaining instead of a call: `dig(x, "a", "b")` becomes
 * `(x?.["a"]?.["b"] ?? null)`.
 *
 * In the emitted code, `$` is the template runtime. `R_dug` reads one key that `?.[…]` cannot read safely, such as a
 * computed one or `constructor`.
 */
import { Arguments, type Call } from "./arguments.ts";
import { literal, type Code } from "../emit/code.ts";
import { type Value } from "./scope.ts";
import { ANY, isString, typeName, type ObjectField, type ObjectType, type Type } from "./types.ts";
import { isPlainProperty } from "./expressions.ts";

export abstract class Dig extends Arguments {
  /** Inlines `dig` if all keys are string literals. Returns undefined if the call needs `digDynamic`. */
  protected digLiteralKeys(call: Call): Value | undefined {
    const keys = call.args.slice(1).map((arg) => (arg.kind === "string" ? arg.text : undefined));
    if (call.spread || keys.length === 0 || !keys.every((key) => key !== undefined)) return undefined;
    // The object is only read, not stored.
    const object = this.borrowed(call.args[0]!);
    if (object.type.kind === "host") {
      this.fail(call.at, `cannot use ${typeName(object.type)} as a plain value in argument to dig`);
    }
    if (object.type.kind === "object") return this.digTyped(object, object.type, keys);
    if (object.type.kind === "pointer" || !keys.every(isPlainProperty)) return undefined;
    const chain = keys.map((key) => `?.[${literal(key)}]`).join("");
    return { code: ["(", object.code, chain, " ?? null)"], type: ANY };
  }

  /** Inlines `dig` on a resource with a schema. An empty optional string or object counts as absent. */
  private digTyped(object: Value, type: ObjectType, keys: readonly string[]): Value {
    let { code } = object;
    let currentType: Type = type;
    let isOptional = false;
    for (const key of keys) {
      const field: ObjectField | undefined =
        currentType.kind === "object" ? this.host.lookup.field(currentType, key) : undefined;
      const name = field?.json ?? key;
      code = isPlainProperty(name) ? [code, `?.[${literal(name)}]`] : ["R_dug($, ", code, `, ${literal(name)})`];
      isOptional = field?.optional ?? false;
      currentType = field?.type ?? (currentType.kind === "map" ? currentType.element : ANY);
    }
    const isAbsentIfEmpty = isOptional && (isString(currentType) || currentType.kind === "object");
    return { code: isAbsentIfEmpty ? ["$.nonZero(", code, ")"] : ["(", code, " ?? null)"], type: ANY };
  }

  /** Inlines `dig`, given its emitted arguments. Only computed keys and prototype member names need a helper call. */
  protected digDynamic(call: Call, [object, ...keys]: readonly Code[]): Code {
    const properties = call.args
      .slice(1)
      .map((key) => (key.kind === "string" && isPlainProperty(key.text) ? key.text : undefined));
    // `$.plain` follows a pointer, and `site` gives a run-time error the location of this call.
    let code: Code = properties[0] === undefined ? ["$.plain(", object!, ")"] : object!;
    for (const [i, property] of properties.entries()) {
      if (property === undefined) code = [this.site(call.at), "R_dug($, ", code, ", ", keys[i]!, ")"];
      else code = [code, `?.[${literal(property)}]`];
    }
    return ["(", code, " ?? null)"];
  }
}
