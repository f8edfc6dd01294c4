/** Finds the backends whose lack of endpoints harms no request. */
import type { RouteTable } from "./table.ts";

/** Those of the backends without endpoints that routes name, but never send a request to. */
export function findUnusedBackends(table: RouteTable, empty: ReadonlySet<string>): Set<string> {
  const unused = new Set<string>();
  const used = new Set<string>();
  for (const choice of table.routes.flatMap((route) => table.backendsOf(route, (name) => !empty.has(name)))) {
    (choice.isUnused === true ? unused : used).add(choice.name);
  }
  return unused.difference(used).intersection(empty);
}
