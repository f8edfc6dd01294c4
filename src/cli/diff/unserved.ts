/** Explains why routes are not served, such as for a variable that Flux would set. */
import { UsageError } from "../../common/errors.ts";
import type { Unverified, Version } from "../../toolkit/comparison/index.ts";
import { nameOf } from "../../diagnosis/explain/index.ts";
import { keyOf, listParents, stringsAt } from "../../toolkit/input/model/references.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { toOneLine } from "./request-report.ts";

export const FOREIGN_CLASS = "Its class or its parent is not HAPTIC's.";
const MAX_REASONS = 5;
const HOST_FIELDS = ["hostnames", "rules.host", "listeners.hostname"];

/** In an annotation, a name in lower case is more likely a variable of NGINX. */
function listVariables({ spec, metadata }: KubeObject): string[] {
  const hosts = HOST_FIELDS.flatMap((path) => stringsAt(spec, path)).join(" ");
  const annotations = JSON.stringify(metadata.annotations ?? {});
  return [...(hosts.match(/\$\{\w+[^}\s]*\}/g) ?? []), ...(annotations.match(/\$\{[A-Z][A-Z\d_]*\}/g) ?? [])];
}

/** Returns a function that explains an object of this version by its name. */
function createExplainer({ objects }: Version): (name: string) => string | undefined {
  const byName = new Map(objects.map((object) => [nameOf(object), object]));
  return (name) => {
    const object = byName.get(name);
    if (object === undefined) return undefined;
    const parents = listParents(object).flatMap((parent) => byName.get(keyOf(parent.kind, parent)) ?? []);
    const variables = [...new Set([object, ...parents].flatMap(listVariables))].join(", ");
    return variables
      ? `No value was substituted for ${variables}. Replace it first, as with flux envsubst.`
      : undefined;
  };
}

export function explainUnserved(gaps: readonly Unverified[], versions: readonly Version[]): Unverified[] {
  const explainers = versions.toReversed().map(createExplainer);
  return gaps.map((gap) => {
    if (gap.cause !== "unserved" && gap.cause !== "closed") return gap;
    const reason = explainers.map((explain) => explain(gap.object ?? gap.subject)).find(Boolean);
    return reason === undefined ? gap : { ...gap, detail: [reason, gap.detail].filter(Boolean).join(" ") };
  });
}

/** The error for two versions without a served route. */
export function describeNoRoutes(gaps: readonly Unverified[]): UsageError {
  const byReason = Map.groupBy(gaps, ({ detail }) => detail ?? "It has no effect on any route.");
  const reasons = [...byReason].slice(0, MAX_REASONS).map(([reason, same]) => {
    const others = new Set(same.map(({ subject }) => subject)).size - 1;
    return toOneLine(`${same[0]!.subject}${others > 0 ? ` and ${others} more` : ""}: ${reason}`);
  });
  if (gaps.some(({ detail }) => detail?.includes(FOREIGN_CLASS))) {
    reasons.push(
      "If HAPTIC serves that class, pass your platform's --values, or its IngressClass or GatewayClass with -f.",
    );
  }
  if (!gaps.some(({ cause }) => cause === "unserved")) {
    reasons.push(
      "Pass Ingresses or Gateway API routes, with -R for subdirectories. Render charts and kustomizations first.",
    );
  }
  return new UsageError(
    "neither version has a route that HAPTIC serves, so nothing was compared",
    reasons.join("\n  "),
  );
}
