/** Makes the worker's script apply the topology hints again after runtime operations. See plan/servers/hints.ts. */
import { isWord } from "../../adapters/haproxy/index.ts";
import { isNodeZonesMap, isServerHintsMap } from "../../engine/plan/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { Inventory } from "./inventory.ts";

/** Whether the worker raises the default weight of its local servers. */
export const weighsServers = ({ maps }: Inventory): boolean => maps.some(isServerHintsMap);

/** The backend whose weights an operation may have outdated, or `*` for all. */
function affectedBackend({ kind, backend, path = "", key }: Op): string | undefined {
  if (kind === "server_add" || kind === "server_set_weight") return backend;
  if (!isServerHintsMap(path)) return undefined;
  return kind === "map_replace" ? "*" : key?.split("/", 1)[0];
}

/** The commands to send after `ops`. Each one also makes the script look up its zone. */
export function weighCommands(ops: readonly Op[], inventory: Inventory): string[] {
  if (!weighsServers(inventory)) return [];
  const backends = new Set(ops.map(affectedBackend).filter(isWord));
  if (backends.size > 0) return (backends.has("*") ? ["*"] : [...backends]).map((name) => `weigh servers ${name}`);
  return ops.some(({ path = "" }) => isNodeZonesMap(path)) ? ["weigh servers"] : [];
}
