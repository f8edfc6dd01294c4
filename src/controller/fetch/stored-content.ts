/** Hands the last good results of `http.KeySet` and `http.AddressList` from one leader to the next. */
import type { ContentStore } from "../../adapters/httpcontent/index.ts";
import type { HttpBody } from "../../engine/render/index.ts";
import type { HttpSources } from "./sources.ts";
import type { StoredContent } from "../isolation/quarantine-store.ts";

/** An address list has a time too, but is no JSON. */
const isKeySet = ({ fetchedAt, data }: HttpBody): boolean => fetchedAt !== undefined && data.startsWith("{");

/** Until a render has succeeded, it is unknown which key sets are in use, so all count. */
export function keySetsOf(store: ContentStore, hasRendered: boolean): StoredContent[] {
  const used = new Set(store.used.values().map(({ source }) => source));
  return [...store.accepted]
    .filter(([source, { body }]) => isKeySet(body) && (used.has(source) || !hasRendered))
    .map(([source, content]) => ({ source, ...content }));
}

const isOlder = (own: HttpBody, stored: HttpBody): boolean =>
  own.digest !== stored.digest && (own.fetchedAt ?? 0) < (stored.fetchedAt ?? 0);

export const mentionsAddressList = (spec: object): boolean => JSON.stringify(spec).includes("http.AddressList");

export function forgetOlderDownload(sources: HttpSources, source: string, stored: HttpBody): void {
  const latest = sources.downloads.get(source)?.latest;
  if (latest === undefined || !isOlder(latest.body, stored)) return;
  sources.downloads.forget(source);
  sources.notify();
}

/**
 * Adopts the stored content that this replica lacks. It may also hold older content, if the source changed and went
 * down between the leader's download and its own. That would bring a withdrawn key back.
 */
export function restoreContent(sources: HttpSources, stored: readonly StoredContent[]): void {
  for (const { source, url, body } of stored) {
    forgetOlderDownload(sources, source, body);
    for (const store of sources.stores) {
      const own = store.accepted.get(source);
      if (own === undefined || isOlder(own.body, body)) {
        store.accepted = new Map([...store.accepted, [source, { url, body }]]);
      }
    }
  }
}
