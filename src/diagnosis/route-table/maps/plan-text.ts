/** Reads the rendered files inside the controller, without blocking its event loop. */
import { setImmediate } from "node:timers/promises";
import { parseMapText } from "../../../common/map-file.ts";
import {
  type CrtListLine,
  type MapEntry,
  type Pause,
  type PlanFile,
  splitCrtList,
  textOf,
} from "../../../engine/plan/index.ts";

const SLICE_MS = 1;

/** Calls `visit` for each item, in time slices. */
export type ForEach = <T>(items: Iterable<T>, visit: (item: T) => void) => Promise<void>;

/** Awaits `pause` after each slice. */
export const pausingWith =
  (pause: Pause): ForEach =>
  async (items, visit) => {
    let startedAt = performance.now();
    for (const item of items) {
      visit(item);
      if (performance.now() - startedAt < SLICE_MS) continue;
      await pause();
      startedAt = performance.now();
    }
  };

/** Yields to the event loop after each slice. */
export const forEachSliced: ForEach = pausingWith(() => setImmediate());

/** A file's blocks end at line boundaries, so each can be parsed on its own. A secret file yields nothing. */
function* parseBlocks<T>(file: PlanFile | undefined, parse: (text: string) => Iterable<T | undefined>): Generator<T> {
  if (file === undefined || file.secret) return;
  for (const block of file.blocks) for (const entry of parse(textOf(block))) if (entry !== undefined) yield entry;
}

export const mapEntries = (map: PlanFile | undefined): Iterable<MapEntry> => parseBlocks(map, parseMapText);
export const crtListLines = (list: PlanFile): Iterable<CrtListLine> => parseBlocks(list, splitCrtList);
