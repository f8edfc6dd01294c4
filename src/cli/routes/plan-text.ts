/** Reads the rendered files inside the controller, without blocking its event loop. */
import { setImmediate } from "node:timers/promises";
import type { PlanFile } from "../../plan/index.ts";

const SLICE_MS = 4;

/** Calls `visit` for each item, and yields to the event loop after each time slice. */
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

/** Splits each line of a map or crt-list into its first word and the rest. A secret file yields nothing. */
export function* entriesOf(file: PlanFile | undefined): Generator<readonly [key: string, value: string]> {
  if (file === undefined || file.secret) return;
  // A file is stored in blocks that end at line boundaries, so each can be parsed on its own.
  for (const { bytes } of file.blocks) {
    const text = Buffer.from(bytes).toString();
    for (const [, key, value] of text.matchAll(/^[ \t]*([^#\s]\S*)[ \t]*(.*)/gm)) yield [key!, value!];
  }
}

/** The SNI filters in the rest of a crt-list line. */
export const filtersOf = (rest: string): string[] => rest.replace(/\[.*\]/, "").match(/\S+/g) ?? [];

/** The filters that select a certificate for the host, the most specific first. */
export const filtersFor = (host: string): string[] => [host, host.replace(/^[^.]+/, "*")];
