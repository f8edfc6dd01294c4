/**
 * Takes failing servers out of HAProxy's rotation. HAProxy marks a backend in a map when one of its requests fails.
 * Each round reads the counters only of marked backends and of those with an ejected server. An ejection changes the
 * server's operational state, which deployments neither set nor verify.
 */
import { readServerStats, sameWorker } from "../../haproxy/index.ts";
import type { RuntimeSession, ServerStats, WorkerIdentity } from "../../haproxy/index.ts";
import type { Note } from "../telemetry/events.ts";
import { type Action, BackendHealth } from "./backend-health.ts";
import { probe } from "./probe.ts";

/**
 * An in-memory map. HAProxy adds the key BACKEND after a failure, and the agent adds BACKEND/SERVER while that server
 * is ejected. See charts/haptic/charts/libraries/base/ejection.yaml.
 */
const MAP = "virt@haptic-ejection";
const TCP_FAILURE = "proc.haptic.failure";
const NAME = /^[\w.:-]+$/;

/** The most backends to read and servers to probe in one round. The others wait for a later round. */
const MAX_BACKENDS = 100;
const MAX_PROBES = 200;
const FORGET_AFTER_MS = 600_000;

interface Watched {
  readonly health: BackendHealth;
  worker: WorkerIdentity;
  readAt: number;
  readonly probes: Map<string, boolean>;
}

export interface EjectorDeps {
  readonly session: () => RuntimeSession | undefined;
  readonly monotonic: () => number;
  readonly note: Note;
}

export class Ejector {
  readonly #deps: EjectorDeps;
  readonly #watched = new Map<string, Watched>();
  /** Backends to read, longest waiting first. */
  readonly #queue = new Set<string>();
  #round: { readonly session: RuntimeSession; readonly backends: readonly string[] } | undefined;
  /** A worker whose configuration does not enable ejection. */
  #ignored: WorkerIdentity | undefined;
  #tcpFailure = "";

  constructor(deps: EjectorDeps) {
    this.#deps = deps;
  }

  get ejectedServers(): number {
    return [...this.#watched.values()].reduce((sum, { health }) => sum + health.ejected.length, 0);
  }

  /** Reads the marked backends. Returns whether there are any. */
  async inspect(): Promise<boolean> {
    const session = this.#deps.session();
    if (session === undefined || session.closed || sameWorker(session.info, this.#ignored)) return false;
    await this.#readMarks(session);
    for (const [name, { health, readAt }] of this.#watched) {
      if (health.ejected.length > 0) this.#queue.add(name);
      else if (this.#deps.monotonic() - readAt > FORGET_AFTER_MS) this.#watched.delete(name);
    }
    const backends = [...this.#queue].slice(0, MAX_BACKENDS);
    for (const name of backends) {
      this.#queue.delete(name);
      this.#observe(name, await readServerStats(session, name), session.info);
    }
    this.#round = { session, backends };
    return backends.length > 0;
  }

  /** Probes the servers with recent failures concurrently. Each backend gets an equal share of the probes. */
  async probe(): Promise<void> {
    const backends = this.#round?.backends ?? [];
    const share = Math.floor(MAX_PROBES / backends.length);
    const probes = backends.flatMap((backend) => {
      const watched = this.#watched.get(backend)!;
      watched.probes.clear();
      const suspects = watched.health.suspects(this.#deps.monotonic());
      // Rotate the start, so that all suspects are probed eventually.
      const start = Math.floor(watched.readAt) % Math.max(1, suspects.length);
      return [...suspects.slice(start), ...suspects.slice(0, start)]
        .slice(0, share)
        .map(async ({ name, address, isHttp }) => watched.probes.set(name, await probe(address, isHttp)));
    });
    await Promise.all(probes);
  }

  /** Ejects and restores. If the worker was replaced meanwhile, the next round repeats the ejections on the new one. */
  async apply(): Promise<void> {
    const { session, backends } = this.#round!;
    const commands = backends.flatMap((backend) => {
      const { health, probes } = this.#watched.get(backend)!;
      return health.decide(probes, this.#deps.monotonic()).flatMap((action) => {
        const { kind, server, isNew } = action;
        if (isNew)
          this.#deps.note({ what: "ejection", action: kind === "eject" ? "ejected" : "restored", backend, server });
        return commandsFor(`${backend}/${server}`, action);
      });
    });
    // Replies do not matter: a server may have no health check, or may be gone.
    if (!session.closed) await session.batch(commands);
  }

  #observe(name: string, stats: readonly ServerStats[], worker: WorkerIdentity): void {
    const readAt = this.#deps.monotonic();
    const watched = this.#watched.get(name) ?? { health: new BackendHealth(), worker, readAt, probes: new Map() };
    watched.health.observe(stats, readAt, !sameWorker(watched.worker, worker));
    this.#watched.set(name, Object.assign(watched, { worker, readAt }));
  }

  async #readMarks(session: RuntimeSession): Promise<void> {
    const [map, variable] = await session.batch([`show map ${MAP}`, `get var ${TCP_FAILURE}`]);
    if (map?.text.startsWith("Unknown map") === true) {
      this.#ignored = session.info;
      this.#watched.clear();
      this.#queue.clear();
      return;
    }
    const commands: string[] = [];
    for (const line of map?.text.split("\n") ?? []) {
      const [, key = "", value = ""] = line.split(" ");
      const [backend = "", server] = key.split("/");
      if (!NAME.test(backend)) continue;
      if (server === undefined) {
        this.#queue.add(backend);
        commands.push(`del map ${MAP} ${backend}`);
      } else if (NAME.test(server) && this.#watched.get(backend)?.health.ejected.includes(server) !== true) {
        // An earlier agent process ejected this server and nothing tracks it now, so restore it.
        const maxconn = /^\d+$/.test(value) ? { maxconn: Number(value) } : {};
        commands.push(...commandsFor(key, { kind: "restore", server, isNew: false, ...maxconn }));
      }
    }
    const [failure = "", backend] = /value=<([\w.:-]+)\/\d+>/.exec(variable?.text ?? "") ?? [];
    if (backend !== undefined && failure !== this.#tcpFailure) this.#queue.add(backend);
    this.#tcpFailure = failure;
    await session.batch(commands);
  }
}

/**
 * The runtime API commands for an action. An ejection is recorded in the map, so that a restarted agent can undo it. It
 * also disables the health check, which would otherwise restore the server too early.
 */
function commandsFor(name: string, { kind, maxconn, configuredMaxconn }: Action): string[] {
  if (!name.split("/").every((part) => NAME.test(part))) return [];
  const limit = maxconn === undefined ? [] : [`set maxconn server ${name} ${maxconn}`];
  const forget = `del map ${MAP} ${name}`;
  switch (kind) {
    case "eject":
      return [
        forget,
        `add map ${MAP} ${name} ejected`,
        `disable health ${name}`,
        `set server ${name} health down`,
        ...limit,
      ];
    case "trial":
      return [`set map ${MAP} ${name} ${configuredMaxconn}`, ...limit, `set server ${name} health up`];
    case "restore":
      return [...limit, `set server ${name} health up`, `enable health ${name}`, forget];
  }
}
