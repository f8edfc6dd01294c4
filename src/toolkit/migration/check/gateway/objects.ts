/** Reads Gateway API objects and their references. They have not been validated, so any field may have any type. */
import { isRecord } from "../../../../common/json.ts";
import { type KubeObject, objectId } from "../../../../engine/stores/index.ts";

export const GATEWAY_GROUP = "gateway.networking.k8s.io";
export const TRAEFIK_GROUPS = ["traefik.io", "traefik.containo.us"];
export const POLICY_TYPE = "haproxy-haptic.org/HAProxyRoutePolicy";
export const INGRESS_TYPE = "networking.k8s.io/Ingress";
export const INGRESS_CLASS_TYPE = "networking.k8s.io/IngressClass";
export const ROUTE_KINDS = ["HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute"];

export type Fields = Readonly<Record<string, unknown>>;

export interface Reference {
  /** `GROUP/KIND`. */
  readonly type: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly sectionName: string;
}

export const dig = (value: unknown, ...path: readonly string[]): unknown =>
  path.reduce((parent, key) => (isRecord(parent) ? parent[key] : undefined), value);

export const textAt = (value: unknown, ...path: readonly string[]): string => {
  const found = dig(value, ...path);
  return typeof found === "string" ? found : "";
};

export const textsAt = (value: unknown, ...path: readonly string[]): string[] =>
  [dig(value, ...path)].flat().filter((each) => typeof each === "string");

/** The maps in a list, or the one map at the path. */
export const itemsAt = (value: unknown, ...path: readonly string[]): Fields[] =>
  [dig(value, ...path)].flat().filter(isRecord);

export const groupOf = ({ apiVersion }: KubeObject): string => apiVersion.replace(/\/?[^/]*$/, "");

export const typeOf = (object: KubeObject): string => `${groupOf(object)}/${object.kind}`;

export const idOf = (object: KubeObject): string => `${object.kind} ${objectId(object)}`;

export const isKind = (object: KubeObject, ...kinds: readonly string[]): boolean =>
  kinds.includes(object.kind) && [GATEWAY_GROUP, "gateway.networking.x-k8s.io"].includes(groupOf(object));

function referencedGroup(fields: Fields, kind: string, defaultGroup: string): string {
  if (typeof fields["group"] === "string") return fields["group"];
  return kind === "Service" ? "" : defaultGroup;
}

/** `defaultType` is the `GROUP/KIND` of a reference without these fields. */
export function referenceOf(fields: Fields, { metadata }: KubeObject, defaultType: string): Reference {
  const [defaultGroup = "", defaultKind = ""] = defaultType.split("/");
  const kind = textAt(fields, "kind") || defaultKind;
  const group = referencedGroup(fields, kind, defaultGroup);
  return {
    type: `${group === "core" ? "" : group}/${kind}`,
    kind,
    namespace: kind === "GatewayClass" ? "" : textAt(fields, "namespace") || (metadata.namespace ?? ""),
    name: textAt(fields, "name"),
    sectionName: textAt(fields, "sectionName"),
  };
}

/** The references at a path below `value`, which is a part of `owner`. */
export const referencesAt = (owner: KubeObject, defaultType: string, value: unknown, ...path: string[]): Reference[] =>
  itemsAt(value, ...path).map((each) => referenceOf(each, owner, defaultType));

export const parentsOf = (object: KubeObject): Reference[] =>
  ["parentRefs", "parentRef"].flatMap((field) => referencesAt(object, `${GATEWAY_GROUP}/Gateway`, object.spec, field));

export const targetsOf = (policy: KubeObject): Reference[] =>
  ["targetRefs", "targetRef"].flatMap((field) => referencesAt(policy, `${GATEWAY_GROUP}/`, policy.spec, field));

export const rulesOf = (route: KubeObject): Fields[] => itemsAt(route, "spec", "rules");

export const filtersOf = (rule: Fields): Fields[] =>
  [rule, ...itemsAt(rule, "backendRefs")].flatMap((each) => itemsAt(each, "filters"));

export const backendsOf = (route: KubeObject): Reference[] =>
  rulesOf(route).flatMap((rule) => referencesAt(route, "/Service", rule, "backendRefs"));

export class ObjectIndex {
  readonly all: readonly KubeObject[];
  readonly #byId: ReadonlyMap<string, KubeObject>;
  readonly #byType: ReadonlyMap<string, KubeObject[]>;

  constructor(objects: readonly KubeObject[]) {
    this.all = objects;
    this.#byId = new Map(objects.map((each) => [`${typeOf(each)} ${objectId(each)}`, each]));
    this.#byType = Map.groupBy(objects, typeOf);
  }

  find({ type, namespace, name }: Pick<Reference, "type" | "namespace" | "name">): KubeObject | undefined {
    return this.#byId.get(`${type} ${namespace}/${name}`);
  }

  ofType(type: string): readonly KubeObject[] {
    return this.#byType.get(type) ?? [];
  }

  classOf(gateway: KubeObject): KubeObject | undefined {
    const name = textAt(gateway, "spec", "gatewayClassName");
    return this.find({ type: `${GATEWAY_GROUP}/GatewayClass`, namespace: "", name });
  }

  /** The name of a Gateway's class and that of its controller. */
  implementationOf(gateway: KubeObject): string {
    return `${textAt(gateway, "spec", "gatewayClassName")} ${textAt(this.classOf(gateway), "spec", "controllerName")}`;
  }
}
