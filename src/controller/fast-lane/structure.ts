import { backendDigest, fileDigest, treeDifferences } from "../../plan/index.ts";
import type { PlanFile, RenderPlan } from "../../plan/types.ts";

/**
 * Whether `hasSameStructure` ignores changes of this file: a map, or haproxy.cfg, whose sections and backends are
 * compared separately.
 */
const isData = (file: PlanFile | undefined): boolean => file?.kind === "map" || file?.kind === "config";

/** The plans differ only in map entries and in the servers of backends that both have. */
export function hasSameStructure(a: RenderPlan, b: RenderPlan): boolean {
  if (a.structure.digest !== b.structure.digest || a.profiles.digest !== b.profiles.digest) return false;
  for (const { before, after } of treeDifferences(a.backends, b.backends, backendDigest))
    if (before?.residueDigest !== after?.residueDigest) return false;
  for (const { before, after } of treeDifferences(a.files, b.files, fileDigest))
    if (!isData(before) || !isData(after)) return false;
  return true;
}
