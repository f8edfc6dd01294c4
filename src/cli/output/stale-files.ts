import { globSync } from "node:fs";
import { join, relative } from "node:path";
import { say } from "./print.ts";

const MAX_LISTED = 20;

/** Warns about other files in an output directory, two levels deep. They may be the user's, so they are not deleted. */
export function warnAboutStaleFiles(directory: string, written: readonly string[]): void {
  const current = new Set(written);
  const stale = globSync(["*", "*/*"], { cwd: directory, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map(({ parentPath, name }) => relative(directory, join(parentPath, name)))
    .filter((path) => !current.has(path))
    .sort();
  const more = stale.length > MAX_LISTED ? ` and ${stale.length - MAX_LISTED} more` : "";
  if (stale.length > 0) {
    say(`warning: ${directory} has files that this run did not write: ${stale.slice(0, MAX_LISTED).join(", ")}${more}`);
  }
}
