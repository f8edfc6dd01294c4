/** Recognizes Helm releases of Flux and Argo CD whose output is among the objects. */
import { podsOf } from "../../../common/workloads.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { stringsAt } from "../model/references.ts";
import { ROUTING_KIND } from "./route-parts.ts";

/** `helm`: by `helm template`, which does not apply the release's post-renderers. `flux`: with them. */
export type Renderer = "helm" | "flux";

const FLUX_LABEL = "helm.toolkit.fluxcd.io/";

/** Other kinds, such as a claim for a volume, often carry a release's labels without coming from its chart. */
const isChartOutput = (object: KubeObject): boolean =>
  object.kind === "Service" || ROUTING_KIND.test(object.kind) || podsOf(object) !== undefined;

export function findRenderer(release: KubeObject, objects: readonly KubeObject[]): Renderer | undefined {
  if (release.kind !== "HelmRelease" && release.kind !== "Application") return undefined;
  const { spec, metadata } = release;
  const [target] = [...stringsAt(spec, "targetNamespace"), ...stringsAt(spec, "destination.namespace")];
  const named = ["releaseName", "source.helm.releaseName", "sources.helm.releaseName"].flatMap((path) =>
    stringsAt(spec, path),
  );
  const names = named.length > 0 ? named : [metadata.name, `${target}-${metadata.name}`];
  const labelSets = objects
    .filter(
      (each) => [undefined, target ?? metadata.namespace].includes(each.metadata.namespace) && isChartOutput(each),
    )
    .map((each) => each.metadata.labels ?? {});
  if (labelSets.some((labels) => labels[`${FLUX_LABEL}name`] === metadata.name)) return "flux";
  const isOfRelease = (labels: Readonly<Record<string, string>>): boolean =>
    (labels["app.kubernetes.io/managed-by"] === "Helm" || "helm.sh/chart" in labels) &&
    names.includes(labels["app.kubernetes.io/instance"] ?? "");
  return labelSets.some(isOfRelease) ? "helm" : undefined;
}

/** Whether each release that takes values from this object was rendered as Flux does, with all of them. */
export function areUsersRendered({ metadata }: KubeObject, objects: readonly KubeObject[]): boolean {
  return objects
    .filter(({ spec }) => stringsAt(spec, "valuesFrom.name").includes(metadata.name))
    .every(
      (each) => stringsAt(each["spec"], "valuesFrom.targetPath").length === 0 && findRenderer(each, objects) === "flux",
    );
}
