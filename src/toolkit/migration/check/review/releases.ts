/** Adds the objects of ingress-nginx's Helm releases to the input, and reports the values that nothing has read. */
import { mergeAll } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { withObject } from "../../../input/loading.ts";
import { describeObject, subjectOf, unreadSetting } from "../findings.ts";
import { idOf, type ObjectIndex } from "../gateway/objects.ts";
import type { GatewayCheck } from "../gateway/subjects.ts";
import { asLoaded } from "../input.ts";
import type { NginxRelease } from "../nginx/chart.ts";
import { findReleases } from "../releases.ts";
import type { Input, Subject, Translation } from "../types.ts";

/** The charts whose values are not translated, by the library of their controller. */
const OTHER_CHARTS = {
  nginxIngress: "nginx-ingress(-controller)?",
  haproxytech: "kubernetes-ingress",
  haproxyIngress: "haproxy-ingress",
};

/** If the input has one of the objects too, its fields win. */
export function withReleases(input: Input, releases: readonly NginxRelease[], { sources }: GatewayCheck): Input {
  const generated = new Map(releases.flatMap(({ objects }) => objects).map((each) => [idOf(each), each]));
  const existing = new Map([...sources].map(([object, source]) => [idOf(object), source]));
  const replaced = new Set([...generated.keys()].map((id) => existing.get(id)));
  const added = [...generated].map(([id, object]) => {
    const source = existing.get(id);
    if (source === undefined) return asLoaded(object, "ingress-nginx's Helm values");
    return withObject(source, mergeAll([object, source.object]) as unknown as KubeObject);
  });
  return { ...input, objects: [...input.objects.filter((each) => !replaced.has(each)), ...added] };
}

/** Only the releases of the controllers that serve the checked classes count. */
export function reviewReleases(
  releases: readonly NginxRelease[],
  index: ObjectIndex,
  { subjects, values, pods }: Translation,
): Subject[] {
  const translated = new Set(subjects.map(describeObject));
  const own = releases.filter(({ objects }) => translated.has(idOf(objects[0]!)));
  const others = Object.entries(OTHER_CHARTS)
    .filter(([library]) => pods.length === 0 && values[`controller.templateLibraries.${library}.enabled`])
    .flatMap(([, chart]) => findReleases(index, chart))
    .filter(({ layers, unread }) => unread.length > 0 || layers.some((each) => Object.keys(each).length > 0))
    .map(({ source }) => ({ source, unread: ["The values of this chart are not read"], unknownValues: [] }));
  return [...own, ...others].flatMap(({ source, unread, unknownValues }) => {
    const findings = [
      ...unread.map((cause) => unreadSetting(idOf(source), "configuration", cause)),
      ...unknownValues.map((key) => unreadSetting(idOf(source), key)),
    ];
    return findings.length === 0 ? [] : subjectOf(source, findings);
  });
}
