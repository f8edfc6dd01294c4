/** Reads what routes and Gateway API objects refer to. They are not validated yet, so a field may hold anything. */
import { isRecord } from "../../../common/json.ts";
import { declaredHosts } from "../../../diagnosis/explain/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";

export const GATEWAY_GROUP = "gateway.networking.k8s.io";

export type Reference = {
  readonly namespace: string;
  readonly name: string;
};

export interface BackendReference extends Reference {
  readonly port: number | string;
}

export interface CertificateReference extends Reference {
  readonly hosts: readonly string[];
}

export interface ParentReference extends Reference {
  readonly kind: string;
  readonly sectionName: string | undefined;
  readonly port: number | undefined;
  readonly child: KubeObject;
}

/** The values at a dotted path, through any lists on the way: `rules.host` gives the hosts of all rules. */
export function valuesAt(root: unknown, path: string): unknown[] {
  let values = [root];
  for (const key of path.split(".")) values = values.filter(isRecord).flatMap((each) => each[key] ?? []);
  return values;
}

/** Every word in a value's JSON that could be the name of an object. */
export const listWords = (value: unknown): Set<string> => new Set(JSON.stringify(value).match(/[-.a-z\d]+/g));

export const stringsAt = (root: unknown, path: string): string[] =>
  valuesAt(root, path).filter((each): each is string => typeof each === "string" && each !== "");

export const integerAt = (root: unknown, path: string): number | undefined =>
  valuesAt(root, path).find((each): each is number => Number.isInteger(each));

/** `Kind namespace/name`. */
export const keyOf = (kind: string, { namespace, name }: Pick<KubeObject["metadata"], "namespace" | "name">): string =>
  `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;

export function pluralOf(kind: string): string {
  if (kind.endsWith("Policy")) return `${kind.slice(0, -1)}ies`;
  return kind + (kind.endsWith("s") ? "es" : "s");
}

export const describeObject = ({ kind, metadata }: KubeObject): string => keyOf(kind, metadata);

export const isGatewayApi = ({ apiVersion }: KubeObject): boolean => apiVersion.startsWith("gateway.networking.");

const isTraefikRoute = ({ kind }: KubeObject): boolean => kind === "IngressRoute" || kind === "IngressRouteTCP";

/** Groups the references to the same object. The order of the input does not affect that of the groups. */
export function groupByTarget<T extends Reference>(references: readonly T[]): [Reference, T[]][] {
  const groups = [...Map.groupBy(references, ({ namespace, name }) => `${namespace}/${name}`)];
  groups.sort(([a], [b]) => (a < b ? -1 : 1));
  return groups.map(([, same]) => [{ namespace: same[0]!.namespace, name: same[0]!.name }, same]);
}

/** Empty if the reference has no name, or names another kind. */
function resolve(reference: unknown, kind: string, { metadata }: KubeObject): Reference[] {
  if (stringsAt(reference, "kind").some((each) => each !== kind)) return [];
  const [namespace = metadata.namespace ?? ""] = stringsAt(reference, "namespace");
  return stringsAt(reference, "name").map((name) => ({ namespace, name }));
}

/** The Services that are named at a path of the object's spec. */
export function listServicesAt(object: KubeObject, path: string): BackendReference[] {
  return valuesAt(object.spec, path).flatMap((backend) => {
    const number = integerAt(backend, "port") ?? integerAt(backend, "port.number");
    const port = number ?? stringsAt(backend, "port.name")[0] ?? stringsAt(backend, "port")[0];
    return port === undefined ? [] : resolve(backend, "Service", object).map((target) => ({ ...target, port }));
  });
}

const INGRESS_BACKENDS = ["defaultBackend.service", "rules.http.paths.backend.service"];
const GATEWAY_API_BACKENDS = [
  "rules.backendRefs",
  "rules.filters.requestMirror.backendRef",
  "rules.filters.externalAuth.backendRef",
  "listeners.filters.requests.externalAuth.backendRef",
];

export function listBackends(object: KubeObject): BackendReference[] {
  if (isTraefikRoute(object)) return listServicesAt(object, "routes.services");
  if (object.kind === "TraefikService") return listServicesAt(object, "weighted.services");
  if (object.kind === "Ingress") return INGRESS_BACKENDS.flatMap((path) => listServicesAt(object, path));
  return isGatewayApi(object) ? GATEWAY_API_BACKENDS.flatMap((path) => listServicesAt(object, path)) : [];
}

export function listParents(child: KubeObject): ParentReference[] {
  if (!isGatewayApi(child)) return [];
  const parents = [...valuesAt(child.spec, "parentRefs"), ...valuesAt(child.spec, "parentRef")];
  return parents.flatMap((parent) => {
    const [kind = "Gateway"] = stringsAt(parent, "kind");
    const details = { kind, child, sectionName: stringsAt(parent, "sectionName")[0], port: integerAt(parent, "port") };
    return resolve(parent, kind, child).map((target) => ({ ...target, ...details }));
  });
}

function listIngressCertificates(object: KubeObject): CertificateReference[] {
  const { namespace = "" } = object.metadata;
  return valuesAt(object.spec, "tls").flatMap((entry) => {
    const named = stringsAt(entry, "hosts");
    const hosts = named.length > 0 ? named : declaredHosts(object);
    return stringsAt(entry, "secretName").map((name) => ({ namespace, name, hosts }));
  });
}

/** A listener without a hostname needs a certificate for the hosts of its routes. */
export function listCertificates(objects: readonly KubeObject[]): CertificateReference[] {
  const attached = Map.groupBy(objects.flatMap(listParents), (parent) => keyOf(parent.kind, parent));
  const routeHostsOf = (parent: KubeObject): string[] =>
    (attached.get(describeObject(parent)) ?? []).flatMap(({ child }) => stringsAt(child.spec, "hostnames"));
  return objects.flatMap((object) => {
    if (object.kind === "Ingress" || isTraefikRoute(object)) return listIngressCertificates(object);
    if (!isGatewayApi(object)) return [];
    return valuesAt(object.spec, "listeners").flatMap((listener) => {
      const named = stringsAt(listener, "hostname");
      const secrets = valuesAt(listener, "tls.certificateRefs").flatMap((each) => resolve(each, "Secret", object));
      return secrets.map((secret) => ({ ...secret, hosts: named.length > 0 ? named : routeHostsOf(object) }));
    });
  });
}

/** Whether the route serves only Traefik's dashboard, metrics or health check. */
export function servesOnlyTraefik({ spec }: KubeObject): boolean {
  const services = valuesAt(spec, "routes.services");
  const isInternal = (service: unknown): boolean => /^(?!noop@).*@internal$/.test(stringsAt(service, "name").join());
  return services.length > 0 && services.every(isInternal);
}
