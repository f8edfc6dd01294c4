/** Checks the comparison operators and `contains`. */
import { literal, type Code } from "../emit/code.ts";
import { compareNumbers, isNumericConstant, type Constant } from "./constants.ts";
import { asNanoseconds, containedType } from "./operands.ts";
import type { Value } from "./scope.ts";
import {
  assignable,
  BOOL,
  defaultType,
  hasSameFields,
  isBool,
  isFloat,
  isNil,
  isNumber,
  isString,
  isValueType,
  sameType,
  typeName,
  type Type,
  isDuration,
} from "./types.ts";
import { Operators } from "./operators.ts";

export abstract class Comparisons extends Operators {
  protected comparison(op: string, left: Value, right: Value, at: number): Value {
    for (const side of [left, right]) if (side.type.kind === "void") this.fail(at, "expression has no value");
    if (isNil(left.type)) return this.compareWithNil(op, right, at);
    if (isNil(right.type)) return this.compareWithNil(op, left, at);
    if (isDuration(left.type) || isDuration(right.type)) {
      return this.comparison(op, asNanoseconds(left), asNanoseconds(right), at);
    }
    const operand = (value: Value, other: Value): Value =>
      this.inspected(value, isEquality(op) && other.constant === "" ? "inspectEmptiness" : "inspect");
    return this.compareValues(op, operand(left, right), operand(right, left), at);
  }

  private compareValues(op: string, left: Value, right: Value, at: number): Value {
    if (isScalar(left) && isScalar(right)) return this.compareScalars(op, left, right, at);
    if (isEquality(op) && isComparableComposite(left.type) && sameType(left.type, right.type)) {
      return { code: [this.site(at), negation(op), "$.equal(", left.code, ", ", right.code, ")"], type: BOOL };
    }
    this.checkComparable(op, left, right, at);
    return { code: this.compareDynamically(op, left, right, at), type: BOOL };
  }

  private compareWithNil(op: string, value: Value, at: number): Value {
    const { type, nullable } = value;
    if (isValueType(type)) this.fail(at, `invalid operation: cannot compare ${typeName(type)} with nil`);
    if (!isEquality(op) || isNil(type)) this.fail(at, `invalid operation: operator ${op} not defined on nil`);
    // A scalar is nil only as an optional field that is absent.
    if (isScalar(value) && nullable === undefined) {
      this.fail(at, `invalid operation: cannot compare ${typeName(type)} with nil`, "it is never nil");
    }
    return { code: compareInJavaScript(op, nullable ?? value.code, "null"), type: BOOL };
  }

  private compareScalars(op: string, left: Value, right: Value, at: number): Value {
    const kind = scalarKind(left);
    if (kind !== scalarKind(right)) this.mismatch(op, left, right, at);
    const folded = foldComparison(op, left.constant, right.constant);
    if (folded !== undefined) return { code: String(folded), type: BOOL, constant: folded };
    if (kind === "number") {
      const type = defaultType(this.resultType(left, right));
      const operand = (value: Value): Code =>
        value.constant === undefined ? value.code : this.convert(value, type, at, "comparison");
      return { code: compareInJavaScript(op, operand(left), operand(right)), type: BOOL };
    }
    if (isEquality(op)) return { code: compareInJavaScript(op, left.code, right.code), type: BOOL };
    if (kind === "bool") this.fail(at, `invalid operation: operator ${op} not defined on bool`);
    // JavaScript orders strings by UTF-16 code units, but Go by bytes.
    return { code: ["($.compareText(", left.code, ", ", right.code, `) ${op} 0)`], type: BOOL };
  }

  /** Rejects the operands that no run-time value could make comparable. */
  private checkComparable(op: string, left: Value, right: Value, at: number): void {
    if (isEquality(op) && (left.type.kind === "any" || right.type.kind === "any")) return;
    for (const { type } of [left, right]) {
      if (isComparableComposite(type)) this.mismatch(op, left, right, at);
      if (type.kind === "slice" || type.kind === "map" || type.kind === "func" || type.kind === "host") {
        this.fail(at, `invalid operation: ${typeName(type)} can only be compared to nil`);
      }
    }
  }

  /** Compares operands of which at most one is known to be a scalar. That one allows a cheaper test for equality. */
  private compareDynamically(op: string, left: Value, right: Value, at: number): Code {
    if (!isEquality(op)) return ["(", this.site(at), "$.compare(", left.code, ", ", right.code, `) ${op} 0)`];
    const kind = scalarKind(left) ?? scalarKind(right);
    if (kind === "number") {
      return [negation(op), "$.same(", this.plainNumber(left, at), ", ", this.plainNumber(right, at), ")"];
    }
    if (kind !== undefined) return compareInJavaScript(op, left.code, right.code);
    return [this.site(at), negation(op), "R_equal($, ", left.code, ", ", right.code, ")"];
  }

  /** Emits one side of a comparison with a number. A float constant is rounded to its type first. */
  private plainNumber(value: Value, at: number): Code {
    return isFloat(value.type) && value.constant !== undefined
      ? this.convert(value, defaultType(value.type), at, "comparison")
      : value.code;
  }

  protected containment(container: Value, item: Value, at: number): Value {
    const { type } = container;
    if (isNumber(type) || isBool(type) || type.kind === "host" || type.kind === "func") {
      this.fail(at, `invalid operation: operator contains not defined on ${typeName(type)}`);
    }
    if (isString(type) && !isString(item.type) && !isNumber(item.type) && item.type.kind !== "any") {
      this.mismatch("contains", container, item, at);
    }
    const element = containedType(type);
    if (element.kind === "struct" && item.type.kind === "struct" && hasSameFields(element, item.type)) {
      const key: Code = [`$.struct(${literal(element.id)}, `, item.code, ")"];
      return { code: [this.site(at), "$.contains(", container.code, ", ", key, ")"], type: BOOL };
    }
    if (assignable(item.type, element) === "no" && !(isNumber(item.type) && isNumber(element))) {
      this.host.warn(
        this.location(at),
        `mismatched types ${typeName(element)} and ${typeName(item.type)} for operator contains`,
        "convert the right operand",
      );
    }
    return { code: [this.site(at), "$.contains(", container.code, ", ", item.code, ")"], type: BOOL };
  }
}

function scalarKind({ type }: Value): "string" | "number" | "bool" | undefined {
  if (isString(type)) return "string";
  if (isNumber(type)) return "number";
  return isBool(type) ? "bool" : undefined;
}

const isScalar = (value: Value): boolean => scalarKind(value) !== undefined;
const isComparableComposite = (type: Type): boolean => isValueType(type) || type.kind === "pointer";
const isEquality = (op: string): boolean => op === "==" || op === "!=";

/** The prefix that turns a test for equality into `op`. */
const negation = (op: string): string => (op === "==" ? "" : "!");

function compareInJavaScript(op: string, left: Code, right: Code): Code {
  if (op === "==") return ["(", left, " === ", right, ")"];
  if (op === "!=") return ["(", left, " !== ", right, ")"];
  return ["(", left, ` ${op} `, right, ")"];
}

/** Compares two numeric constants at compile time. Returns undefined for other operands. */
function foldComparison(op: string, a: Constant | undefined, b: Constant | undefined): boolean | undefined {
  if (!isNumericConstant(a) || !isNumericConstant(b)) return undefined;
  const order = compareNumbers(a, b);
  switch (op) {
    case "==":
      return order === 0;
    case "!=":
      return order !== 0;
    case "<":
      return order < 0;
    case "<=":
      return order <= 0;
    case ">":
      return order > 0;
    default:
      return order >= 0;
  }
}
