/**
 * The table of route features. A new row is compared across its forms and combined with every other row.
 *
 * | Field | Meaning |
 * |---|---|
 * | `annotations`, `policy`, `filter`, `rule` | The forms: annotations, a policy's spec, a filter, fields of an HTTPRoute's rule |
 * | `otherAnnotations` | Annotations with their own prefix |
 * | `isIngressOnly` | HTTPRoutes and Gateways do not take the annotations |
 * | `request` | What every request needs to pass. `routes.ts` lists the fields |
 * | `rejects` | Requests that get `status`. `prepare` first sends others as the same client, and may return a cleanup |
 * | `identityHeaders` | Headers that only this feature may set. No server may get a client's value |
 * | `deniedPaths` | Paths that get 403 |
 * | `answers` | The status that the route returns without asking a pod |
 * | `effects` | Pairs of an observation and its value or pattern, for requests that reach a pod |
 * | `replyEffects` | The same, also for routes that answer themselves |
 * | `service`, `objects` | The rule's Service, and further objects for a host |
 * | `excludes` | Names or patterns of rows that contradict this one, besides those with an annotation in common |
 * | `isReported` | Whether HAPTIC reports the combination with another placed row and no request passes |
 */
import { guards } from "./guards.ts";
import { backends, changes, replies } from "./traffic.ts";

export const features = Object.entries({ ...guards, ...replies, ...changes, ...backends }).map(([name, feature]) => ({
  name,
  annotations: {},
  ...feature,
}));

export const featureNamed = (name) => features.find((feature) => feature.name === name);

/** The ways to give a feature to a route of this kind. */
export function formsOf(feature, kind) {
  if (feature.rule) return kind === "HTTPRoute" ? ["rule"] : [];
  if (kind === "Ingress") return ["annotation"];
  if (kind === "Site") return feature.annotations["auth-tls-secret"] ? [] : ["annotation"];
  return [
    ...(feature.isIngressOnly ? [] : ["annotation", "Gateway annotation"]),
    ...(feature.policy ? ["policy", "Gateway policy"] : []),
    ...(feature.filter ? ["filter"] : []),
  ];
}

const excludes = (one, other) =>
  one.excludes?.some((name) => (typeof name === "string" ? name === other.name : name.test(other.name)));

const canCombine = (one, other) =>
  !excludes(one, other) &&
  !excludes(other, one) &&
  !Object.keys(one.annotations).some((name) => name in other.annotations);

export const pairsOf = (rows) =>
  rows.flatMap((one, index) =>
    rows
      .slice(index + 1)
      .filter((other) => canCombine(one, other))
      .map((other) => [one, other]),
  );

export const isReported = (placed) =>
  placed.some((row) => placed.some((other) => other !== row && row.isReported?.(row, other)));

export const isOnGateway = ({ form }) => form.startsWith("Gateway");

/** Every way to place the rows on one route. A Gateway serves many routes, so it takes only one row. */
export function placementsOf(rows, kind) {
  let placements = [[]];
  for (const row of rows) {
    placements = placements.flatMap((placed) => formsOf(row, kind).map((form) => [...placed, { ...row, form }]));
  }
  return placements.filter((placed) => placed.filter(isOnGateway).length <= 1).map((placed) => ({ kind, placed }));
}
