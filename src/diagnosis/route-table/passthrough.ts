/** Finds the TLS connections that the shared HTTPS port does not decrypt, as the frontend of ssl/passthrough.yaml does. */
import { decodeRoute, parseRouteId } from "../../common/route-format.ts";
import { scopeOfHost, wildcardOf } from "./hosts.ts";
import { findTlsDecision } from "./maps/host-tls.ts";
import type { RouteData } from "./maps/route-data.ts";
import { findHostServer } from "./match-gateway.ts";
import { createRoute, type Route } from "./routes.ts";

/** The backend that gets the connections for an SNI name. Undefined if the HTTPS frontend gets them. */
export function findPassthrough(data: RouteData, host: string): string | undefined {
  const backends = data.readMap("ssl-passthrough");
  if (backends.size === 0) return undefined;
  if (findHostServer(data, host).startsWith("Gateway/")) return undefined;
  // A wildcard does not capture a host that has routes of its own.
  const name = backends.has(host) || data.readMap("host").has(host) ? host : wildcardOf(host);
  const backend = backends.get(name);
  const root = data.readMap("path-prefix").get(`${scopeOfHost(name)}/`);
  const hasForeignRoot =
    root !== undefined && parseRouteId(decodeRoute(root).id).namespace !== findNamespace(data, backend);
  return backend === "ssl-loopback" || hasForeignRoot ? undefined : backend;
}

const findNamespace = (data: RouteData, backend: string | undefined): string | undefined =>
  data.readMap("annotation-data").get(`namespace/${backend}`);

const hasPassthroughStep = ({ steps }: Route): boolean => steps.some(({ name }) => name === "passthrough");

/** Whether the route stands for the TLS connections of its host. Its path and steps then concern only plain HTTP. */
export function passesThrough(data: RouteData, route: Route): boolean {
  if (route.entry.map === "ssl-passthrough") return true;
  const backend = hasPassthroughStep(route) ? findPassthrough(data, route.host) : undefined;
  return backend !== undefined && findNamespace(data, backend) === parseRouteId(route.id).namespace;
}

/** An Ingress can pass connections through although others have won all its paths. `routes` are those of the maps. */
export function* readBarePassthroughs(data: RouteData, routes: readonly Route[]): Generator<Route | undefined> {
  const byHost = Map.groupBy(routes.filter(hasPassthroughStep), ({ host }) => host);
  for (const { key: host, value } of data.entries("ssl-passthrough")) {
    const owners = (byHost.get(host) ?? []).map(({ id }) => parseRouteId(id).namespace);
    if (value === "ssl-loopback" || owners.includes(findNamespace(data, value)) || !findPassthrough(data, host)) {
      yield;
      continue;
    }
    const object = findTlsDecision(data, host, undefined)?.passthrough?.object;
    const entry = { map: "ssl-passthrough", key: host, value, candidate: undefined, conditions: [] };
    const route = createRoute(data, entry, { host, path: "", match: "stream", portNames: ["https"] });
    yield { ...route, id: object === undefined ? "" : `${object.toLowerCase().replace(" ", "/")}/tls` };
  }
}

/** The route for the connections of a host that is passed through. The host's shortest path provides the Service. */
export function matchPassthrough(data: RouteData, routes: readonly Route[], host: string): Route | undefined {
  const name = data.readMap("ssl-passthrough").has(host) ? host : wildcardOf(host);
  const ofHost = routes.filter((route) => route.host === name && passesThrough(data, route));
  return ofHost.sort((a, b) => a.path.length - b.path.length)[0];
}

/** Whether the backend is the hop that ends TLS for an IngressRouteTCP. */
export const isDecrypting = (backend: string): boolean => backend.startsWith("haptic-decrypt-");
