/** Classifies the difference between two plans, to decide whether it may be deployed ahead of validation. */
import { backendDigest, changedEntries, fileDigest, isServerHintsMap, treeDifferences } from "../../plan/index.ts";
import type { PlanFile, RenderPlan } from "../../plan/types.ts";

/**
 * The most that differs between two plans:
 * - `servers`: only the servers of backends that both have and their topology hints, or nothing.
 * - `removals`: also map entries, but only removed ones.
 * - `entries`: also other map entries.
 * - `certificates`: only the content of certificates, and servers.
 * - `structure`: anything else.
 */
export type Difference = "servers" | "removals" | "entries" | "certificates" | "structure";

export function classifyDifference(a: RenderPlan, b: RenderPlan): Difference {
  if (a.structure.digest !== b.structure.digest || a.profiles.digest !== b.profiles.digest) return "structure";
  for (const { before, after } of treeDifferences(a.backends, b.backends, backendDigest))
    if (before?.residueDigest !== after?.residueDigest) return "structure";
  // haproxy.cfg was compared above, by section.
  const files = [...treeDifferences(a.files, b.files, fileDigest)].filter(
    ({ key, after }) => after?.kind !== "config" && !isServerHintsMap(key),
  );
  const areAll = (kind: PlanFile["kind"]): boolean =>
    files.every(({ before, after }) => before?.kind === kind && after?.kind === kind);
  if (files.length === 0) return "servers";
  if (!areAll("map")) return areAll("cert") ? "certificates" : "structure";
  const entries = files.flatMap(({ before, after }) => [...changedEntries(before!, after!).values()]);
  return entries.every(({ is }) => is === undefined) ? "removals" : "entries";
}

/** The plans differ only in map entries and in the servers of backends that both have. */
export const altersOnlyData = (difference: Difference): boolean =>
  difference !== "structure" && difference !== "certificates";

/** Whether every map entry that changes from `base` to `next` then has the value that it has in `target`. */
export function agreesWithTarget(base: RenderPlan, next: RenderPlan, target: RenderPlan): boolean {
  return [...treeDifferences(base.files, next.files, fileDigest)].every(({ before, after }) => {
    const wanted = after?.kind === "map" ? target.files.get(after.path) : undefined;
    if (before === undefined || after === undefined || wanted === undefined) return true;
    const remaining = changedEntries(after, wanted);
    return changedEntries(before, after)
      .keys()
      .every((key) => !remaining.has(key));
  });
}
