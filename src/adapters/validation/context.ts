/** The inputs of a test other than fixtures: extraContext and the previous deployment. */
import { isRecord } from "../../common/json.ts";
import type { ValidationTest } from "../../engine/config/index.ts";
import { type DeployedState, deployedStateFromText } from "../../engine/render/index.ts";
import { DefinitionError } from "./definition-error.ts";

export type ExtraContext = Readonly<Record<string, unknown>>;

const REPLACE = "__replace__";

/** Deep merge. A map with `__replace__: true` replaces the inherited map instead. */
export function mergeContext(base: unknown, override: ExtraContext): ExtraContext {
  const merged = new Map(isRecord(base) && override[REPLACE] !== true ? Object.entries(base) : []);
  for (const [key, value] of Object.entries(override)) {
    if (key !== REPLACE) merged.set(key, isRecord(value) ? mergeContext(merged.get(key), value) : value);
  }
  return Object.fromEntries(merged);
}

function mapValues<T, U>(map: Readonly<Record<string, T>>, convert: (value: T) => U): Record<string, U> {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, convert(value)]));
}

/** The template global `currentConfig`; null when the test describes no previous deployment. */
export function buildCurrentConfig({
  currentServers,
  currentConfig = "",
}: Partial<ValidationTest>): DeployedState["currentConfig"] {
  if (currentServers === undefined) {
    return currentConfig === "" ? null : deployedStateFromText(currentConfig, new Map()).currentConfig;
  }
  if (currentConfig !== "") throw new DefinitionError("set currentServers or currentConfig, not both", "currentConfig");
  return {
    ServerIndex: mapValues(currentServers, (servers) =>
      mapValues(servers, ({ address, port }) => ({ Address: address ?? "", Port: port ?? null })),
    ),
  };
}
