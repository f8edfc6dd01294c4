/**
 * Checks conditions and the logical and arithmetic operators. All integer arithmetic is emitted here, so overflow is
 * handled in one file.
 */
import { literal, type Code } from "../emit/code.ts";
import { constantText, foldNumbers, Fraction, type Constant } from "./constants.ts";
import { asDuration, asNanoseconds, coerced } from "./operands.ts";
import type { Value } from "./scope.ts";
import {
  ANY,
  BOOL,
  defaultType,
  isBool,
  isFloat,
  isInteger,
  isNil,
  isNumber,
  isString,
  isValueType,
  STRING,
  typeName,
  type Type,
  INT,
  isDuration,
} from "./types.ts";
import { Conversions } from "./conversions.ts";

export abstract class Operators extends Conversions {
  /** Emits a JavaScript condition that follows the template language's truthiness rules. */
  protected condition(value: Value, at: number): Code {
    if (isBool(value.type)) return value.code;
    if (isNil(value.type)) this.fail(at, "use of untyped nil as a condition");
    if (value.type.kind === "void") this.fail(at, "expression has no value");
    if (isDuration(value.type)) return this.condition(asNanoseconds(value), at);
    if (value.type.kind === "host") return ["(", value.code, " !== null)"];
    if (value.type.kind === "object") return ["($.nonZero(", value.code, ") !== null)"];
    if (isNumber(value.type)) return ["(", value.code, " !== 0)"];
    const { code } = this.inspected(value, "inspectEmptiness");
    return isString(value.type) ? ["(", code, ' !== "")'] : ["R_truthy($, ", code, ")"];
  }

  protected logical(op: string, left: Value, right: Value, at: number): Value {
    if (op === "&&" || op === "||") {
      for (const side of [left, right]) {
        if (!isBool(side.type) && side.type.kind !== "any") {
          this.fail(
            at,
            `invalid operation: operator ${op} not defined on ${typeName(side.type)}`,
            `use "${op === "&&" ? "and" : "or"}" to test any value for truthiness`,
          );
        }
      }
    }
    const js = op === "&&" || op === "and" ? " && " : " || ";
    return { code: ["(", this.condition(left, at), js, this.condition(right, at), ")"], type: BOOL };
  }

  protected unaryOperator(op: string, x: Value, at: number): Value {
    switch (op) {
      case "not":
        return { code: ["!", this.condition(x, at)], type: BOOL };
      case "!":
        if (!isBool(x.type) && x.type.kind !== "any") {
          this.fail(
            at,
            `invalid operation: operator ! not defined on ${typeName(x.type)}`,
            'use "not" to test any value for truthiness',
          );
        }
        return { code: ["!", this.condition(x, at)], type: BOOL };
      case "-":
      case "+":
      case "^":
        return this.numericUnary(op, x, at);
      default:
        return x;
    }
  }

  private numericUnary(op: "-" | "+" | "^", x: Value, at: number): Value {
    if (isDuration(x.type)) return asDuration(this.unaryOperator(op, asNanoseconds(x), at));
    if (typeof x.constant === "bigint") {
      let value = x.constant;
      if (op === "-") value = -value;
      else if (op === "^") value = ~value;
      return this.typedConstant(value, x.type, at);
    }
    if (x.constant instanceof Fraction && op !== "^") {
      return this.constantValue(op === "-" ? new Fraction(-x.constant.n, x.constant.d) : x.constant, x.type);
    }
    if ((!isNumber(x.type) && x.type.kind !== "any") || (op === "^" && isFloat(x.type))) {
      this.fail(at, `invalid operation: operator ${op} not defined on ${typeName(x.type)}`);
    }
    if (op === "+") return x;
    if (isFloat(x.type)) return { code: ["(-", x.code, ")"], type: x.type };
    const type = defaultType(x.type);
    if (x.type.kind === "any" || isInt64(type)) {
      return { code: [this.site(at), `$.unary(${literal(op)}, `, x.code, ")"], type };
    }
    // Other integer types use the binary operator: -x is 0 - x, and ^x is -1 ^ x.
    const left = op === "-" ? "0" : "-1";
    return {
      code: [this.site(at), `$.sized(${literal(typeName(type))}, ${literal(op)}, ${left}, `, x.code, ")"],
      type,
    };
  }

  /** A typed operand decides the type. Between untyped constants, a float wins over a rune, and a rune over an int. */
  protected resultType(left: Value, right: Value): Type {
    if (left.type.kind !== "untyped") return left.type;
    if (right.type.kind !== "untyped") return right.type;
    if (isFloat(left.type) || isFloat(right.type)) return { kind: "untyped", name: "float" };
    return left.type.name === "rune" || right.type.name === "rune" ? { kind: "untyped", name: "rune" } : left.type;
  }

  protected mismatch(op: string, left: Value, right: Value, at: number): never {
    this.fail(
      at,
      `invalid operation: mismatched types ${typeName(left.type)} and ${typeName(right.type)} for operator ${op}`,
      this.conversionHint(right.type, left.type),
    );
  }

  protected arithmetic(op: string, left: Value, right: Value, at: number): Value {
    for (const side of [left, right]) {
      if (isNil(side.type)) this.fail(at, `invalid operation: operator ${op} not defined on nil`);
      if (side.type.kind === "void") this.fail(at, "expression has no value");
    }
    if (op === "+" && (isString(left.type) || isString(right.type))) return this.concatenate(left, right, at);
    if (isDuration(left.type) || isDuration(right.type)) {
      const toNanoseconds = (side: Value): Value => ({
        code: this.convert(asNanoseconds(side), INT, at, "operation"),
        type: INT,
      });
      return asDuration(this.numericOperation(op, toNanoseconds(left), toNanoseconds(right), at));
    }
    if (isNumber(left.type) && isNumber(right.type)) return this.numericOperation(op, left, right, at);
    if (left.type.kind === "any" || right.type.kind === "any") {
      const other = left.type.kind === "any" ? right : left;
      const usable = other.type.kind === "any" || isNumber(other.type) || op === "+";
      if (!usable) this.mismatch(op, left, right, at);
      return {
        code: [
          this.site(at),
          op === "+" ? "$.add(" : `$.arithmetic(${literal(op)}, `,
          this.plainOperand(coerced(left, right.type), at),
          ", ",
          this.plainOperand(coerced(right, left.type), at),
          ")",
        ],
        type: ANY,
      };
    }
    if (isBool(left.type) || left.type.kind === "slice" || left.type.kind === "map" || isString(left.type)) {
      this.fail(at, `invalid operation: operator ${op} not defined on ${typeName(left.type)}`);
    }
    this.mismatch(op, left, right, at);
  }

  /** Emits an operand of an operation whose other operand is an `any`. Numbers are converted to `any` too. */
  private plainOperand(value: Value, at: number): Code {
    return isNumber(value.type) ? this.convert(value, ANY, at, "operation") : value.code;
  }

  private concatenate(left: Value, right: Value, at: number): Value {
    if (typeof left.constant === "string" && typeof right.constant === "string") {
      return this.constantValue(left.constant + right.constant, left.type.kind === "untyped" ? right.type : left.type);
    }
    const text = (side: Value): Code => {
      if (isString(side.type)) return side.code;
      if (
        side.type.kind === "slice" ||
        side.type.kind === "map" ||
        side.type.kind === "func" ||
        side.type.kind === "host" ||
        side.type.kind === "pointer" ||
        isValueType(side.type)
      ) {
        this.mismatch("+", left, right, at);
      }
      return ["$.text(", side.type.kind === "untyped" ? this.convert(side, ANY, at, "operation") : side.code, ")"];
    };
    const constantLength = joinableLength(left.constant, "last") ?? joinableLength(right.constant, "first");
    const code: Code =
      constantLength === undefined
        ? [this.site(at), "$.cat(", text(left), ", ", text(right), ")"]
        : [this.site(at), "R_grown($, ", text(left), " + ", text(right), `, ${constantLength})`];
    return { code, type: STRING };
  }

  private numericOperation(op: string, left: Value, right: Value, at: number): Value {
    const areBothTyped = left.type.kind === "basic" && right.type.kind === "basic";
    const mixesIntegerAndFloat = areBothTyped && isInteger(left.type) !== isInteger(right.type);
    if (mixesIntegerAndFloat && !isShift(op)) this.mismatch(op, left, right, at);
    const type = isShift(op) ? left.type : this.resultType(left, right);
    this.checkConstantOperands(op, left.constant, right.constant, type, at);
    if (left.constant !== undefined && right.constant !== undefined) {
      return this.foldOperation(op, left.constant, right.constant, type, at);
    }
    if (isFloat(type)) return this.floatOperation(op, left, right, type, at);
    return this.integerOperation(op, left, right, type, at);
  }

  /** Reports the mistakes that a constant operand reveals at compile time. */
  private checkConstantOperands(
    op: string,
    left: Constant | undefined,
    right: Constant | undefined,
    type: Type,
    at: number,
  ): void {
    for (const constant of [left, right]) {
      if (isInteger(type) && constant instanceof Fraction && constant.whole === undefined) {
        this.fail(at, `constant ${constantText(constant)} truncated to integer`);
      }
    }
    const isRightZero = right === 0n || (right instanceof Fraction && right.n === 0n);
    // A float variable may be divided by zero, which yields an infinity or NaN.
    const rejectsZero = (op === "/" || op === "%") && (isInteger(type) || left !== undefined);
    if (isRightZero && rejectsZero) this.fail(at, "invalid operation: division by zero");
    if (isShift(op) && typeof right === "bigint" && right < 0n) {
      this.fail(at, "invalid operation: negative shift count");
    }
  }

  /** Computes an operation on two constants. */
  private foldOperation(op: string, left: Constant, right: Constant, type: Type, at: number): Value {
    // The result type decides how an operand acts: 2.0 as an integer, or 2 as a float.
    const toResultType = (constant: Constant): Constant => {
      if (isInteger(type) && constant instanceof Fraction) return constant.whole ?? constant;
      if (isFloat(type) && typeof constant === "bigint") return Fraction.of(constant);
      return constant;
    };
    const folded = foldNumbers(op, toResultType(left), toResultType(right));
    if (folded === "large") this.fail(at, "constant is too large");
    if (folded === undefined) this.fail(at, `invalid operation: operator ${op} not defined on ${typeName(type)}`);
    return this.typedConstant(folded, type, at);
  }

  private floatOperation(op: string, left: Value, right: Value, type: Type, at: number): Value {
    if (!["+", "-", "*", "/"].includes(op)) {
      this.fail(at, `invalid operation: operator ${op} not defined on ${typeName(type)}`);
    }
    const to = defaultType(type);
    const code: Code = [
      "(",
      this.convert(left, to, at, "operation"),
      ` ${op} `,
      this.convert(right, to, at, "operation"),
      ")",
    ];
    return { code: to.kind === "basic" && to.name === "float32" ? ["$.single(", code, ")"] : code, type: to };
  }

  private integerOperation(op: string, left: Value, right: Value, type: Type, at: number): Value {
    const to = defaultType(type);
    const x = this.convert(left, to, at, "operation");
    const y = isShift(op) ? right.code : this.convert(right, to, at, "operation");
    const helper = INT64_OPERATORS.get(op) ?? `$.bits(${literal(op)}, `;
    if (isInt64(to)) return { code: [this.site(at), helper, x, ", ", y, ")"], type: to };
    return {
      code: [this.site(at), `$.sized(${literal(typeName(to))}, ${literal(op)}, `, x, ", ", y, ")"],
      type: to,
    };
  }
}

/**
 * The length of a string constant that can be concatenated directly. Returns undefined if the code unit at the
 * joined `edge` is a surrogate, which may be a raw byte that forms a UTF-8 character with the other operand.
 */
function joinableLength(constant: Constant | undefined, edge: "first" | "last"): number | undefined {
  if (typeof constant !== "string" || constant === "") return undefined;
  const unit = constant.charCodeAt(edge === "first" ? 0 : constant.length - 1);
  return unit >= 0xd800 && unit <= 0xdfff ? undefined : constant.length;
}

const isShift = (op: string): boolean => op === "<<" || op === ">>";

/** Whether the type is int or int64, which have dedicated runtime operators. */
const isInt64 = (t: Type): boolean => t.kind === "basic" && (t.name === "int" || t.name === "int64");

const INT64_OPERATORS: ReadonlyMap<string, string> = new Map([
  ["+", "R_plus($, "],
  ["-", "R_minus($, "],
  ["*", "$.multiply("],
  ["/", "$.divide("],
  ["%", "$.modulo("],
]);
