/** Hands the last good results of `http.KeySet` from one leader to the next. */
import type { ContentStore } from "../../adapters/httpcontent/index.ts";
import type { HttpBody } from "../../engine/render/index.ts";
import type { HttpSources } from "./sources.ts";
import type { StoredKeySet } from "../isolation/quarantine-store.ts";

/** Until a render has succeeded, it is unknown which key sets are in use, so all count. */
export function keySetsOf(store: ContentStore, hasRendered: boolean): StoredKeySet[] {
  const used = new Set(store.used.values().map(({ source }) => source));
  return [...store.accepted]
    .filter(([source, { body }]) => body.fetchedAt !== undefined && (used.has(source) || !hasRendered))
    .map(([source, content]) => ({ source, ...content }));
}

const isOlder = (own: HttpBody, stored: HttpBody): boolean =>
  own.digest !== stored.digest && (own.fetchedAt ?? 0) < (stored.fetchedAt ?? 0);

/**
 * Adopts the stored key sets that this replica lacks. It may also hold older ones, if the provider rotated its keys and
 * went down between the leader's download and its own. Those would bring a withdrawn key back.
 */
export function restoreKeySets(sources: HttpSources, keySets: readonly StoredKeySet[]): void {
  for (const { source, url, body } of keySets) {
    const latest = sources.downloads.get(source)?.latest;
    if (latest !== undefined && isOlder(latest.body, body)) {
      sources.downloads.forget(source);
      sources.notify();
    }
    for (const store of sources.stores) {
      const own = store.accepted.get(source);
      if (own === undefined || isOlder(own.body, body)) {
        store.accepted = new Map([...store.accepted, [source, { url, body }]]);
      }
    }
  }
}
