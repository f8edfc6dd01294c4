/** A plain HTTP server that ends its open connections when it is closed. */
import { once } from "node:events";
import type { RequestListener } from "node:http";
import type { AddressInfo, ListenOptions } from "node:net";
import { createServer } from "./node-http.ts";

export interface PlainServer {
  /** Valid only for a TCP listener. */
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

export interface PlainServerOptions {
  /** Idle timeout for connections; 0 disables it. */
  readonly idleMs?: number;
}

/** Resolves once listening, and rejects if the address cannot be bound. */
export async function listenPlain(
  where: ListenOptions,
  listener: RequestListener,
  { idleMs = 0 }: PlainServerOptions = {},
): Promise<PlainServer> {
  const server = createServer(listener);
  server.timeout = idleMs;
  await once(server.listen(where), "listening");
  return {
    get port() {
      return (server.address() as AddressInfo).port;
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
