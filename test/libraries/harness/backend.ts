/** Loopback servers that describe each request in their response. They do not keep the test process alive. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createH2cServer, createSecureServer as createH2Server } from "node:http2";
import { createServer as createHttpsServer, type ServerOptions } from "node:https";
import type { AddressInfo, Server } from "node:net";

export interface Echo {
  readonly service: string;
  readonly method: string;
  readonly url: string;
  readonly httpVersion: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface Backend {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly server: Server;
  /** Every request so far. */
  readonly requests: readonly Echo[];
}

interface Options {
  readonly address?: string;
  /** Default: a free one. */
  readonly port?: number;
  /** With `tls`, HTTP/2 over TLS. */
  readonly h2c?: boolean;
  readonly tls?: ServerOptions;
  /** Runs before the response is sent. It may set the status and headers, or wait. */
  readonly handle?: (echo: Echo, response: ServerResponse) => unknown;
}

/** The names of all started backends, by `address:port`. */
export const backendNames = new Map<string, string>();

function createBackendServer(h2c: Options["h2c"], tls: Options["tls"]): Server {
  if (h2c) return tls ? createH2Server(tls) : createH2cServer();
  if (tls) return createHttpsServer(tls);
  return createServer({ maxHeaderSize: 1 << 17 });
}

export async function startBackend(
  name: string,
  { address = "127.0.0.1", port: wantedPort = 0, h2c, tls, handle }: Options = {},
): Promise<Backend> {
  const requests: Echo[] = [];
  const server = createBackendServer(h2c, tls);
  server.on("request", (request: IncomingMessage, response: ServerResponse) => {
    const { method = "", url = "", httpVersion, headers } = request;
    const echo = { service: name, method, url, httpVersion, headers, body: "" };
    const chunks: Buffer[] = [];
    request.on("data", (chunk) => chunks.push(chunk));
    request.on("end", () => {
      echo.body = Buffer.concat(chunks).toString();
      requests.push(echo);
      response.setHeader("content-type", "application/json");
      void Promise.resolve(handle?.(echo, response)).then(
        () => response.writableEnded || response.end(JSON.stringify(echo)),
      );
    });
  });
  await once(server.listen(wantedPort, address).unref(), "listening");
  const { port } = server.address() as AddressInfo;
  backendNames.set(`${address}:${port}`, name);
  return { name, address, port, server, requests };
}

/** Refuses connections. The port is unassigned and not ephemeral: that of a closed server could go to the next one. */
export const refusingBackend = (name: string) => ({ name, address: "127.0.0.1", port: 4 });

/** Responds to every query with an A record for this address. */
export async function startDns(address = "127.0.0.1"): Promise<string> {
  const socket = createSocket("udp4", (query, peer) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    const header = Buffer.from("81800001000100000000", "hex");
    const answer = Buffer.from("c00c000100010000003c0004", "hex");
    const data = Buffer.from(address.split(".").map(Number));
    socket.send([query.subarray(0, 2), header, question, answer, data], peer.port, peer.address);
  });
  await once(socket.bind(0, "127.0.0.1").unref(), "listening");
  return `127.0.0.1:${socket.address().port}`;
}
