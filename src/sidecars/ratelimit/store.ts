/**
 * The shared rate-limit budgets in Valkey. The `rateLimitStore` state machine decides when to reconnect, so the Valkey
 * client's own retries are off.
 */
import { readFile } from "node:fs/promises";
import { Redis, type RedisOptions } from "iovalkey";
import type { Logger } from "pino";
import { delay, firstValueFrom, mergeMap, race, throwError, timer } from "rxjs";
import { createActor, fromPromise } from "xstate";
import { exponentialBackoff } from "../../common/backoff.ts";
import { rateLimitStoreMachine } from "../../../machines/ratelimit/rateLimitStore.ts";
import type { Grant, Limit, TakeTokens } from "./buckets.ts";
import { ANY_ADDRESS_FAMILY } from "../../common/valkey.ts";
import { type Address, isConnectedTo, watchFailovers } from "../../common/valkey-sentinel.ts";

export interface StoreOptions {
  readonly connection: Pick<
    RedisOptions,
    "host" | "port" | "db" | "tls" | "username" | "password" | "sentinels" | "sentinelPassword" | "name"
  >;
  /** The CAs to trust instead of the public ones. It is read for each connection, so it can be replaced. */
  readonly caFile?: string | undefined;
  readonly timeoutMs: number;
  readonly log: Logger;
}

/**
 * The generic cell rate algorithm. A key holds the time in microseconds, by the store's clock, when its budget is full.
 * The script returns the tokens that it granted, and the milliseconds to wait if there are none.
 */
const TAKE_SCRIPT = `
local interval, burst, wanted = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local time = redis.call("TIME")
local now = time[1] * 1000000 + time[2]
local debt = math.max(0, tonumber(redis.call("GET", KEYS[1]) or 0) - now)
local granted = math.min(wanted, burst - math.ceil(debt / interval))
if granted <= 0 then return { 0, math.max(1, math.ceil((debt - (burst - 1) * interval) / 1000)) } end
debt = debt + granted * interval
redis.call("SET", KEYS[1], string.format("%.0f", now + debt), "PX", string.format("%.0f", math.ceil(debt / 1000)))
return { granted, 0 }`;

type Client = Redis & { take(key: string, interval: number, burst: number, count: number): Promise<[number, number]> };

const probe = (client: Client): Promise<unknown> => client.take("haptic:probe", 1, 1_000, 1);

function withTimeout<T>(response: Promise<T>, timeoutMs: number): Promise<T> {
  const expiry = timer(timeoutMs).pipe(
    // Wait another millisecond before timing out. After a pause of this process, timers run before sockets are read,
    // although the response may have arrived.
    delay(1),
    mergeMap(() => throwError(() => new Error(`no response in ${timeoutMs} ms`))),
  );
  return firstValueFrom(race(response, expiry));
}

export function openStore(options: StoreOptions): { take: TakeTokens; close(): void } {
  const { connection, caFile, timeoutMs, log } = options;
  let client: Client | undefined;
  let lastError: string | undefined;
  let reported: string | undefined;

  const disconnect = (): void => {
    client?.removeAllListeners("end").disconnect();
    client = undefined;
  };
  // Only the message: the client's errors carry their command, which may be AUTH with the password.
  const recordError = (error: unknown): void => {
    lastError ??= (error as Error).message;
  };
  const recordAndThrow = (error: unknown): never => {
    recordError(error);
    throw error;
  };

  async function createClient({ db: _db, ...server }: StoreOptions["connection"]): Promise<Client> {
    const ca = caFile === undefined ? undefined : await readFile(caFile);
    const created = new Redis({
      ...server,
      ...(ca && { tls: { ...server.tls, ca, allowPartialTrustChain: true } }),
      ...ANY_ADDRESS_FAMILY,
      lazyConnect: true,
      enableOfflineQueue: false,
      retryStrategy: () => null,
      sentinelRetryStrategy: () => null,
      sentinelCommandTimeout: 1_000,
      connectTimeout: 1_000,
      disconnectTimeout: 100,
      scripts: { take: { lua: TAKE_SCRIPT, numberOfKeys: 1 } },
    }) as Client;
    return created.on("error", recordError);
  }

  async function open(target: Client): Promise<void> {
    await target.connect();
    // The client's own `db` option would continue on database 0 if this fails.
    if (connection.db) await target.select(connection.db);
  }

  const use = (next: Client): Client => (client = next.on("end", () => actor.send({ type: "CONNECTION.CLOSED" })));

  async function connect(signal: AbortSignal): Promise<void> {
    lastError = undefined;
    const created = await createClient(connection);
    signal.throwIfAborted();
    await open(use(created));
  }

  // Not through Sentinel, because the one that is asked may not know of the failover yet.
  async function switchPrimary(primary: Address, signal: AbortSignal): Promise<void> {
    const { sentinels: _sentinels, ...server } = connection;
    const next = await createClient({ ...server, ...primary });
    const abandon = (): void => next.disconnect();
    signal.throwIfAborted();
    signal.addEventListener("abort", abandon);
    try {
      await open(next);
      await probe(next);
      signal.throwIfAborted();
    } catch (error) {
      abandon();
      throw error;
    } finally {
      signal.removeEventListener("abort", abandon);
    }
    const former = client!.removeAllListeners("end");
    use(next);
    // QUIT is answered after the commands in flight.
    const close = (): void => former.disconnect();
    withTimeout(former.quit(), timeoutMs).then(close, close);
  }

  const actor = createActor(
    rateLimitStoreMachine.provide({
      actors: {
        connect: fromPromise(({ signal }) => connect(signal).catch(recordAndThrow)),
        probe: fromPromise(async () => {
          await probe(client!).catch(recordAndThrow);
        }),
        switchPrimary: fromPromise(({ input, signal }) => switchPrimary(input, signal).catch(recordAndThrow)),
      },
      actions: {
        disconnect,
        reportReady: () => {
          if (reported !== "ready") log.info({ event: "rate_limit_store_ready" }, "The rate limit store is ready");
          [reported, lastError] = ["ready", undefined];
        },
        reportUnavailable: () => {
          const reason = lastError ?? "the connection closed or timed out";
          if (reported !== reason) {
            log.warn({ event: "rate_limit_degraded", reason }, "The rate limit store is unavailable");
          }
          reported = reason;
        },
      },
    }),
    { input: { backoffMs: (attempt) => exponentialBackoff(250, 2_000, attempt - 1) } },
  );
  actor.start();

  // Switches if the announced primary is another server.
  async function followPrimary(primary: Address): Promise<void> {
    const current = client;
    if (!(await isConnectedTo(current?.stream, primary)) && current === client) {
      actor.send({ type: "PRIMARY.CHANGED", primary });
    }
  }
  const stopWatching = watchFailovers(connection, (primary) => void followPrimary(primary));

  return {
    async take({ key, requests, periodMs, burst }: Limit, count: number): Promise<Grant> {
      if (!actor.getSnapshot().matches("ready")) throw new Error("the store is unavailable");
      const interval = Math.ceil((periodMs * 1_000) / requests);
      try {
        const reply = client!.take(`haptic:limit:${key}`, interval, burst, count);
        const [tokens, waitMs] = await withTimeout(reply, timeoutMs);
        return { tokens, waitMs };
      } catch (error) {
        recordError(error);
        actor.send({ type: "COMMAND.FAILED" });
        throw error;
      }
    },
    close(): void {
      actor.stop();
      stopWatching();
      disconnect();
    },
  };
}
