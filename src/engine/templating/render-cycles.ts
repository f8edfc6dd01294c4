import type { SourceLocation } from "./syntax/problems.ts";

/** One unit rendering another. */
export interface Edge {
  readonly from: string;
  readonly to: string;
  readonly location: SourceLocation;
}

/** Finds each cycle once, as the keys of its units and the render that closes it. */
export function findRenderCycles(
  roots: readonly string[],
  edges: readonly Edge[],
): { readonly keys: readonly string[]; readonly location: SourceLocation }[] {
  const outgoing = Map.groupBy(edges, ({ from }) => from);
  const cycles: { keys: string[]; location: SourceLocation }[] = [];
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (key: string): void => {
    done.add(key);
    path.push(key);
    for (const { to, location } of outgoing.get(key) ?? []) {
      const at = path.indexOf(to);
      if (at !== -1) cycles.push({ keys: [...path.slice(at), to], location });
      else if (!done.has(to)) visit(to);
    }
    path.pop();
  };
  for (const key of roots) if (!done.has(key)) visit(key);
  return cycles;
}
