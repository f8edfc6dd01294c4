/**
 * A plain HTTP server that avoids importing `node:http`. That import evaluates every export and thereby loads Node's
 * `fetch`, which costs 9 MiB. Instead, plain sockets are handed to an HTTPS server, which speaks HTTP on any stream.
 */
import type { RequestListener } from "node:http";
import { createServer as createHttpServer } from "node:https";
import { createServer, type AddressInfo, type ListenOptions, type Socket } from "node:net";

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
  const http = createHttpServer(listener);
  http.timeout = idleMs;
  const open = new Set<Socket>();
  const server = createServer((socket) => {
    open.add(socket);
    socket.once("close", () => open.delete(socket));
    http.emit("secureConnection", socket);
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(where, () => {
      server.off("error", reject);
      resolve();
    });
  });
  return {
    get port() {
      return (server.address() as AddressInfo).port;
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of open) socket.destroy();
      }),
  };
}
