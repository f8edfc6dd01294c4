/**
 * Lists the servers that HAProxy cannot use, when the controller asks. HAProxy keeps a server in the rotation while it
 * refuses connections, and its counters do not say when they rose. So the agent connects to such a server itself.
 */
import { readServerStats, type RuntimeSession, type ServerStats } from "../../adapters/haproxy/index.ts";
import { firstServerOf } from "../../common/address-servers.ts";
import type { FailingServer } from "../api.ts";
import { probeConnection } from "./probe.ts";

/** Reading all servers costs time in proportion to their number, so large configurations are read less often. */
const SCAN_INTERVAL_MS_PER_SERVER = 5;
/** The most backends to read between scans, and servers to probe, for one request. The others keep their state. */
const MAX_BACKENDS = 100;
const MAX_PROBES = 200;

export interface FailingServersDeps {
  /** Opens a connection of its own, so that a long reply delays no deployment. */
  readonly connect: () => Promise<RuntimeSession>;
  readonly monotonic: () => number;
  /** The backends with a recent failure, each with the names of its ejected servers. */
  readonly watched: () => ReadonlyMap<string, readonly string[]>;
}

interface TrackedServer {
  readonly stats: ServerStats;
  /** "down" and "ejected" come from HAProxy's stats, the others from a probe. Undefined if no failure is known. */
  state: FailingServer["state"] | undefined;
  needsProbe: boolean;
  probedAt: number;
}

/** A DNS name fails only if all its addresses do. */
function listFailing(servers: ReadonlyMap<string, TrackedServer>): FailingServer[] {
  const byName = Map.groupBy(servers.values(), ({ stats }) => firstServerOf(stats.name));
  return [...byName].flatMap(([server, addresses]) => {
    const { stats, state } = addresses[0]!;
    const isUsable = state === undefined || addresses.some((each) => each.state === undefined);
    return isUsable ? [] : { backend: stats.backend, server, address: stats.address, state };
  });
}

export class FailingServers {
  readonly #deps: FailingServersDeps;
  /** The servers of the backends that have had a problem, least recently read first. */
  readonly #backends = new Map<string, Map<string, TrackedServer>>();
  #nextScanAt = -Infinity;
  #refreshing: Promise<void> | undefined;

  constructor(deps: FailingServersDeps) {
    this.#deps = deps;
  }

  /** Rejects while HAProxy does not respond. */
  async list(): Promise<FailingServer[]> {
    // Concurrent requests share one refresh.
    this.#refreshing ??= this.#read()
      .then(() => this.#probe())
      .finally(() => (this.#refreshing = undefined));
    await this.#refreshing;
    return [...this.#backends.values()].flatMap(listFailing);
  }

  get #tracked(): TrackedServer[] {
    return [...this.#backends.values()].flatMap((servers) => Array.from(servers.values()));
  }

  /** Reads all servers if a scan is due, and otherwise only the backends that are watched or have a failing server. */
  async #read(): Promise<void> {
    const { connect, monotonic } = this.#deps;
    const session = await connect();
    try {
      if (monotonic() >= this.#nextScanAt) return this.#scan(await readServerStats(session));
      const watched = this.#deps.watched();
      for (const name of this.#listDue(watched).slice(0, MAX_BACKENDS)) {
        this.#update(name, await readServerStats(session, name), watched.get(name));
      }
    } finally {
      session.close();
    }
  }

  /** The backends to read between scans: the newly watched ones first, then the least recently read. */
  #listDue(watched: ReadonlyMap<string, unknown>): string[] {
    const due = [...watched.keys()].filter((name) => !this.#backends.has(name));
    for (const [name, servers] of this.#backends) {
      if (watched.has(name) || servers.values().some(({ state }) => state !== undefined)) due.push(name);
    }
    return due;
  }

  #scan(all: readonly ServerStats[]): void {
    this.#nextScanAt = this.#deps.monotonic() + all.length * SCAN_INTERVAL_MS_PER_SERVER;
    const watched = this.#deps.watched();
    const byBackend = Map.groupBy(all, ({ backend }) => backend);
    const names = new Set(this.#backends.keys());
    for (const { backend, isDown, connectionFailures } of all) if (isDown || connectionFailures > 0) names.add(backend);
    for (const name of names) this.#update(name, byBackend.get(name) ?? [], watched.get(name));
  }

  #update(backend: string, all: readonly ServerStats[], ejected: readonly string[] = []): void {
    const before = this.#backends.get(backend);
    const enabled = all.filter(({ isEnabled }) => isEnabled);
    // A few requests try only some of the servers, so one new failure casts doubt on all of them.
    const hasNewFailure = enabled.some(
      ({ name, connectionFailures: count }) => count > 0 && count !== before?.get(name)?.stats.connectionFailures,
    );
    const track = (stats: ServerStats): TrackedServer => {
      if (stats.isDown) {
        return { stats, state: ejected.includes(stats.name) ? "ejected" : "down", needsProbe: false, probedAt: 0 };
      }
      const previous = before?.get(stats.name);
      // A server with a new address is another pod, so it inherits nothing.
      const { state, needsProbe = false, probedAt = 0 } = previous?.stats.address === stats.address ? previous : {};
      // HAProxy counts this server as up, so only the next probe can clear a failed one.
      const hasFailedProbe = state === "refusing" || state === "unreachable";
      const wasFailing = state !== undefined;
      return {
        stats,
        state: hasFailedProbe ? state : undefined,
        needsProbe: hasNewFailure || needsProbe || wasFailing,
        probedAt,
      };
    };
    // Reinserting moves the backend to the end, so that backends beyond MAX_BACKENDS get their turn.
    this.#backends.delete(backend);
    if (enabled.length > 0) this.#backends.set(backend, new Map(enabled.map((stats) => [stats.name, track(stats)])));
  }

  async #probe(): Promise<void> {
    const due = this.#tracked.filter(({ needsProbe }) => needsProbe).sort((a, b) => a.probedAt - b.probedAt);
    await Promise.all(
      due.slice(0, MAX_PROBES).map(async (server) => {
        const state = await probeConnection(server.stats.address);
        Object.assign(server, { state, needsProbe: false, probedAt: this.#deps.monotonic() });
      }),
    );
  }
}
