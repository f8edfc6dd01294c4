/**
 * HTTP/1.1 transport to one API server, using undici. Watches have their own connections, so that writes never wait
 * behind a stream. Credentials are reloaded periodically and after a 401.
 */
import type { Duplex } from "node:stream";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import { Subject } from "rxjs";
import { Agent, ProxyAgent, type Dispatcher, WebSocket } from "undici";
import { unlessAborted } from "../../../common/concurrency.ts";
import { KubeError } from "../../../common/errors.ts";
import { parseJson } from "../../../common/json.ts";
import { brokenConnection, statusError, unreachable } from "./errors.ts";
import { type Clock, sleep } from "../clock.ts";
import { selectProxy } from "../connection/proxy.ts";
import type { Credentials, KubeConnection } from "../connection/connection.ts";

export interface TransportOptions {
  readonly clock: Clock;
  readonly userAgent: string;
  /** Limit of a whole request that is not a watch; default 30 s. */
  readonly requestTimeoutMs?: number;
  /** How long credentials are cached before they are read again; default 10 s. */
  readonly recheckMs?: number;
  readonly env?: NodeJS.ProcessEnv;
}

export interface KubeRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Path on the server, `/api/v1/…`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string;
  readonly signal?: AbortSignal | undefined;
  /** Verb and object, for errors. */
  readonly what: string;
  /** A shorter timeout for this request. It also disables retries after throttling. */
  readonly limitMs?: number;
  /** A stream fails with UND_ERR_BODY_TIMEOUT after this long without data. */
  readonly idleLimitMs?: number;
}

type Response = Dispatcher.ResponseData;

interface Session {
  readonly credentials: Credentials;
  readonly requests: Dispatcher;
  readonly watches: Dispatcher;
  readonly tls: string;
}

/**
 * The connection limit. It exceeds what status writes, resource applies and on-demand reads use together, so that a
 * Lease renewal never queues behind them.
 */
const MAX_REQUEST_CONNECTIONS = 48;
/** As in client-go. */
const MAX_THROTTLED_RETRIES = 10;
/** An outage is a period of this length in which every request fails. A Lease is renewed more often. */
const MIN_OUTAGE_MS = 3_000;

export class KubeTransport {
  /** Emits at the first success after an outage. */
  readonly recoveries = new Subject<void>();
  readonly #connection: KubeConnection;
  readonly #options: TransportOptions;
  readonly #origin: string;
  readonly #prefix: string;
  #session: Promise<Session> | undefined;
  #checkedAt = 0;
  /** The times of the first and the last failure since a request succeeded. */
  #failures: { readonly first: number; readonly last: number } | undefined;
  readonly #proxy: URL | undefined;
  readonly #closing = new AbortController();

  constructor(connection: KubeConnection, options: TransportOptions) {
    this.#connection = connection;
    this.#options = options;
    const url = new URL(connection.server);
    this.#proxy = selectProxy(connection, options.env ?? {});
    this.#origin = url.origin;
    this.#prefix = url.pathname.replace(/\/+$/, "");
  }

  /**
   * A request with a JSON response. Throws KubeError, or the signal's reason when it was aborted. A throttled read is
   * repeated after `Retry-After`; writers retry on their own, with current data.
   */
  async json(request: KubeRequest): Promise<{ body: unknown; contentType: string }> {
    for (let retries = 0; ; retries++) {
      try {
        return await this.#attempt(request);
      } catch (error) {
        const delayMs = error instanceof KubeError && error.status === 429 ? error.retryAfterMs : undefined;
        const mayRetry = request.method === "GET" && request.limitMs === undefined && retries < MAX_THROTTLED_RETRIES;
        if (delayMs === undefined || !mayRetry) throw error;
        await sleep(this.#options.clock, delayMs, request.signal);
      }
    }
  }

  async #attempt(request: KubeRequest): Promise<{ body: unknown; contentType: string }> {
    const limit = Math.min(request.limitMs ?? Infinity, this.#options.requestTimeoutMs ?? 30_000);
    const abort = new AbortController();
    const stop = (): void => abort.abort(request.signal?.reason);
    if (request.signal?.aborted) stop();
    request.signal?.addEventListener("abort", stop, { once: true });
    const timer = this.#options.clock.setTimeout(
      () => abort.abort(new KubeError("HAPTIC_E_KUBE_TIMEOUT", `${request.what}: timed out after ${limit} ms`)),
      limit,
    );
    try {
      const response = await this.#send(request, abort.signal, false);
      const text = await readText(response);
      try {
        return { body: parseJson(text), contentType: String(response.headers["content-type"] ?? "") };
      } catch (cause) {
        throw new KubeError("HAPTIC_E_KUBE_PROTOCOL", `${request.what}: the response is not JSON`, {
          status: response.statusCode,
          cause,
        });
      }
    } catch (error) {
      if (abort.signal.aborted) throw abort.signal.reason;
      throw unreachable(request.what, error);
    } finally {
      this.#options.clock.clearTimeout(timer);
      request.signal?.removeEventListener("abort", stop);
    }
  }

  /** A watch: resolves with the open stream once the server accepted it. The signal ends it at any time. */
  async stream(request: KubeRequest & { readonly signal: AbortSignal }): Promise<Response["body"]> {
    try {
      return (await this.#send(request, request.signal, true)).body;
    } catch (error) {
      if (request.signal.aborted) throw request.signal.reason;
      throw unreachable(request.what, error);
    }
  }

  /**
   * Resolves with an open WebSocket that receives ArrayBuffers. Its own `close` waits for the other side without a
   * limit, and `end` does not.
   */
  async webSocket(request: KubeRequest, protocol: string): Promise<{ socket: WebSocket; end: () => void }> {
    const { watches, credentials } = await this.#current(false);
    let connection: Duplex | undefined;
    const dispatcher = watches.compose(observeUpgrade((upgraded) => (connection = upgraded)));
    const url = new URL(this.#origin + this.#prefix + request.path);
    for (const [name, value] of Object.entries(request.query ?? {})) url.searchParams.set(name, String(value));
    const headers = Object.entries({ "user-agent": this.#options.userAgent, ...credentials.headers }).flatMap(
      ([name, values]) => [values].flat().map((value): [string, string] => [name, value]),
    );
    const socket = new WebSocket(url, { protocols: [protocol], dispatcher, headers });
    socket.binaryType = "arraybuffer";
    await new Promise((done) => ["open", "close"].forEach((type) => socket.addEventListener(type, done)));
    const end = (): void => {
      socket.close();
      connection?.destroy();
    };
    if (socket.readyState === WebSocket.OPEN) return { socket, end };
    // A WebSocket hides the response. A plain request gets the same error, or else 400 for the missing upgrade.
    await this.json(request).catch((error: unknown) => {
      if (!(error instanceof KubeError && error.status === 400)) throw error;
    });
    throw new KubeError("HAPTIC_E_KUBE_PROTOCOL", `${request.what}: the WebSocket was rejected`);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    const session = await this.#session?.catch(() => undefined);
    await Promise.all([session?.requests.destroy(), session?.watches.destroy()]);
  }

  async #send(request: KubeRequest, signal: AbortSignal, watch: boolean): Promise<Response> {
    try {
      const response = await this.#exchange(request, signal, watch);
      const { first = 0, last = 0 } = this.#failures ?? {};
      this.#failures = undefined;
      if (last - first >= MIN_OUTAGE_MS) this.recoveries.next();
      return response;
    } catch (error) {
      const now = this.#options.clock.now();
      const isRejection =
        error instanceof KubeError && error.status >= 400 && error.code !== "HAPTIC_E_KUBE_UNAVAILABLE";
      if (!isRejection) this.#failures = { first: this.#failures?.first ?? now, last: now };
      throw error;
    }
  }

  async #exchange(request: KubeRequest, signal: AbortSignal, watch: boolean): Promise<Response> {
    let session = await unlessAborted(this.#current(false), signal);
    let response: Response;
    try {
      response = await this.#dispatch(session, request, signal, watch);
    } catch (error) {
      // The server closed a keep-alive connection. A read is safe to retry once, immediately.
      if (signal.aborted || request.method !== "GET" || !brokenConnection(error)) throw error;
      response = await this.#dispatch(session, request, signal, watch);
    }
    if (response.statusCode === 401) {
      await response.body.dump();
      session = await unlessAborted(this.#current(true), signal);
      response = await this.#dispatch(session, request, signal, watch);
    }
    if (response.statusCode < 300) return response;
    const text = await readText(response);
    let status: unknown;
    try {
      status = JSON.parse(text);
    } catch {
      // Proxies and overloaded servers respond in plain text; the status code is enough.
    }
    const retryAfter = response.headers["retry-after"];
    throw statusError(
      request.what,
      response.statusCode,
      status,
      Array.isArray(retryAfter) ? retryAfter[0] : retryAfter,
    );
  }

  #dispatch(session: Session, request: KubeRequest, signal: AbortSignal, watch: boolean): Promise<Response> {
    const query: Record<string, string> = {};
    for (const [name, value] of Object.entries(request.query ?? {})) {
      if (value !== undefined) query[name] = String(value);
    }
    const body = request.body === undefined ? null : JSON.stringify(request.body);
    return (watch ? session.watches : session.requests).request({
      origin: this.#origin,
      path: this.#prefix + request.path,
      method: request.method,
      query,
      body,
      signal,
      ...(request.idleLimitMs !== undefined && { bodyTimeout: request.idleLimitMs }),
      headers: {
        accept: request.accept ?? "application/json",
        ...(!watch && { "accept-encoding": "gzip" }),
        "user-agent": this.#options.userAgent,
        ...(body !== null && { "content-type": request.contentType ?? "application/json" }),
        ...session.credentials.headers,
      },
    });
  }

  /** The session for the next request; one read of the credentials serves all that wait for it. */
  #current(wasRejected: boolean): Promise<Session> {
    if (this.#closing.signal.aborted) {
      return Promise.reject(
        new KubeError("HAPTIC_E_KUBE_UNREACHABLE", "the connection to the Kubernetes API was closed"),
      );
    }
    const now = this.#options.clock.now();
    const old = this.#session;
    if (old !== undefined && !wasRejected && now - this.#checkedAt < (this.#options.recheckMs ?? 10_000)) return old;
    this.#checkedAt = now;
    const next = this.#renew(old, wasRejected);
    this.#session = next;
    next.catch(() => {
      // The next request tries again, with the session that worked until now.
      if (this.#session === next) this.#session = old;
    });
    return next;
  }

  async #renew(previous: Promise<Session> | undefined, wasRejected: boolean): Promise<Session> {
    const old = await previous?.catch(() => undefined);
    let credentials: Credentials;
    try {
      credentials = await this.#connection.credentials(wasRejected, this.#closing.signal);
    } catch (error) {
      // Files can be half written during a rotation, so keep the previous credentials.
      if (old !== undefined && !wasRejected) return old;
      throw error;
    }
    const { headers: _headers, ...tlsParts } = credentials;
    const tls = JSON.stringify(tlsParts);
    if (old !== undefined && old.tls === tls) return { ...old, credentials };
    const session = {
      credentials,
      tls,
      requests: this.#dispatcher(credentials, false),
      watches: this.#dispatcher(credentials, true),
    };
    // Close gracefully, so that requests on the old connections can finish.
    void old?.requests.close().catch(() => undefined);
    void old?.watches.close().catch(() => undefined);
    return session;
  }

  #dispatcher(credentials: Credentials, watch: boolean): Dispatcher {
    const tls = {
      ...(credentials.ca !== undefined && { ca: credentials.ca, allowPartialTrustChain: true }),
      ...(credentials.cert !== undefined && { cert: credentials.cert }),
      ...(credentials.key !== undefined && { key: credentials.key }),
      ...(credentials.serverName !== undefined && { servername: credentials.serverName }),
      ...(credentials.insecure === true && { rejectUnauthorized: false }),
    };
    const options = {
      allowH2: false,
      pipelining: 1,
      keepAliveTimeout: 60_000,
      headersTimeout: 30_000,
      bodyTimeout: watch ? 0 : 60_000,
      connect: { ...tls, timeout: 10_000, keepAlive: true, keepAliveInitialDelay: 30_000 },
      ...(watch ? {} : { connections: MAX_REQUEST_CONNECTIONS }),
    };
    const proxy = this.#proxy;
    return proxy === undefined ? new Agent(options) : new ProxyAgent({ ...options, uri: proxy.href, requestTls: tls });
  }
}

function observeUpgrade(onUpgrade: (connection: Duplex) => void): Dispatcher.DispatcherComposeInterceptor {
  return (dispatch) => (options, handler) =>
    dispatch(options, {
      ...handler,
      onRequestUpgrade(controller, status, headers, connection) {
        onUpgrade(connection);
        handler.onRequestUpgrade?.call(this, controller, status, headers, connection);
      },
    });
}

const decompress = promisify(gunzip);

async function readText({ body, headers }: Response): Promise<string> {
  return headers["content-encoding"] === "gzip" ? (await decompress(await body.bytes())).toString() : body.text();
}
