/** Expiring values and locks: in this pod's memory, and for all pods in Valkey if there is one and it responds. */
import { readFileSync } from "node:fs";
import { Redis, type RedisOptions } from "iovalkey";
import { LRUCache } from "lru-cache";
import type { Logger } from "pino";
import { ANY_ADDRESS_FAMILY } from "../../common/valkey.ts";
import { type Address, isConnectedTo, watchFailovers } from "../../common/valkey-sentinel.ts";

const MAX_LOCAL_BYTES = 32 << 20;
const COMMAND_TIMEOUT_MS = 300;

export interface ValkeyOptions {
  readonly connection: RedisOptions;
  readonly caFile?: string | undefined;
}

function connect({ connection, caFile }: ValkeyOptions): Redis {
  const ca = caFile === undefined ? undefined : readFileSync(caFile);
  return new Redis({
    ...connection,
    ...(ca && { tls: { ...connection.tls, ca, allowPartialTrustChain: true } }),
    keyPrefix: "haptic:sign-in:",
    ...ANY_ADDRESS_FAMILY,
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    commandTimeout: COMMAND_TIMEOUT_MS,
    connectTimeout: 1_000,
    sentinelCommandTimeout: 1_000,
    disconnectTimeout: 100,
    // Leaves a primary that hangs, even if the announcement of its successor was missed.
    socketTimeout: 5_000,
    // The detector gets no connections, see `watchFailovers`. It still rewinds the client's list of Sentinels, whose end
    // would be reported as "All sentinels are unreachable".
    failoverDetector: true,
    sentinelMaxConnections: 0,
    reconnectOnError: ({ message }) => message.startsWith("READONLY"),
  });
}

/** Reconnects when a Sentinel announces another primary than the connected one. Returns a function that stops this. */
function followFailovers(valkey: Redis, connection: RedisOptions): () => void {
  let announced: Address | undefined;

  // Only a ready client may be disconnected. One that is still asking the Sentinels would give up for good.
  async function checkConnection(): Promise<void> {
    if (announced === undefined || valkey.status !== "ready") return;
    const primary = announced;
    const { stream } = valkey;
    announced = undefined;
    const isCurrent = await isConnectedTo(stream, primary);
    if (!isCurrent && stream.writable) valkey.disconnect(true);
  }

  valkey.on("ready", () => void checkConnection());
  return watchFailovers(connection, (primary) => {
    announced = primary;
    void checkConnection();
  });
}

/** Rate limits use the same server, which evicts nothing. They keep half of its memory. */
async function requireRoom(valkey: Redis): Promise<void> {
  const info = await valkey.info("memory");
  const limit = Number(/^maxmemory:(\d+)/m.exec(info)?.[1]);
  if (limit > 0 && Number(/^used_memory:(\d+)/m.exec(info)?.[1]) > limit / 2) {
    throw new Error("half of its memory is in use; raise maxmemory");
  }
}

export class Store {
  readonly #values = new LRUCache<string, string>({
    maxSize: MAX_LOCAL_BYTES,
    sizeCalculation: (value, key) => key.length + value.length,
  });
  readonly #locks = new Set<string>();
  readonly #valkey: Redis | undefined;
  readonly #stopFollowing: (() => void) | undefined;
  readonly #log: Logger;
  readonly #reported = new LRUCache<string, true>({ max: 16, ttl: 60_000 });

  constructor(valkey: ValkeyOptions | undefined, log: Logger) {
    this.#log = log;
    if (valkey === undefined) return;
    this.#valkey = connect(valkey)
      .on("error", (error) => this.#report(error))
      .on("ready", () => log.info({ event: "sign_in_store_ready" }, "The store for refreshes is ready"));
    this.#stopFollowing = followFailovers(this.#valkey, valkey.connection);
  }

  /** Returns this pod's value and Valkey's. Either may be the newer one. */
  async read(key: string): Promise<string[]> {
    const shared = await this.#call((valkey) => valkey.get(key));
    return [this.#values.get(key), shared].filter((value) => typeof value === "string");
  }

  async write(key: string, value: string, seconds: number): Promise<void> {
    this.#values.set(key, value, { ttl: seconds * 1_000 });
    await this.#call(async (valkey) => {
      await requireRoom(valkey);
      await valkey.set(key, value, "EX", seconds);
    });
  }

  /** The expiry frees the lock of a pod that has died. */
  async tryLock(key: string, expiryMs: number): Promise<boolean> {
    if (this.#locks.has(key)) return false;
    this.#locks.add(key);
    const isTaken = (await this.#call((valkey) => valkey.set(key, "1", "PX", expiryMs, "NX"))) === null;
    if (isTaken) this.#locks.delete(key);
    return !isTaken;
  }

  async unlock(key: string): Promise<void> {
    await this.#call((valkey) => valkey.del(key));
    this.#locks.delete(key);
  }

  close(): void {
    this.#stopFollowing?.();
    this.#valkey?.disconnect();
  }

  async #call<T>(command: (valkey: Redis) => Promise<T>): Promise<T | undefined> {
    if (this.#valkey?.status !== "ready") return undefined;
    return command(this.#valkey).catch((error: Error) => void this.#report(error));
  }

  /** Only the message: the client's errors carry their command, which may be AUTH with the password. */
  #report({ message }: Error): void {
    // The delay grows with each round of the Sentinels, which would make every retry a new reason.
    const reason = message.replace(/ Retrying from scratch after \d+ms\./, "");
    if (this.#reported.has(reason)) return;
    this.#reported.set(reason, true);
    this.#log.warn({ event: "sign_in_store_unavailable", reason }, "Pods cannot share refreshes");
  }
}
