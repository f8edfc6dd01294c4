/**
 * Implements the template function `timeHasPassed`. A template depends on each timestamp that it tested, so it reruns
 * only when the clock passes one of them.
 */
import { parseTimestamp } from "../../../common/timestamps.ts";
import { TemplateFault } from "../../templating/index.ts";
import { Dependency } from "../state/dependency-index.ts";
import type { Graph } from "../state/graph.ts";
import type { Run } from "./run.ts";

/** This range includes all four-digit years. */
const EARLIEST_MS = -1e14;
const LATEST_MS = 1e15;
/** Gives all times in that range the same number of digits, so that their keys sort by time. */
const KEY_OFFSET_MS = 1e15 - EARLIEST_MS;

const keyOf = (time: number): string => Dependency.time + (KEY_OFFSET_MS + time);

export function timeHasPassed(run: Run, timestamp: string, seconds: number | bigint = 0): boolean {
  const parsed = parseTimestamp(timestamp);
  if (parsed === undefined) {
    throw new TemplateFault("timeHasPassed requires an RFC 3339 timestamp", "pass a text such as 2030-01-31T12:00:00Z");
  }
  const time = Math.min(Math.max(parsed + Number(seconds) * 1000, EARLIEST_MS), LATEST_MS);
  run.reads.add(keyOf(time));
  return time <= run.scope.graph.time;
}

/** The earliest timestamp after `time` that a template has tested. */
export function findNextTime(graph: Graph, time = graph.time): number | undefined {
  const key = graph.dependencies.firstKeyFrom(keyOf(time + 1));
  return key?.startsWith(Dependency.time) ? Number(key.slice(Dependency.time.length)) - KEY_OFFSET_MS : undefined;
}

/**
 * Sets the time that templates see, forward or back. Returns the dependency keys of the timestamps in between, whose
 * readers must rerun.
 */
export function setClock(graph: Graph, instant: number): string[] {
  const before = graph.time;
  graph.time = Math.floor(instant);
  const keys: string[] = [];
  let time = findNextTime(graph, Math.min(before, graph.time));
  for (; time !== undefined && time <= Math.max(before, graph.time); time = findNextTime(graph, time)) {
    keys.push(keyOf(time));
  }
  return keys;
}
