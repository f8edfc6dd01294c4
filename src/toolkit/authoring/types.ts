/** What editors get to know about a file. The playground's page imports this file, so it has no imports. */

/** Lines end with a line feed. Offsets and columns count UTF-16 units from 0. */
export interface SourceFile {
  readonly name: string;
  readonly text: string;
}

/** `file` is the name of a workspace file, or the path of a bundled library's file. Lines are 1-based. */
export interface Position {
  readonly file: string;
  readonly line: number;
}

export type Columns = readonly [from: number, to: number];

export interface Problem {
  readonly severity: "error" | "warning";
  readonly message: string;
  /** The message with its context, as the command line prints it. */
  readonly text: string;
  readonly position?: Position | undefined;
  /** The part of the line to underline. Without it, the problem concerns the whole line. */
  readonly columns?: Columns | undefined;
}

export interface Completion {
  readonly label: string;
  readonly type: "function" | "variable" | "property" | "type" | "text";
  /** The signature or declaration. */
  readonly detail?: string | undefined;
  readonly info?: string | undefined;
}

export interface Completions {
  /** The number of characters before the cursor that a completion replaces. */
  readonly length: number;
  readonly options: readonly Completion[];
}

export interface Hover {
  readonly from: number;
  readonly to: number;
  readonly code: string;
  /** Plain text. */
  readonly doc: string;
}

/** Standard token types of the Language Server Protocol. `macro` marks the delimiters of tags. */
export const HIGHLIGHT_TYPES = [
  "comment",
  "function",
  "keyword",
  "macro",
  "number",
  "operator",
  "property",
  "string",
  "type",
  "variable",
] as const;

/** A token, or the part of it that is on one line. */
export interface Highlight {
  readonly from: number;
  readonly to: number;
  readonly type: (typeof HIGHLIGHT_TYPES)[number];
}
