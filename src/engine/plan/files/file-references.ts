/** Finds files that the configuration reads although the runtime API does not list them as loaded. */
import type { RenderPlan } from "../types.ts";

const NAME_CHARACTER = /[\w.-]/;
const MAP_CONVERTER = /\bmap\w*\([^\s,()]*$/;

/**
 * Whether haproxy.cfg names the file outside comments. Also true if the text is unknown, as in a plan (a render's
 * output) that was read back from a pod.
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

/**
 * Whether the line names the file. Use in a map converter does not count, because the runtime API lists such a file
 * once the worker has loaded that rule.
 */
function namesFile(line: string, path: string): boolean {
  if (line.trimStart().startsWith("#")) return false;
  const parts = line.split(path);
  return parts
    .slice(1)
    .some((rest, index) => !NAME_CHARACTER.test(rest.charAt(0)) && !MAP_CONVERTER.test(parts[index]!));
}
