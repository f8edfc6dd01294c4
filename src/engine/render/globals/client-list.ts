/**
 * Merges the sources of a client list into its map. A source's addresses change only when it gives a complete, readable
 * answer, or leaves the list.
 *
 * A list from CrowdSec or for a country has up to 100,000 entries, changes often, and comes from a source that can
 * fail. Routes' own lists share one map, which is published for everyone who may read the configuration.
 *
 * - Each list is one `map_ip` map, so a ban is one operation and renders no route. With a map for each source, moving a
 *   source would need a reload. An allow list's map has another name than a deny list's, so that a change of the action
 *   takes effect together with its addresses.
 * - A list for all routes is a rule before the route's steps, where no annotation has changed the client's address yet.
 *   A named list is a step, so the request diff and pending reloads treat it as any guard.
 * - The template passes each list's URLs and ConfigMaps to `http.ClientList`, and registers the text that it returns.
 *   The controller parses and merges a list only when one of its sources has changed. Up to 2,000 lines take effect in
 *   the same render. With more, the work goes on in the background, and renders get the earlier list until it ends.
 *   Only the first render of a configuration or a leader waits.
 * - An answer needs no trial render, because it is reduced to networks, which HAProxy always loads.
 * - Answers are kept for each list and source, because an allow list may ignore the empty answer that a deny list takes
 *   from the same URL. Only a render for deployment changes them.
 * - The controller reads all of CrowdSec's decisions each time. The stream endpoint keeps its position by key, so two
 *   replicas would each miss changes.
 * - The map is published as a Secret too, because `haptic explain` and a retained configuration need every file.
 *
 * A list must fit into one Secret. A named list costs a Lua step. Each poll costs CrowdSec a query of all its
 * decisions. A render waits for the read of an edited ConfigMap as for any other object. If the library is turned off
 * during a restart, its Secrets stay until the configuration is deleted.
 */
import { hash } from "node:crypto";
import { cached } from "../../plan/index.ts";
import { AddressList, LINES_PER_TURN, splitLines } from "../../templating/index.ts";
import type { HttpBody, HttpRequest } from "./http-request.ts";

export interface ConfigMapContent {
  readonly data?: Readonly<Record<string, string>>;
  readonly binaryData?: Readonly<Record<string, string>>;
}

export interface ListSource {
  /** A digest. For a download, it is `request.source`. */
  readonly source: string;
  /** Or a ConfigMap's `NAMESPACE/NAME`. */
  readonly url: string;
  /** Undefined for a ConfigMap. */
  readonly request?: HttpRequest;
  readonly configMap?: ConfigMapContent | undefined;
  /** The ConfigMap exists, but `configMap` is outdated or missing. */
  readonly isUnreadable?: boolean;
}

export interface ClientList {
  /** The name and the action, because the addresses of a deny list must never be carried into an allow list. */
  readonly id: string;
  readonly name: string;
  readonly isAllowList: boolean;
  readonly sources: readonly ListSource[];
  /** Changes with the fields above. */
  readonly key: string;
}

/** The last accepted answer of a source. */
export interface Answer {
  readonly source: string;
  readonly url: string;
  readonly body: HttpBody;
  /** The list had no other source, so this answer stays until a source that replaces it has answered. */
  readonly isOnlySource?: boolean | undefined;
}

interface SourceState {
  /** A ConfigMap has an entry that is not text, or an allow list has ignored an empty download. */
  readonly isRejected: boolean;
  readonly hasAnswer: boolean;
  /** The numbers of a ConfigMap's skipped lines, by entry. */
  readonly invalidLines: Readonly<Record<string, readonly number[]>>;
}

export interface MergedList {
  readonly answers: readonly Answer[];
  /** What templates get. */
  readonly result: { readonly content: string; readonly sources: readonly SourceState[] };
}

interface Reading extends Partial<Pick<SourceState, "isRejected" | "invalidLines">> {
  readonly body: HttpBody | undefined;
}

/** Yields between pieces of work, so never for a small list. */
type Steps<T> = Generator<undefined, T>;

/** About `LINES_PER_TURN` networks. */
const CHARACTERS_PER_TURN = LINES_PER_TURN * 20;

export const digestOfConfigMap = cached(({ data, binaryData }: ConfigMapContent): string =>
  hash("sha256", JSON.stringify([data, binaryData])),
);

const readings = new WeakMap<ConfigMapContent, Reading>();

function* readConfigMap({ data, binaryData }: ConfigMapContent): Steps<Reading> {
  // kubectl stores a file here if it has one byte that is not UTF-8, even in a comment.
  const decoded = Object.entries(binaryData ?? {}).map(([key, text]) => [key, Buffer.from(text, "base64").toString()]);
  const list = new AddressList();
  const invalidLines: Record<string, number[]> = Object.create(null);
  let lineCount = 0;
  for (const [key = "", text = ""] of [...Object.entries(data ?? {}), ...decoded]) {
    if (text.includes("\0")) return { body: undefined, isRejected: true };
    for (const [index, line] of splitLines(text).entries()) {
      if (!list.addLine(line)) (invalidLines[key] ??= []).push(index + 1);
      if (++lineCount % LINES_PER_TURN === 0) yield;
    }
  }
  const networks = list.toString();
  return { body: { digest: hash("sha256", networks), data: networks }, invalidLines: { ...invalidLines } };
}

/** An allow list does not keep the last answer, because the edit that cannot be read may have removed a client. */
function* decideConfigMap(list: ClientList, source: ListSource, last: HttpBody | undefined): Steps<Reading> {
  const { configMap, isUnreadable = false } = source;
  if (configMap !== undefined && !readings.has(configMap)) readings.set(configMap, yield* readConfigMap(configMap));
  const reading = (configMap && readings.get(configMap)) ?? { body: undefined };
  const keepsLast = !list.isAllowList && (isUnreadable || reading.isRejected === true);
  return keepsLast ? { ...reading, body: last ?? reading.body } : reading;
}

function* unite(answers: readonly Answer[]): Steps<string> {
  const text = answers.map(({ body }) => body.data).join("");
  if (answers.length < 2) return text;
  if (text.length > CHARACTERS_PER_TURN) yield;
  return [...new Set(text.match(/.+\n/g))].sort().join("");
}

/** `downloads` has the newest response of each source, in the order of `list.sources`. */
export function* mergeList(
  list: ClientList,
  downloads: readonly (HttpBody | undefined)[],
  previous: readonly Answer[] = [],
): Steps<MergedList> {
  const lastOf = ({ source }: ListSource): HttpBody | undefined => previous.find((old) => old.source === source)?.body;
  const read: Reading[] = [];
  for (const [index, source] of list.sources.entries()) {
    const last = lastOf(source);
    read.push(source.request ? { body: downloads[index] ?? last } : yield* decideConfigMap(list, source, last));
  }
  if (list.isAllowList && read.every(({ body }) => !body?.data)) {
    // Nobody would be admitted. An operator who wants that empties a ConfigMap, so an empty download is an outage.
    for (const [index, source] of list.sources.entries()) {
      if (downloads[index] !== undefined) read[index] = { body: lastOf(source), isRejected: true };
    }
  }
  const isOnlySource = list.sources.length === 1;
  const own = list.sources.flatMap(({ source, url }, index) => {
    const { body } = read[index]!;
    return body === undefined ? [] : { source, url, body, isOnlySource };
  });
  const isReplaced = (old: Answer): boolean =>
    old.isOnlySource === true && list.sources.every(({ source }) => source !== old.source);
  const replaced = own.length === 0 ? previous.filter(isReplaced) : [];
  const answers = [...own, ...replaced];
  // A diff that downloads nothing must still see another source. A URL can hold a token.
  const header = `# From the source ${hash("sha256", list.sources.map(({ url }) => url).join(" ")).slice(0, 12)}\n`;
  const content = header + (yield* unite(answers)).replaceAll("\n", " 1\n");
  const sources = read.map(({ body, isRejected = false, invalidLines = {} }) => ({
    hasAnswer: body !== undefined || replaced.length > 0,
    isRejected,
    invalidLines,
  }));
  return { answers, result: { content, sources } };
}
