/** Converts the results of an evaluation to the updates that the page shows. */
import { listProblems, type Rendering, toProblem } from "../../toolkit/authoring/index.ts";
import { needsCluster } from "../../diagnosis/explain/index.ts";
import { joinBlocks } from "../../engine/plan/index.ts";
import { describeErrorOrigin, type ExplainedFile, findErrorOrigins } from "../../engine/render/index.ts";
import type { LineOrigin } from "../../engine/templating/index.ts";
import type { TestResult } from "../../adapters/validation/index.ts";
import { type ClusterModel, describeModel } from "../../toolkit/input/model/cluster-model.ts";
import { listObjects, type Output, selectOutputs } from "../render/outputs.ts";
import { formatAssertion } from "../validate/summary.ts";
import type { LineSource, Problem, SourceFile, TestReport, Update } from "./protocol.ts";

/** Longer outputs are cut off in the page. */
const MAX_OUTPUT_BYTES = 2 * 1024 * 1024;

export type Files = readonly SourceFile[];

export const isShown = ({ size, secret }: Output): boolean => size <= MAX_OUTPUT_BYTES && !secret;

function toSourceFile({ path, blocks, size, secret }: Output): SourceFile {
  if (secret) return { name: path, text: `(${size} bytes hidden because they may hold a key)\n` };
  const text = joinBlocks(blocks).toString("utf8", 0, MAX_OUTPUT_BYTES);
  return { name: path, text: size > MAX_OUTPUT_BYTES ? `${text}\n(cut off; the file has ${size} bytes)\n` : text };
}

/** An origin's `fileLine` holds only for a literal block. This finds the line in folded and quoted templates too. */
function locateOrigin(origin: LineOrigin, files: Files, text: string): Problem {
  const { column: _, object: __, ...position } = origin;
  return toProblem({ ...position, code: "", message: text, text }, "error", files);
}

/** By output name, the source of each line. `locateOrigin` is too slow for all lines, so literal blocks skip it. */
export function listSources(outputs: readonly ExplainedFile[], files: Files): Record<string, (LineSource | null)[]> {
  const fileLines = new Map(files.map(({ name, text }) => [name, text.split("\n")]));
  const toSource = (origin: LineOrigin | undefined): LineSource | null => {
    if (origin?.file === undefined) return null;
    const { file, fileLine = 1, template, object } = origin;
    // The line above a template's first has its key, which ends in `|` for a literal block.
    const isLiteral = /: +\|/.test(fileLines.get(file)?.[fileLine - origin.line - 1] ?? "");
    const line = isLiteral ? fileLine : locateOrigin(origin, files, "").position!.line;
    const subject = object && ` for ${object.alias} ${[object.namespace, object.name].filter(Boolean).join("/")}`;
    return { file, line, label: template + (subject ?? "") };
  };
  return Object.fromEntries(outputs.map(({ path, lines }) => [path, lines.map(({ origin }) => toSource(origin))]));
}

export function describeRendering(rendering: Rendering, model: ClusterModel, files: Files): Update {
  const { result } = rendering.outcome;
  const selected = result && selectOutputs([...result.plan.files.values()], listObjects(result));
  const events = (result?.events ?? []).map(({ object, reason, message }): Problem & { reason: string } => {
    const text = `${reason} ${object.kind} ${object.namespace}/${object.name}: ${message}`;
    const position = model.positions.get(`${object.kind} ${object.namespace && `${object.namespace}/`}${object.name}`);
    return { severity: "warning", message: text, text, position, reason };
  });
  const renderNotes = rendering.notes.filter((note) => !model.unused.includes(note));
  const warnings = events.filter((event) => !needsCluster(event));
  return {
    type: "rendered",
    ...(selected && { outputs: [...selected.files, ...selected.objects].map(toSourceFile) }),
    events: events.map(({ text }) => text),
    notes: [...describeModel(model), ...renderNotes],
    problems: [...listProblems(rendering, files), ...warnings],
  };
}

/** Places each of HAProxy's alerts at the template that wrote the rejected line. */
export function locateRejection(message: string, explained: ExplainedFile[], files: Files): Problem[] {
  const problems = findErrorOrigins(message, explained).map((found): Problem => {
    const lineNumber = new RegExp(`:${found.line}\\b`);
    const alert = message.split("\n").find((line) => lineNumber.test(line)) ?? message;
    return { ...locateOrigin(found.origin, files, `${alert}\n${describeErrorOrigin(found)}`), message: alert };
  });
  return problems.length > 0 ? problems : [{ severity: "error", message, text: message }];
}

/** Places each warning about an accepted configuration like an alert. */
export function locateWarnings(message: string, explained: ExplainedFile[], files: Files): Problem[] {
  const warnings = message.split(/^\[WARNING\] */m).filter((warning) => warning.trim() !== "");
  return warnings
    .map((warning) => locateRejection(`HAProxy warns: ${warning.trimEnd()}`, explained, files)[0]!)
    .map((problem) => ({ ...problem, severity: "warning" }));
}

export function describeTest({ testName, passed, skipped, assertions, events = [] }: TestResult): TestReport {
  const failed = assertions.filter((assertion) => !assertion.passed);
  const result = passed ? "passed" : "failed";
  return {
    name: testName,
    state: skipped === undefined ? result : "skipped",
    details: skipped ?? [...failed.map(formatAssertion), ...events.map((event) => `Event: ${event}`)].join("\n"),
    position: failed[0]?.position,
  };
}

export function listFailures({ testName, assertions }: TestResult, files: Files): Problem[] {
  return assertions.flatMap((assertion): Problem | [] => {
    if (assertion.passed) return [];
    const message = `test ${testName}: ${assertion.error}`;
    const text = `test ${testName}: ${formatAssertion(assertion)}`;
    if (assertion.origin?.file !== undefined) return { ...locateOrigin(assertion.origin, files, text), message };
    return { severity: "error", message, text, position: assertion.position };
  });
}
