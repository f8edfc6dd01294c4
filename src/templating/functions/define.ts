/** How a template function is declared; docs/reference/functions.md and the example tests are made from these records. */
import type { Runtime } from "../runtime/runtime.ts";
import type { Type } from "../check/types.ts";

export interface TemplateFunction {
  readonly name: string;
  /** Go-like signature with parameter names; arity and types are checked from it. */
  readonly signature: string;
  /** What it does, its edges and errors. One paragraph of plain text. */
  readonly doc: string;
  /** A template and its output; each is run by a test. */
  readonly examples: readonly (readonly [template: string, output: string])[];
  /** Gets the runtime (for charging, calling function values) and the arguments, already checked. */
  readonly run: (runtime: Runtime, ...args: never[]) => unknown;
  /** A result type that follows the arguments' static types, e.g. a filtered slice keeps its element type. */
  readonly resultType?: (args: readonly Type[]) => Type;
  /** The variant that modifies its first argument, used when the call is a statement. */
  readonly runInPlace?: (runtime: Runtime, ...args: never[]) => unknown;
  /** An absent optional field is passed as nil, not as the zero value, in the first argument. */
  readonly testsNil?: boolean;
  /** Whole floats are passed as FloatValue, so that they are formatted as floats. */
  readonly formats?: boolean;
  /** The second argument is a decoding target; its type is passed as a third argument. */
  readonly decodes?: boolean;
  /** Calling it as a statement makes sense. */
  readonly effect?: boolean;
  /** It depends on the clock or on chance: refused in incremental snippets, whose output is kept. */
  readonly clock?: boolean;
}

export function define(fn: TemplateFunction): TemplateFunction {
  return fn;
}

/** Appended to a function's name to address `runInPlace` in emitted code. */
export const IN_PLACE_SUFFIX = "$inPlace";
