/** Adds newer policies to a held snapshot. See docs/adr/0096-hold-changes-in-order.md. */
import type { StoreSnapshot } from "../../engine/stores/types.ts";

/**
 * Adds the policies that were created in `namespaces` since the snapshot, and the new Secrets, ConfigMaps and Services
 * that they may name. New routes stay out, because they would need another read.
 *
 * After an edit or deletion of these kinds or of a policy's target there, it adds nothing. A new policy may name a rule
 * that the older route lacks, and the older routes may still need the guard of an edited policy.
 */
export function withNewPolicies(
  held: StoreSnapshot,
  newest: StoreSnapshot,
  namespaces: ReadonlySet<string>,
  attachesTo: (alias: string) => readonly string[],
): StoreSnapshot {
  const targets = new Set(newest.aliases().flatMap(attachesTo));
  const mayJoin = (alias: string): boolean => attachesTo(alias).length > 0 || newest.alias(alias)?.apiVersion === "v1";
  const changes = newest
    .changesSince(held)
    .filter(({ alias }) => mayJoin(alias) || targets.has(alias))
    .filter(({ id }) => namespaces.has(id.slice(0, id.indexOf("/"))));
  if (changes.some(({ before }) => before !== undefined)) return held;
  const joining = changes.filter(({ alias }) => mayJoin(alias));
  return held.overlay(
    joining.map(({ alias, id }) => ({ alias, id, stored: true, object: newest.alias(alias)?.get(id) })),
  );
}
