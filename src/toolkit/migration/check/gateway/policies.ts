/** Finds the policies of other implementations and what they attach to. HAPTIC serves their targets without them. */
import { selects, type Selector } from "../../../../diagnosis/findings/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import type { Finding } from "../types.ts";
import { adviceFor, type Catalog, type Feature, featuresOf } from "./catalog.ts";
import {
  backendsOf,
  dig,
  type Fields,
  GATEWAY_GROUP,
  groupOf,
  idOf,
  itemsAt,
  type ObjectIndex,
  POLICY_TYPE,
  type Reference,
  referenceOf,
  rulesOf,
  targetsOf,
  textAt,
  typeOf,
} from "./objects.ts";

const GATEWAY = `${GATEWAY_GROUP}/Gateway`;
const MESH_NAMESPACE = "istio-system";

export interface Attachment {
  readonly policy: KubeObject;
  readonly target: Reference;
  /** It holds only if both are deployed to one namespace. */
  readonly isAssumed?: boolean;
}

const referenceTo = (object: KubeObject, sectionName = ""): Reference => ({
  type: typeOf(object),
  kind: object.kind,
  namespace: object.metadata.namespace ?? "",
  name: object.metadata.name,
  sectionName,
});

function matches(selector: Fields, { metadata }: KubeObject): boolean {
  const satisfies = (expression: Fields): boolean => {
    const value = metadata.labels?.[textAt(expression, "key")];
    const operator = textAt(expression, "operator");
    const holds = operator.endsWith("In") ? [expression["values"]].flat().includes(value) : value !== undefined;
    return holds !== operator.includes("Not");
  };
  return (
    selects((selector["matchLabels"] ?? {}) as Selector, { metadata }) &&
    itemsAt(selector, "matchExpressions").every(satisfies)
  );
}

function selectedObjects(policy: KubeObject, index: ObjectIndex, isGlobal = false): Reference[] {
  return itemsAt(policy, "spec", "targetSelectors").flatMap((selector) =>
    index
      .ofType(referenceOf(selector, policy, `${GATEWAY_GROUP}/`).type)
      .filter(
        ({ metadata }) => isGlobal || metadata.namespace === policy.metadata.namespace || "namespaces" in selector,
      )
      .filter((each) => matches(selector, each))
      .map((each) => referenceTo(each, textAt(selector, "sectionName"))),
  );
}

/** The Gateways that may be an implementation's. That includes those of HAPTIC's class, and of an unknown one. */
const gatewaysOf = (implementation: string, index: ObjectIndex, { implementations }: Catalog): KubeObject[] =>
  index.ofType(GATEWAY).filter((gateway) => {
    const own = index.implementationOf(gateway);
    const isUnknown = !index.classOf(gateway) && !new RegExp(implementations).test(own);
    return isUnknown || own.includes(implementation) || own.includes("haptic");
  });

export const podSelectorOf = (policy: KubeObject): Fields | undefined =>
  itemsAt(policy, "spec", "selector", "matchLabels")[0] ?? itemsAt(policy, "spec", "workloadSelector", "labels")[0];

export function selectsPods(policy: KubeObject, { kinds }: Catalog): boolean {
  const known = kinds[typeOf(policy)];
  if (targetsOf(policy).length > 0) return false;
  return known ? known.selectsPods === true : groupOf(policy).endsWith(".istio.io") && !!podSelectorOf(policy);
}

/** The Gateways whose pods an Istio policy may cover. */
function selectedGateways(policy: KubeObject, index: ObjectIndex, catalog: Catalog): Reference[] {
  const selector = podSelectorOf(policy) ?? {};
  const isCovered = (gateway: KubeObject): boolean => {
    const { name, namespace, labels: own } = gateway.metadata;
    if (![namespace, MESH_NAMESPACE].includes(policy.metadata.namespace)) return false;
    // A Gateway with an address may run on pods that were deployed by hand, whose labels it does not have.
    if (dig(gateway, "spec", "addresses") !== undefined && /gateway/.test(JSON.stringify(Object.values(selector)))) {
      return true;
    }
    const labels: Record<string, unknown> = {
      ...own,
      ...(itemsAt(gateway, "spec", "infrastructure", "labels")[0] as Selector | undefined),
      ...Object.fromEntries(catalog.gatewayLabels.map((label) => [label, name])),
    };
    const podName = gateway.metadata.annotations?.["gateway.istio.io/name-override"] ?? `${name}-`;
    // Istio adds labels of its own, which vary with its version.
    return Object.entries(selector).every(([key, value]) => {
      if (key in labels) return labels[key] === value;
      if (key !== "service.istio.io/canonical-name") return /(istio|gateway\.networking\.k8s)\.io\//.test(key);
      return String(value).startsWith(podName) || Object.values(labels).includes(value);
    });
  };
  return gatewaysOf("istio", index, catalog)
    .filter(isCovered)
    .map((each) => referenceTo(each));
}

/** The Services that a DestinationRule's host names. */
function servicesOfHost(policy: KubeObject, index: ObjectIndex): Reference[] {
  const host = textAt(policy, "spec", "host");
  const pattern = host.includes(".") || host === "*" ? host : `${host}.${policy.metadata.namespace}.svc.cluster.local`;
  const isNamed = ({ namespace, name }: Reference): boolean => {
    const full = `${name}.${namespace}.svc.cluster.local`;
    return pattern.startsWith("*") ? full.endsWith(pattern.slice(1)) : `${full}.`.startsWith(`${pattern}.`);
  };
  return index.all.flatMap(backendsOf).filter(isNamed);
}

function findTargets(policy: KubeObject, index: ObjectIndex, catalog: Catalog): Reference[] {
  const known = catalog.kinds[typeOf(policy)];
  const targets = [...targetsOf(policy), ...selectedObjects(policy, index, known?.selectsEverywhere)];
  if (selectsPods(policy, catalog)) targets.push(...selectedGateways(policy, index, catalog));
  if (known?.defaultOf !== undefined && policy.metadata.name === "default") {
    targets.push(...gatewaysOf(known.defaultOf, index, catalog).map((each) => referenceTo(each)));
  }
  if (typeOf(policy) === "networking.istio.io/DestinationRule") targets.push(...servicesOfHost(policy, index));
  return targets;
}

/** The `unplaced` objects have no namespace in their files, so they may be deployed to any. */
export function findAttachments(
  index: ObjectIndex,
  catalog: Catalog,
  unplaced: ReadonlySet<KubeObject | undefined>,
): Attachment[] {
  const namespaces = [...new Set(index.all.flatMap(({ metadata }) => metadata.namespace ?? []))];
  return index.all
    .filter((object) => groupOf(object) !== GATEWAY_GROUP && typeOf(object) !== POLICY_TYPE)
    .flatMap((policy): Attachment[] => {
      const targets = findTargets(policy, index, catalog);
      const own = targets.map((target) => ({ policy, target }));
      if (own.length > 0 && targets.every((each) => index.find(each))) return own;
      const targetsIn = (namespace: string): Reference[] =>
        findTargets({ ...policy, metadata: { ...policy.metadata, namespace } }, index, catalog);
      const possible = unplaced.has(policy)
        ? namespaces.flatMap(targetsIn).filter((each) => index.find(each))
        : targetsIn("default").filter((each) => unplaced.has(index.find(each)));
      const assumed = possible.filter((each) => !targets.some((target) => index.find(target) === index.find(each)));
      return [...own, ...assumed.map((target) => ({ policy, target, isAssumed: true }))];
    });
}

/** Names what already gives the target the equivalent of a feature. */
function findReplacement(feature: Feature, target: Reference, index: ObjectIndex): string | undefined {
  const hasField = (policy: KubeObject | undefined): boolean =>
    feature.policy !== undefined && dig(policy, "spec", ...feature.policy.split(".")) !== undefined;
  const object = index.find(target);
  if (object === undefined) return undefined;
  const covers = (other: Reference): boolean =>
    index.find(other) === object && ["", target.sectionName].includes(other.sectionName);
  const attached = index.ofType(POLICY_TYPE).find((policy) => hasField(policy) && targetsOf(policy).some(covers));
  if (attached !== undefined) return idOf(attached);
  const replaces = (filter: Fields): boolean =>
    (feature.filter !== undefined && filter["type"] === feature.filter) ||
    itemsAt(filter, "extensionRef")
      .map((each) => referenceOf(each, object, "/"))
      .some((each) => each.type === POLICY_TYPE && hasField(index.find(each)));
  const rules = rulesOf(object).filter((rule) => ["", rule["name"]].includes(target.sectionName));
  const isFiltered = rules.length > 0 && rules.every((rule) => itemsAt(rule, "filters").some(replaces));
  return isFiltered ? "A filter of each rule" : undefined;
}

/** TCPRoutes and TLSRoutes have backend fields of their own. */
function featureFor(feature: Feature, { kind }: Reference): Feature {
  if (feature.policy === undefined || (kind !== "TCPRoute" && kind !== "TLSRoute")) return feature;
  return {
    ...feature,
    policy: feature.policy.replace(/^backend\.(proxyProtocol|loadBalancing|timeouts)$/, "backend.tcp.$1"),
  };
}

export function policyFindings(
  { policy, target, isAssumed }: Attachment,
  index: ObjectIndex,
  catalog: Catalog,
): Finding[] {
  const section = target.sectionName && ` (${target.sectionName})`;
  const doubt = isAssumed
    ? " The policy or its target has no namespace. If they do not share one, pass --namespace."
    : "";
  return featuresOf(policy, catalog).map((each): Finding => {
    const feature = featureFor(each, target);
    const base = { object: idOf(policy), key: feature.key, security: feature.security ?? false };
    const replacement = findReplacement(feature, target, index);
    if (replacement !== undefined) {
      return { ...base, status: "unverified", message: `${replacement} has the equivalent. Compare their settings.` };
    }
    const message = `HAPTIC ignores this policy of ${target.kind} ${target.name}${section}. ${adviceFor(feature)}${doubt}`;
    return { ...base, status: "lost", message, ...(base.security && { impact: "exposed" }) };
  });
}
