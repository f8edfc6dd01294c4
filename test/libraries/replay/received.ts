/** Observes the requests that reach the last release's stand-ins: pods, auth services, mirrors and error pages. */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import { importReleased } from "../../support/last-release.ts";

const { backendNames } = await importReleased("test/libraries/harness/backend.ts");

export interface Received {
  readonly server: string;
  readonly headers: IncomingHttpHeaders;
  readonly line?: string;
  /** Only for HTTP/1.1: a gRPC auth request contains the time and the client's port. */
  body?: string;
}

const nameOf = ({ localAddress, localPort }: Socket): string | undefined =>
  backendNames.get(`${localAddress}:${localPort}`);

/** Health checks come at any time, and have none of a client's or a proxy's headers. */
const isHealthCheck = (headers: IncomingHttpHeaders): boolean =>
  Object.keys(headers).every((name) => ["host", "connection", "content-length"].includes(name));

/** Returns the function that ends the observation. */
export function watchServers(onRequest: (received: Received) => void): () => void {
  const listeners = Object.entries({
    "http.server.request.start"({ request, socket }) {
      const { method, url, httpVersion, headers } = request;
      const server = nameOf(socket);
      if (server === undefined || isHealthCheck(headers)) return;
      const received = { server, line: `${method} ${url} HTTP/${httpVersion}`, headers, body: "" };
      request.on("data", (chunk: Buffer) => (received.body += chunk.toString("latin1")));
      onRequest(received);
    },
    "http2.server.stream.start"({ stream, headers }) {
      const { "content-length": _length, ...kept } = headers;
      onRequest({ server: nameOf(stream.session.socket) ?? "gRPC", headers: kept });
    },
  });
  for (const [channel, listener] of listeners) subscribe(channel, listener);
  return () => {
    for (const [channel, listener] of listeners) unsubscribe(channel, listener);
  };
}

/** Pods of one Service, such as web-1 and web-2, count as one server. */
export const groupByServer = (requests: readonly Received[]) =>
  Object.groupBy(
    requests.map((each) => ({ ...each, server: each.server.replace(/-\d+$/, "") })),
    ({ server }) => server,
  );
