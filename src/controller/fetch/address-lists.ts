/** The state of the lists that templates read with `http.AddressList` and `http.ClientList`, and their metrics. */
import type { Registry } from "@prometheus-io/client";
import type { ContentStore, ListInUse } from "../../adapters/httpcontent/index.ts";
import type { Answer } from "../../engine/render/index.ts";
import { answerKey, type HttpSources } from "./sources.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

/** One source of one list. */
export interface ListState {
  readonly name: string;
  /** The `ClientList.id`. Undefined for `http.AddressList`. */
  readonly listId?: string;
  readonly source: string;
  /** Before the first answer, it is undefined or that of the replaced source. */
  readonly content: Answer | undefined;
  /** The wall-clock milliseconds of the last good answer. */
  readonly answeredAt: number | undefined;
  /** Why the download fails. */
  readonly error: string | undefined;
  /** A URL's empty answer applies. CrowdSec often has no bans, so it does not count. */
  readonly isEmptied?: boolean;
}

function describeSource(sources: HttpSources, name: string, source: string, content: Answer | undefined): ListState {
  const answeredAt = content && sources.answeredAt.get(answerKey(content.source, content.body));
  return { name, source, content, answeredAt, error: sources.downloads.get(source)?.error };
}

function describeClientList(sources: HttpSources, { list, answers, result }: ListInUse): ListState[] {
  const replaced = answers.find((answer) => list.sources.every(({ source }) => source !== answer.source));
  return list.sources.map(({ source, request }, index) => {
    const own = answers.find((answer) => answer.source === source);
    const state = describeSource(sources, list.name, source, own ?? replaced);
    const isIgnored = request !== undefined && result.sources[index]!.isRejected;
    const error = state.error ?? (isIgnored ? "the response has no addresses, and would admit nobody" : undefined);
    return { ...state, listId: list.id, error, isEmptied: request?.crowdsec === false && own?.body.data === "" };
  });
}

/** Undefined while a client list awaits its render. */
export function describeLists(sources: HttpSources, store: ContentStore): ListState[] | undefined {
  const requests = [...store.used.values()].filter(({ call }) => call === "http.AddressList");
  const downloaded = requests.map(({ name = "", source }) => {
    const content = store.accepted.get(source);
    return describeSource(sources, name, source, content && { source, ...content });
  });
  return store.lists.inUse?.flatMap((list) => describeClientList(sources, list)).concat(downloaded);
}

/** What an outage of its source means for the list. */
export function describeOutage({ name, content, answeredAt }: ListState): string {
  if (content === undefined) return `The list ${name} has had no answer yet from it`;
  const time = answeredAt === undefined ? "" : ` at ${new Date(answeredAt).toISOString().slice(0, 19)}Z`;
  return `The list ${name} stays as it was${time}`;
}

export function exportListMetrics(registry: Registry, sources: HttpSources, read: () => readonly ListState[]): void {
  const { gauge } = createScrapedMetrics(registry);
  const register = (metric: string, help: string, valueOf: (states: ListState[]) => number): void => {
    const byName = (): [string, ListState[]][] => [...Map.groupBy(read(), ({ name }) => name)];
    gauge(metric, help, () => byName().map(([list, states]) => [{ list }, valueOf(states)]), ["list"]);
  };
  const measureOutageMs = ({ source, answeredAt, error }: ListState): number => {
    if (error === undefined) return 0;
    if (answeredAt !== undefined) return sources.wallClock() - answeredAt;
    return sources.now() - (sources.downloads.get(source)?.createdAt ?? sources.now());
  };
  register("haptic_client_list_entries", "Addresses and ranges in the sources of a list", (states) =>
    states.reduce((sum, { content }) => sum + (content?.body.data.match(/\n/g)?.length ?? 0), 0),
  );
  register(
    "haptic_client_list_stale_seconds",
    "Age of a list whose source fails; otherwise 0",
    (states) => Math.max(...states.map(measureOutageMs)) / 1_000,
  );
}
