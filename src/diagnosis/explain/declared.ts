/** Reads the hosts and ports that a route or a Gateway asks for, whether or not it got a route. */
import type { KubeObject } from "../../engine/stores/index.ts";
import { coversHost } from "../route-table/hosts.ts";

type ServiceReference = { readonly name?: unknown; readonly port?: unknown } | null;
type IngressBackend = {
  readonly service?: { readonly name?: unknown; readonly port?: { name?: unknown; number?: unknown } } | null;
} | null;

interface Rule {
  readonly host?: string;
  readonly http?: {
    readonly paths?: readonly ({ path?: string; pathType?: string; backend?: IngressBackend } | null)[];
  };
  readonly backendRefs?: readonly ServiceReference[];
}

interface Spec {
  readonly rules?: readonly (Rule | null)[];
  readonly tls?: readonly ({ readonly hosts?: readonly unknown[] } | null)[];
  readonly defaultBackend?: IngressBackend;
  readonly routes?: readonly ({ readonly match?: unknown; readonly services?: readonly ServiceReference[] } | null)[];
  readonly hostnames?: readonly unknown[];
  readonly listeners?: readonly ({ readonly hostname?: unknown; readonly port?: unknown } | null)[];
}

/** Objects of other kinds may have these fields with any type. */
const listOf = <T>(value: readonly T[] | undefined): readonly T[] => (Array.isArray(value) ? value : []);
const specOf = ({ spec }: KubeObject): Spec => spec ?? {};

const isString = (value: unknown): value is string => typeof value === "string";

/** The hosts that a Traefik rule names, such as a.com in "Host(`a.com`) && !Host(`b.com`)". */
function hostsOfRule(match: unknown): string[] {
  if (!isString(match)) return [];
  const calls = [...match.matchAll(/(?<![!\w])Host(?:SNI)?\(([^()]*)\)/gi)];
  return calls.flatMap(([, names]) => names!.match(/(\*\.)?\w[-\w.]*/g) ?? []);
}

export function declaredHosts(object: KubeObject): string[] {
  const { rules, routes, hostnames, listeners } = specOf(object);
  const ofIngress = listOf(rules).map((rule) => rule?.host);
  const ofTraefik = listOf(routes).flatMap((route) => hostsOfRule(route?.match));
  const ofListeners = listOf(listeners).map((listener) => listener?.hostname);
  const all = [...ofIngress, ...ofTraefik, ...listOf(hostnames), ...ofListeners];
  return [...new Set(all.filter(isString))];
}

export function namesHost(object: KubeObject, host: string): boolean {
  const depth = object.kind.startsWith("Ingress") ? "one label" : "any depth";
  return declaredHosts(object).some((name) => name !== "" && coversHost(name.toLowerCase(), host, depth));
}

/** The hosts for which an Ingress asks for a certificate. An entry without hosts stands for those of the rules. */
export function declaredTlsHosts(object: KubeObject): string[] {
  const entries = listOf(specOf(object).tls);
  return entries.flatMap((entry) => listOf(entry?.hosts ?? declaredHosts(object))).filter(isString);
}

/** Whether this is an HTTPRoute or GRPCRoute without hostnames, which takes those of its listeners. */
export const inheritsHosts = (object: KubeObject): boolean =>
  /^(HTTP|GRPC)Route$/.test(object.kind) && declaredHosts(object).length === 0;

export const declaredPorts = (object: KubeObject): number[] =>
  listOf(specOf(object).listeners).map((listener) => Number(listener?.port));

export interface DeclaredService {
  /** `placeOfPath` or `default` for an Ingress, and the rule's index in Gateway API. Unknown for Traefik's rules. */
  readonly place: string | undefined;
  readonly name: unknown;
  /** A name or a number. */
  readonly port: string;
}

export const placeOfPath = (host: string, path: string, isExact: boolean): string =>
  isExact ? `=${host}${path}` : (host + path).replace(/\/$/, "");

const describeReference = (place: string | undefined, reference: ServiceReference): DeclaredService => ({
  place,
  name: reference?.name,
  port: String(reference?.port),
});

function describeBackend(place: string, backend: IngressBackend | undefined): DeclaredService {
  const { name, port } = backend?.service ?? {};
  return describeReference(place, { name, port: port?.name || port?.number });
}

/** The Services to which a route's rules send their requests. */
export function declaredServices(object: KubeObject): DeclaredService[] {
  const { rules, defaultBackend, routes } = specOf(object);
  const ofRules = listOf(rules).flatMap((rule, index) => [
    ...listOf(rule?.backendRefs).map((reference) => describeReference(String(index), reference)),
    ...listOf(rule?.http?.paths).map((each) => {
      const place = placeOfPath(rule?.host ?? "", each?.path ?? "", each?.pathType === "Exact");
      return describeBackend(place, each?.backend);
    }),
  ]);
  const ofTraefik = listOf(routes).flatMap((route) => listOf(route?.services));
  return [
    ...ofRules,
    ...(defaultBackend ? [describeBackend("default", defaultBackend)] : []),
    ...ofTraefik.map((reference) => describeReference(undefined, reference)),
  ];
}

/** A copy with only the name, hosts and ports, so it holds no credential. */
export function toDeclaration(object: KubeObject): KubeObject {
  const { apiVersion, kind, metadata } = object;
  const spec: Spec = {
    hostnames: declaredHosts(object),
    tls: [{ hosts: declaredTlsHosts(object) }],
    listeners: declaredPorts(object).map((port) => ({ port })),
  };
  const { name, namespace } = metadata;
  return { apiVersion, kind, metadata: { name, ...(namespace !== undefined && { namespace }) }, spec };
}
