/**
 * Serves `/debug`, the live page and the health endpoints. `/debug` and `/live` accept only loopback connections whose
 * Host is localhost or an IP address, which blocks DNS rebinding. Values are computed on request and hold no secrets.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { createServer } from "../../common/node-http.ts";
import { readAtMost } from "../../common/streams.ts";
import type { PastEvent } from "./tracing/event-history.ts";
import type { LiveServer } from "./live/server.ts";
import { serveRoutes, type RouteSource } from "./live/routes-api.ts";
import { LOG_LEVELS, readLogLevel } from "./logging/log-level.ts";
import type { LogLevel } from "./logging/log-level.ts";
import { serveInspection } from "./live/inspector.ts";

export interface DebugServerOptions {
  /** Default 127.0.0.1. */
  readonly host?: string;
  /** 0 = any free port. */
  readonly port: number;
  /** By name; `/debug/vars/<name>` gives the value as JSON. */
  readonly variables: Readonly<Record<string, () => unknown>>;
  /** Returns each component's problem for `/healthz`, by name; "" if it is healthy. */
  readonly health: () => Readonly<Record<string, string>>;
  readonly ready: () => boolean;
  /** Serves `/debug/events`: the newest events first, optionally filtered by correlation id. */
  readonly events?: (limit: number, correlationId: string | undefined) => readonly PastEvent[];
  /** `/debug/log-level`, GET and PUT. */
  readonly logLevel?: LogLevel;
  readonly live?: LiveServer;
  /** Serves the paths below `/live/api/`. */
  readonly routes?: RouteSource | undefined;
}

export interface DebugServer {
  readonly port: number;
  close(): Promise<void>;
}

type Reply = readonly [status: number, body: unknown];

const isLoopback = (address: string | undefined): boolean =>
  address !== undefined && (address === "::1" || /^(::ffff:)?127\./.test(address));

/** Rejecting DNS names blocks DNS rebinding. */
const isLocalName = (host: string | undefined): boolean =>
  host === undefined || /^(?:localhost|[0-9.]+|\[[0-9a-f:.]+\])(?::\d+)?$/i.test(host);

/**
 * A service mesh sidecar forwards other pods' connections from a loopback address (Istio: 127.0.0.6) to the pod's
 * address.
 */
export function isLocalConnection({
  localAddress,
  remoteAddress,
}: Pick<Socket, "localAddress" | "remoteAddress">): boolean {
  return isLoopback(localAddress) && isLoopback(remoteAddress) && !remoteAddress?.endsWith("127.0.0.6");
}

const MAX_BODY = 1_024;
const MAX_EVENTS = 1_000;

/** Resolves when it listens; rejects when the port is taken. */
export async function startDebugServer(options: DebugServerOptions): Promise<DebugServer> {
  const { variables, live, logLevel } = options;

  const events = (query: URLSearchParams): Reply => {
    const limit = Number(query.get("limit") ?? 100);
    if (!Number.isInteger(limit) || limit < 1) return [400, { error: "limit must be a positive integer" }];
    const id = query.get("correlation_id") ?? undefined;
    return [200, { events: options.events?.(Math.min(limit, MAX_EVENTS), id) ?? [] }];
  };

  const route = ({ pathname: path, searchParams }: URL): Reply => {
    if (path === "/livez") return [200, { ok: true }];
    if (path === "/readyz") return options.ready() ? [200, { ready: true }] : [503, { ready: false }];
    if (path === "/healthz" || path === "/health") {
      const components = options.health();
      const healthy = Object.values(components).every((message) => message === "");
      return [healthy ? 200 : 503, { healthy, components }];
    }
    if (path === "/debug/vars") {
      const paths = Object.keys(variables).sort();
      return [200, { paths, count: paths.length }];
    }
    if (path === "/debug/events" && options.events !== undefined) return events(searchParams);
    if (path === "/debug/log-level" && logLevel !== undefined) return [200, { level: logLevel.get() }];
    const name = /^\/debug\/vars\/([A-Za-z]+)$/.exec(path)?.[1];
    if (name === "all") {
      return [200, Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, value()]))];
    }
    if (name !== undefined && Object.hasOwn(variables, name)) return [200, variables[name]?.()];
    return [404, { error: `not found: ${path}` }];
  };

  const setLevel = async (request: IncomingMessage, level: LogLevel): Promise<Reply> => {
    const body = await readAtMost(request, MAX_BODY);
    const wanted = readLogLevel(body?.toString() ?? "");
    if (wanted === undefined) return [400, { error: `the level must be one of ${LOG_LEVELS.join(", ")}` }];
    level.set(wanted);
    return [200, { level: level.get() }];
  };

  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const send = ([status, body]: Reply): void => {
      response.writeHead(status, {
        "content-type": "application/json",
        "cache-control": "no-store",
        "x-content-type-options": "nosniff",
      });
      response.end(`${JSON.stringify(body, undefined, 2)}\n`);
    };
    const url = URL.parse(request.url ?? "/", "http://localhost");
    if (url === null) return send([400, { error: "invalid URL" }]);
    const { pathname } = url;
    if (/^\/(debug|live)(\/|$)/.test(pathname)) {
      if (!isLocalConnection(request.socket)) {
        return send([403, { error: "available on loopback only; use kubectl port-forward" }]);
      }
      if (!isLocalName(request.headers.host)) {
        return send([403, { error: "the Host header must be localhost or an IP address" }]);
      }
    }
    if (pathname.startsWith("/live/api/")) {
      const { status, body } = await serveRoutes(options.routes, url, request, response);
      return send([status, body]);
    }
    if (request.method === "PUT" && pathname === "/debug/log-level" && logLevel !== undefined) {
      return send(await setLevel(request, logLevel));
    }
    if (request.method !== "GET") return send([405, { error: "method not allowed" }]);
    if (live !== undefined && /^\/live(\/|$)/.test(pathname)) return live.answer(pathname, request, response);
    return send(route(url));
  };

  const server = createServer((request, response) => {
    serve(request, response).catch((error: unknown) => {
      if (response.headersSent) return response.destroy();
      response.writeHead(500, { "content-type": "application/json" });
      return response.end(`${JSON.stringify({ error: String(error) })}\n`);
    });
  });
  const endInspection =
    live === undefined
      ? () => {}
      : serveInspection(
          server,
          "/live/inspect",
          live.feed,
          (request) => isLocalConnection(request.socket) && isLocalName(request.headers.host),
        );
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.port, options.host ?? "127.0.0.1", () => {
      server.off("error", reject);
      resolve();
    });
  });
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        live?.feed.close();
        endInspection();
        server.close(() => {
          resolve();
        });
        server.closeAllConnections();
      }),
  };
}
