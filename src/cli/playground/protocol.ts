/** The messages between the playground's page and its server. The page imports this file, so it has no imports. */

export interface SourceFile {
  readonly name: string;
  readonly text: string;
}

export interface Workspace {
  readonly title: string;
  readonly files: readonly SourceFile[];
}

/** `file` is the name of a workspace file, or the path of a bundled library's file. Lines are 1-based. */
export interface Position {
  readonly file: string;
  readonly line: number;
}

export interface Problem {
  readonly severity: "error" | "warning";
  readonly message: string;
  /** The message with its context, as the command line prints it. */
  readonly text: string;
  readonly position?: Position | undefined;
  /** The template's text from the error to the end of its line. */
  readonly excerpt?: string | undefined;
}

export interface LineSource extends Position {
  /** The name of the template that wrote the line, and the Kubernetes object that it was rendered for, if any. */
  readonly label: string;
}

export interface TestReport {
  readonly name: string;
  readonly state: "passed" | "failed" | "skipped";
  readonly details: string;
  readonly position?: Position | undefined;
}

export interface EvaluateRequest {
  readonly files: readonly SourceFile[];
  /** The input files that count as deployed. The render of the current files is compared with theirs. */
  readonly baseline: readonly SourceFile[];
  readonly withBundledTests: boolean;
}

/** An evaluation is a stream of these, one JSON object per line, in this order. It ends early when a step fails. */
export type Update =
  | {
      readonly type: "rendered";
      /** Absent when there is no output. */
      readonly outputs?: readonly SourceFile[];
      readonly events: readonly string[];
      readonly notes: readonly string[];
      readonly problems: readonly Problem[];
    }
  | { readonly type: "compared"; readonly verdict: string; readonly details: string }
  /** By output name, the source of each line. */
  | { readonly type: "traced"; readonly sources: Readonly<Record<string, readonly (LineSource | null)[]>> }
  | {
      readonly type: "checked";
      /** Absent when HAProxy is not installed. */
      readonly accepted?: boolean;
      readonly version: string;
      readonly message: string;
      readonly problems: readonly Problem[];
    }
  | { readonly type: "tested"; readonly tests: readonly TestReport[]; readonly problems: readonly Problem[] };

export interface CompleteRequest {
  readonly files: readonly SourceFile[];
  /** The text of the edited file up to the cursor. */
  readonly before: string;
}

export interface Completions {
  /** The number of characters before the cursor that a completion replaces. */
  readonly length: number;
  readonly options: readonly {
    readonly label: string;
    readonly type: "function" | "variable" | "property" | "text";
    readonly detail?: string;
    readonly info?: string;
  }[];
}
