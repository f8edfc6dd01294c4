/** Serves `/metrics` on its own port, so that it can be exposed to scrapers without any other route. */
import type { Registry } from "@prometheus-io/client";
import { listenPlain, type PlainServer } from "./plain-server.ts";

export type MetricsServer = PlainServer;

/** Idle connections are closed after this long. */
const IDLE_MS = 60_000;

/** Resolves once listening, and rejects if the port is taken. Without `host`, listens on all addresses. */
export function startMetricsServer(
  registry: Registry,
  { host, port }: { readonly host?: string; readonly port: number },
): Promise<MetricsServer> {
  return listenPlain(
    { port, ...(host !== undefined && { host }) },
    (request, response) => {
      const path = (request.url ?? "/").split("?")[0];
      if (path !== "/metrics" || request.method !== "GET") {
        response.writeHead(path === "/metrics" ? 405 : 404).end();
        return;
      }
      registry.metrics().then(
        (text) => response.writeHead(200, { "content-type": registry.contentType }).end(text),
        (error: unknown) => response.writeHead(500, { "content-type": "text/plain" }).end(String(error)),
      );
    },
    { idleMs: IDLE_MS },
  );
}
