/** Reads the routes from the rendered map files. */
import { decodeRoute, isEncodedRoute, parseRouteId, type RouteValue } from "../../common/route-format.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import { coversHost, hostOfScope, scopeOfHost, type WildcardDepth } from "./hosts.ts";
import { decodeListener, type ListenerValue } from "./maps/listener-entries.ts";
import { type MapRoute, readMapRoutes } from "./maps/map-routes.ts";
import { mapEntries } from "./maps/plan-text.ts";
import { patternOf, type RouteData, type Step } from "./maps/route-data.ts";
import { serverOfSocket } from "./maps/shared-hosts.ts";

export interface GatewayListener extends ListenerValue {
  /** A host, a wildcard or "". */
  readonly hostname: string;
  readonly podPort: number;
  /** On the shared address, `Gateway/NAMESPACE/NAME`. */
  readonly server: string | undefined;
}

/** `id` is the access log's `route`. It is empty if the map has only the name of a backend. */
export interface Route extends RouteValue {
  /** `*.example.com` for a wildcard, and "" for any host. */
  readonly host: string;
  /** A prefix, an exact path or a regular expression. */
  readonly path: string;
  /** `key`: the key of a custom map, whose way of matching is unknown. `stream`: TCP or TLS. */
  readonly match: "prefix" | "exact" | "regex" | "key" | "stream";
  /** Those besides the path and the port. */
  readonly conditions: readonly Step[];
  /** Only Traefik's rules have one. */
  readonly priority: number | undefined;
  /** Undefined for the routes of Ingresses and IngressRoutes. */
  readonly listener: GatewayListener | undefined;
  /** The names of the shared ports that the route is limited to. */
  readonly portNames: readonly string[] | undefined;
  /** The filters of the listener, and then the route's own steps. */
  readonly steps: readonly Step[];
  /** The encoded route, or the name of a backend. It may hold credentials. */
  readonly value: string;
  readonly entry: Pick<MapRoute, "map" | "key" | "candidate" | "conditions"> & Partial<MapRoute>;
}

type Entry = Route["entry"] & Pick<Route, "value">;
type Place = Pick<Route, "host" | "path" | "match"> & Partial<Pick<Route, "listener" | "portNames">>;

export const hasFlag = ({ flags }: Pick<Route, "flags">, flag: string): boolean => flags.includes(`,${flag},`);

export const namespaceOf = ({ id }: Route): string | undefined => parseRouteId(id).namespace;

export const isErrorBackend = (name: string): boolean =>
  /^(service_unavailable|internal_error|haptic-reload-pending)$/.test(name);

const wildcardDepthOf = ({ listener }: Pick<Route, "listener">): WildcardDepth =>
  listener === undefined ? "one label" : "any depth";

/** The pod port of a Gateway with its own address, or undefined for the shared ports. */
export const ownPodPortOf = ({ listener }: Pick<Route, "listener">): number | undefined =>
  listener?.server === undefined ? listener?.podPort : undefined;

/** The crt-list with the route's certificates. "" stands for those of the shared ports. Undefined for a listener without one. */
export const crtListOf = (route: Pick<Route, "listener">): string | undefined =>
  ownPodPortOf(route) === undefined ? "" : route.listener!.crtList;

/** Whether the route can get requests for the host, or for all hosts of a wildcard. */
export const servesHost = (route: Pick<Route, "host" | "listener">, host: string): boolean =>
  coversHost(route.host, host, wildcardDepthOf(route));

/** Whether a path is the prefix or below it. */
export const isBelow = (prefix: string, path: string): boolean => `${path}/`.startsWith(prefix.replace(/\/?$/, "/"));

/** Whether the route's prefix or exact path takes the path. False for a regular expression, which needs a request. */
export function coversPath(route: Pick<Route, "match" | "path" | "priority">, path: string): boolean {
  if (route.match !== "prefix") return route.match === "exact" && route.path === path;
  // Traefik's prefixes compare characters.
  return route.priority === undefined ? isBelow(route.path, path) : path.startsWith(route.path);
}

const MAX_HOSTNAME_LENGTH = 253;

/** Of a Gateway port's routes with the same host and match, the one with the highest gets the requests. */
export function measureSpecificity({ listener, entry }: Route): number | undefined {
  // The listener's hostname counts before the route's.
  return listener && scopeOfHost(listener.hostname).length * (MAX_HOSTNAME_LENGTH + 1) + (entry.scope ?? "").length;
}

export function createRoute(data: RouteData, entry: Entry, place: Place): Route {
  const { value, conditions, priority } = entry;
  const { host, path, match, listener, portNames } = place;
  const { backend, id, flags, chain } = isEncodedRoute(value)
    ? decodeRoute(value)
    : { backend: value, id: "", flags: "", chain: "" };
  const ownSteps = data.steps(chain);
  return {
    backend,
    id,
    flags,
    chain,
    host,
    path,
    match,
    conditions: conditions.filter(({ name }) => !/^if_(path|port|priority)$/.test(name)),
    priority,
    listener,
    portNames: portNames ?? conditions.find(({ name }) => name === "if_port")?.fields["value"]?.split(" "),
    steps: listener?.filters === undefined ? ownSteps : [...data.steps(listener.filters.chain), ...ownSteps],
    value,
    entry,
  };
}

function* readPlainEntries(data: RouteData, map: string): Generator<Entry> {
  for (const { key, value } of data.entries(map)) yield { map, key, value, candidate: undefined, conditions: [] };
}

/** With gateway.routeHostnamePrecedence, a key can be wider than the hostname that its listener serves. */
const findServedHost = (scope: string, listener: GatewayListener | undefined): string =>
  listener?.hostname.endsWith(scope) === true ? listener.hostname : hostOfScope(scope);

/**
 * Yields the routes of the bundled libraries' maps, and undefined after other work, so that the caller can pause. It
 * adds the Gateways' listeners to `listeners`, by their keys.
 */
export function* readRoutes(data: RouteData, listeners: Map<string, GatewayListener>): Generator<Route | undefined> {
  const byId = new Map<string | undefined, GatewayListener>();
  const streams: Entry[] = [];
  for (const map of ["gateway-hosts", "gateway-wildcards"]) {
    for (const entry of readPlainEntries(data, map)) {
      const [scope = "", socket = ""] = entry.key.split("|");
      const decoded = decodeListener(entry.value);
      if (decoded !== undefined) {
        const podPort = Number.parseInt(socket, 10);
        const listener = { ...decoded, hostname: hostOfScope(scope), podPort, server: serverOfSocket(socket) };
        listeners.set(entry.key, listener);
        byId.set(listener.id, listener);
      } else if (isEncodedRoute(entry.value)) {
        streams.push(entry);
      }
      yield;
    }
  }
  for (const entry of streams) {
    const [scope = "", id] = entry.key.split("|");
    const listener = byId.get(id);
    const place = { host: findServedHost(scope, listener), path: "", match: "stream", listener } as const;
    yield createRoute(data, { ...entry, scope }, place);
  }
  for (const entry of readMapRoutes(data)) {
    if (entry === undefined) {
      yield;
      continue;
    }
    const listener = byId.get(entry.listener);
    const expression = entry.match === "regex" ? entry.conditions.find(({ name }) => name === "if_path") : undefined;
    const path = (expression && patternOf(expression)) ?? entry.path;
    yield createRoute(data, entry, { host: findServedHost(entry.scope, listener), path, match: entry.match, listener });
  }
  for (const entry of readPlainEntries(data, "ssl-streams")) {
    yield createRoute(data, entry, { host: entry.key, path: "/", match: "prefix", portNames: ["https"] });
  }
  for (const entry of readPlainEntries(data, "tcp-ports")) {
    yield createRoute(data, entry, { host: "", path: "", match: "stream", portNames: [entry.key] });
  }
  for (const entry of readPlainEntries(data, "path-regex")) {
    yield createRoute(data, entry, { host: "", path: entry.key, match: "regex" });
  }
}

/** A host, a path or both. Other keys are not shown, because they could be tokens. */
const HOST_AND_PATH = /^((?:[*a-z\d-]*\.)+[a-z][a-z\d-]*|localhost)?(\/.*)?$/;

/** With custom templates, a route is a map entry that leads to a declared backend. */
export function* readCustomRoutes(plan: RenderPlan, data: RouteData): Generator<Route | undefined> {
  for (const file of [...plan.files.values()].filter(({ kind }) => kind === "map")) {
    for (const { key, value } of mapEntries(file)) {
      const [found, host = "", path = ""] = HOST_AND_PATH.exec(key) ?? [];
      const isRoute = found !== undefined && plan.backends.get(value) !== undefined;
      const entry = { map: file.path, key, value, candidate: undefined, conditions: [] };
      yield isRoute ? createRoute(data, entry, { host: hostOfScope(host), path, match: "key" }) : undefined;
    }
  }
}
