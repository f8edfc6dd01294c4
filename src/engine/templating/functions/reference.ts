/** What docs/reference/functions.md and the language server say about a function. */
import type { TemplateFunction } from "./define.ts";

/** The reference entry of one function or global. */
export interface FunctionPageEntry extends Pick<TemplateFunction, "name" | "doc" | "examples"> {
  /** `func(…) …` for a function, `name type` for a value. */
  readonly signature: string;
  /** The examples run as incremental snippets. */
  readonly component?: boolean;
  /** The examples run as the haproxy.cfg template, and their output is that file. */
  readonly inConfiguration?: boolean;
}

export interface FunctionPageFamily {
  readonly title: string;
  readonly functions: readonly FunctionPageEntry[];
}
