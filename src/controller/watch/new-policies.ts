/** Adds newer policies to a held snapshot. See docs/adr/0060-stale-is-not-absent.md. */
import type { RenderTransaction } from "../../engine/render/types.ts";
import type { OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";

/** One pass of a render, and the watched objects that it has rendered. */
export interface RenderedPass extends Pick<RenderTransaction, "hasReaders"> {
  readonly watched: StoreSnapshot;
}

/**
 * Lists the policies that were created in `namespaces` since the held render, and the new Secrets, ConfigMaps and
 * Services that they may name. New routes stay out, because they would need another read.
 *
 * The result is a state that the cluster never had, so it must open no request and close none. It is empty:
 * - after an edit or deletion of these kinds or of a policy's target there. A new policy may name a rule that the older
 *   route lacks, and the older routes may still need the guard of an edited policy;
 * - if the held render has missed one of the objects. That would open an older route, which may since have got a guard.
 */
export function listNewPolicies(
  held: RenderedPass,
  newest: StoreSnapshot,
  namespaces: ReadonlySet<string>,
  attachesTo: (alias: string) => readonly string[],
): OverlayEntry[] {
  const targets = new Set(newest.aliases().flatMap(attachesTo));
  const mayJoin = (alias: string): boolean => attachesTo(alias).length > 0 || newest.alias(alias)?.apiVersion === "v1";
  const changes = newest
    .changesSince(held.watched)
    .filter(({ alias }) => mayJoin(alias) || targets.has(alias))
    .filter(({ id }) => namespaces.has(id.slice(0, id.indexOf("/"))));
  const joining = changes.filter(({ alias }) => mayJoin(alias));
  if (changes.some(({ before }) => before !== undefined) || joining.some(held.hasReaders)) return [];
  return joining.map(({ alias, id }) => ({ alias, id, stored: true, object: newest.alias(alias)?.get(id) }));
}
