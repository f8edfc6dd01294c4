/** Converts values between types: implicitly, as in an assignment, and explicitly with `T(x)`. */
import { literal, type Code } from "../emit/code.ts";
import { constantCode, constantText, Fraction, isNumericConstant, type Constant } from "./constants.ts";
import { asDuration, asNanoseconds, coerced, describeValue } from "./operands.ts";
import { isRecordType } from "./records.ts";
import type { Value } from "./scope.ts";
import {
  ANY,
  assignable,
  defaultType,
  isBool,
  isFloat,
  isInteger,
  isNil,
  isNumber,
  isString,
  isValueType,
  typeKey,
  typeName,
  zeroOf,
  type Type,
  INT,
  isDuration,
} from "./types.ts";
import { UnitContext } from "./unit.ts";

const MAX_INT = 2n ** 63n - 1n;
const INTEGER_RANGES: ReadonlyMap<string, readonly [bigint, bigint]> = new Map([
  ["int", [-MAX_INT - 1n, MAX_INT]],
  ["int64", [-MAX_INT - 1n, MAX_INT]],
  ["int32", [-(2n ** 31n), 2n ** 31n - 1n]],
  ["int16", [-32768n, 32767n]],
  ["int8", [-128n, 127n]],
  ["uint", [0n, 2n ** 64n - 1n]],
  ["uint64", [0n, 2n ** 64n - 1n]],
  ["uint32", [0n, 2n ** 32n - 1n]],
  ["uint16", [0n, 65535n]],
  ["uint8", [0n, 255n]],
]);

export abstract class Conversions extends UnitContext {
  protected constantValue(value: Constant, type: Type): Value {
    return { code: constantCode(value), type, constant: value };
  }

  /**
   * Where a list is expected, `resources.ALIAS` stands for `resources.ALIAS.List()`. Other values are returned
   * unchanged.
   */
  protected listed(value: Value, at: number): Value {
    if (value.type.kind !== "host") return value;
    const type = this.host.lookup.ask("method", value.type.name, "List")?.type.results[0];
    if (type === undefined) return value;
    return { code: [this.site(at), "$.method(", value.code, `, ${literal(value.type.name)}, "List", [])`], type };
  }

  /** Emits a value that the template looks at, with its placeholders resolved. Only root templates have any. */
  protected inspected(value: Value, method: "inspect" | "inspectEmptiness" = "inspect"): Value {
    if (this.kind !== "root" || value.constant !== undefined || !mayHoldText(value.type)) return value;
    const wrap = (code: Code): Code => [`$.${method}(`, code, ")"];
    const { code, nullable, stored } = value;
    return {
      ...value,
      code: wrap(code),
      ...(nullable && { nullable: wrap(nullable) }),
      ...(stored && { stored: wrap(stored) }),
    };
  }

  /** Emits the key of a map lookup or entry. */
  protected mapKey(key: Value, to: Type, at: number, what = "map index"): Code {
    return this.convert(this.inspected(key), to, at, what);
  }

  /** Records the type of a newly created list or map. */
  protected tagged(code: Code, type: Type): Value {
    return { code: ["$.typed(", code, `, ${literal(typeKey(type))})`], type };
  }

  /**
   * Converts a value to the type `to`. `what` names the context in the error "cannot use … as type … in WHAT", and
   * `field` the record's field in an error at run time.
   */
  protected convert(given: Value, to: Type, at: number, what: string, field?: string): Code {
    const value = to.kind === "any" || to.kind === "slice" ? this.listed(given, at) : given;
    const { type, nullable, constant } = value;
    if (type.kind === "void") this.fail(at, "expression has no value");
    if (to.kind === "any") return this.convertToAny(value, at, what);
    if (isDuration(to) && isNumber(type)) return ["$.duration(", this.convert(value, INT, at, what), ")"];
    // An optional field can be used as a pointer, which is nil if the field is absent.
    if (to.kind === "pointer" && nullable !== undefined && assignable(type, to.element) === "yes") {
      return ["(($r = ", nullable, ") === null ? null : $.cell($r))"];
    }
    const assignability = assignable(type, to);
    if (assignability === "no") {
      this.fail(
        at,
        `cannot use ${describeValue(value)} (type ${typeName(type)}) as type ${typeName(to)} in ${what}`,
        this.conversionHint(type, to),
      );
    }
    if (isInteger(to) && constant !== undefined) return constantCode(this.fitConstant(constant, to, at));
    if (isFloat(to) && isNumericConstant(constant)) return constantCode(this.fitFloat(constant, to, at));
    if (assignability === "check") return this.checked(coerced(value, to).code, to, at, field);
    return copyIfShared(value);
  }

  private convertToAny(value: Value, at: number, what: string): Code {
    const { type, constant } = value;
    if (value.stored !== undefined) return value.stored;
    if (isRecordType(type)) return value.code;
    // As in Go, a nil list or map keeps its type inside an `any`.
    if (type.kind === "slice" || type.kind === "map") {
      return ["(", value.code, ` ?? $.typedNil(${literal(typeKey(type))}))`];
    }
    if (type.kind === "host" && this.host.lookup.isBound(type)) {
      this.fail(at, `cannot use ${typeName(type)} as a plain value in ${what}`, "call one of its methods instead");
    }
    if (isFloat(type)) return this.boxFloat(value, at);
    // Rejects a constant that overflows its default type.
    if (typeof constant === "bigint") this.fitConstant(constant, defaultType(type), at);
    return copyIfShared(value);
  }

  /** In an `any`, a whole float64 would look like an int. Only a constant with a fraction needs no box. */
  private boxFloat({ code, type, constant }: Value, at: number): Code {
    if (!isNumericConstant(constant)) return ["$.float(", code, ")"];
    const rounded = this.fitFloat(constant, defaultType(type), at);
    return rounded.whole === undefined ? constantCode(rounded) : ["$.float(", constantCode(rounded), ")"];
  }

  protected conversionHint(from: Type, to: Type): string | undefined {
    if (isString(to)) return "convert with tostring()";
    if (isInteger(to)) return isFloat(from) ? "convert with int()" : "convert with toint()";
    if (isFloat(to)) return "convert with tofloat()";
    return undefined;
  }

  /** Emits a run-time check that an `any` holds the type `to`. Nil becomes the zero value. */
  protected checked(code: Code, to: Type, at: number, field?: string): Code {
    const site = this.site(at);
    const end = field === undefined ? ")" : `, ${literal(field)})`;
    if (isString(to)) return [site, "$.asString(", code, end];
    if (isInteger(to)) return [site, "$.asInt(", code, end];
    if (isFloat(to)) return [site, "$.asFloat(", code, end];
    if (isBool(to)) return [site, "$.asBool(", code, end];
    if (to.kind === "slice") return [site, "$.asSlice(", code, end];
    if (to.kind === "map" || to.kind === "object") return [site, "$.asMap(", code, end];
    if (to.kind === "func") return [site, "$.asFunc(", code, ")"];
    if (isValueType(to)) return [site, "$.copy($.assert(", code, `, ${literal(typeKey(to))}))`];
    if (to.kind === "pointer") return [site, "$.asPointer(", code, `, ${literal(typeKey(to))})`];
    return code;
  }

  /** Checks that a constant is whole and within the range of an integer type. */
  protected fitConstant(value: Constant, to: Type, at: number): Constant {
    if (value instanceof Fraction) {
      const { whole } = value;
      if (whole === undefined) this.fail(at, `constant ${constantText(value)} truncated to integer`);
      return this.fitConstant(whole, to, at);
    }
    const range = to.kind === "basic" ? INTEGER_RANGES.get(to.name) : undefined;
    if (typeof value === "bigint" && range !== undefined && (value < range[0] || value > range[1])) {
      this.fail(at, `constant ${value} overflows ${typeName(to)}`);
    }
    return value;
  }

  /** Rounds a constant to the precision of a float type. */
  private fitFloat(value: bigint | Fraction, to: Type, at: number): Fraction {
    const number = Fraction.of(value).toNumber();
    const single = to.kind === "basic" && to.name === "float32" ? Math.fround(number) : number;
    const rounded = Fraction.fromNumber(single);
    if (rounded === undefined) this.fail(at, `constant overflows ${typeName(to)}`);
    return rounded;
  }

  /** Gives a constant a type, checking the type's range and rounding to its precision. */
  protected typedConstant(value: Constant, type: Type, at: number): Value {
    if (type.kind !== "basic" || typeof value === "string" || typeof value === "boolean") {
      return this.constantValue(value, type);
    }
    return this.constantValue(isFloat(type) ? this.fitFloat(value, type, at) : this.fitConstant(value, type, at), type);
  }

  /** Emits the conversion `T(x)`. */
  protected conversion(to: Type, x: Value, at: number): Value {
    if (isDuration(x.type) && isNumber(to)) return this.conversion(to, asNanoseconds(x), at);
    if (isDuration(to)) return asDuration(this.conversion(INT, x, at));
    if (x.type.kind === "host") this.fail(at, `cannot convert ${typeName(x.type)} to type ${typeName(to)}`);
    if (isInteger(to)) return this.conversionToInteger(to, x, at);
    if (isFloat(to)) return this.conversionToFloat(to, x, at);
    if (isString(to)) return this.conversionToString(to, x, at);
    // `[]byte(text)` and `[]rune(text)`
    if (to.kind === "slice" && (isString(x.type) || x.type.kind === "any") && isInteger(to.element)) {
      const name = typeName(to.element);
      if (name === "uint8" || name === "int32") {
        return { code: [this.site(at), name === "uint8" ? "$.textBytes(" : "$.textRunes(", x.code, ")"], type: to };
      }
    }
    return { code: this.convert(x, to, at, "conversion"), type: to };
  }

  private conversionToInteger(to: Type, x: Value, at: number): Value {
    const { constant } = x;
    if (isNumber(x.type) && constant !== undefined) return this.typedConstant(constant, to, at);
    if (isString(x.type) || isBool(x.type)) {
      this.fail(at, `cannot convert a ${typeName(x.type)} to type ${typeName(to)}`, "use toint()");
    }
    return { code: [this.site(at), "$.toInteger(", x.code, `, ${literal(typeName(to))})`], type: to };
  }

  private conversionToFloat(to: Type, x: Value, at: number): Value {
    const { constant } = x;
    if (isNumericConstant(constant)) return this.typedConstant(constant, to, at);
    if (isString(x.type) || isBool(x.type)) {
      this.fail(at, `cannot convert a ${typeName(x.type)} to type ${typeName(to)}`, "use tofloat()");
    }
    const code: Code = [this.site(at), "$.toFloat(", x.code, ")"];
    return { code: typeName(to) === "float32" ? ["$.single(", code, ")"] : code, type: to };
  }

  private conversionToString(to: Type, x: Value, at: number): Value {
    const { constant } = x;
    if (isString(x.type)) return { code: x.code, type: to, ...(constant === undefined ? {} : { constant }) };
    if (isFloat(x.type) || isBool(x.type) || x.type.kind === "map" || x.type.kind === "func") {
      this.fail(at, `cannot convert a ${typeName(x.type)} to type string`, "use tostring()");
    }
    if (x.type.kind === "slice" && isInteger(x.type.element)) {
      const runes = typeName(x.type.element) === "int32";
      return { code: [this.site(at), runes ? "$.runesText(" : "$.bytesText(", x.code, ")"], type: to };
    }
    return { code: [this.site(at), "$.toText(", x.code, ")"], type: to };
  }

  /**
   * Prepares a value for storing in a variable: untyped constants get their default type, and structs and arrays are
   * copied.
   */
  protected settled(value: Value, at: number): Value {
    if (value.type.kind === "void") this.fail(at, "expression has no value");
    if (isNil(value.type)) return { code: "null", type: ANY };
    if (isValueType(value.type)) {
      return { code: copyIfShared(value), type: value.type };
    }
    if (value.type.kind !== "untyped") return value;
    const type = defaultType(value.type);
    return { code: this.convert(value, type, at, "assignment"), type };
  }

  protected zero(type: Type): Code {
    return zeroOf(type);
  }
}

/** Whether a value can be or contain a string that a template made. */
function mayHoldText(type: Type): boolean {
  if ("element" in type) return mayHoldText(type.element);
  return isString(type) || type.kind === "any" || type.kind === "struct";
}

/** Structs and arrays have value semantics, but are JavaScript objects. A literal has no other reference. */
function copyIfShared({ code, type, isFresh }: Value): Code {
  return isValueType(type) && isFresh !== true ? ["$.copy(", code, ")"] : code;
}
