/** The messages between the playground's page and its server. The page imports this file, so it has only types. */
import type { Position, Problem, SourceFile } from "../../toolkit/authoring/types.ts";

export type { Completions, Highlight, Hover, Position, Problem, SourceFile } from "../../toolkit/authoring/types.ts";

export interface WorkspaceFile extends SourceFile {
  /** Why the file cannot be edited. */
  readonly readOnlyReason?: string;
  /** For a file that is not on disk, how to keep it. */
  readonly missingNote?: string;
}

/** Unlike other source files, these keep their byte order marks and line ends. */
export interface Workspace {
  readonly title: string;
  files: readonly WorkspaceFile[];
  /** The files at the playground's start. They count as deployed until the user marks another version. */
  readonly initial: readonly SourceFile[];
  /** The names of the files that can be saved. */
  readonly writable: readonly string[];
  /** The names of the subfolders, and of the files without Kubernetes objects. */
  readonly leftOut: readonly string[];
  /** For each file that cannot be read, its name and the reason. */
  readonly unreadable: readonly string[];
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

export interface CursorRequest {
  readonly files: readonly SourceFile[];
  /** The text of the edited file before and after the cursor. */
  readonly before: string;
  readonly after: string;
}

export interface SaveRequest extends SourceFile {
  /** The text that the page expects the file to have. */
  readonly previous: string;
}

/** The fields of the Request panel, as the user typed them. */
export type RequestForm = Readonly<Record<"method" | "url" | "headers" | "client" | "now" | "verdicts", string>>;

/** A validation test in YAML and how to use it, or why there is none. */
export type TestOffer = { readonly advice?: string; readonly test?: string };

/** A request that was judged has `advice`, and a second result with the test. */
export type RequestResult = TestOffer & { readonly summary: string; readonly trace: string };
