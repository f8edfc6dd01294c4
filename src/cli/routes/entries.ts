/**
 * Finds the routes in the rendered HAProxy map files. The bundled templates that write these maps define their keys and
 * values: base/routing.yaml and gateway/haproxy/maps.yaml in charts/haptic/charts/libraries.
 */
import { baseName, type PlanFile, type RenderPlan } from "../../plan/index.ts";
import { patternOf, type RouteData, type Step } from "../explain/route-data.ts";
import { forEachSliced, mapEntries } from "./plan-text.ts";

export interface RouteEntry {
  /** `*.example.com` for a wildcard, and "" for any host. */
  readonly host: string;
  readonly path: string;
  /** `key`: the key of a custom map, whose way of matching is unknown. `stream`: TCP or TLS. */
  readonly match: "prefix" | "exact" | "regex" | "key" | "stream";
  readonly conditions: readonly Step[];
  /** The Gateway listener that the route is attached to. Absent for routes on the ports that all hosts share. */
  readonly listener?: { readonly port: number; readonly podPort: number } | undefined;
  /** An encoded route, or the name of a backend. */
  readonly value: string;
}

type Location = Omit<RouteEntry, "conditions" | "value">;
type Listeners = ReadonlyMap<string, RouteEntry["listener"]>;

const toHost = (key: string): string => key.replace(/^\./, "*.");

/**
 * Parses a map key: HOST/PATH, HOST~, or [=~]HOST|LISTENER/PATH, where `=` marks an exact path and `~` a regular
 * expression. Returns undefined for a key with the prefix `grpc|`, because the same route also has a key without it.
 */
function locate(key: string, match: Location["match"], listeners: Listeners): Location | undefined {
  const [, copy, mark, scope, id, rest = ""] = /^(grpc\|)?([=~]?)([^|/]*)\|([\da-f]{24})(\/.*)?$/.exec(key) ?? [];
  if (copy !== undefined) return undefined;
  const [, host = "", marker, ownPath = ""] = /^([^/~]*)(~?)(.*)/.exec(key)!;
  const kind = mark === "=" ? "exact" : mark === "~" || (id === undefined && marker === "~") ? "regex" : match;
  const path = id === undefined ? ownPath : rest;
  return {
    host: toHost(scope ?? host),
    path: kind === "prefix" ? path.replace(/(?<=.)\/$/, "") : path,
    match: kind,
    listener: listeners.get(id ?? ""),
  };
}

async function listModelEntries(maps: readonly PlanFile[], data: RouteData): Promise<RouteEntry[]> {
  const read = (name: string) => mapEntries(maps.find(({ path }) => baseName(path) === `${name}.map`));
  const entries: RouteEntry[] = [];
  const listeners = new Map<string, RouteEntry["listener"]>();
  const streams: (readonly [host: string, listener: string, value: string])[] = [];
  for (const name of ["gateway-hosts", "gateway-wildcards"])
    await forEachSliced(read(name), ({ key, value }) => {
      const [host = "", parent = ""] = key.split("|");
      const [, id, port] = /^([\da-f]{24}):(\d+):/.exec(value) ?? [];
      if (id !== undefined) listeners.set(id, { port: Number(port), podPort: Number(parent) });
      else if (value.startsWith("BACKEND:")) streams.push([toHost(host), parent, value]);
    });
  for (const [host, id, value] of streams)
    entries.push({ host, path: "", match: "stream", conditions: [], listener: listeners.get(id), value });

  for (const name of ["path-exact", "path-prefix", "gateway-paths"])
    await forEachSliced(read(name), ({ key, value }) => {
      const location = locate(key, name === "path-exact" ? "exact" : "prefix", listeners);
      if (location !== undefined) entries.push({ ...location, conditions: [], value });
    });
  await forEachSliced(read("path-regex"), ({ key: path, value }) => {
    entries.push({ host: "", path, match: "regex", conditions: [], value });
  });

  const candidates = new Map<string, string>();
  await forEachSliced(read("candidate-entries"), ({ key, value }) => void candidates.set(key, value));
  await forEachSliced(read("candidate-lists"), ({ key, value: stored }) => {
    const location = locate(key, "prefix", listeners);
    for (const id of data.candidateIds(stored)) {
      const [, chain = "", value] = /^([^:]*):(.*)/.exec(candidates.get(id) ?? "") ?? [];
      if (location === undefined || value === undefined) continue;
      const steps = data.steps(chain);
      const condition = steps.find(({ name }) => name === "if_path");
      const path = (condition && patternOf(condition)) ?? location.path;
      entries.push({ ...location, path, conditions: steps.filter(({ name }) => name !== "if_path"), value });
    }
  });
  return entries;
}

/** A host, a path or both. Other keys are not shown, because they could be tokens. */
const HOST_AND_PATH = /^((?:[*a-z\d-]*\.)+[a-z][a-z\d-]*|localhost)?(\/.*)?$/;

/** With custom templates, a route is a map entry that leads to a declared backend. */
async function listCustomEntries(maps: readonly PlanFile[], plan: RenderPlan): Promise<RouteEntry[]> {
  const entries: RouteEntry[] = [];
  for (const map of maps)
    await forEachSliced(mapEntries(map), ({ key, value }) => {
      const [found, host = "", path = ""] = HOST_AND_PATH.exec(key) ?? [];
      if (found !== undefined && plan.backends.get(value) !== undefined)
        entries.push({ host: toHost(host), path, match: "key", conditions: [], value });
    });
  return entries;
}

export function listEntries(plan: RenderPlan, data: RouteData): Promise<RouteEntry[]> {
  const maps = [...plan.maps.entries()].flatMap(([path]) => plan.files.get(path) ?? []);
  return data.hasRouteModel ? listModelEntries(maps, data) : listCustomEntries(maps, plan);
}
