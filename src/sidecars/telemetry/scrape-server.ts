/** Serves `/metrics` in chunks, and lets the event loop receive HAProxy's request records between them. */
import type { IncomingMessage } from "node:http";
import { pipeline } from "node:stream/promises";
import type { Registry } from "@prometheus-io/client";
import { listenPlain, type PlainServer } from "../../common/plain-server.ts";
import type { RouteMetrics } from "./route-metrics.ts";
import type { Scraper } from "./scrapers.ts";

const CHUNK_LENGTH = 16_384;

const identify = ({ socket, headers }: IncomingMessage): Scraper => ({
  id: `${socket.remoteAddress} ${headers["user-agent"]}`,
  isPrometheus: "x-prometheus-scrape-timeout-seconds" in headers,
});

async function* formatScrape(registry: Registry, routes: RouteMetrics, scraper: Scraper): AsyncGenerator<string> {
  let chunk = await registry.metrics();
  for (const piece of routes.format(scraper)) {
    chunk += piece;
    if (chunk.length < CHUNK_LENGTH) continue;
    yield chunk;
    chunk = "";
    await new Promise((resolve) => setImmediate(resolve));
  }
  yield chunk;
}

export interface ScrapeServer extends PlainServer {
  isScraping(): boolean;
}

export async function startScrapeServer(
  address: { readonly host?: string; readonly port: number },
  registry: Registry,
  routes: RouteMetrics,
): Promise<ScrapeServer> {
  let scrapes = 0;
  const server = await listenPlain(
    address,
    (request, response) => {
      const path = request.url?.split("?")[0];
      if (path !== "/metrics" || request.method !== "GET") {
        response.writeHead(path === "/metrics" ? 405 : 404).end();
        return;
      }
      response.writeHead(200, { "content-type": registry.contentType });
      scrapes++;
      response.once("close", () => scrapes--);
      // A failure closes the connection, which fails the scrape.
      pipeline(formatScrape(registry, routes, identify(request)), response).catch(() => undefined);
    },
    { idleMs: 60_000 },
  );
  return { ...server, isScraping: () => scrapes > 0 };
}
