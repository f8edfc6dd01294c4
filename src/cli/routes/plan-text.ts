/** Reads a plan's files inside the controller, without holding up its event loop. */
import { setImmediate } from "node:timers/promises";
import type { PlanFile } from "../../plan/index.ts";

const SLICE_MS = 4;

/** Iterates in slices, between which other work runs. The time that the loop's body takes counts. */
export async function forEachSliced<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
  let began = performance.now();
  for (const item of items) {
    visit(item);
    if (performance.now() - began < SLICE_MS) continue;
    await setImmediate();
    began = performance.now();
  }
}

export const baseName = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

/** The first word and the rest of each line of a map or crt-list. A secret file has none. */
export function* entriesOf(file: PlanFile | undefined): Generator<readonly [key: string, value: string]> {
  if (file === undefined || file.secret) return;
  // A block ends at the end of a line.
  for (const { bytes } of file.blocks) {
    const text = Buffer.from(bytes).toString();
    for (const [, key, value] of text.matchAll(/^[ \t]*([^#\s]\S*)[ \t]*(.*)/gm)) yield [key!, value!];
  }
}

/** The SNI filters in the rest of a crt-list line. */
export const filtersOf = (rest: string): string[] => rest.replace(/\[.*\]/, "").match(/\S+/g) ?? [];

/** The filters that select a certificate for the host, the most specific first. */
export const filtersFor = (host: string): string[] => [host, host.replace(/^[^.]+/, "*")];
