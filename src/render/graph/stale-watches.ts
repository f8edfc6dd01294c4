/** Implements the template function `changedWhileStale`. */
import { type KubeObject, originalOf, sameContent } from "../../stores/index.ts";
import type { Run } from "./run.ts";

/**
 * Only a run that finds a change depends on the watch's state. Nothing has changed at the moment when a watch is
 * interrupted, so a failure and its recovery rerun only the snippets of the objects that changed in between.
 */
export function changedWhileStale(run: Run, watch: string, alias: string, id: string): [KubeObject | null, boolean] {
  const { snapshot, renderMode } = run.scope.inputs.context;
  const gap = snapshot.gaps?.get(watch);
  // A run that depended on an ordinary reconnect would be repeated at the next one.
  if (gap === undefined || gap.isStale === false) return [null, false];
  // Admission validates an object as it will be served after the recovery.
  if (renderMode === "admission") return [null, false];
  const current = snapshot.alias(alias)?.get(id);
  const earlier = gap.before.alias(alias)?.get(id);
  const isUnchanged = current === undefined || (earlier !== undefined && sameContent(earlier, current));
  if (isUnchanged || run.context("staleGap", watch) === null) return [null, false];
  return [earlier !== undefined && earlier.metadata.uid === current.metadata.uid ? originalOf(earlier) : null, true];
}
