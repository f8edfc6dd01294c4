/** The controller's copy of the files that a pod's HAProxy worker has loaded. */
import type { ApplyResult, RuntimeInventory } from "../../agent/api.ts";
import type { LoadedFiles } from "../../engine/plan/index.ts";

export interface PodInventory extends LoadedFiles {
  generation: number;
  readonly certs: Set<string>;
  readonly caFiles: Set<string>;
}

export const loadedFiles = (inventory: RuntimeInventory): PodInventory => ({
  generation: inventory.generation,
  maps: new Set(inventory.maps),
  acls: new Set(inventory.acls),
  certs: new Set(inventory.certs),
  caFiles: new Set(inventory.ca_files),
  crtLists: new Set(inventory.crt_lists),
  crlFiles: new Set(inventory.crl_files),
});

/** Updates the inventory in place: a copy would cost as much as the pod has certificates. */
export function applyInventoryDelta(inventory: PodInventory, delta: ApplyResult["runtime_inventory_delta"]): void {
  if (delta === undefined) return;
  inventory.generation = delta.generation;
  for (const { list, path, loaded } of delta.changes) {
    const paths = list === "certs" ? inventory.certs : inventory.caFiles;
    if (loaded) paths.add(path);
    else paths.delete(path);
  }
}
