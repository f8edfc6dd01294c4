/** The inputs of a test other than fixtures: extraContext and the previous deployment. */
import type { TestServer, ValidationTest } from "../config/index.ts";
import { isMap } from "../manifest/index.ts";
import { DefinitionError } from "./definition-error.ts";

export type ExtraContext = Readonly<Record<string, unknown>>;
type Servers = Readonly<Record<string, Readonly<Record<string, TestServer>>>>;

const REPLACE = "__replace__";

/** Deep merge. A map with `__replace__: true` replaces the inherited map instead. */
export function mergeContext(base: unknown, override: ExtraContext): ExtraContext {
  const merged = new Map(isMap(base) && override[REPLACE] !== true ? Object.entries(base) : []);
  for (const [key, value] of Object.entries(override)) {
    if (key !== REPLACE) merged.set(key, isMap(value) ? mergeContext(merged.get(key), value) : value);
  }
  return Object.fromEntries(merged);
}

/** Reads the `server` lines of the deprecated `currentConfig` field. */
function parseServers(config: string): Servers {
  const backends = new Map<string, [string, TestServer][]>();
  let servers: [string, TestServer][] | undefined;
  for (const line of config.split("\n")) {
    const [keyword = "", name = "", target = ""] = line.split("#")[0]!.trim().split(/\s+/);
    if (keyword === "backend" || keyword === "listen") backends.set(name, (servers = []));
    else if (keyword === "peers" || keyword === "ring") servers = undefined;
    else if (keyword === "server") {
      const [, address = "", port] = /^\[?(.*?)\]?(?::(\d+))?$/.exec(target)!;
      servers?.push([name, { address, ...(port !== undefined && { port: Number(port) }) }]);
    }
  }
  return Object.fromEntries([...backends].map(([name, entries]) => [name, Object.fromEntries(entries)]));
}

function mapValues<T, U>(map: Readonly<Record<string, T>>, convert: (value: T) => U): Record<string, U> {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, convert(value)]));
}

/** The template global `currentConfig`; undefined when the test describes no previous deployment. */
export function buildCurrentConfig({
  currentServers,
  currentConfig = "",
}: Partial<ValidationTest>):
  | { readonly ServerIndex: Record<string, Record<string, { Address: string; Port: number }>> }
  | undefined {
  if (currentServers !== undefined && currentConfig !== "")
    throw new DefinitionError("set currentServers or currentConfig, not both", "currentConfig");
  const backends = currentConfig === "" ? currentServers : parseServers(currentConfig);
  return (
    backends && {
      ServerIndex: mapValues(backends, (servers) =>
        mapValues(servers, ({ address, port }) => ({ Address: address ?? "", Port: port ?? 0 })),
      ),
    }
  );
}
