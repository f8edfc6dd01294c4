/** Converts the commands' problems to those that the editor marks. */
import { HapticError } from "../../common/errors.ts";
import { InputError } from "../../input/input-error.ts";
import type { ReportedProblem } from "../../input/problems.ts";
import type { Position, Problem, SourceFile } from "./protocol.ts";

/** An error in a call to a library is located inside the library, so find the call in the user's own files. */
function findCall(chain: readonly string[], files: readonly SourceFile[]): Position | undefined {
  const calls = chain.flatMap((step) => {
    const [, file, line] = /\((.+):(\d+)\)$/.exec(step) ?? [];
    return file === undefined ? [] : { file, line: Number(line) };
  });
  return calls.find(({ file }) => files.some(({ name }) => name === file));
}

export function toProblem(
  reported: ReportedProblem,
  severity: Problem["severity"],
  files: readonly SourceFile[],
): Problem {
  const { text, hint, file, fileLine = 1, sourceLine, column = 1, chain = [] } = reported;
  const message = hint === undefined ? reported.message : `${reported.message} (${hint})`;
  const call = files.some(({ name }) => name === file) ? undefined : findCall(chain, files);
  if (call !== undefined) {
    const source = files.find(({ name }) => name === call.file)!.text.split("\n")[call.line - 1] ?? "";
    const summary = `${call.file}:${call.line}: ${message}\n  ${source.trim()}`;
    return { severity, message, text: `${summary}\n  reported by ${reported.template}`, position: call };
  }
  const position = file === undefined ? undefined : { file, line: fileLine };
  return { severity, message, text, position, excerpt: sourceLine && [...sourceLine].slice(column - 1).join("") };
}

/** Converts an error in the user's input to problems. Any other error is rethrown. */
export function problemsOf(error: unknown, files: readonly SourceFile[]): Problem[] {
  if (error instanceof InputError)
    return error.problems.map((each) => toProblem(each as ReportedProblem, "error", files));
  if (!(error instanceof HapticError)) throw error;
  return [{ severity: "error", message: error.message, text: [error.message, error.hint].filter(Boolean).join("\n") }];
}
