import type { Type, Value } from "../values.ts";

/** A template function: a signature such as `"string, ...any -> int"`, and its implementation. */
export type Row = readonly [
  signature: string,
  run: (run: { readonly seen: Set<string> }, ...args: never[]) => Value,
  typed?: (args: readonly Type[]) => Type,
];
