/** Renders a Helm release. */
import { join } from "node:path/posix";
import { type LoadedObject, parseObjects, type SourcePosition } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { GATEWAY_GROUP, stringsAt, valuesAt } from "../../input/model/references.ts";
import type { Build } from "./build.ts";
import { type Chart, readChartFile } from "./charts.ts";
import { type Fields, mergeFields, parseFields, pick, recordsAt, textAt } from "./fields.ts";
import { BuildError, type Files } from "./tools.ts";
import { withPosition } from "../../input/loading.ts";

export interface Release {
  readonly name: string;
  readonly namespace?: string | undefined;
  /** YAML texts. Later ones win. */
  readonly values: readonly string[];
  /** Such as `--set=a=b`. */
  readonly flags?: readonly string[];
  readonly kubeVersion?: string | undefined;
  readonly apiVersions?: readonly string[];
  /** For the objects whose template is not in the repository. */
  readonly position: SourcePosition;
}

const KUBE_VERSION = "1.34.0";
/** Charts ask for these before they render a route, or fail without them. */
const API_VERSIONS = Object.entries({
  "networking.k8s.io/v1": ["Ingress", "IngressClass"],
  [`${GATEWAY_GROUP}/v1`]: ["Gateway", "GatewayClass", "HTTPRoute", "GRPCRoute", "TLSRoute", "BackendTLSPolicy"],
  "traefik.io/v1alpha1": ["IngressRoute", "Middleware"],
  "cert-manager.io/v1": ["Certificate"],
  "monitoring.coreos.com/v1": ["ServiceMonitor"],
}).flatMap(([version, kinds]) => [version, ...kinds.map((kind) => `${version}/${kind}`)]);

export function parseOutput(text: string): readonly LoadedObject[] {
  const { objects, problems } = parseObjects(text, "");
  if (problems.length > 0) throw new BuildError(`its output is invalid: ${problems[0]!.message}`);
  return objects;
}

/** A local dependency's template lies elsewhere in the repository, and Helm names it by the dependency. */
function findTemplate({ tree, usedFiles }: Build, { directory, files }: Chart, output: string): string | undefined {
  const template = /^# Source: [^/]+\/(.*)/m.exec(output)?.[1];
  if (directory === undefined || template === undefined) return undefined;
  if (tree.isFile(join(directory, template))) return join(directory, template);
  const ending = template.slice(template.lastIndexOf("/templates/"));
  const contents = [...files].filter(([path]) => path.endsWith(ending));
  const texts = new Set(contents.map(([, content]) => String(content)));
  const candidates = [...usedFiles].filter((file) => file.endsWith(ending) && texts.has(tree.text(file)));
  const dependency = /charts\/([^/]+)\/templates\//.exec(template)?.[1];
  const named = candidates.find((file) => file.endsWith(`${dependency}${ending}`));
  return named ?? candidates.find((file) => !file.startsWith(join(directory, "templates")));
}

/** If the template declares the kind several times, takes the declaration whose name shares most with the object's. */
function findLine(text: string, { kind, metadata }: KubeObject): number {
  const lines = text.split("\n");
  const starts = [...lines.keys()].filter((index) => lines[index]!.trimEnd() === `kind: ${kind}`);
  // A word that the name lacks may be a function, so it counts only a little.
  const scoreOf = (start: number): number => {
    const written = /name: *(.*)/.exec(lines.slice(start).join("\n"))?.[1] ?? "";
    const words = written.replaceAll("%s", " ").match(/(?<![.\w])[a-z\d]+(?![.\w])/g) ?? [];
    return words.reduce((score, word) => score + (metadata.name.includes(word) ? word.length : -0.1), 0);
  };
  return (starts.toSorted((a, b) => scoreOf(b) - scoreOf(a))[0] ?? 0) + 1;
}

/**
 * Records an omission for each dependency that could not be downloaded, with all that its output may depend on: its own
 * and the global values, and the named templates of its parent.
 */
function omitUnfetched(build: Build, chart: Chart, release: Release): void {
  const read = (path: string): Fields => parseFields(readChartFile(chart, path) ?? "", path);
  for (const { dependency, reason } of chart.unfetched ?? []) {
    const values = release.values
      .map((text) => parseFields(text, "its values"))
      .reduce(mergeFields, read("values.yaml"));
    const entries = ["Chart.yaml", "requirements.yaml"]
      .flatMap((path) => recordsAt(read(path), "dependencies"))
      .filter(({ name }) => name === dependency.name);
    const keys = entries.map((entry) => textAt(entry, "alias") ?? dependency.name ?? "");
    const conditions = entries.flatMap((entry) => stringsAt(entry, "condition")).flatMap((text) => text.split(","));
    const inputs = {
      dependency: [dependency, entries],
      values: pick(values, [...keys, "global", "tags"]),
      condition: conditions.map((path) => valuesAt(values, path.trim())),
      helpers: [...chart.files].filter(([path]) => path.startsWith("templates/_")).map(([, text]) => String(text)),
    };
    const subject = `dependency ${dependency.name} of ${chart.directory}`;
    build.omissions.push({ subject, position: release.position, reason, inputs, hidesObjects: true });
  }
}

export async function renderChart(build: Build, chart: Chart, release: Release): Promise<LoadedObject[]> {
  // Helm would take a name with a leading dash for a flag.
  if (!/^[a-z\d][-.a-z\d]*$/.test(release.name)) throw new BuildError(`"${release.name}" is not a valid release name`);
  const files: Files = new Map([...chart.files].map(([path, content]) => [`chart/${path}`, content]));
  const namespace = `--namespace=${release.namespace ?? "default"}`;
  const kubeVersion = `--kube-version=${release.kubeVersion ?? KUBE_VERSION}`;
  const args = [release.name, "./chart", "--skip-tests", namespace, kubeVersion];
  for (const version of [...API_VERSIONS, ...(release.apiVersions ?? [])]) args.push(`--api-versions=${version}`);
  for (const [index, text] of release.values.entries()) {
    files.set(`values-${index}.yaml`, text);
    args.push(`--values=values-${index}.yaml`);
  }
  args.push(...(release.flags ?? []));
  const output = await build.tools.helmTemplate(args, files).catch((error: unknown) => {
    // The chart probably needs that dependency's named templates.
    throw chart.unfetched?.[0] ? new BuildError(chart.unfetched[0].reason) : error;
  });
  omitUnfetched(build, chart, release);
  return output.split(/^(?=---\n# Source: )/m).flatMap((text) => {
    const file = findTemplate(build, chart, text);
    return parseOutput(text).map(({ object }) =>
      withPosition(
        object,
        file === undefined ? release.position : { file, line: findLine(build.tree.text(file), object) },
      ),
    );
  });
}
