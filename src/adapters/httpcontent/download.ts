/** One attempt to fetch a URL for a template, with its redirects and limits. */
import { createHash } from "node:crypto";
import { lookup } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { pipeline, type Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import type { Dispatcher } from "undici";
import manifest from "../../../package.json" with { type: "json" };
import { readAtMost } from "../../common/streams.ts";
import { type HttpBody, type HttpRequest, redactUrl } from "../../engine/render/index.ts";
import { fingerprintOf, toAddressList } from "./address-list.ts";
import type { AllowList } from "./allow-list.ts";
import { toKeySet } from "./key-set.ts";

/** CrowdSec logs a warning for each request whose agent is not NAME/VERSION. */
const USER_AGENT = `haptic/${manifest.version}`;
const MIB = 1024 * 1024;
const MAX_BYTES: Readonly<Record<HttpRequest["call"], number>> = {
  "http.Fetch": 10 * MIB,
  "blob.Fetch": 10 * MIB,
  "http.KeySet": MIB,
  // CrowdSec needs about 165 bytes for a decision.
  "http.AddressList": 32 * MIB,
};
const MAX_REDIRECTS = 10;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);
/**
 * Successes whose body is not the resource (RFC 9110, 15.3.3 and 15.3.7). Using such a body could empty or truncate a
 * fetched list, such as an allow list.
 */
const INCOMPLETE = new Set([202, 206]);
/** A wrong Retry-After header must not stop the refreshes for days. */
const MAX_RETRY_AFTER_MS = 3_600_000;

export class StatusError extends Error {
  /** How long the server asked to wait; 0 if it did not. */
  readonly retryAfterMs: number;

  constructor({ statusCode, headers }: Pick<Dispatcher.ResponseData, "statusCode" | "headers">) {
    const waitMs = Math.min(MAX_RETRY_AFTER_MS, parseRetryAfter(headers));
    super(`unexpected HTTP status ${statusCode}${waitMs > 0 ? " with Retry-After" : ""}`);
    this.retryAfterMs = waitMs;
  }
}

/**
 * Retry-After is seconds or a date (RFC 9110, 10.2.3). A date is compared with the response's Date header. If that
 * header is missing, the wait is one minute.
 */
function parseRetryAfter({ "retry-after": value, date }: Dispatcher.ResponseData["headers"]): number {
  if (typeof value !== "string") return 0;
  if (/^\d+$/.test(value)) return Number(value) * 1_000;
  const until = Date.parse(value);
  const now = Date.parse(String(date));
  if (Number.isNaN(until)) return 0;
  return Number.isNaN(now) ? 60_000 : Math.max(0, until - now);
}

export interface Download {
  readonly body: HttpBody;
  /** Headers that make the next request conditional, and the URL they apply to. */
  readonly conditions: Readonly<Record<string, string>>;
  readonly href: string;
  /** Of an address list's response. While it stays the same, the response is not parsed again. */
  readonly fingerprint?: string;
}

export interface DownloadOptions {
  readonly allowList: AllowList;
  /** Reads the keys of service accounts over the controller's own connection. */
  readonly readClusterKeys?: ((signal: AbortSignal) => Promise<string>) | undefined;
  readonly previous?: Download | undefined;
  readonly signal: AbortSignal;
}

/** Resolves with `previous` on a 304. Error messages contain no credentials, query or content. */
export async function download(request: HttpRequest, options: DownloadOptions): Promise<Download> {
  const timeout = AbortSignal.timeout(request.timeoutMs);
  try {
    const fetchBody = request.apiServer === true ? fetchClusterKeys : fetchWithRedirects;
    return await fetchBody(request, { ...options, signal: AbortSignal.any([options.signal, timeout]) });
  } catch (error) {
    if (timeout.aborted) throw new Error(`timed out after ${request.timeoutMs} ms`, { cause: error });
    // A name with several addresses fails with one error for each, and no message of its own.
    throw error instanceof AggregateError ? error.errors[0] : error;
  }
}

async function fetchClusterKeys({ url }: HttpRequest, { readClusterKeys, signal }: DownloadOptions): Promise<Download> {
  if (readClusterKeys === undefined) throw new Error("only a running controller can read the API server's keys");
  return { body: toKeySet(await readClusterKeys(signal)), conditions: {}, href: url };
}

async function fetchWithRedirects(
  request: HttpRequest,
  { allowList, previous, signal }: DownloadOptions,
): Promise<Download> {
  let url = new URL(request.url);
  let credentials = request.auth?.headers();
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    const cached = previous?.href === url.href ? previous : undefined;
    const client = await connect(url, request, allowList, signal);
    try {
      const response = await client.request({
        origin: url.origin,
        method: "GET",
        path: url.pathname + url.search,
        headers: { "user-agent": USER_AGENT, "accept-encoding": "gzip", ...credentials, ...cached?.conditions },
        signal,
      });
      // Destroying the client fails a body that was not read.
      response.body.on("error", () => {});
      const { statusCode: status, headers } = response;
      if (status === 304 && cached !== undefined) return cached;
      const isCompleteSuccess = status >= 200 && status < 300 && !INCOMPLETE.has(status);
      if (isCompleteSuccess || request.acceptStatus.includes(status)) {
        const content = await toContent(await readBody(response, MAX_BYTES[request.call]), request, previous);
        return { ...content, conditions: conditionsOf(response), href: url.href };
      }
      if (status === 403 && request.crowdsec === true) throw new Error("CrowdSec rejects the key with status 403");
      if (!REDIRECTS.has(status)) throw new StatusError(response);
      const next = redirectTarget(url, headers["location"]);
      if (request.redirects?.some((allowed) => URL.parse(allowed)?.href === next.href) === false) {
        throw new Error(`redirect to ${redactUrl(next.href)}, which is not one of the allowed URLs`);
      }
      // A redirect must not pass the credentials to another server.
      if (next.origin !== url.origin) credentials = undefined;
      url = next;
    } finally {
      await client.destroy();
    }
  }
  throw new Error(`more than ${MAX_REDIRECTS} redirects`);
}

export function redirectTarget(from: URL, location: unknown): URL {
  const to = typeof location === "string" ? URL.parse(location, from.href) : null;
  if (to === null) throw new Error("redirect without a valid Location header");
  if (to.protocol !== "https:" && to.protocol !== from.protocol) {
    throw new Error(`redirect from ${from.protocol} to ${to.protocol} is not allowed`);
  }
  return to;
}

async function connect(
  url: URL,
  { ca, proxy }: HttpRequest,
  allowList: AllowList,
  signal: AbortSignal,
): Promise<Dispatcher> {
  // That package is large, and most commands download nothing.
  const { Client, ProxyAgent } = (await import("undici")).default;
  const tls = ca === undefined ? {} : { ca, allowPartialTrustChain: true };
  const socket = { lookup: restrictLookup(url, allowList), autoSelectFamily: true, signal, timeout: 0 };
  if (proxy === undefined) return new Client(url.origin, { connect: { ...socket, ...tls } });
  // The proxy resolves the name, so a network in the list says nothing about it.
  if (isIP(hostOf(url)) === 0 && !allowList.allowsName(url)) throw denied(url);
  const proxyTls = { ...socket, lookup: restrictLookup(new URL(proxy), allowList) };
  return new ProxyAgent({ uri: proxy, proxyTls, requestTls: { ...tls, signal } });
}

const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");
const denied = (url: URL): Error =>
  new Error(`${url.host} is not an allowed destination; see HTTP_FETCH_ALLOW (Helm: controller.httpFetch.allow)`);

/** The socket uses the very addresses that were checked, so a DNS answer cannot change in between. */
function restrictLookup(url: URL, allowList: AllowList): LookupFunction {
  const host = hostOf(url);
  if (!allowList.allows(url, isIP(host) === 0 ? undefined : host)) throw denied(url);
  return (name, options, callback) => {
    lookup(name, { ...options, all: true }, (error, addresses) => {
      const allowed = error === null ? addresses.filter(({ address }) => allowList.allows(url, address)) : [];
      callback(error ?? (allowed.length === 0 ? denied(url) : null), allowed);
    });
  };
}

function conditionsOf({ headers: { etag, "last-modified": date } }: Dispatcher.ResponseData): Download["conditions"] {
  return {
    ...(typeof etag === "string" && { "if-none-match": etag }),
    ...(typeof date === "string" && { "if-modified-since": date }),
  };
}

async function readBody({ headers, body }: Dispatcher.ResponseData, maxBytes: number): Promise<Buffer> {
  const encoding = String(headers["content-encoding"] ?? "identity").toLowerCase();
  if (encoding !== "gzip" && encoding !== "identity") throw new Error("unsupported Content-Encoding");
  const stream: Readable = encoding === "gzip" ? pipeline(body, createGunzip(), () => {}) : body;
  const bytes = await readAtMost(stream, maxBytes);
  if (bytes === undefined) throw new Error(`response body exceeds maximum size of ${maxBytes} bytes`);
  return bytes;
}

async function toContent(
  bytes: Buffer,
  { call, crowdsec = false }: HttpRequest,
  previous: Download | undefined,
): Promise<Pick<Download, "body" | "fingerprint">> {
  const data = call === "blob.Fetch" ? bytes.toString("latin1") : new TextDecoder().decode(bytes);
  if (call === "http.KeySet") return { body: toKeySet(data) };
  if (call !== "http.AddressList") return { body: { digest: createHash("sha256").update(bytes).digest("hex"), data } };
  const fingerprint = fingerprintOf(data);
  const isUnchanged = previous?.fingerprint === fingerprint;
  return { body: isUnchanged ? previous.body : await toAddressList(data, crowdsec), fingerprint };
}
