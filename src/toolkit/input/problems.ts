/** Converts configuration and template problems to the form that commands report. */
import { type ConfigProblem, formatProblem } from "../../engine/config/index.ts";
import type { TemplateProblem } from "../../engine/templating/index.ts";
import { InputError } from "../../common/input-error.ts";

export type OutputForm = "text" | "json";

/** A problem in `-o json` output. `text` is its terminal form. */
export interface ReportedProblem {
  readonly code: string;
  readonly message: string;
  readonly hint?: string;
  readonly object?: string;
  readonly field?: string;
  readonly template?: string;
  readonly line?: number;
  readonly column?: number;
  readonly file?: string;
  readonly fileLine?: number;
  /** The full text of the template line. */
  readonly sourceLine?: string;
  /** The object whose template of the same name this one overrides. */
  readonly overrode?: string;
  readonly chain?: readonly string[];
  readonly text: string;
}

export function ofTemplate(problem: TemplateProblem): ReportedProblem {
  const { code, message, hint, template, line, column, origin, file, sourceLine, chain, text } = problem;
  return {
    code,
    message,
    ...(hint !== undefined && { hint }),
    ...(origin !== undefined && { object: origin.object, field: origin.field }),
    template,
    line,
    column,
    ...(file !== undefined && { file: file.file, fileLine: file.line }),
    ...(sourceLine !== undefined && { sourceLine }),
    ...(origin?.overrode !== undefined && { overrode: origin.overrode }),
    ...(chain.length > 0 && { chain }),
    text,
  };
}

export function ofConfig(problem: ConfigProblem): ReportedProblem {
  const { object, field, message, hint, position, templateLine } = problem;
  return {
    code: "HAPTIC_E_CONFIG_INVALID",
    message,
    ...(hint !== undefined && { hint }),
    object,
    ...(field !== "" && { field }),
    ...(templateLine !== undefined && { line: templateLine }),
    ...(position !== undefined && { file: position.file, fileLine: position.line }),
    text: formatProblem(problem),
  };
}

/** A problem that belongs to a file rather than to an object. */
export function ofFile(file: string, message: string, fileLine?: number): ReportedProblem {
  return {
    code: "HAPTIC_E_CONFIG_INVALID",
    message,
    file,
    ...(fileLine !== undefined && { fileLine }),
    text: `${file}${fileLine === undefined ? "" : `:${fileLine}`}: ${message}`,
  };
}

/** Throws an InputError unless all problems are warnings. */
export function assertValid(problems: readonly ConfigProblem[]): void {
  const errors = problems.filter(({ kind }) => kind !== "ignored");
  if (errors.length > 0) throw new InputError(errors.map(ofConfig));
}
