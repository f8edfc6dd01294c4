/** Finds files that the configuration reads although the worker's inventory does not list them. */
import type { RenderPlan } from "./types.ts";

const NAME_CHARACTER = /[\w.-]/;

/**
 * Whether haproxy.cfg names the file outside comments. A plan that was read back from a pod has no text, so it may
 * name any file.
 */
export function isReferenced(path: string, plan: RenderPlan): boolean {
  for (const file of plan.files.values()) {
    if (file.kind !== "config") continue;
    for (const { bytes, size } of file.blocks) {
      if (bytes.length !== size) return true;
      const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      if (!text.includes(path)) continue;
      const lines = text.toString("utf8").split("\n");
      if (lines.some((line) => namesFile(line, path))) return true;
    }
  }
  return false;
}

function namesFile(line: string, path: string): boolean {
  if (line.trimStart().startsWith("#")) return false;
  const [, ...following] = line.split(path);
  return following.some((rest) => !NAME_CHARACTER.test(rest.charAt(0)));
}
