/** `haptic render`: a whole configuration, rendered from files without a cluster. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { MAIN_TEMPLATE, PODS_ALIAS } from "../config/index.ts";
import { HaproxyNotFoundError, UsageError } from "../errors.ts";
import {
  capabilitiesOf,
  type CheckVerdict,
  createChecker,
  createSpawner,
  type LocatedHaproxy,
  locateHaproxy,
} from "../haproxy/index.ts";
import { joinBlocks } from "../plan/index.ts";
import type { PlanFile } from "../plan/types.ts";
import { previewTemplate, type RenderContext, type RenderOutcome, type RenderResult } from "../render/index.ts";
import { Profile } from "../templating/index.ts";
import { explained, type ExplainedFile, explainedText } from "./output/explain-lines.ts";
import { haproxyFlag, libraryFlag, outputFlag, schemaDirFlag } from "./program/flags.ts";
import { compile } from "./input/compile.ts";
import { load, type Loaded, type Templates } from "./input/loading.ts";
import { printJson, say } from "./output/print.ts";
import { ofTemplate, type OutputForm, type ReportedProblem } from "./output/problems.ts";
import { loadStores } from "./input/resources.ts";
import { listing } from "./output/errors.ts";
import { formatProfile } from "./output/profile.ts";
import { warnAboutStaleFiles } from "./output/stale-files.ts";
import { defineCommand } from "./program/command.ts";

const flagSpecs = {
  file: {
    value: "path",
    short: "f",
    multiple: true,
    help: "File or directory with the configuration, libraries and resources",
  },
  resources: { value: "path", multiple: true, help: "File or directory with more resources, or - for standard input" },
  library: libraryFlag,
  "schema-dir": schemaDirFlag,
  namespace: { value: "name", help: "Namespace for objects without one (default: the configuration's namespace)" },
  snippet: { value: "name", help: "Render only this snippet instead of haproxy.cfg" },
  "output-dir": { value: "dir", help: "Write the files to this directory instead of printing them" },
  haproxy: haproxyFlag,
  check: { help: "Validate the result with haproxy -c; skipped with a note if HAProxy is not installed" },
  profile: { help: "Print call counts and timings per template to standard error" },
  trace: { help: "Print the start and end of each template to standard error" },
  "explain-lines": { help: "Prefix each line with its template location and source object" },
  output: outputFlag,
} as const;

/** The configuration with one snippet in the place of haproxy.cfg, and nothing else to render. */
function onlySnippet({ spec, sources }: Loaded, name: string): Pick<Loaded, "spec" | "sources"> {
  const known = Object.keys(spec.templateSnippets ?? {});
  if (!known.includes(name)) {
    throw new UsageError(
      `--snippet: there is no snippet ${JSON.stringify(name)}`,
      `there are ${known.sort().join(", ")}`,
    );
  }
  const text = previewTemplate(spec, name);
  const { maps: _, files: __, sslCertificates: ___, haproxyConfig: ____, ...rest } = spec;
  const main = sources.find((source) => source.name === MAIN_TEMPLATE);
  return {
    spec: { ...rest, k8sResources: {} },
    sources: sources.map((source) => (source === main ? { name: source.name, text, origin: source.origin } : source)),
  };
}

/** The HAProxy to ask; undefined (and a note) where none is there and none was named. */
async function findHaproxy(wanted: string | undefined): Promise<LocatedHaproxy | undefined> {
  try {
    return await locateHaproxy({ wanted, environment: process.env, say, install: wanted !== undefined });
  } catch (error) {
    if (wanted !== undefined || !(error instanceof HaproxyNotFoundError)) throw error;
    say(`not checked: ${error.message}`);
    return undefined;
  }
}

async function check(files: readonly PlanFile[], haproxy: LocatedHaproxy): Promise<CheckVerdict> {
  const spawner = createSpawner();
  const checker = createChecker({ binary: haproxy.path, spawner, nice: 0 });
  try {
    return await checker.check(files, new AbortController().signal);
  } finally {
    await checker.close();
    await spawner.close();
  }
}

function write(files: readonly PlanFile[], directory: string): void {
  for (const { path, blocks, secret } of files) {
    const target = join(directory, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, joinBlocks(blocks), secret ? { mode: 0o600 } : {});
  }
  warnAboutStaleFiles(
    directory,
    files.map(({ path }) => path),
  );
}

type Processing = { readonly postProcessing?: unknown };

function unprocessed<T extends Processing>(entry: T): Omit<T, "postProcessing"> {
  const { postProcessing: _, ...rest } = entry;
  return rest;
}

/** The specification without processors of what is rendered. */
function withoutProcessors(spec: Loaded["spec"]): Loaded["spec"] {
  const all = <T extends Processing>(entries: Readonly<Record<string, T>> | undefined): Record<string, T> =>
    Object.fromEntries(Object.entries(entries ?? {}).map(([name, entry]) => [name, unprocessed(entry) as T]));
  const { haproxyConfig, maps, files, sslCertificates } = spec;
  return {
    ...spec,
    ...(haproxyConfig !== undefined && { haproxyConfig: unprocessed(haproxyConfig) as typeof haproxyConfig }),
    ...(maps !== undefined && { maps: all(maps) }),
    ...(files !== undefined && { files: all(files) }),
    ...(sslCertificates !== undefined && { sslCertificates: all(sslCertificates) }),
  };
}

/** What made each line of the files that hold no keys: rendered once more, with marks and without processors. */
async function explain(
  files: readonly PlanFile[],
  templates: Templates,
  context: RenderContext,
): Promise<ExplainedFile[]> {
  const { createService, provenance } = await compile(templates, { provenance: true });
  const outcome = await createService().render(context, new AbortController().signal);
  const marked = new Map([...(outcome.result?.plan.files.entries() ?? [])].map(([, file]) => [file.path, file]));
  return files
    .filter(({ secret }) => !secret)
    .map(({ path, blocks }) => {
      const made = marked.get(path);
      const lines = made === undefined ? [] : provenance!.linesOf(joinBlocks(made.blocks).toString("utf8"));
      return { path, lines: explained(joinBlocks(blocks).toString("utf8"), lines) };
    });
}

function print(files: readonly PlanFile[], single: boolean, told: readonly ExplainedFile[] | undefined): void {
  for (const { path, blocks, secret, size } of files) {
    if (!single) process.stdout.write(`==> ${path} <==\n`);
    if (secret) process.stdout.write(`(${size} bytes that may hold a key: --output-dir writes them)\n`);
    else {
      const lines = told?.find((file) => file.path === path);
      process.stdout.write(lines === undefined ? joinBlocks(blocks) : explainedText(lines));
    }
    if (!single) process.stdout.write("\n");
  }
}

interface Report {
  readonly form: OutputForm;
  readonly outcome: RenderOutcome;
  readonly files: readonly PlanFile[];
  readonly warnings: readonly ReportedProblem[];
  readonly notes: readonly string[];
  readonly verdict: CheckVerdict | undefined;
  readonly profile: Profile | undefined;
  readonly directory: string | undefined;
  readonly single: boolean;
  readonly explained: readonly ExplainedFile[] | undefined;
}

function tell(report: Report): number {
  const { form, outcome, files, warnings, notes, verdict, profile, directory, single, explained: told } = report;
  const isolated = outcome.isolated.map(({ source, id, problem }) => ({ source, id, problem: ofTemplate(problem) }));
  const problems = outcome.problems.map(ofTemplate);
  const refused = verdict?.accepted === false;
  const ok = outcome.result !== undefined && isolated.length === 0 && !refused;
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
        ...(told !== undefined && { lines: told.find((file) => file.path === path)?.lines }),
      })),
      events: result?.events ?? [],
      notCarriedOut: result?.notCarriedOut ?? [],
      ...(verdict !== undefined && { check: { accepted: verdict.accepted, message: verdict.message } }),
      ...(profile !== undefined && { profile: profile.rows() }),
    });
    return ok ? 0 : 1;
  }
  if (directory === undefined || told !== undefined) print(files, single, told);
  process.stderr.write(listing([...warnings, ...problems]));
  for (const note of notes) say(`left out: ${note}`);
  for (const { source, id, problem } of isolated) say(`not rendered: ${source} ${id}\n${problem.text}\n`);
  for (const { object, reason, message } of result?.events ?? [])
    say(`event: ${reason} ${object.kind} ${object.namespace}/${object.name}: ${message}`);
  for (const { message } of result?.notCarriedOut ?? []) say(message);
  if (profile !== undefined) process.stderr.write(formatProfile(profile));
  if (verdict !== undefined && verdict.message !== "") say(verdict.message);
  if (verdict !== undefined) say(verdict.accepted ? "HAProxy accepts it" : "HAProxy refuses it");
  if (directory !== undefined && result !== undefined) say(`${files.length} files written to ${directory}`);
  return ok ? 0 : 1;
}

export const command = defineCommand({
  description: "Render a HAProxyTemplateConfig and its libraries with resources from files.",
  flags: flagSpecs,
  epilog: `Exit codes: 0 success; 1 invalid file, template or object, or rejected by HAProxy; 2 usage error.`,
  async run(flags) {
    const form = flags.output;
    const loaded = load([...flags.file, ...flags.resources], {
      bundled: flags.library,
      schemaDirs: flags["schema-dir"],
      namespace: flags.namespace,
    });
    const templates = flags.snippet === undefined ? loaded : { ...loaded, ...onlySnippet(loaded, flags.snippet) };
    const haproxy = flags.check || flags.haproxy !== undefined ? await findHaproxy(flags.haproxy) : undefined;

    // oxlint-disable-next-line haptic/no-ambient-time -- handed on: what is rendered does not depend on it
    const profile =
      flags.profile || flags.trace ? new Profile(() => performance.now(), flags.trace ? say : undefined) : undefined;
    const { createService, warnings: templateWarnings } = await compile(templates, profile && { profile });
    for (const { text } of templateWarnings) process.stderr.write(`${text}\n`);
    const { stores, notes, warnings } = loadStores(loaded);
    const snapshot = stores.snapshot();
    const context: RenderContext = {
      snapshot,
      haproxyPods: snapshot.alias(PODS_ALIAS),
      capabilities: capabilitiesOf(haproxy?.version ?? "3.4"),
      renderMode: "reconcile",
    };
    const outcome = await createService().render(context, new AbortController().signal);
    const files = [...(outcome.result?.plan.files.entries() ?? [])].map(([, file]) => file);
    const told =
      flags["explain-lines"] && outcome.result !== undefined
        ? await explain(files, { ...templates, spec: withoutProcessors(templates.spec) }, context)
        : undefined;
    const directory = flags["output-dir"];
    if (directory !== undefined && outcome.result !== undefined) write(files, directory);
    const checked = flags.check && haproxy !== undefined && outcome.result !== undefined;
    const verdict = checked ? await check(files, haproxy) : undefined;
    const single = flags.snippet !== undefined && files.length === 1;
    return tell({
      form,
      outcome,
      files,
      warnings,
      notes,
      verdict,
      profile: flags.profile ? profile : undefined,
      directory,
      single,
      explained: told,
    });
  },
});
