/**
 * 64-bit integer arithmetic that wraps on overflow. An integer is a JavaScript number up to 2^53 and a BigInt beyond
 * that. Results are always normalized, so that `===` compares integers correctly.
 */
import { TemplateFault } from "./faults.ts";
import { kindOf } from "./text.ts";
import { FloatValue, numberIn } from "./values.ts";

export type Integer = number | bigint;

const MAX_SAFE = Number.MAX_SAFE_INTEGER;

/** Normalizes an integer: a number if that is exact, otherwise a BigInt. */
export function normalizeInteger(v: bigint): Integer {
  return v <= MAX_SAFE && v >= -MAX_SAFE ? Number(v) : v;
}

const wrapToInt64 = (v: bigint): Integer => normalizeInteger(BigInt.asIntN(64, v));

/** A JavaScript number beyond 2^53 is a float, because integers of that size are BigInts. */
export const isInteger = (v: unknown): v is Integer => typeof v === "bigint" || Number.isSafeInteger(v);

export function plus(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (sum <= MAX_SAFE && sum >= -MAX_SAFE) return sum;
  }
  return wrapToInt64(BigInt(a) + BigInt(b));
}

export function minus(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number") {
    const difference = a - b;
    if (difference <= MAX_SAFE && difference >= -MAX_SAFE) return difference;
  }
  return wrapToInt64(BigInt(a) - BigInt(b));
}

export function multiply(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number") {
    const product = a * b;
    if (product <= MAX_SAFE && product >= -MAX_SAFE) return product;
  }
  return wrapToInt64(BigInt(a) * BigInt(b));
}

const throwDivideByZero = (): never => {
  throw new TemplateFault("integer divide by zero");
};

export function divide(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number") return b === 0 ? throwDivideByZero() : Math.trunc(a / b);
  return b === 0 ? throwDivideByZero() : wrapToInt64(BigInt(a) / BigInt(b));
}

export function modulo(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number") return b === 0 ? throwDivideByZero() : a % b;
  return b === 0 ? throwDivideByZero() : normalizeInteger(BigInt(a) % BigInt(b));
}

/** The result is not wrapped yet. `&^` is Go's "and not". */
function applyToBigInts(op: string, x: bigint, y: bigint): bigint {
  switch (op) {
    case "+":
      return x + y;
    case "-":
      return x - y;
    case "*":
      return x * y;
    case "&":
      return x & y;
    case "|":
      return x | y;
    case "^":
      return x ^ y;
    case "&^":
      return x & ~y;
    case "<<":
    case ">>": {
      if (y < 0n) throw new TemplateFault("negative shift amount");
      const by = y > 64n ? 64n : y;
      return op === "<<" ? x << by : x >> by;
    }
    default:
      if (y === 0n) throw new TemplateFault("integer divide by zero");
      return op === "/" ? x / y : x % y;
  }
}

/** Applies a bitwise operator or a shift to int64 operands. */
export function bits(op: string, a: Integer, b: Integer): Integer {
  // Fast path: JavaScript's bitwise operators are correct for 32-bit operands.
  if (typeof a === "number" && typeof b === "number" && a === (a | 0) && b === (b | 0)) {
    if (op === "&") return a & b;
    if (op === "|") return a | b;
    if (op === "^") return a ^ b;
    if (op === "&^") return a & ~b;
    // 32 bits shifted by at most 21 fit in the 53 bits that a number holds exactly.
    if (op === "<<" && b >= 0 && b < 22) return a * 2 ** b;
    if (op === ">>" && b >= 0 && b < 32) return a >> b;
  }
  return wrapToInt64(applyToBigInts(op, BigInt(a), BigInt(b)));
}

/** Width in bits, negative for signed types. */
const WIDTHS: Readonly<Record<string, number>> = {
  int8: -8,
  int16: -16,
  int32: -32,
  int: -64,
  int64: -64,
  uint8: 8,
  uint16: 16,
  uint32: 32,
  uint: 64,
  uint64: 64,
};

/** Wraps an integer into the range of its type. */
export function fit(type: string, v: bigint): Integer {
  const width = WIDTHS[type] ?? -64;
  return normalizeInteger(width < 0 ? BigInt.asIntN(-width, v) : BigInt.asUintN(width, v));
}

/** Whether an integer is in its type's range. */
export function fits(type: string, v: Integer): boolean {
  return fit(type, BigInt(v)) === v;
}

/** Applies an operator to integers of a type other than int and int64. */
export function sized(type: string, op: string, a: Integer, b: Integer): Integer {
  return fit(type, applyToBigInts(op, BigInt(a), BigInt(b)));
}

/** Implements conversions such as `int(x)`: floats are truncated, and integers wrap. */
export function toInteger(v: unknown, type: string): Integer {
  const number = numberIn(v);
  if (number === undefined) throw new TemplateFault(`cannot convert ${kindOf(v)} to ${type}`, "use toint()");
  if (typeof number === "bigint") return fit(type, number);
  if (Number.isSafeInteger(number) && (type === "int" || type === "int64")) return number;
  // As in Go on amd64, an out-of-range float becomes the minimum int64.
  if (!Number.isFinite(number) || Math.abs(number) >= 2 ** 64) return fit(type, -(2n ** 63n));
  return fit(type, BigInt(Math.trunc(number)));
}

/** Applies an operator to `any` operands. Whole numbers count as integers unless they are boxed as FloatValue. */
export function arithmetic(op: string, a: unknown, b: unknown): unknown {
  if (isInteger(a) && isInteger(b)) {
    switch (op) {
      case "+":
        return plus(a, b);
      case "-":
        return minus(a, b);
      case "*":
        return multiply(a, b);
      case "/":
        return divide(a, b);
      case "%":
        return modulo(a, b);
      default:
        return bits(op, a, b);
    }
  }
  const x = numberIn(a);
  const y = numberIn(b);
  if (x === undefined || y === undefined) {
    throw new TemplateFault(
      `operator ${op} not defined on ${kindOf(a)} and ${kindOf(b)}`,
      "convert with toint() or tofloat()",
    );
  }
  return FloatValue.of(applyToFloats(op, Number(x), Number(y)));
}

function applyToFloats(op: string, x: number, y: number): number {
  switch (op) {
    case "+":
      return x + y;
    case "-":
      return x - y;
    case "*":
      return x * y;
    case "/":
      return x / y;
    default:
      throw new TemplateFault(`operator ${op} not defined on float64`);
  }
}

/** Applies `+`, `-` or `^`, which is Go's bitwise complement, to an `any` operand. */
export function unary(op: string, x: unknown): unknown {
  if (isInteger(x)) {
    if (op === "-") return minus(0, x);
    return op === "^" ? bits("^", x, -1) : x;
  }
  const number = numberIn(x);
  if (number === undefined || op === "^") throw new TemplateFault(`operator ${op} not defined on ${kindOf(x)}`);
  return op === "-" ? FloatValue.of(-Number(number)) : x;
}

/** Compares numbers by value, whatever their types, and other values by identity. */
export function same(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  const x = numberIn(a);
  // oxlint-disable-next-line eqeqeq -- a BigInt equals the float of its value
  return x !== undefined && x == numberIn(b);
}
