/** A TCP relay in front of an API server that injects network faults. */
import { connect, createServer, type Socket } from "node:net";
import type { AddressInfo } from "node:net";

export interface TcpRelay {
  readonly port: number;
  /** The bytes that the server has sent so far. */
  received(): number;
  /** Breaks every open connection, but accepts new ones. */
  cut(): void;
  /** Breaks every open connection and every new one until up(). */
  down(): void;
  up(): void;
  /** Stops forwarding on all connections, including new ones, until thaw(). They stay open. */
  freeze(): void;
  thaw(): void;
  /** Permanently stops forwarding on the current connections, which stay open. New ones work normally. */
  forget(): void;
  close(): Promise<void>;
}

/**
 * `port` may be a function that chooses one for each connection. The relay listens on 127.0.0.1 by default, because
 * API servers' certificates name it.
 */
export async function tcpRelay(host: string, port: number | (() => number), ownHost = "127.0.0.1"): Promise<TcpRelay> {
  const pairs = new Set<[Socket, Socket]>();
  const forgotten = new Set<[Socket, Socket]>();
  let reachable = true;
  let frozen = false;
  let received = 0;
  const apply = (): void => {
    for (const pair of pairs) {
      for (const socket of pair) {
        if (frozen) socket.pause();
        else socket.resume();
      }
    }
  };
  const cut = (): void => {
    for (const pair of pairs) for (const socket of pair) socket.destroy();
  };
  const server = createServer((near) => {
    if (!reachable) {
      near.destroy();
      return;
    }
    const far = connect({ host, port: typeof port === "number" ? port : port(), noDelay: true });
    const pair: [Socket, Socket] = [near, far];
    pairs.add(pair);
    far.on("data", (chunk) => (received += chunk.length));
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      from.on("data", (chunk) => to.write(chunk));
      from.on("end", () => to.end());
      from.on("error", () => to.destroy());
      from.on("close", () => {
        pairs.delete(pair);
        to.destroy();
      });
    }
    apply();
  });
  await new Promise<void>((resolve) => server.listen(0, ownHost, resolve));
  return {
    port: (server.address() as AddressInfo).port,
    received: () => received,
    cut,
    down() {
      reachable = false;
      cut();
    },
    up() {
      reachable = true;
    },
    freeze() {
      frozen = true;
      apply();
    },
    thaw() {
      frozen = false;
      apply();
    },
    forget() {
      for (const pair of pairs) {
        for (const socket of pair) socket.pause();
        forgotten.add(pair);
      }
      pairs.clear();
    },
    close() {
      for (const pair of forgotten) pairs.add(pair);
      cut();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
