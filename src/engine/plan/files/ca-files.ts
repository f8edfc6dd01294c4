/**
 * Finds uses of a CA file that a runtime update does not reach. Binds and servers with a client certificate pick up the
 * new content. Other servers keep the old content although HAProxy reports success (seen on 3.0, 3.2 and 3.4).
 */
import type { RenderPlan } from "../types.ts";

/** The first configuration line that uses the CA file and would keep its old content; undefined if there is none. */
export function findStaleReference(path: string, plan: RenderPlan): string | undefined {
  const wanted = Buffer.from(path);
  for (const [, file] of plan.files.entries()) {
    if (file.kind !== "config") continue;
    for (const { bytes } of file.blocks) {
      const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      if (!text.includes(wanted)) continue;
      const line = text
        .toString("utf8")
        .split("\n")
        .find((candidate) => ignoresUpdate(candidate, path));
      if (line !== undefined) return line.trim();
    }
  }
  return undefined;
}

function ignoresUpdate(line: string, path: string): boolean {
  const words = line.trim().split(/\s+/);
  const first = words[0] ?? "";
  if (first.startsWith("#") || first === "bind" || !words.some((word) => word.replace(/^["']|["']$/g, "") === path)) {
    return false;
  }
  return !(first === "server" && words.includes("crt"));
}
