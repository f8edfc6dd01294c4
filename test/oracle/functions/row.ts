import type { Type, Value } from "../values.ts";

/** `"string, ...any -> int"` with its body. */
export type Row = readonly [
  signature: string,
  run: (run: { readonly seen: Set<string> }, ...args: never[]) => Value,
  typed?: (args: readonly Type[]) => Type,
];
