/** Renders a Flux HelmRelease as its controller does. */
import { hash } from "node:crypto";
import { join } from "node:path/posix";
import { getPath } from "../../../common/json.ts";
import type { LoadedObject } from "../../../engine/config/index.ts";
import { formatYaml } from "../../../engine/manifest/index.ts";
import { stringsAt, valuesAt } from "../../input/model/references.ts";
import { findRouteParts, ROUTING_KIND } from "../../input/unread/route-parts.ts";
import { type Build, type Omission, withDefaultNamespace } from "../build/build.ts";
import { type Chart, pullChart, readChart, readChartFile } from "../build/charts.ts";
import {
  type Fields,
  isTrueAt,
  mergeFields,
  omit,
  parseFields,
  pick,
  recordAt,
  recordsAt,
  textAt,
  toComparable,
} from "../build/fields.ts";
import { renderChart } from "../build/helm.ts";
import { kustomize } from "../build/kustomize.ts";
import { BuildError } from "../build/tools.ts";
import { resolveFluxPath, withCommonMetadata } from "./flux-kustomization.ts";
import { type Scope, subjectOf } from "./scope.ts";

const APPLIED = [
  "chart",
  "chartRef",
  "releaseName",
  "targetNamespace",
  "values",
  "valuesFrom",
  "postRenderers",
  "commonMetadata",
  "kubeConfig",
];
const WITHOUT_EFFECT = [
  "interval",
  "timeout",
  "suspend",
  "dependsOn",
  "install",
  "upgrade",
  "rollback",
  "uninstall",
  "test",
  "maxHistory",
  "driftDetection",
  "storageNamespace",
  "serviceAccountName",
  "persistentClient",
  "healthCheckExprs",
  "waitStrategy",
];
const CHART_FIELDS = [
  "chart",
  "version",
  "sourceRef",
  "valuesFiles",
  "ignoreMissingValuesFiles",
  "interval",
  "reconcileStrategy",
  "verify",
];
const MAX_NAME_LENGTH = 53;

interface Values {
  readonly texts: string[];
  readonly flags: string[];
  readonly unknown: Pick<Omission, "reason" | "inputs">[];
}

function toSetFlag(path: string, text: string, isLiteral: boolean): string {
  if (isLiteral) return `--set-string=${path}=${text.replaceAll(/[\\,{]/g, "\\$&")}`;
  const isQuoted = /^(["']).*\1$/s.test(text);
  return isQuoted ? `--set-string=${path}=${text.replaceAll(/^["']+|["']+$/g, "")}` : `--set=${path}=${text}`;
}

function collectValues(scope: Scope, release: LoadedObject): Values {
  const { texts, flags, unknown }: Values = { texts: [], flags: [], unknown: [] };
  const targets: { path: string; textsBefore: number }[] = [];
  for (const reference of recordsAt(release.object.spec, "valuesFrom")) {
    const key = textAt(reference, "valuesKey") ?? "values.yaml";
    const path = textAt(reference, "targetPath");
    const data = scope.findData(reference, release);
    if (!data.isOpen && !data.entries.has(key) && reference["optional"] === true) continue;
    let text = data.entries.get(key);
    if (text === undefined) {
      const reason = `${key} of the ${textAt(reference, "kind")} ${textAt(reference, "name")} is missing or encrypted`;
      unknown.push({ reason, inputs: { "spec.valuesFrom": [reference, data.originOf(key)] } });
      text = scope.findStandIn(reference, release, key) ?? (path === undefined ? "" : "stand-in");
    }
    if (path === undefined) {
      texts.push(text);
      if (data.entries.keys().every((each) => /values|\.ya?ml$/.test(each))) {
        scope.valueSources.add(scope.find(reference, release));
      }
    } else {
      flags.push(toSetFlag(path, text, reference["literal"] === true));
      targets.push({ path, textsBefore: texts.length });
    }
  }
  texts.push(formatYaml(recordAt(release.object.spec, "values")));
  // Here a targetPath always wins. In Flux, that depends on the other entries.
  for (const { path, textsBefore } of targets) {
    const keys = path
      .replace(/\[.*/, "")
      .split(/(?<!\\)\./)
      .map((key) => key.replaceAll("\\", ""));
    const rivals = texts
      .slice(textsBefore)
      .map((text) => getPath(toComparable(text), ...keys))
      .filter((each) => each !== undefined);
    if (rivals.length > 0) {
      unknown.push({ reason: `${path} is set twice, and only its targetPath is applied`, inputs: { [path]: rivals } });
    }
  }
  return { texts, flags, unknown };
}

/** In the form of a HelmChart's spec. */
function findChartSpec(scope: Scope, release: LoadedObject): Fields {
  const [chartRef] = recordsAt(release.object.spec, "chartRef");
  if (chartRef === undefined) return recordAt(release.object.spec, "chart.spec");
  if (chartRef["kind"] !== "HelmChart") return { sourceRef: chartRef };
  return mergeFields(recordAt(scope.find(chartRef, release), "spec"), { sourceRef: pick(chartRef, ["namespace"]) });
}

function fetchChart(build: Build, scope: Scope, release: LoadedObject, chartSpec: Fields): Promise<Chart> {
  const sourceRef = recordAt(chartSpec, "sourceRef");
  const kind = textAt(sourceRef, "kind") ?? "source";
  const name = textAt(chartSpec, "chart");
  if (kind === "GitRepository" || kind === "ExternalArtifact") {
    return readChart(build, resolveFluxPath(build, scope, release, sourceRef, name));
  }
  const source = scope.find(sourceRef, release)?.spec;
  const url = textAt(source, "url");
  if (url === undefined) {
    throw new BuildError(`the repository lacks the URL of its ${kind} ${textAt(sourceRef, "name") ?? ""}`);
  }
  const isPlainHttp = isTrueAt(source, "insecure");
  if (kind !== "OCIRepository") {
    return pullChart(build, { repository: url, name, version: textAt(chartSpec, "version"), isPlainHttp });
  }
  const digest = textAt(source, "ref.digest");
  if (digest !== undefined) return pullChart(build, { repository: `${url}@${digest}`, isPlainHttp });
  return pullChart(build, {
    repository: url,
    version: textAt(source, "ref.semver") ?? textAt(source, "ref.tag"),
    isPlainHttp,
  });
}

/** `valuesFiles` take the place of the chart's values.yaml. */
function withValuesFiles(build: Build, chart: Chart, chartSpec: Fields): Chart {
  const readLocal = (path: string): string | undefined => (build.tree.isFile(path) ? build.readText(path) : undefined);
  const layers = stringsAt(chartSpec, "valuesFiles").map((path) => {
    const text = chart.directory === undefined ? readChartFile(chart, path) : readLocal(join(".", path));
    if (text === undefined && chartSpec["ignoreMissingValuesFiles"] !== true) {
      throw new BuildError(`the values file ${path} is missing`);
    }
    return parseFields(text ?? "", path);
  });
  if (layers.length === 0) return chart;
  return { ...chart, files: new Map(chart.files).set("values.yaml", formatYaml(layers.reduce(mergeFields))) };
}

function nameRelease({ object: { spec, metadata } }: LoadedObject): string {
  const name = textAt(spec, "releaseName") ?? [...stringsAt(spec, "targetNamespace"), metadata.name].join("-");
  return name.length > MAX_NAME_LENGTH ? `${name.slice(0, 40)}-${hash("sha256", name).slice(0, 12)}` : name;
}

function toKustomization(postRenderer: Fields): Fields {
  const patches = [
    ...valuesAt(postRenderer, "patches"),
    ...valuesAt(postRenderer, "patchesStrategicMerge").map((patch) => ({ patch: formatYaml(patch) })),
    ...recordsAt(postRenderer, "patchesJson6902").map(({ target, patch }) => ({ target, patch: formatYaml(patch) })),
  ];
  return { patches, ...pick(postRenderer, ["images"]) };
}

export async function renderHelmRelease(outer: Build, scope: Scope, release: LoadedObject): Promise<LoadedObject[]> {
  const spec = recordAt(release.object, "spec");
  const owner = subjectOf(release);
  const { position } = release;
  const namespace = textAt(spec, "targetNamespace") ?? release.object.metadata.namespace;
  const chartSpec = findChartSpec(scope, release);
  outer.omitUnknownFields(owner, "spec", spec, [...APPLIED, ...WITHOUT_EFFECT]);
  outer.omitUnknownFields(owner, "spec.chart.spec", chartSpec, CHART_FIELDS);
  const { texts, flags, unknown } = collectValues(scope, release);
  const inputs = {
    spec: omit(pick(spec, APPLIED), ["chart"]),
    chart: omit(chartSpec, ["interval"]),
    source: pick(recordAt(scope.find(recordAt(chartSpec, "sourceRef"), release), "spec"), ["url", "ref"]),
    valuesFrom: [...texts.slice(0, -1).map(toComparable), ...flags],
  };
  const objects = await outer.attempt(owner, inputs, async (build) => {
    const chart = withValuesFiles(build, await fetchChart(build, scope, release, chartSpec), chartSpec);
    let output = await renderChart(build, chart, {
      name: nameRelease(release),
      namespace,
      values: texts,
      flags,
      position,
    });
    for (const postRenderer of recordsAt(spec, "postRenderers.kustomize")) {
      output = await kustomize(build, ".", toKustomization(postRenderer), position, output);
    }
    return output;
  });
  // The unknown values may switch on a route that the known ones configure.
  const hasRoute = objects.some(({ object }) => ROUTING_KIND.test(object.kind));
  const hidden = hasRoute ? {} : Object.fromEntries(findRouteParts(inputs, scope.surroundings.annotationPrefixes));
  for (const each of unknown) outer.omissions.push({ ...owner, ...each, inputs: { ...each.inputs, ...hidden } });
  return withCommonMetadata(objects, spec).map((each) => withDefaultNamespace(each, namespace));
}
