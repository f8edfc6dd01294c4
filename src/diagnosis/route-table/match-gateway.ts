/** Finds a request's listener and route among those of Gateways, as gateway/haproxy/ and shared-address/ do. */
import { matchesPart, type Query } from "./conditions.ts";
import { listCoveringNames, scopeOfHost, wildcardOf } from "./hosts.ts";
import type { RouteData } from "./maps/route-data.ts";
import { findAnnouncedMethod } from "./request.ts";
import type { RouteIndex } from "./route-index.ts";
import type { Route } from "./routes.ts";

/** The keys of gateway-hosts.map and gateway-wildcards.map for a host, the most specific first. */
export const listHostKeys = (host: string, parent: string): string[] =>
  listCoveringNames(host, "any depth").map((name) => `${scopeOfHost(name)}|${parent}`);

function isIngressAlias(data: RouteData, wildcardKey: string, host: string): boolean {
  for (let number = 0; ; number++) {
    const [, condition] =
      data
        .readMap("shared-aliases")
        .get(wildcardKey + number)
        ?.split(":") ?? [];
    if (condition === undefined) return false;
    if (matchesPart(data.readValues(data.steps(condition)[0]!)["pattern"] ?? "", host)) return true;
  }
}

const findWildcardKey = (data: RouteData, host: string): string =>
  listHostKeys(host, "").find((key) => data.readMap("shared-wildcards").has(key)) ?? "";

/** Who serves the host on the shared address: `Ingress` or `Gateway/NAMESPACE/NAME`. */
export function findHostServer(data: RouteData, host: string): string {
  const hosts = data.readMap("shared-hosts");
  const server = hosts.get(host) ?? hosts.get(wildcardOf(host));
  return server ?? data.readMap("shared-wildcards").get(findWildcardKey(data, host)) ?? "Ingress";
}

/** The same for a request. An ACME challenge and an Ingress's alias are exceptions to the host's server. */
export function findServer({ data, host, path, portName }: Query): string {
  const challenge = portName === "https" ? undefined : data.readMap("shared-challenges").get(host + path);
  const isAlias = !data.readMap("shared-hosts").has(host) && isIngressAlias(data, findWildcardKey(data, host), host);
  return challenge ?? (isAlias ? "Ingress" : findHostServer(data, host));
}

/** The keys that may have the path, in the order of precedence: exact, expressions, and ever shorter prefixes. */
function listPathKeys(scope: string, path: string): string[] {
  const prefixes = Array.from(`${path}/`.matchAll(/\//g), ({ index }) => `${scope}${path.slice(0, index)}/`);
  return [`=${scope}${path}`, `~${scope}`, ...prefixes.reverse()];
}

function matchRequest(index: RouteIndex, query: Query, listener: string): Route | undefined {
  const isGrpc = query.header("content-type").some((type) => type.startsWith("application/grpc"));
  for (const key of listHostKeys(query.host, listener).flatMap((scope) => listPathKeys(scope, query.path))) {
    const route =
      index.findCandidate(query, key) ??
      (isGrpc ? index.get("gateway-paths", `grpc|${key}`) : undefined) ??
      index.get("gateway-paths", key);
    if (route !== undefined) return route;
  }
  return undefined;
}

const hasCors = (route: Route | undefined): boolean =>
  route?.steps.some(({ name }) => name === "cors" || name === "static_cors") ?? false;

/** A CORS preflight goes to the route of the request that it announces, if that route answers it. */
export function matchGateway(index: RouteIndex, query: Query, listener: string): Route | undefined {
  for (const key of listHostKeys(query.host, listener)) {
    const stream = index.get("gateway-hosts", key) ?? index.get("gateway-wildcards", key);
    if (stream !== undefined) return stream;
  }
  const own = matchRequest(index, query, listener);
  const method = findAnnouncedMethod(query);
  if (method === undefined || own?.conditions.some(({ name }) => name === "if_method") === true) return own;
  const byMethod = matchRequest(index, { ...query, method }, listener);
  if (hasCors(byMethod)) return byMethod;
  if (hasCors(own)) return own;
  const names = query.header("access-control-request-headers").join(",").toLowerCase();
  const announcedHeaders = new Set(names.match(/[^,\s]+/g));
  const byHeaders = matchRequest(index, { ...query, method, announcedHeaders }, listener);
  return hasCors(byHeaders) ? byHeaders : own;
}
