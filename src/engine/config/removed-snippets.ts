/** The snippets that the libraries no longer have, from `extraContext.removedSnippets`. */
import { isMap, type JsonMap } from "./merge.ts";

export interface RemovedSnippet {
  /** The snippet that does its job now. */
  readonly to: string;
  /** It held a guard or a limit, so a configuration that replaces it must not load. */
  readonly protects: boolean;
}

/** An entry is a `RemovedSnippet`, or only the name of the successor. */
export function readRemovedSnippets(settings: JsonMap | undefined): Map<string, RemovedSnippet> {
  const declared = settings?.["removedSnippets"];
  const removed = new Map<string, RemovedSnippet>();
  for (const [name, entry] of Object.entries(isMap(declared) ? declared : {})) {
    const { to, protects } = isMap(entry) ? entry : { to: entry, protects: false };
    if (typeof to === "string") removed.set(name, { to, protects: protects === true });
  }
  return removed;
}
