/** The state of the lists that templates read with `http.AddressList`, and their metrics. */
import type { Registry } from "@prometheus-io/client";
import type { ContentStore } from "../../adapters/httpcontent/index.ts";
import type { HttpBody } from "../../engine/render/index.ts";
import type { HttpSources } from "./sources.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

export interface ListState {
  readonly name: string;
  readonly source: string;
  /** Undefined before the first answer. */
  readonly content: { readonly url: string; readonly body: HttpBody } | undefined;
  /** The wall-clock milliseconds of the last good answer. */
  readonly answeredAt: number | undefined;
  readonly isFailing: boolean;
}

export function describeLists(sources: HttpSources, store: ContentStore): ListState[] {
  const requests = [...store.used.values()].filter(({ call }) => call === "http.AddressList");
  return requests.map(({ name = "", source }) => ({
    name,
    source,
    content: store.accepted.get(source),
    answeredAt: sources.answeredAt.get(source),
    isFailing: sources.downloads.get(source)?.error !== undefined,
  }));
}

/** What an outage of its source means for the list. */
export function describeOutage({ name, content, answeredAt }: ListState): string {
  if (content === undefined || answeredAt === undefined) return `The list ${name} has had no answer yet`;
  return `The list ${name} stays as it was at ${new Date(answeredAt).toISOString().slice(0, 19)}Z`;
}

export function exportListMetrics(registry: Registry, sources: HttpSources, read: () => readonly ListState[]): void {
  const { gauge } = createScrapedMetrics(registry);
  const register = (name: string, help: string, valueOf: (list: ListState) => number): void =>
    gauge(name, help, () => read().map((list) => [{ list: list.name }, valueOf(list)]), ["list"]);
  const measureOutageMs = ({ source, answeredAt }: ListState): number =>
    answeredAt === undefined
      ? sources.now() - sources.downloads.get(source)!.createdAt
      : sources.wallClock() - answeredAt;
  register(
    "haptic_client_list_entries",
    "Addresses and ranges in a downloaded list",
    ({ content }) => content?.body.data.match(/\n/g)?.length ?? 0,
  );
  register("haptic_client_list_stale_seconds", "Age of a list whose source fails; otherwise 0", (list) =>
    list.isFailing ? measureOutageMs(list) / 1_000 : 0,
  );
}
