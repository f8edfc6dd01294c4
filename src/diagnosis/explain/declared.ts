/** Reads the hosts and ports that a route or a Gateway asks for, whether or not it got a route. */
import type { KubeObject } from "../../engine/stores/index.ts";
import { coversHost } from "../route-table/hosts.ts";

type Named = { readonly name?: unknown } | null;

interface Rule {
  readonly host?: string;
  readonly http?: { readonly paths?: readonly ({ path?: string; backend?: { service?: Named } } | null)[] };
  readonly backendRefs?: readonly Named[];
}

interface Spec {
  readonly rules?: readonly (Rule | null)[];
  readonly tls?: readonly ({ readonly hosts?: readonly unknown[] } | null)[];
  readonly routes?: readonly ({ readonly match?: unknown } | null)[];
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

/** The Services of a route's rules. `place` is the host and path for an Ingress, and the rule's index in Gateway API. */
export function declaredServices(object: KubeObject): { place: string; name: unknown }[] {
  return listOf(specOf(object).rules).flatMap((rule, index) => {
    const ofRoute = listOf(rule?.backendRefs).map((reference) => ({ place: String(index), name: reference?.name }));
    const ofIngress = listOf(rule?.http?.paths).map((each) => ({
      place: [rule?.host, each?.path].join("").replace(/\/$/, ""),
      name: each?.backend?.service?.name,
    }));
    return [...ofRoute, ...ofIngress];
  });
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
