/** Finds the Helm values of a controller in the objects of k3s, Flux and Argo CD. */
import { isRecord } from "../../../common/json.ts";
import { mergeAll } from "../../../engine/config/index.ts";
import { parseDocuments } from "../../../engine/manifest/index.ts";
import { type KubeObject, objectId } from "../../../engine/stores/index.ts";
import { dig, type Fields, itemsAt, type ObjectIndex, referencesAt, textAt, typeOf } from "./gateway/objects.ts";

export interface Release {
  readonly source: KubeObject;
  readonly name: string;
  readonly namespace: string;
  /** The version of the chart, or "". */
  readonly version: string;
  /** Later values override earlier ones. */
  readonly layers: readonly object[];
  readonly unread: readonly string[];
}

/** Undefined unless the text is empty or a YAML map. */
export function parseMap(text: string): Fields | undefined {
  const { documents, problems } = parseDocuments(text, "");
  const value = documents[0]?.value ?? {};
  return problems.length === 0 && isRecord(value) ? value : undefined;
}

/** The entries of a ConfigMap or Secret in the namespace of `user`, if the input has them in plain text. */
export function readData(
  index: ObjectIndex,
  user: KubeObject,
  kind: string,
  name: string,
): Map<string, string> | undefined {
  const object = index.find({ type: `/${kind}`, namespace: user.metadata.namespace ?? "", name });
  if (object === undefined || "sops" in object) return undefined;
  const entries = new Map<string, string>();
  for (const field of ["data", "stringData"]) {
    const encoding = kind === "Secret" && field === "data" ? "base64" : "utf8";
    for (const key of Object.keys(object[field] ?? {})) {
      entries.set(key, Buffer.from(textAt(object, field, key), encoding).toString());
    }
  }
  return entries;
}

/** One source of a release's values. It is a string, which states the problem, if the values cannot be read. */
type Layer = object | string;

/** False for an empty value, and for a section that is turned off or has only such values. */
function isSet(value: unknown): boolean {
  if (typeof value !== "object") return Boolean(value);
  return value !== null && dig(value, "enabled") !== false && Object.values(value).some(isSet);
}

const parsed = (owner: unknown, field: string): Layer =>
  parseMap(textAt(owner, field)) ?? `${field} cannot be read as YAML`;

const unreadFields = (owner: unknown, ...fields: readonly string[]): Layer[] =>
  fields.flatMap((field) =>
    Object.keys(dig(owner, field) ?? {}).length > 0 ? `The values in ${field} were not read` : [],
  );

const releaseOf = (
  source: KubeObject,
  { name, namespace, version }: Pick<Release, "name" | "namespace" | "version">,
  layers: readonly Layer[],
): Release => ({
  source,
  version,
  name: name || source.metadata.name,
  namespace: namespace || (source.metadata.namespace ?? ""),
  layers: layers.filter((layer) => typeof layer !== "string"),
  unread: layers.filter((layer) => typeof layer === "string"),
});

/** A HelmChartConfig overrides the HelmChart of the same name, which k3s usually supplies itself. */
function k3sReleases(index: ObjectIndex, wanted: RegExp): Release[] {
  const objects = [...index.ofType("helm.cattle.io/HelmChart"), ...index.ofType("helm.cattle.io/HelmChartConfig")];
  const byName = Map.groupBy(objects, objectId);
  return [...byName.values()].flatMap((pair) => {
    const chart = textAt(pair[0], "spec", "chart") || pair[0]!.metadata.name;
    if (!wanted.test(chart)) return [];
    const layers = pair.flatMap(({ spec }) => {
      const unread = unreadFields(spec, "set", "valuesSecrets");
      return [parsed(spec, "valuesContent"), ...itemsAt(spec, "values"), ...unread];
    });
    const { spec } = pair[0]!;
    const identity = { name: "", namespace: textAt(spec, "targetNamespace"), version: textAt(spec, "version") };
    return releaseOf(pair.at(-1)!, identity, layers);
  });
}

/** Reads one entry of a HelmRelease's `valuesFrom`. */
function readValuesFrom(index: ObjectIndex, release: KubeObject, reference: Fields): Layer {
  const kind = textAt(reference, "kind");
  const name = textAt(reference, "name");
  const text = readData(index, release, kind, name)?.get(textAt(reference, "valuesKey") || "values.yaml");
  if (text === undefined) return `The values of ${kind} ${name} are not in the input`;
  const values = "targetPath" in reference ? undefined : parseMap(text);
  return values ?? `The values of ${kind} ${name} were not read`;
}

function fluxReleases(index: ObjectIndex, wanted: RegExp): Release[] {
  return index.ofType("helm.toolkit.fluxcd.io/HelmRelease").flatMap((source) => {
    const { spec } = source;
    const [chartRef] = referencesAt(source, "source.toolkit.fluxcd.io/OCIRepository", spec, "chartRef");
    const origin = chartRef && index.find(chartRef)?.spec;
    const names = [dig(spec, "chart", "spec", "chart"), chartRef?.name, dig(origin, "url"), dig(origin, "chart")];
    if (!names.some((name) => wanted.test(textAt(name)))) return [];
    const referenced = itemsAt(spec, "valuesFrom").map((reference) => readValuesFrom(index, source, reference));
    const target = textAt(spec, "targetNamespace");
    const name = textAt(spec, "releaseName") || (target && `${target}-${source.metadata.name}`);
    const identity = { name, namespace: target, version: textAt(spec, "chart", "spec", "version") };
    const unread = [...unreadFields(spec, "postRenderers"), ...unreadFields(dig(spec, "chart", "spec"), "valuesFiles")];
    return releaseOf(source, identity, [...referenced, ...itemsAt(spec, "values"), ...unread]);
  });
}

function argoReleases(index: ObjectIndex, wanted: RegExp): Release[] {
  return index.ofType("argoproj.io/Application").flatMap((application) => {
    const namespace = textAt(application, "spec", "destination", "namespace");
    const sources = [...itemsAt(application, "spec", "source"), ...itemsAt(application, "spec", "sources")];
    return sources.flatMap(({ chart, path, helm, targetRevision }) => {
      if (!wanted.test(textAt(chart ?? (helm && path)))) return [];
      const values = itemsAt(helm, "valuesObject")[0] ?? parsed(helm, "values");
      const unread = unreadFields(helm, "valueFiles", "parameters", "fileParameters");
      if (chart === undefined) unread.push("The values in the chart's folder were not read");
      const identity = { name: textAt(helm, "releaseName"), namespace, version: textAt(targetRevision) };
      return releaseOf(application, identity, [values, ...unread]);
    });
  });
}

/** `chart` is a regular expression for the chart's name. A release may also name a reference or an archive. */
export function findReleases(index: ObjectIndex, chart: string): Release[] {
  const wanted = new RegExp(String.raw`(^|/)(rke2-)?${chart}(-v?\d[^/]*\.tgz)?$`);
  const all = [k3sReleases, fluxReleases, argoReleases].flatMap((find) => find(index, wanted));
  return all.map((release) => {
    const { source, name, namespace, unread } = release;
    const namesakes = index.ofType(typeOf(source)).filter((each) => each.metadata.name === source.metadata.name);
    const isPatched = namesakes.some((each) => !all.some((other) => other.source === each));
    const isRepeated = all.some((other) => other !== release && other.name === name && other.namespace === namespace);
    const cause = "The input has a patch or a second definition of this release, and they were not merged";
    return isPatched || isRepeated ? { ...release, unread: [...unread, cause] } : release;
  });
}

/**
 * The release of a values file, which overrides the values of the input's only release. The file may be that of a
 * chart that has `chart` as a dependency.
 */
export function releaseOfValues(values: object, chart: string, [found, second]: readonly Release[]): Release {
  const source = { apiVersion: "v1", kind: "HelmValues", metadata: { namespace: chart, name: "values" } };
  const layers = [...(found && !second ? found.layers : []), itemsAt(values, chart)[0] ?? values];
  return releaseOf(source, found ?? { name: chart, namespace: "", version: "" }, layers);
}

/** A text at a path that matches `notText`, such as a `${VARIABLE}` for a list, gives way to the default and is unread. */
export function mergeValues(
  defaults: object,
  release: Release,
  notText: readonly RegExp[],
): { values: Fields; unread: string[] } {
  const unread = [...release.unread];
  const clean = (value: unknown, path: readonly string[]): unknown => {
    if (isRecord(value)) {
      const entries = Object.entries(value).map(([key, member]) => [key, clean(member, [...path, key])]);
      return Object.fromEntries(entries.filter(([, member]) => member !== undefined));
    }
    const name = path.join(".");
    if (typeof value !== "string" || !/\D/.test(value) || !notText.some((each) => each.test(name))) return value;
    unread.push(`${name} was not read, because it is a text where the chart needs a list, map or number`);
    return dig(defaults, ...path);
  };
  return { values: clean(mergeAll([defaults, ...release.layers]), []) as Fields, unread };
}

/** The dotted paths of the values that are set, but not `known`. It looks into the maps whose path matches `sections`. */
export function listUnknownValues(values: object, sections: RegExp, known: readonly RegExp[], prefix = ""): string[] {
  return Object.entries(values).flatMap(([key, value]: [string, unknown]) => {
    const path = prefix + key;
    if (isRecord(value) && sections.test(path)) return listUnknownValues(value, sections, known, `${path}.`);
    return isSet(value) && !known.some((pattern) => pattern.test(path)) ? path : [];
  });
}
