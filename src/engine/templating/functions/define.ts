/**
 * The definition of a template function. docs/reference/functions.md and the example tests are generated from these.
 */
import type { Runtime } from "../runtime/runtime.ts";
import type { Type } from "../check/types.ts";

export interface TemplateFunction {
  readonly name: string;
  /** Go-like signature with parameter names; arity and types are checked from it. */
  readonly signature: string;
  /** One paragraph of plain text for the reference: behavior, edge cases and errors. */
  readonly doc: string;
  /** A template and its output; each is run by a test. */
  readonly examples: readonly (readonly [template: string, output: string])[];
  /**
   * The implementation. It receives the runtime, for counting its work against the run's limit and calling callbacks,
   * and type-checked arguments.
   */
  readonly run: (runtime: Runtime, ...args: never[]) => unknown;
  /** Derives the result type from the argument types. For example, a filtered slice keeps its element type. */
  readonly resultType?: (args: readonly Type[]) => Type;
  /** The variant that modifies its first argument, used when the call is a statement. */
  readonly runInPlace?: (runtime: Runtime, ...args: never[]) => unknown;
  /** If the first argument is an absent optional field of a resource, it is passed as nil, not as the zero value. */
  readonly testsNil?: boolean;
  /** The positions of the arguments whose strings it does not look at. They keep their placeholders. */
  readonly passesOn?: readonly number[];
  /** Whole floats are passed as FloatValue, so that they are formatted as floats. */
  readonly formats?: boolean;
  /** The function stores decoded data in its second argument, whose type is passed as a third argument. */
  readonly decodes?: boolean;
  /** `v, err := f(x)` captures a failure. Unlike with a `(T, error)` signature, a pipe never drops it. */
  readonly optionalError?: boolean;
  /** The function has a side effect, so it may be called as a statement. */
  readonly effect?: boolean;
  /** The result depends on time or randomness. Incremental snippets cannot call it, because their output is cached. */
  readonly clock?: boolean;
}

export function define(fn: TemplateFunction): TemplateFunction {
  return fn;
}

/** Appended to a function's name to address `runInPlace` in emitted code. */
export const IN_PLACE_SUFFIX = "$inPlace";
