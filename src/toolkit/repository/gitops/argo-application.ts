/** Renders an Argo CD Application. Each of its sources is a Helm chart, a kustomization or a directory of manifests. */
import { dirname, join, matchesGlob, relative } from "node:path/posix";
import type { LoadedObject } from "../../../engine/config/index.ts";
import { formatYaml } from "../../../engine/manifest/index.ts";
import { describeObject, stringsAt, valuesAt } from "../../input/model/references.ts";
import { type Build, withDefaultNamespace } from "../build/build.ts";
import { pullChart, readChart, readChartFile } from "../build/charts.ts";
import {
  type Fields,
  mergeFields,
  parseFields,
  pick,
  recordAt,
  recordsAt,
  textAt,
  toComparable,
} from "../build/fields.ts";
import { renderChart } from "../build/helm.ts";
import { findKustomization } from "../build/kustomization.ts";
import { kustomize, readKustomization } from "../build/kustomize.ts";
import { BuildError } from "../build/tools.ts";
import { type Scope, subjectOf } from "./scope.ts";

/** The fields that are applied, or that cannot affect a route. */
const KNOWN = {
  spec: [
    "source",
    "sources",
    "destination",
    "project",
    "syncPolicy",
    "ignoreDifferences",
    "info",
    "revisionHistoryLimit",
  ],
  source: ["repoURL", "targetRevision", "path", "chart", "ref", "name", "helm", "kustomize", "directory", "plugin"],
  helm: [
    "releaseName",
    "namespace",
    "valueFiles",
    "ignoreMissingValueFiles",
    "values",
    "valuesObject",
    "parameters",
    "kubeVersion",
    "apiVersions",
    "version",
    "skipCrds",
    "skipTests",
    "skipSchemaValidation",
    "passCredentials",
  ],
  kustomize: [
    "namePrefix",
    "nameSuffix",
    "namespace",
    "commonLabels",
    "commonAnnotations",
    "patches",
    "components",
    "images",
    "replicas",
    "version",
    "forceCommonLabels",
    "forceCommonAnnotations",
  ],
  directory: ["recurse", "include", "exclude"],
} as const;

interface Context {
  readonly build: Build;
  readonly scope: Scope;
  readonly application: LoadedObject;
}

function resolveIn({ build, scope, application }: Context, source: Fields, path: string): string {
  const origin = { url: textAt(source, "repoURL"), revision: source["targetRevision"] ?? "HEAD" };
  return scope.resolveInSource(build, subjectOf(application), origin, path);
}

/** Replaces the variables of Argo CD's build environment that the Application determines. */
function expandVariables(text: string, { application: { object } }: Context, source: Fields): string {
  const values = new Map([
    ["NAME", object.metadata.name],
    ["NAMESPACE", textAt(object.spec, "destination.namespace") ?? ""],
    ["PROJECT_NAME", textAt(object.spec, "project")],
    ["SOURCE_PATH", textAt(source, "path")],
    ["SOURCE_REPO_URL", textAt(source, "repoURL")],
    ["SOURCE_TARGET_REVISION", textAt(source, "targetRevision")],
  ]);
  return text.replaceAll(
    /\$ARGOCD_APP_(\w+)|\$\{ARGOCD_APP_(\w+)\}/g,
    (variable, plain?: string, braced?: string) => values.get(plain ?? braced!) ?? variable,
  );
}

/**
 * One entry of `helm.valueFiles`, such as `prod.yaml`, `envs/*.yaml`, or `$config/prod.yaml` for the source `config`.
 */
interface ValueFiles {
  readonly entry: string;
  /** In this repository. Undefined for a file of a remote chart. */
  readonly paths: readonly string[] | undefined;
  readonly isPattern: boolean;
}

/** Argo CD walks the directories by name. It applies the matches in one before those in the directories below. */
function listMatches({ tree }: Build, pattern: string): string[] {
  // An empty name sorts first. It marks the end of the directories that `**` stands for.
  const endingLength = Math.max(0, pattern.split("/").toReversed().indexOf("**"));
  const sortKeyOf = (path: string): string => {
    const names = path.split("/");
    return names.toSpliced(names.length - endingLength, 0, "").join("\0");
  };
  const matches = tree.list(".").filter((each) => matchesGlob(each, pattern));
  return matches.sort((a, b) => (sortKeyOf(a) < sortKeyOf(b) ? -1 : 1));
}

function findValueFiles(context: Context, source: Fields, directory: string | undefined, written: string): ValueFiles {
  const { build, application } = context;
  const entry = expandVariables(written, context, source);
  const [, ref, rest = ""] = /^\$([^/]+)\/(.*)/.exec(entry) ?? [];
  const other = recordsAt(application.object.spec, "sources").find((each) => ref !== undefined && each["ref"] === ref);
  if (other === undefined && directory === undefined) return { entry, paths: undefined, isPattern: false };
  const path = other ? join(".", rest) : join(entry.startsWith("/") ? "." : directory!, entry);
  if (path.includes("$")) {
    const candidates = listMatches(build, path.replaceAll(/\$\{?\w*\}?/g, "*"));
    const inputs = Object.fromEntries(candidates.map((file) => [`${file}:`, toComparable(build.readText(file))]));
    const reason = `the values file ${entry} is not applied, because its variable is unknown`;
    build.omissions.push({ ...subjectOf(application), reason, inputs: { entry, ...inputs } });
    return { entry, paths: [], isPattern: true };
  }
  const isPattern = /[*?[]/.test(path);
  const mayBeMissing = recordAt(source, "helm")["ignoreMissingValueFiles"] === true;
  const matches = isPattern ? listMatches(build, path) : [path];
  const present = mayBeMissing ? matches.filter((each) => build.tree.isFile(each)) : matches;
  const paths = present.map((each) => resolveIn(context, other ?? source, each));
  return { entry, paths, isPattern };
}

/** Each file counts once, and one that is listed by its name keeps that position. */
function listValueFiles(context: Context, source: Fields, directory: string | undefined): ValueFiles[] {
  const all = stringsAt(source, "helm.valueFiles").map((entry) => findValueFiles(context, source, directory, entry));
  const named = new Set(all.flatMap(({ paths = [], isPattern }) => (isPattern ? [] : paths)));
  const seen = new Set<string>();
  return all.map((each) => {
    const paths = each.paths?.filter((path) => !seen.has(path) && !(each.isPattern && named.has(path)));
    for (const path of paths ?? []) seen.add(path);
    return { ...each, paths };
  });
}

function toSetFlag(parameter: Fields, context: Context, source: Fields): string {
  const text = expandVariables(textAt(parameter, "value") ?? "", context, source);
  // Argo CD escapes commas, except in a list.
  const value = /^\{.*\}$/s.test(text) ? text : text.replaceAll(/(?<!\\),/g, "\\,");
  return `--set${parameter["forceString"] === true ? "-string" : ""}=${textAt(parameter, "name")}=${value}`;
}

async function renderHelm(context: Context, source: Fields, directory?: string): Promise<LoadedObject[]> {
  const { build, application } = context;
  const helm = recordAt(source, "helm");
  // These are read first, so that they count as inputs even if the chart cannot be fetched.
  const valueFiles = listValueFiles(context, source, directory).map((each) => ({
    ...each,
    texts: each.paths?.map((path) => build.readText(path)),
  }));
  const url = textAt(source, "repoURL") ?? "";
  const remote = {
    repository: url.includes("://") ? url : `oci://${url}`,
    name: url.startsWith("oci:") ? undefined : textAt(source, "chart"),
    version: textAt(source, "targetRevision"),
  };
  const chart = await (directory === undefined ? pullChart(build, remote) : readChart(build, directory));
  const values = valueFiles.flatMap(({ entry, texts }) => {
    const found = texts ?? readChartFile(chart, entry);
    if (found === undefined && helm["ignoreMissingValueFiles"] !== true) {
      throw new BuildError(`the values file ${entry} is missing`);
    }
    return found ?? [];
  });
  const inline = helm["valuesObject"] ?? helm["values"] ?? "";
  const ownValues = directory === undefined ? [] : build.tree.list(join(directory, "values.yaml"));
  const file = [...ownValues, ...valueFiles.flatMap(({ paths }) => paths ?? [])].at(-1);
  return renderChart(build, chart, {
    name: textAt(helm, "releaseName") ?? application.object.metadata.name,
    namespace: textAt(helm, "namespace") ?? textAt(application.object.spec, "destination.namespace"),
    values: [...values, typeof inline === "string" ? inline : formatYaml(inline)],
    flags: recordsAt(helm, "parameters").map((parameter) => toSetFlag(parameter, context, source)),
    kubeVersion: textAt(helm, "kubeVersion"),
    apiVersions: stringsAt(helm, "apiVersions"),
    position: file === undefined ? application.position : { file, line: 1 },
  });
}

function renderKustomize({ build }: Context, options: Fields, file: string): Promise<LoadedObject[]> {
  const own = readKustomization(build, dirname(file))!;
  const fields = {
    ...mergeFields(own, pick(options, ["namePrefix", "nameSuffix", "namespace", "commonLabels", "commonAnnotations"])),
  };
  for (const key of ["patches", "components"]) fields[key] = [...valuesAt(own, key), ...valuesAt(options, key)];
  return kustomize(build, dirname(file), fields, { file, line: 1 });
}

/** In these patterns, `*` also matches a slash. */
export function matchesAcrossSlashes(path: string, pattern: string): boolean {
  const flatten = (text: string): string => `_${text.replaceAll("/", "\u0001")}`;
  // Argo CD reads `{a}` as a list of one alternative, but Node.js takes braces without a comma literally.
  const unwrapped = pattern.replaceAll(/\{([^{},]*)\}/g, "$1");
  return matchesGlob(flatten(path), flatten(unwrapped));
}

function readDirectory({ build }: Context, options: Fields, directory: string): LoadedObject[] {
  const include = textAt(options, "include") ?? "*";
  const exclude = textAt(options, "exclude") ?? "";
  return build.tree.list(directory).flatMap((file) => {
    const name = relative(directory, file);
    const isIncluded = matchesAcrossSlashes(name, include) && !matchesAcrossSlashes(name, exclude);
    if (!isIncluded || (name.includes("/") && options["recurse"] !== true)) return [];
    if (/\.(jsonnet|libsonnet)$/.test(name)) build.omitFile(file, "Jsonnet is not evaluated");
    const isManifest = /\.(ya?ml|json)$/.test(name) && !build.tree.text(file).includes("+argocd:skip-file-rendering");
    return isManifest ? build.readObjects(file) : [];
  });
}

/** Files in the source's directory can override its settings. */
function withOverrides({ build, application }: Context, source: Fields, directory: string): Fields {
  const names = [".argocd-source.yaml", `.argocd-source-${application.object.metadata.name}.yaml`];
  const files = names.flatMap((name) => build.tree.list(join(directory, name)));
  const overrides = files.map((file) => parseFields(build.readText(file), file));
  return overrides.reduce(mergeFields, source);
}

/** Records an omission for the fields and the plugin that are not applied. */
function omitUnsupported(context: Context, source: Fields, directory: string | undefined): void {
  const { build, application } = context;
  build.omitUnknownFields(subjectOf(application), "source", source, KNOWN.source);
  for (const key of ["helm", "kustomize", "directory"] as const) {
    build.omitUnknownFields(subjectOf(application), `source.${key}`, recordAt(source, key), KNOWN[key]);
  }
  const plugin = textAt(source, "plugin.name") ?? "without a name";
  if (context.scope.surroundings.plainPlugins.includes(plugin)) {
    build.omitUnknownFields(subjectOf(application), "source.plugin", recordAt(source, "plugin"), ["name"]);
  } else if (source["plugin"]) {
    // Most plugins wrap Helm or Kustomize, so the usual rendering still shows something.
    const files = directory === undefined ? [] : build.tree.list(directory);
    const inputs = { source, ...Object.fromEntries(files.map((file) => [file, build.tree.text(file)])) };
    const reason = `the plugin ${plugin} is not run; if it only calls Kustomize or Helm, add it to the setting plainPlugins`;
    build.omissions.push({ ...subjectOf(application), reason, inputs });
  }
}

async function renderSource(context: Context, given: Fields): Promise<LoadedObject[]> {
  const { build } = context;
  const path = textAt(given, "path");
  const isRemoteChart = textAt(given, "chart") !== undefined || textAt(given, "repoURL")?.startsWith("oci:");
  if (!isRemoteChart && path === undefined && "ref" in given) return [];
  const directory = isRemoteChart ? undefined : resolveIn(context, given, path ?? ".");
  const source = directory === undefined ? given : withOverrides(context, given, directory);
  omitUnsupported(context, source, directory);
  if (directory === undefined) return renderHelm(context, source);
  // Any of these options switches off the detection of Kustomize and Helm.
  const options = recordAt(source, "directory");
  const namesTool = ["helm", "kustomize", "plugin"].some((key) => source[key]);
  if (!namesTool && KNOWN.directory.some((key) => options[key])) return readDirectory(context, options, directory);
  const kustomization = findKustomization(build.tree, directory);
  if (kustomization !== undefined && !source["helm"]) {
    return renderKustomize(context, recordAt(source, "kustomize"), kustomization);
  }
  if (build.tree.isFile(join(directory, "Chart.yaml"))) return renderHelm(context, source, directory);
  return readDirectory(context, options, directory);
}

export async function renderApplication(
  outer: Build,
  scope: Scope,
  application: LoadedObject,
): Promise<LoadedObject[]> {
  const spec = recordAt(application.object, "spec");
  const owner = subjectOf(application);
  outer.omitUnknownFields(owner, "spec", spec, KNOWN.spec);
  const sources = recordsAt(spec, recordsAt(spec, "sources").length > 0 ? "sources" : "source");
  let objects: LoadedObject[] = [];
  for (const source of sources) {
    const inputs = { source, destination: spec["destination"] };
    const rendered = await outer.attempt(owner, inputs, (build) => renderSource({ build, scope, application }, source));
    const output = rendered.map((each) => withDefaultNamespace(each, textAt(spec, "destination.namespace")));
    // A later source replaces the objects of an earlier one.
    const names = new Set(output.map(({ object }) => describeObject(object)));
    objects = [...objects.filter(({ object }) => !names.has(describeObject(object))), ...output];
  }
  return objects;
}
