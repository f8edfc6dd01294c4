/** Prints the result of `haptic render`. */
import type { CheckVerdict } from "../../adapters/haproxy/index.ts";
import type { LoadedObject } from "../../engine/config/index.ts";
import { joinBlocks } from "../../engine/plan/index.ts";
import type { PlanFile } from "../../engine/plan/types.ts";
import {
  describeErrorOrigin,
  type ErrorOrigin,
  type ExplainedFile,
  type RenderOutcome,
  type RenderResult,
} from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Profile } from "../../engine/templating/index.ts";
import { listing } from "../../common/input-error.ts";
import { printJson, say } from "../output/print.ts";
import { findInvalidName } from "../../toolkit/input/names.ts";
import { ofTemplate, type OutputForm, type ReportedProblem } from "../../toolkit/input/problems.ts";
import { formatProfile } from "../output/profile.ts";
import { explainedText } from "./explain-lines.ts";
import type { ObjectsOutput, Output } from "./outputs.ts";

function print(files: readonly Output[], single: boolean, explained: readonly ExplainedFile[] | undefined): void {
  for (const { path, blocks, secret, size } of files) {
    if (!single) process.stdout.write(`==> ${path} <==\n`);
    if (secret) {
      process.stdout.write(`(${size} bytes hidden because they may hold a key; use --output-dir)\n`);
    } else {
      const lines = explained?.find((file) => file.path === path);
      process.stdout.write(lines === undefined ? joinBlocks(blocks) : explainedText(lines));
    }
    if (!single) process.stdout.write("\n");
  }
}

const withoutData = (secret: KubeObject): object => ({ ...secret, data: undefined, stringData: undefined });

interface Report {
  readonly form: OutputForm;
  readonly resources: readonly LoadedObject[];
  readonly outcome: RenderOutcome;
  readonly files: readonly PlanFile[];
  readonly objects: readonly ObjectsOutput[];
  readonly errorOrigins: readonly ErrorOrigin[];
  readonly warnings: readonly ReportedProblem[];
  readonly notes: readonly string[];
  readonly verdict: CheckVerdict | undefined;
  readonly profile: Profile | undefined;
  readonly directory: string | undefined;
  readonly single: boolean;
  readonly explained: readonly ExplainedFile[] | undefined;
}

/** Returns the exit code. */
export function printReport(report: Report): number {
  const { form, outcome, files, warnings, notes, verdict, profile, directory, single, explained } = report;
  const { objects, errorOrigins } = report;
  const isolated = outcome.isolated.map(({ source, id, object, problem }) => ({
    source,
    id,
    problem: findInvalidName(object, report.resources) ?? ofTemplate(problem),
  }));
  const problems = outcome.problems.map(ofTemplate);
  const rejected = verdict?.accepted === false;
  const ok = outcome.result !== undefined && isolated.length === 0 && !rejected;
  const result: RenderResult | undefined = outcome.result;
  if (form === "json") {
    printJson({
      ok,
      problems,
      isolated,
      warnings,
      notes,
      files: files.map(({ path, kind, size, secret, blocks }) => ({
        path,
        kind,
        size,
        ...(directory === undefined && !secret && { text: joinBlocks(blocks).toString("utf8") }),
        ...(explained !== undefined && !secret && { lines: explained.find((file) => file.path === path)?.lines }),
      })),
      objects: objects.flatMap(({ template, objects: rendered }) =>
        rendered.map((object) => ({ template, object: object.kind === "Secret" ? withoutData(object) : object })),
      ),
      events: result?.events ?? [],
      ...(verdict !== undefined && {
        check: { accepted: verdict.accepted, message: verdict.unmasked(), ...(rejected && { origins: errorOrigins }) },
      }),
      ...(profile !== undefined && { profile: profile.rows() }),
    });
    return ok ? 0 : 1;
  }
  if (directory === undefined || explained !== undefined) print([...files, ...objects], single, explained);
  process.stderr.write(listing([...warnings, ...problems]));
  for (const note of notes) say(`left out: ${note}`);
  for (const { source, id, problem } of isolated) say(`not rendered: ${source} ${id}\n${problem.text}\n`);
  for (const { object, reason, message } of result?.events ?? []) {
    say(`event: ${reason} ${object.kind} ${object.namespace}/${object.name}: ${message}`);
  }
  if (profile !== undefined) process.stderr.write(formatProfile(profile));
  if (verdict !== undefined && verdict.message !== "") say(verdict.unmasked());
  for (const origin of errorOrigins) say(describeErrorOrigin(origin));
  if (verdict !== undefined) {
    say(verdict.accepted ? "HAProxy accepted the configuration" : "HAProxy rejected the configuration");
  }
  if (directory !== undefined && result !== undefined) {
    say(`${files.length + objects.length} files written to ${directory}`);
  }
  return ok ? 0 : 1;
}
