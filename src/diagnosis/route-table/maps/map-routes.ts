/** Reads the path maps. The bundled base/routing.yaml and gateway/haproxy/maps.yaml define their keys and values. */
import type { RouteData, Step } from "./route-data.ts";

/** A route that is tried in order with others, because it has conditions or shares its key with them. */
interface Candidate {
  readonly id: string;
  /** Its group in the list. Among Ingresses, each namespace has one. */
  readonly group: number;
  /** Its expression beats an equally long prefix of another namespace. */
  readonly winsTie: boolean;
}

export interface MapRoute {
  /** The name of the map, without `.map`. */
  readonly map: string;
  readonly key: string;
  /** A host, `.suffix` for a wildcard, or "" for any host. */
  readonly scope: string;
  /** The id of a Gateway's listener. Undefined on the ports that all hosts share. */
  readonly listener: string | undefined;
  readonly match: "prefix" | "exact" | "regex";
  /** A prefix has no trailing slash, unless it is `/`. A regular expression is among the conditions instead. */
  readonly path: string;
  /** A second entry for a GRPCRoute, which gRPC calls prefer to an HTTPRoute's with the same path. */
  readonly isGrpcCopy: boolean;
  readonly candidate: Candidate | undefined;
  readonly conditions: readonly Step[];
  /** Only Traefik's rules have one. Their prefixes compare characters, and keep a trailing slash. */
  readonly priority?: number;
  /** The encoded route. */
  readonly value: string;
}

type Location = Omit<MapRoute, "candidate" | "conditions" | "value">;

const SHARED_KEY = /^(?<scope>[^/~]*)(?<mark>~?)(?<path>.*)/;
const GATEWAY_KEY = /^(?<grpc>grpc\|)?(?<mark>[=~]?)(?<scope>[^|/]*)\|(?<listener>[\da-f]{24})(?<path>\/.*)?$/;

/** Its route stands in for all those of a listener while HAProxy cannot run the listener's filters yet. */
const PENDING_FILTERS_KEY = "haptic_filters_pending/";

function matchType(mark: string | undefined, map: string): Location["match"] {
  if (mark === "~") return "regex";
  return mark === "=" || map.endsWith("-exact") ? "exact" : "prefix";
}

/** A key is HOST/PATH, HOST~ or [grpc|][=~]HOST|LISTENER/PATH. `=` marks an exact path, and `~` an expression. */
function parseKey(key: string, map: string): Location {
  const { grpc, mark, scope = "", listener, path = "" } = (GATEWAY_KEY.exec(key) ?? SHARED_KEY.exec(key))!.groups!;
  const match = matchType(mark, map);
  const isGrpcCopy = grpc !== undefined;
  const written = match === "prefix" ? path.replace(/(?<=.)\/$/, "") : path;
  return { map, key, scope, listener, match, path: written, isGrpcCopy };
}

/** A rule with a priority names its kind of match, because it tests even a literal path with an expression. */
function withPriority(route: MapRoute): MapRoute {
  const step = route.conditions.find(({ name }) => name === "if_priority");
  if (step === undefined) return route;
  const { value, match, path = "" } = step.fields;
  const rule = { ...route, priority: Number(value) };
  return match === "exact" || match === "prefix" ? { ...rule, match, path } : rule;
}

/** Parses a value of candidate-lists.map, such as `ID+,ID|ID`. */
const parseCandidates = (list: string): Candidate[] =>
  list.split("|").flatMap((members, group) =>
    Array.from(members.matchAll(/([\da-f]{16})(\+?)/g), ([, id, mark]) => ({
      id: id!,
      group,
      winsTie: mark === "+",
    })),
  );

/** Yields the routes that match on a path alone, and then the candidates in their order. Undefined marks other work. */
export function* readMapRoutes(data: RouteData): Generator<MapRoute | undefined> {
  for (const map of ["path-exact", "path-prefix-exact", "path-prefix", "gateway-paths"]) {
    for (const { key, value } of data.entries(map)) {
      if (key === PENDING_FILTERS_KEY) continue;
      yield { ...parseKey(key, map), candidate: undefined, conditions: [], value };
    }
  }
  const entries = new Map<string, string>();
  for (const { key, value } of data.entries("candidate-entries")) yield void entries.set(key, value);
  for (const { key, value: list } of data.entries("candidate-lists")) {
    for (const candidate of parseCandidates(data.joinChunks(list))) {
      const [, chain = "", value] = /^([^:]*):(.*)/.exec(entries.get(candidate.id) ?? "") ?? [];
      if (value !== undefined) {
        yield withPriority({ ...parseKey(key, "candidate-lists"), candidate, conditions: data.steps(chain), value });
      }
    }
  }
}
