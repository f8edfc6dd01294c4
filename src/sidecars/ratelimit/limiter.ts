/**
 * The SPOE agent that HAProxy asks about rate limits shared between pods. The template library
 * base/route/shared-limits.yaml calls it.
 */
import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { Buckets } from "./buckets.ts";
import { type Arguments, serveSpop } from "./spop.ts";
import { openStore, type StoreOptions } from "./store.ts";

/** `wait` is the time in milliseconds until the client may send again. */
type Decision = { readonly verdict: "allow" | "deny" | "degraded"; readonly wait?: number };

async function decide(buckets: Buckets, message: Arguments): Promise<Decision> {
  const number = (name: string): number => Number(message.get(name));
  const requests = number("requests");
  const periodMs = number("period");
  const burst = number("burst");
  if (![requests, periodMs, burst].every((value) => value > 0)) return { verdict: "deny" };
  const limit = { key: String(message.get("key")), requests, periodMs, burst };
  try {
    const isExact = message.get("algorithm") === "gcra";
    const wait = await (isExact ? buckets.admitExactly(limit) : buckets.admitFromLease(limit));
    return wait === 0 ? { verdict: "allow" } : { verdict: "deny", wait };
  } catch {
    return { verdict: "degraded" };
  }
}

export async function runRateLimiter(socketPath: string, options: StoreOptions): Promise<{ close(): void }> {
  const server = createServer();
  // A killed container leaves its socket file behind.
  rmSync(socketPath, { force: true });
  await once(server.listen(socketPath), "listening");
  const store = openStore(options);
  const buckets = new Buckets(store.take);
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => {
    sockets.add(socket.once("close", () => sockets.delete(socket)));
    serveSpop(socket, (message) => decide(buckets, message));
  });
  return {
    close(): void {
      server.close();
      for (const socket of sockets) socket.destroy();
      store.close();
    },
  };
}
