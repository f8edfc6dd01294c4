/**
 * Decides which servers of one backend leave and rejoin the rotation. Pure: callers supply counters, probes and time.
 *
 * A server with failed requests is a suspect. The agent probes it with a connection of its own, and may eject it from
 * the rotation. In a trial, an ejected server gets one real request at a time to show that it has recovered.
 */
import { exponentialBackoff } from "../../common/backoff.ts";
import type { ServerStats } from "../../haproxy/index.ts";

/**
 * Consecutive failures that make a server a suspect. The first failure is not among them, because a backend's counters
 * are read only after one of its requests has failed.
 */
const THRESHOLD = 2;
const MIN_EJECTION_MS = 5_000;
/**
 * The initial wait before a trial, for a server that fails requests but passes probes. It doubles after each failed
 * trial.
 */
const FIRST_TRIAL_MS = 10_000;
const MAX_TRIAL_WAIT_MS = 60_000;
/** The wait before a trial for a server that fails probes. Such a server may still be able to serve real requests. */
const UNPROBED_TRIAL_MS = 300_000;
/** A server that has not failed its trial after this time, and has no request in flight, returns to the rotation. */
const IDLE_TRIAL_MS = 60_000;

export interface Action {
  readonly kind: "eject" | "trial" | "restore";
  readonly server: string;
  /** The connection limit to set: a low one for a trial, and the configured one after it. */
  readonly maxconn?: number;
  /** For a trial: the configured limit, to restore afterwards. */
  readonly configuredMaxconn?: number;
  /**
   * True if the server leaves or rejoins the rotation. False for a trial's start or failure, or a repeated ejection.
   */
  readonly isNew: boolean;
}

type Phase =
  | { readonly kind: "serving" }
  | { readonly kind: "ejected"; readonly since: number; readonly failsProbes: boolean }
  | { readonly kind: "trial"; readonly since: number; readonly maxconn: number };

interface Server {
  stats: ServerStats;
  phase: Phase;
  /** Errors since the server's last response. */
  errors: number;
  abandoned: number;
  failedTrials: number;
}

const SERVING: Phase = { kind: "serving" };
const failures = ({ errors, abandoned }: Server): number => errors + abandoned;

export class BackendHealth {
  readonly #servers = new Map<string, Server>();
  #actions: Action[] = [];

  /** Servers that are ejected or on trial. */
  get ejected(): string[] {
    return [...this.#servers].filter(([, { phase }]) => phase !== SERVING).map(([name]) => name);
  }

  /** Records new counters. A new worker starts its counters at zero and has no ejections. */
  observe(all: readonly ServerStats[], now: number, isNewWorker: boolean): void {
    const present = new Set(all.map(({ name }) => name));
    for (const [name, server] of this.#servers) {
      if (present.has(name)) continue;
      this.#restore(server);
      this.#servers.delete(name);
    }
    for (const stats of all) {
      const server = this.#servers.get(stats.name);
      if (server === undefined)
        this.#servers.set(stats.name, { stats, phase: SERVING, errors: 0, abandoned: 0, failedTrials: 0 });
      else this.#update(server, stats, now, isNewWorker);
    }
    // Restore servers if too many are out. Other servers may have been removed or marked down since the ejections.
    const excess = Math.max(0, -this.#remainingEjections);
    const ejected = [...this.#servers.values()].filter(({ phase }) => phase !== SERVING);
    for (const server of ejected.slice(0, excess)) this.#restore(server);
  }

  /** The servers whose probe result `decide` needs. */
  suspects(now: number): ServerStats[] {
    const canEject = this.#remainingEjections > 0 && this.#hasHealthyServer;
    const isSuspect = (server: Server): boolean =>
      server.phase.kind === "ejected"
        ? server.phase.failsProbes && now - server.phase.since >= MIN_EJECTION_MS
        : canEject && this.#isInRotation(server) && failures(server) >= THRESHOLD;
    return [...this.#servers.values()].filter(isSuspect).map(({ stats }) => stats);
  }

  /** Returns the actions since the last call. `probes` maps each server name to whether it is alive. */
  decide(probes: ReadonlyMap<string, boolean>, now: number): Action[] {
    for (const [name, server] of this.#servers) {
      const isAlive = probes.get(name);
      if (server.phase.kind === "ejected") {
        if (isAlive === true) this.#restore(server);
        else if (now - server.phase.since >= trialWaitMs(server, server.phase.failsProbes)) this.#try(server, now);
      } else if (isAlive === true && !(server.stats.isHttp && server.errors >= THRESHOLD)) {
        // The server passed its probe, so forget the requests that clients aborted or HAProxy retried. They may be due
        // to impatient clients or a retry on a status code.
        server.abandoned = 0;
        if (!server.stats.isHttp) server.errors = 0;
      } else if (isAlive !== undefined && this.#remainingEjections > 0) {
        this.#eject(server, now, !isAlive);
      }
    }
    const actions = this.#actions;
    this.#actions = [];
    return actions;
  }

  #update(server: Server, stats: ServerStats, now: number, isNewWorker: boolean): void {
    const { stats: before, phase } = server;
    server.stats = stats;
    if (isNewWorker && phase.kind === "trial") server.phase = { kind: "ejected", since: now, failsProbes: false };
    if (!stats.isEnabled || stats.address !== before.address) return this.#restore(server);
    if (isNewWorker) {
      if (phase !== SERVING) this.#actions.push({ kind: "eject", server: stats.name, isNew: false });
      return;
    }
    if (phase.kind === "ejected") {
      // A deployment or an operator has put it back. Responses do not count here: they belong to earlier requests.
      if (!stats.isDown) this.#restore(server);
      return;
    }
    if (stats.responses !== before.responses) return this.#restore(server);
    server.errors += Math.max(0, stats.errors - before.errors);
    server.abandoned += Math.max(0, stats.abandoned - before.abandoned);
    if (phase.kind !== "trial") return;
    // Queued requests fail the trial too, because sticky requests wait behind the trial request instead of going to
    // another server.
    if (failures(server) > 0 || stats.queued > 0) {
      server.failedTrials += 1;
      this.#eject(server, now, false);
    } else if (stats.sessions === 0 && now - phase.since >= IDLE_TRIAL_MS) {
      this.#restore(server);
    }
  }

  #eject(server: Server, now: number, failsProbes: boolean): void {
    this.#act("eject", server, server.phase === SERVING);
    Object.assign(server, { phase: { kind: "ejected", since: now, failsProbes }, errors: 0, abandoned: 0 });
  }

  /** Starts a trial that lets one request at a time through. A non-HTTP server is restored instead. */
  #try(server: Server, now: number): void {
    const { name, isHttp, sessions, maxconn } = server.stats;
    if (!isHttp) return this.#restore(server);
    this.#actions.push({
      kind: "trial",
      server: name,
      maxconn: sessions + 1,
      configuredMaxconn: maxconn,
      isNew: false,
    });
    server.phase = { kind: "trial", since: now, maxconn };
  }

  #restore(server: Server): void {
    if (server.phase !== SERVING) this.#act("restore", server, true);
    Object.assign(server, { phase: SERVING, errors: 0, abandoned: 0, failedTrials: 0 });
  }

  #act(kind: Action["kind"], { stats, phase }: Server, isNew: boolean): void {
    this.#actions.push({ kind, server: stats.name, isNew, ...(phase.kind === "trial" && { maxconn: phase.maxconn }) });
  }

  #isInRotation({ stats, phase }: Server): boolean {
    return stats.isEnabled && !stats.isDown && phase === SERVING;
  }

  /** How many more servers may leave, so that half of the enabled ones stay. */
  get #remainingEjections(): number {
    const enabled = [...this.#servers.values()].filter(({ stats }) => stats.isEnabled);
    const out = enabled.filter((server) => !this.#isInRotation(server));
    return Math.floor(enabled.length / 2) - out.length;
  }

  /** Ejection requires a healthy server. If all fail, the cause is elsewhere, such as a timeout that is too short. */
  get #hasHealthyServer(): boolean {
    return [...this.#servers.values()].some((server) => this.#isInRotation(server) && failures(server) === 0);
  }
}

function trialWaitMs({ failedTrials }: Server, failsProbes: boolean): number {
  return failsProbes ? UNPROBED_TRIAL_MS : exponentialBackoff(FIRST_TRIAL_MS, MAX_TRIAL_WAIT_MS, failedTrials);
}
