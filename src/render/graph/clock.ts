/**
 * Implements the template function `timeHasPassed`, with a resolution of one hour. A template depends on the hour of
 * each timestamp that it tested, so it reruns only when the clock passes that hour.
 */
import { TemplateFault } from "../../templating/index.ts";
import { Dependency } from "../state/dependency-index.ts";
import type { Graph } from "../state/graph.ts";
import type { Run } from "./run.ts";

const HOUR_MS = 3_600_000;
const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;

export function timeHasPassed(run: Run, timestamp: string): boolean {
  const hour = RFC_3339.test(timestamp) ? Math.floor(Date.parse(timestamp) / HOUR_MS) : Number.NaN;
  if (Number.isNaN(hour))
    throw new TemplateFault("timeHasPassed requires an RFC 3339 timestamp", "pass a text such as 2030-01-31T12:00:00Z");
  run.reads.add(Dependency.hour + hour);
  return hour < run.scope.graph.hour;
}

/**
 * Sets the time that templates see, forward or back. Returns the dependency keys of the hours in between, whose readers
 * must rerun.
 */
export function setClock(graph: Graph, instant: number, isCold: boolean): string[] {
  const [before, after] = [graph.hour, Math.floor(instant / HOUR_MS)];
  graph.hour = after;
  const length = isCold ? 0 : Math.abs(after - before);
  return Array.from({ length }, (_, index) => Dependency.hour + (Math.min(before, after) + index));
}
