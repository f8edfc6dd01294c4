/** Follows the failovers that Valkey Sentinel announces. */
import { lookup } from "node:dns/promises";
import type { Socket } from "node:net";
import { Redis, type RedisOptions } from "iovalkey";
import { ANY_ADDRESS_FAMILY } from "./valkey.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

const RESUBSCRIBE_MS = 1_000;

/**
 * Calls `onPrimary` for each announcement. Every Sentinel makes its own, up to seconds apart. Returns a function that
 * stops watching.
 *
 * This replaces the Valkey client's own failover detector, which ends the process with an unhandled rejection if a
 * Sentinel is slow after a reconnect. It also reconnects on a late announcement for the current primary.
 */
export function watchFailovers(
  { sentinels = [], sentinelPassword, name }: Pick<RedisOptions, "sentinels" | "sentinelPassword" | "name">,
  onPrimary: (primary: Address) => void,
): () => void {
  const subscribers = sentinels.map((sentinel) => {
    const subscriber = new Redis({
      ...sentinel,
      ...(sentinelPassword && { password: sentinelPassword }),
      ...ANY_ADDRESS_FAMILY,
      enableReadyCheck: false,
      autoResubscribe: false,
      keepAlive: 10_000,
      disconnectTimeout: 100,
      retryStrategy: () => RESUBSCRIBE_MS,
    });
    // Errors are ignored: the store's own connection reports Sentinels that cannot be used.
    return subscriber
      .on("error", () => {})
      .on("ready", () => void subscriber.subscribe("+switch-master").catch(() => {}))
      .on("message", (_channel: string, message: string) => {
        // The message is "NAME OLD_HOST OLD_PORT NEW_HOST NEW_PORT".
        const [announced, , , host = "", port] = message.split(" ");
        if (announced === name) onPrimary({ host, port: Number(port) });
      });
  });
  return () => {
    for (const subscriber of subscribers) subscriber.disconnect();
  };
}

export async function isConnectedTo(socket: Socket | undefined, { host, port }: Address): Promise<boolean> {
  const addresses = await lookup(host, { all: true }).catch(() => []);
  return socket?.remotePort === port && addresses.some(({ address }) => address === socket.remoteAddress);
}
