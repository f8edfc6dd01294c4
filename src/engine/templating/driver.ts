import type { TemplateRun } from "./types.ts";

/** Runs a template to completion without yielding to the event loop. */
export function runSync(run: TemplateRun): void {
  while (run.next().done !== true);
}
