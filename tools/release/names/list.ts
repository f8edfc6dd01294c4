/** The list of released names. A heading `[VERSION]` precedes the names that this version had first. */
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";

export const LIST = "tools/release/names/released.txt";

/**
 * Starts a line whose name may go. The release of such a snippet dates users' copies of it, and such an ACL is older
 * than the reserved prefix.
 */
export const INTERNAL = "internal ";

/** The first version of each name. */
export function readReleased(root: string): Map<string, string> {
  const released = new Map<string, string>();
  let version = "";
  for (const line of readFileSync(join(root, LIST), "utf8").split("\n")) {
    if (line.startsWith("[")) version = line.slice(1, -1);
    else if (line !== "" && !line.startsWith("#")) released.set(line, version);
  }
  return released;
}

/** Appends the names that the list lacks, and returns their number. */
export function recordNames(root: string, version: string, names: ReadonlySet<string>): number {
  const released = readReleased(root);
  const added = [...names].filter((name) => !released.has(name)).toSorted();
  if (added.length > 0) appendFileSync(join(root, LIST), `\n[${version}]\n${added.join("\n")}\n`);
  return added.length;
}
