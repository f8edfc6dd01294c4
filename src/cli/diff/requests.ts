/** `haptic diff --requests`: shows what a change does to requests. */
import { compareVersions, renderVersions, type Unverified, type Version } from "../../toolkit/comparison/index.ts";
import { renderForRequests } from "../../toolkit/deployment/index.ts";
import { forwardedEnvironment } from "../../adapters/haproxy/index.ts";
import type { RenderProgram } from "../../engine/render/index.ts";
import { compile } from "../../toolkit/input/compile.ts";
import type { Templates } from "../../toolkit/input/loading.ts";
import { type ClusterModel, describeModel, modelVersions } from "../../toolkit/input/model/cluster-model.ts";
import { listMistakes } from "../../toolkit/input/model/mistakes.ts";
import { countAssumptions } from "../../toolkit/input/model/notes.ts";
import { listUnseenServices } from "../../toolkit/input/model/unseen-services.ts";
import { findHaproxy } from "../input/haproxy.ts";
import { httpSources } from "../input/http.ts";
import { printJson, say } from "../output/print.ts";
import { progressBar, showProgress } from "../output/progress.ts";
import { failAtSignals } from "../program/signals.ts";
import { foldNotes } from "./notes.ts";
import { type LocatedComparison, locateEntries } from "./positions.ts";
import { identifyConfiguration } from "./rendering.ts";
import { formatMarkdown, formatText, toOneLine } from "./request-report.ts";
import { describeNoRoutes, explainUnserved, FOREIGN_CLASS } from "./unserved.ts";
import type { Versions } from "./versions.ts";

export interface RequestOptions {
  readonly untrusted: boolean;
  readonly values: readonly string[];
  readonly internal: readonly string[];
  readonly haproxy: string | undefined;
  readonly "run-lua": boolean;
  readonly "fail-on": readonly (readonly string[])[];
  readonly fetch: boolean;
  readonly verbose: boolean;
  readonly output: string;
}

/** With fewer rules or objects, a pipeline's log gets no progress lines. */
const LARGE_INPUT = 400;

export function reportProgress(done: number, total: number): void {
  if (process.stderr.isTTY) {
    showProgress(`Sending requests ${progressBar(done, total)}`);
  } else if (total >= LARGE_INPUT && (done * 10) % total < 10) {
    say(`sending requests: ${Math.floor((100 * done) / total)}%`);
  }
}

/** The environments of a repository usually have the same configuration. */
const programs = new Map<string, Promise<RenderProgram>>();

export function compileOnce(loaded: Templates): Promise<RenderProgram> {
  const id = identifyConfiguration(loaded);
  if (!programs.has(id)) programs.set(id, compile(loaded));
  return programs.get(id)!;
}

export async function compareFiles(
  versions: Versions,
  options: RequestOptions,
  notes: Set<string>,
): Promise<LocatedComparison> {
  const { old, edited, isIncomplete } = versions;
  const environment = options.untrusted ? forwardedEnvironment(process.env) : undefined;
  const haproxy = await findHaproxy(options.haproxy, { needsLua: true });
  const now = Date.now();
  const models = await modelVersions(old, edited, { standIns: true, guardInputs: true, isIncomplete, now });
  const external = httpSources(options.fetch, (note) => notes.add(note));
  const program = identifyConfiguration(old) === identifyConfiguration(edited) ? await compileOnce(edited) : undefined;
  // Each render then continues the one before it, as in a controller, and costs only what differs.
  const service = program?.createService();
  const given = new Set([...old.resources, ...edited.resources]);
  const render = async (model: ClusterModel, name: "old" | "new"): Promise<Version> => {
    const { loaded, objects, stores, warnings } = model;
    for (const note of [...warnings.map(({ text }) => text), ...describeModel(model)]) notes.add(note);
    if (process.stderr.isTTY) showProgress(`Rendering the ${name} version`);
    else if (loaded.resources.length >= LARGE_INPUT) say(`rendering the ${name} version`);
    const input = { loaded, stores, haproxy, now, external, service, confinedTo: environment };
    const { outcome, extraContext } = await renderForRequests(input, new AbortController().signal);
    const unserved = model.unserved.map((object) => ({ object, reason: FOREIGN_CLASS }));
    const assumed = loaded.resources.filter((each) => !given.has(each)).map(({ object }) => object);
    const assumesLibraries = options.values.length === 0;
    return { outcome, extraContext, objects, assumed, unserved, assumesLibraries, warnings: listMistakes(objects) };
  };
  const [before, after] = await renderVersions(models, render);
  const unseen = (versions.isRepository ? listUnseenServices(...models) : []).map(({ route, service }): Unverified => ({
    cause: "service",
    subject: route,
    detail: `Check that the ${service} exists.`,
    isAffected: true,
    protection: "unverified",
  }));
  showProgress("Starting HAProxy");
  const comparison = await compareVersions(before, after, {
    binary: haproxy.path,
    runLua: options["run-lua"],
    environment,
    internal: options.internal,
    inputGaps: [...versions.listGaps(), ...unseen],
    onProgress: reportProgress,
  });
  const unverified = explainUnserved(comparison.unverified, [before, after]);
  return locateEntries({ ...comparison, unverified }, models[0].positions, models[1].positions);
}

/** Returns the exit code. */
export const diffRequests = (versions: Versions, options: RequestOptions): Promise<number> =>
  runComparison((notes) => compareFiles(versions, options, notes), options);

/** Prints the result of `compare`, and returns the exit code. */
export async function runComparison(
  compare: (notes: Set<string>) => Promise<LocatedComparison>,
  options: RequestOptions,
): Promise<number> {
  // The rendered files hold credentials, and are removed when the process exits.
  failAtSignals();
  const allNotes = new Set<string>();
  const comparison = await compare(allNotes).finally(() => showProgress(""));
  const notes = foldNotes(allNotes);
  if (comparison.routes > 0) return printComparison(comparison, notes, options);
  for (const note of notes) say(toOneLine(note));
  throw describeNoRoutes(comparison.unverified);
}

/** Returns the exit code. */
export function printComparison(
  comparison: LocatedComparison,
  notes: readonly string[],
  options: RequestOptions,
): number {
  const { changes, inherited, unverified, protection } = comparison;
  if (options.output === "json") printJson({ ok: true, ...comparison, notes });
  else process.stdout.write(options.output === "markdown" ? formatMarkdown(comparison, notes) : formatText(comparison));
  if (options.output === "text") {
    for (const note of options.verbose ? notes : countAssumptions(notes)) say(toOneLine(note));
  }
  const failures: Record<string, boolean> = {
    change: changes.length + inherited.length > 0 || unverified.some(({ isAffected }) => isAffected),
    protection: protection !== "kept",
    broken: changes.some(({ isBroken }) => isBroken),
  };
  const wanted = options["fail-on"].flat();
  return (wanted.length > 0 ? wanted : ["change"]).some((each) => failures[each]) ? 1 : 0;
}
