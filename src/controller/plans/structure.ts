/** Classifies the difference between two plans, to decide whether it may be deployed ahead of validation. */
import { backendDigest, fileDigest, isServerHintsMap, treeDifferences } from "../../engine/plan/index.ts";
import type { PlanFile, RenderPlan } from "../../engine/plan/types.ts";

/**
 * The most that differs between two plans:
 * - `servers`: only the servers of backends that both have and their topology hints, or nothing.
 * - `entries`: also map entries.
 * - `structure`: anything else.
 */
export type Difference = "servers" | "entries" | "structure";

export function classifyDifference(a: RenderPlan, b: RenderPlan): Difference {
  if (a.structure.digest !== b.structure.digest || a.profiles.digest !== b.profiles.digest) return "structure";
  for (const { before, after } of treeDifferences(a.backends, b.backends, backendDigest)) {
    if (before?.residueDigest !== after?.residueDigest) return "structure";
  }
  // haproxy.cfg was compared above, by section.
  const files = [...treeDifferences(a.files, b.files, fileDigest)].filter(
    ({ key, after }) => after?.kind !== "config" && !isServerHintsMap(key),
  );
  if (files.length === 0) return "servers";
  return files.every(({ before, after }) => before?.kind === "map" && after?.kind === "map") ? "entries" : "structure";
}

const isData = (file: PlanFile | undefined): boolean =>
  file === undefined || (file.kind === "general" && !file.reloadOnChange);

/** The number of sections and files that differ in a way that the fast lane cannot deploy. */
export function structuralDistance(a: RenderPlan, b: RenderPlan): number {
  const backends = [...treeDifferences(a.backends, b.backends, backendDigest)];
  const files = [...treeDifferences(a.files, b.files, fileDigest)].filter(({ before, after }) => {
    const isMap = before?.kind === "map" && after?.kind === "map";
    return after?.kind !== "config" && !isMap && !(isData(before) && isData(after));
  });
  return [
    ...treeDifferences(a.structure, b.structure, (digest) => digest),
    ...treeDifferences(a.profiles, b.profiles, ({ digest }) => digest),
    ...backends.filter(({ before, after }) => before?.residueDigest !== after?.residueDigest),
    ...files,
  ].length;
}
