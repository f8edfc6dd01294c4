/** `haptic render`: renders a whole configuration from files, without a cluster. */
import { dirname, join } from "node:path";
import { MAIN_TEMPLATE, PODS_ALIAS } from "../engine/config/index.ts";
import { UsageError } from "../common/errors.ts";
import { replaceFile } from "../common/replace-file.ts";
import { capabilitiesOf, loadsLua } from "../adapters/haproxy/index.ts";
import { joinBlocks } from "../engine/plan/index.ts";
import { findErrorOrigins, previewTemplate, type RenderContext, traceOrigins } from "../engine/render/index.ts";
import { Profile } from "../engine/templating/index.ts";
import { listObjects, type Output, selectOutputs } from "./render/outputs.ts";
import { check } from "./render/check.ts";
import { printReport } from "./render/report.ts";
import { fileFlag, haproxyFlag, libraryFlag, outputFlag, schemaDirFlag } from "./program/flags.ts";
import { compile } from "../toolkit/input/compile.ts";
import { findHaproxy } from "./input/haproxy.ts";
import { fetchFlag, httpSources } from "./input/http.ts";
import { load, type Loaded } from "../toolkit/input/loading.ts";
import { say } from "./output/print.ts";
import { withProgress } from "./output/progress.ts";
import { loadStores } from "../toolkit/input/resources.ts";
import { warnAboutStaleFiles } from "./output/stale-files.ts";
import { createOutputDirectory } from "./output/directory.ts";
import { defineCommand } from "./program/command.ts";

const flagSpecs = {
  file: { ...fileFlag, help: "File or directory with the configuration, libraries and resources" },
  resources: { value: "path", multiple: true, help: "File or directory with more resources, or - for standard input" },
  library: libraryFlag,
  "schema-dir": schemaDirFlag,
  namespace: { value: "name", help: "Namespace for objects without one (default: the configuration's namespace)" },
  snippet: { value: "name", help: "Render only this snippet instead of haproxy.cfg" },
  only: {
    value: "name",
    multiple: true,
    help: "Show only this output, such as haproxy.cfg, host.map or k8s/NAME.yaml; * is a wildcard",
  },
  "output-dir": { value: "dir", help: "Write the files to this directory instead of printing them" },
  fetch: fetchFlag,
  haproxy: haproxyFlag,
  check: { help: "Validate the result with haproxy -c; HAProxy is downloaded if it is missing" },
  profile: { help: "Print call counts and timings per template to standard error" },
  trace: { help: "Print the start and end of each template to standard error" },
  "explain-lines": { help: "Prefix each line with its template, source object and file position" },
  output: outputFlag,
} as const;

/** Replaces haproxy.cfg with one snippet and drops all other outputs. */
function onlySnippet({ spec, sources }: Loaded, name: string): Pick<Loaded, "spec" | "sources"> {
  const known = Object.keys(spec.templateSnippets ?? {});
  if (!known.includes(name)) {
    throw new UsageError(
      `--snippet: unknown snippet ${JSON.stringify(name)}`,
      `Available snippets: ${known.sort().join(", ")}`,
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

/** Tracing needs a profile too, because the profile sees each template start and end. */
function createProfile(flags: { readonly profile: boolean; readonly trace: boolean }): Profile | undefined {
  if (!flags.profile && !flags.trace) return undefined;
  return new Profile(() => performance.now(), flags.trace ? say : undefined);
}

function writeOutputs(files: readonly Output[], directory: string, isComplete: boolean): void {
  for (const { path, blocks, secret } of files) {
    const target = join(directory, path);
    createOutputDirectory(dirname(target));
    replaceFile(target, joinBlocks(blocks), secret ? 0o600 : undefined);
  }
  const paths = files.map(({ path }) => path);
  if (isComplete) warnAboutStaleFiles(directory, paths);
}

export const command = defineCommand({
  description: "Render a HAProxyTemplateConfig and its libraries with resources from files.",
  flags: flagSpecs,
  epilog: `Exit codes: 0 success; 1 invalid file, template or object, or --check failed or could not run; 2 usage error.`,
  async run(flags) {
    const form = flags.output;
    const loaded = load([...flags.file, ...flags.resources], {
      bundled: flags.library,
      schemaDirs: flags["schema-dir"],
      namespace: flags.namespace,
    });
    const templates = flags.snippet === undefined ? loaded : { ...loaded, ...onlySnippet(loaded, flags.snippet) };
    const needsLua = flags.check && loadsLua(templates.spec);
    const haproxy =
      flags.check || flags.haproxy !== undefined ? await findHaproxy(flags.haproxy, { needsLua }) : undefined;

    const profile = createProfile(flags);
    const program = await compile(templates, profile && { profile });
    for (const { text } of program.warnings) process.stderr.write(`${text}\n`);

    const { stores, notes, warnings } = loadStores(loaded);
    const snapshot = stores.snapshot();
    const httpNotes: string[] = [];
    const context: RenderContext = {
      snapshot,
      haproxyPods: snapshot.alias(PODS_ALIAS),
      capabilities: capabilitiesOf(haproxy?.version ?? "3.4", haproxy?.features),
      renderMode: "reconcile",
      external: httpSources(flags.fetch, (note) => httpNotes.push(note)),
    };
    const outcome = await withProgress("Rendering", () =>
      program.createService().render(context, new AbortController().signal),
    );
    const { result } = outcome;

    const planFiles = [...(result?.plan.files.values() ?? [])];
    const shouldCheck = flags.check && haproxy !== undefined && result !== undefined;
    const verdict = shouldCheck ? await check(planFiles, haproxy) : undefined;
    const isRejected = verdict?.accepted === false;
    const needsOrigins = result !== undefined && (flags["explain-lines"] || isRejected);
    const origins = needsOrigins ? await traceOrigins(planFiles, program, context) : undefined;

    const { files, objects } =
      result === undefined ? { files: [], objects: [] } : selectOutputs(planFiles, listObjects(result), flags.only);
    const directory = flags["output-dir"];
    if (directory !== undefined && result !== undefined) {
      writeOutputs([...files, ...objects], directory, flags.only.length === 0);
    }
    const hasSelection = flags.snippet !== undefined || flags.only.length > 0;
    const single = hasSelection && files.length + objects.length === 1;
    return printReport({
      form,
      resources: loaded.resources,
      outcome,
      files,
      warnings,
      notes: [...notes, ...httpNotes],
      verdict,
      profile: flags.profile ? profile : undefined,
      directory,
      single,
      objects,
      explained: flags["explain-lines"] ? origins : undefined,
      errorOrigins: isRejected ? findErrorOrigins(verdict.message, origins!) : [],
    });
  },
});
