/**
 * The checker's output: JavaScript text, plus nodes for the parts that the printer decides, such as yields and source
 * locations. A `Code` that is a function is evaluated at print time, when all uses of each variable are known.
 *
 * A unit is one template compiled to JavaScript. Fuel is the work budget of a template run; a loop iteration costs
 * about 1.
 */
import type { SourceLocation } from "../syntax/problems.ts";

export type Code = string | CodeNode | readonly Code[] | (() => Code);

/** A macro or the body of a unit. `analyse` sets `suspends`, `recursive` and `leaf` before printing. */
export interface FunctionNode {
  readonly js: string;
  params: string;
  body: Code;
  suspends: boolean;
  /** The function calls itself, directly or indirectly. */
  recursive: boolean;
  /** The function is short, has no loops and calls no other macro, so its calls need no depth or fuel check. */
  leaf: boolean;
}

export type CodeNode =
  /** Maps the following code to a template location, or to none. */
  | { readonly node: "site"; readonly location: SourceLocation | undefined }
  /**
   * The start of a loop iteration: charges fuel for the body's length and may yield. `output` says what happens to the
   * text collected so far: "flush" passes long text on to the run's output, "keep" holds it for returning, and "none"
   * means that the function collects no text.
   */
  | { readonly node: "tick"; readonly output: "flush" | "keep" | "none"; readonly body: Code }
  | { readonly node: "call"; readonly fn: FunctionNode; readonly target: Code; readonly args: Code }
  | { readonly node: "callValue"; readonly fn: Code; readonly args: Code }

  /** A `yield*` call: a TypeScript method that can yield, a rendered snippet or an import. */
  | { readonly node: "delegate"; readonly code: Code }
  /**
   * Text that differs between a unit's two variants: the resumable one can yield, the direct one cannot. Only the
   * printer creates it.
   */
  | { readonly node: "variants"; readonly resumable: string; readonly direct: string }
  | { readonly node: "function"; readonly fn: FunctionNode }
  | { readonly node: "lambda"; readonly params: string; readonly body: Code }
  /** Statements that end with a return, used as an expression. */
  | { readonly node: "capture"; readonly body: Code }
  | { readonly node: "reference"; readonly fn: FunctionNode; readonly target: Code };

export const site = (location: SourceLocation): CodeNode => ({ node: "site", location });

/** A string literal that is safe in JavaScript source. */
export function literal(text: string): string {
  return JSON.stringify(text).replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");
}

export function commas(list: readonly Code[]): Code {
  return list.flatMap((code, i) => (i === 0 ? [code] : [", ", code]));
}
