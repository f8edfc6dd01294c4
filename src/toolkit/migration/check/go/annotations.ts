/** Findings for the annotations that Go HAPTIC reads differently. */
import { idOf, type ObjectIndex, textAt } from "../gateway/objects.ts";
import { classOf } from "../input.ts";
import type { Finding } from "../types.ts";
import { findingOf, loadGoCatalog } from "./catalog.ts";

const PREFIX = "haproxy-haptic.org/";

/** Without its IngressClass, an Ingress may be Go HAPTIC's unless the class name tells another controller. */
export function goAnnotationFindings(index: ObjectIndex, hasGoValues: boolean): Finding[] {
  const catalog = loadGoCatalog();
  return index.ofType("networking.k8s.io/Ingress").flatMap((ingress) => {
    const className = classOf(ingress);
    const own = index.find({ type: "networking.k8s.io/IngressClass", namespace: "", name: className });
    const mayBeGo = own ? textAt(own, "spec", "controller") === catalog.controller : !/nginx|traefik/.test(className);
    if (!mayBeGo && !hasGoValues) return [];
    const { annotations = {} } = ingress.metadata;
    return Object.entries(catalog.annotations).flatMap(([name, differences]) => {
      const text = textAt(annotations, PREFIX + name).trim();
      const found = differences.find(({ value = "." }) => new RegExp(value, "i").test(text));
      if (found === undefined || found.unless?.some((other) => PREFIX + other in annotations)) return [];
      const note = found.use === undefined ? found.note : `${found.note} Use "${found.use}" when you change the class.`;
      return findingOf(idOf(ingress), PREFIX + name, { ...found, note });
    });
  });
}
