/** Finds the Helm values of Traefik in the objects of k3s, Flux and Argo CD. */
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { itemsAt, type ObjectIndex, textAt } from "../gateway/objects.ts";
import type { Release } from "./chart.ts";
import { parseMap, readData } from "./workload.ts";

/** A chart's name, reference or archive. */
const CHART = /(^|\/)(rke2-)?traefik(-v?\d[^/]*\.tgz)?$/;

/** Values, or else a description of what could not be read. */
type Layer = object | string;

const parsed = (owner: unknown, field: string): Layer =>
  parseMap(textAt(owner, field)) ?? `${field} cannot be read as YAML`;

const unreadFields = (owner: unknown, ...fields: readonly string[]): Layer[] =>
  fields.filter((field) => Object.hasOwn(owner ?? {}, field)).map((field) => `The values in ${field} were not read`);

const releaseOf = (source: KubeObject, name: string, namespace: string, layers: readonly Layer[]): Release => ({
  source,
  name: name || source.metadata.name,
  namespace: namespace || (source.metadata.namespace ?? ""),
  layers: layers.filter((layer) => typeof layer !== "string"),
  unread: layers.filter((layer) => typeof layer === "string"),
});

/** A HelmChartConfig overrides the HelmChart of the same name, which k3s usually supplies itself. */
function k3sReleases(index: ObjectIndex): Release[] {
  const objects = [...index.ofType("helm.cattle.io/HelmChart"), ...index.ofType("helm.cattle.io/HelmChartConfig")];
  return [...Map.groupBy(objects, ({ metadata }) => `${metadata.namespace}/${metadata.name}`).values()]
    .filter(([first]) => CHART.test(textAt(first, "spec", "chart") || first!.metadata.name))
    .map((pair) => {
      const layers = pair.flatMap(({ spec }) => [
        parsed(spec, "valuesContent"),
        ...itemsAt(spec, "values"),
        ...unreadFields(spec, "set", "valuesSecrets"),
      ]);
      return releaseOf(pair.at(-1)!, "", textAt(pair[0], "spec", "targetNamespace"), layers);
    });
}

function fluxReleases(index: ObjectIndex): Release[] {
  return index
    .ofType("helm.toolkit.fluxcd.io/HelmRelease")
    .filter(({ spec }) => CHART.test(textAt(spec, "chart", "spec", "chart") || textAt(spec, "chartRef", "name")))
    .map((source) => {
      const { spec } = source;
      const referenced = itemsAt(spec, "valuesFrom").map((reference): Layer => {
        const kind = textAt(reference, "kind");
        const name = textAt(reference, "name");
        const text = readData(index, source, kind, name)?.get(textAt(reference, "valuesKey") || "values.yaml");
        if (text === undefined) return `The values of ${kind} ${name} are not in the input`;
        return (
          ("targetPath" in reference ? undefined : parseMap(text)) ?? `The values of ${kind} ${name} were not read`
        );
      });
      const target = textAt(spec, "targetNamespace");
      const name = textAt(spec, "releaseName") || (target && `${target}-${source.metadata.name}`);
      return releaseOf(source, name, target, [...referenced, ...itemsAt(spec, "values")]);
    });
}

function argoReleases(index: ObjectIndex): Release[] {
  return index
    .ofType("argoproj.io/Application")
    .flatMap((application) =>
      [...itemsAt(application, "spec", "source"), ...itemsAt(application, "spec", "sources")]
        .filter((source) => CHART.test(textAt(source, "chart")))
        .map(({ helm }) =>
          releaseOf(application, textAt(helm, "releaseName"), textAt(application, "spec", "destination", "namespace"), [
            itemsAt(helm, "valuesObject")[0] ?? parsed(helm, "values"),
            ...unreadFields(helm, "valueFiles", "parameters"),
          ]),
        ),
    );
}

export const findReleases = (index: ObjectIndex): Release[] => [
  ...k3sReleases(index),
  ...fluxReleases(index),
  ...argoReleases(index),
];

/** The release of `--traefik-values`. The values may be those of a chart that has Traefik's as a dependency. */
export function releaseOfValues(values: object, [found]: readonly Release[]): Release {
  const source = { apiVersion: "v1", kind: "HelmValues", metadata: { namespace: "traefik", name: "values" } };
  return releaseOf(source, found?.name ?? "traefik", found?.namespace ?? "", [itemsAt(values, "traefik")[0] ?? values]);
}
