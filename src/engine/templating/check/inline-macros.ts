/**
 * Finds macros that consist only of text and simple expressions over their parameters. The compiler inlines their
 * calls, for two reasons: V8 inlines only some calls in a large function, and a key built from string literals, such as
 * an annotation name, becomes a compile-time constant.
 */
import type { Expression, MacroStatement } from "../syntax/tree.ts";
import type { TemplateSource } from "../types.ts";

/** The output of an inlinable macro, in order: literal text and expressions over its parameters. */
export interface InlineMacro {
  readonly source: TemplateSource;
  readonly parts: readonly (string | Expression)[];
}

const MAX_VALUES = 4;
const MAX_NODES = 24;
/** Only ASCII literals are merged. Others may contain raw bytes that form a UTF-8 character when concatenated. */
const PLAIN = /^[\x20-\x7e]*$/;

/**
 * Returns undefined if the macro is too complex to inline. `native` tells whether a name refers to a built-in function
 * written in TypeScript.
 */
export function parseInlineMacro(
  n: MacroStatement,
  source: TemplateSource,
  native: (name: string) => boolean,
): InlineMacro | undefined {
  const params = new Set(n.params.map((p) => p.name));
  if (n.params.some((p) => p.variadic || p.name === "_")) return undefined;
  let nodes = 0;
  const simple = (x: Expression): boolean => {
    if (++nodes > MAX_NODES) return false;
    switch (x.kind) {
      case "string":
      case "int":
        return true;
      case "name":
        return params.has(x.name);
      case "paren":
      case "selector":
        return simple(x.x);
      case "binary":
        return x.op === "+" && simple(x.left) && simple(x.right);
      case "call":
        return x.fn.kind === "name" && !params.has(x.fn.name) && native(x.fn.name) && !x.spread && x.args.every(simple);
      default:
        return false;
    }
  };
  const parts: (string | Expression)[] = [];
  let values = 0;
  for (const statement of n.body) {
    if (statement.kind === "text") {
      parts.push(statement.text);
    } else if (statement.kind === "show" && statement.values.every(simple)) {
      values += statement.values.length;
      parts.push(...statement.values);
    } else {
      return undefined;
    }
  }
  return values > 0 && values <= MAX_VALUES ? { source, parts } : undefined;
}

/** Replaces parameters with the given string literals, and folds concatenations of literals. */
export function substituteLiterals(x: Expression, texts: ReadonlyMap<string, string>): Expression {
  switch (x.kind) {
    case "name": {
      const text = texts.get(x.name);
      return text === undefined ? x : { kind: "string", text, at: x.at };
    }
    case "paren":
    case "selector":
      return { ...x, x: substituteLiterals(x.x, texts) };
    case "binary": {
      const left = substituteLiterals(x.left, texts);
      const right = substituteLiterals(x.right, texts);
      if (left.kind === "string" && right.kind === "string" && PLAIN.test(left.text) && PLAIN.test(right.text)) {
        return { kind: "string", text: left.text + right.text, at: x.at };
      }
      return { ...x, left, right };
    }
    case "call":
      return { ...x, args: x.args.map((arg) => substituteLiterals(arg, texts)) };
    default:
      return x;
  }
}
