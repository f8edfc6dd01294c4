/**
 * Decides which servers of one backend leave and rejoin the rotation. Pure: callers supply counters, probes and time.
 *
 * A server with failed requests is a suspect. The agent probes it with a connection of its own, and may eject it from
 * the rotation. A suspect that passes the probe is ejected only if request samples blame it. In a trial, an ejected
 * server gets one real request at a time to show that it has recovered. A server whose node is dead is ejected
 * without a probe, and its requests are ended.
 */
import { exponentialBackoff } from "../../common/backoff.ts";
import type { ServerStats } from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { DeadPeers } from "./dead-peers.ts";
import type { ProbeResult } from "./probe.ts";
import { type Sample, Samples } from "./samples.ts";
import { statsAfter } from "./server-changes.ts";

/**
 * Consecutive failures that make a server a suspect. The first failure is not among them, because a backend's counters
 * are read only after one of its requests has failed.
 */
const SUSPECT_FAILURES = 2;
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
/** Requests are sampled for at most this long after a suspect's last failure. */
const SAMPLING_MS = 300_000;
/** After a failed connection attempt, a server's running requests are watched for this long. */
const STRANDED_MS = 30_000;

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
  | { readonly kind: "ejected"; readonly since: number; readonly failsProbes: boolean; readonly isDead?: boolean }
  | { readonly kind: "trial"; readonly since: number; readonly maxconn: number };

interface EjectionCause {
  readonly failsProbes: boolean;
  readonly isNodeDead?: boolean;
}

interface Server {
  stats: ServerStats;
  phase: Phase;
  /** Errors since the server's last response. */
  errors: number;
  abandoned: number;
  failedTrials: number;
  failedAt: number;
  respondedAt: number;
  connectionFailedAt: number;
  /** True if the server has passed a probe since its last failure. */
  hasPassedProbe: boolean;
  /** The sockets that were connecting to its dead node once it was out of the rotation. */
  connecting?: ReadonlySet<string> | undefined;
}

const SERVING: Phase = { kind: "serving" };
const NO_FAILURES = { errors: 0, abandoned: 0, hasPassedProbe: false } as const;
const failures = ({ errors, abandoned }: Server): number => errors + abandoned;
const isDead = ({ phase }: Server): boolean => phase.kind === "ejected" && phase.isDead === true;
/** Whether its running requests may be waiting for a dead node. */
const isStranded = ({ stats, connectionFailedAt }: Server, now: number): boolean =>
  stats.isHttp && stats.sessions > 0 && now - connectionFailedAt < STRANDED_MS;

function newServer(stats: ServerStats): Server {
  // Earlier responses have no known time, so they count as very old.
  return {
    stats,
    phase: SERVING,
    ...NO_FAILURES,
    failedTrials: 0,
    failedAt: 0,
    connectionFailedAt: Number.NEGATIVE_INFINITY,
    respondedAt: Math.sign(stats.responses),
  };
}

export class BackendHealth {
  readonly #servers = new Map<string, Server>();
  readonly #samples = new Samples();
  #actions: Action[] = [];
  /** The healthy server that is probed for comparison in this round. */
  #control = "";

  /** Servers that are ejected or on trial. */
  get ejected(): ServerStats[] {
    return this.#all.filter(({ phase }) => phase !== SERVING).map(({ stats }) => stats);
  }

  /** Records new counters and samples. A new worker starts its counters at zero, and may lack the ejections. */
  observe(all: readonly ServerStats[], now: number, isNewWorker: boolean, samples: readonly Sample[] = []): void {
    if (this.needsSamples(now)) for (const sample of samples) this.#samples.add(sample);
    else this.#samples.clear();
    const failedToConnect = all.filter(({ name, connectionFailures }) => {
      const before = isNewWorker ? undefined : this.#servers.get(name)?.stats;
      return connectionFailures > (before?.connectionFailures ?? 0);
    });
    this.#syncServers(all, (server, stats) => this.#update(server, stats, now, isNewWorker));
    for (const { name } of failedToConnect) this.#servers.get(name)!.connectionFailedAt = now;
    if (isNewWorker) {
      for (const { name } of this.ejected) this.#actions.push({ kind: "eject", server: name, isNew: false });
    }
  }

  hasStranded(now: number): boolean {
    return this.#all.some((server) => isStranded(server, now));
  }

  /**
   * Ejects the servers of dead nodes, also beyond half of the backend, and returns those whose requests must end now.
   * HAProxy can only end all of a server's requests. So the connecting ones first get the time to fail and be retried
   * on another server, if there is one.
   */
  decideDead(peers: DeadPeers, now: number): ServerStats[] {
    const due: ServerStats[] = [];
    for (const server of this.#all) {
      const connecting = isStranded(server, now) ? peers.get(server.stats.address) : undefined;
      if (connecting === undefined) {
        server.connecting = undefined;
        continue;
      }
      const canRetryElsewhere = this.#all.some((other) => other !== server && this.#isInRotation(other));
      const getsRequests = this.#isInRotation(server) || server.phase.kind === "trial";
      if (!canRetryElsewhere) {
        due.push(server.stats);
      } else if (getsRequests) {
        this.#eject(server, now, { failsProbes: true, isNodeDead: true });
      } else {
        server.connecting ??= connecting;
        const haveAttemptsEnded = server.connecting.isDisjointFrom(connecting);
        if (haveAttemptsEnded) due.push(server.stats);
      }
    }
    return due;
  }

  /** Ends the ejections that must not outlast these operations of a deployment. */
  anticipate(ops: readonly Op[]): void {
    const all = this.#all.map(({ stats }) => stats);
    this.#syncServers(statsAfter(all, ops), (server, stats) => {
      const hasMoved = stats.address !== server.stats.address;
      server.stats = stats;
      if (hasMoved || !stats.isEnabled) this.#restore(server);
    });
  }

  /** Whether a server keeps failing requests although it passes probes. */
  needsSamples(now: number): boolean {
    const isUndecided = (server: Server): boolean => this.#failsRequests(server) && now - server.failedAt < SAMPLING_MS;
    return this.#remainingEjections > 0 && this.#all.some(isUndecided);
  }

  /** The servers whose probe result `decide` needs: the suspects, and a healthy one for comparison. */
  suspects(now: number): { readonly control: ServerStats | undefined; readonly suspects: ServerStats[] } {
    // Ejection requires a healthy server. If all fail, the cause is elsewhere, such as a timeout that is too short.
    const [control] = this.#healthy.toSorted((a, b) => b.respondedAt - a.respondedAt);
    const canEject = this.#remainingEjections > 0 && control !== undefined;
    const isSuspect = (server: Server): boolean =>
      server.phase.kind === "ejected"
        ? server.phase.failsProbes && now - server.phase.since >= MIN_EJECTION_MS
        : canEject && this.#isInRotation(server) && failures(server) >= SUSPECT_FAILURES && !server.hasPassedProbe;
    const suspects = this.#all.filter(isSuspect).map(({ stats }) => stats);
    this.#control = control?.stats.name ?? "";
    return { control: suspects.length > 0 ? control?.stats : undefined, suspects };
  }

  /** Ejects and restores by the results of the probes, which are keyed by server name. */
  decide(probes: ReadonlyMap<string, ProbeResult>, now: number): void {
    // Some applications never answer the probe's request.
    const isSilenceNormal = probes.get(this.#control) === "silent";
    const healthy = this.#healthy.map(({ stats }) => stats.name);
    for (const [name, server] of this.#servers) {
      const result = probes.get(name);
      const isAlive = result === "alive" || (result === "silent" && isSilenceNormal);
      if (server.phase.kind === "ejected") {
        if (isAlive) {
          this.#restore(server);
        } else if (now - server.phase.since >= trialWaitMs(server, server.phase.failsProbes)) {
          this.#startTrial(server, now);
        }
        continue;
      }
      if (!this.#isInRotation(server) || failures(server) < SUSPECT_FAILURES) continue;
      if (isAlive) {
        // Forget the requests that clients aborted or HAProxy retried. They may be due to impatient clients or a retry
        // on a status code.
        Object.assign(server, { hasPassedProbe: true, abandoned: 0, errors: server.stats.isHttp ? server.errors : 0 });
      }
      const failsProbe = result !== undefined && !isAlive;
      const isBlamed = this.#failsRequests(server) && this.#samples.blames(name, healthy, this.#enabled.length);
      if ((failsProbe || isBlamed) && this.#remainingEjections > 0) {
        this.#eject(server, now, { failsProbes: failsProbe });
      }
    }
  }

  /** Returns the actions since the last call. */
  takeActions(): Action[] {
    const actions = this.#actions;
    this.#actions = [];
    return actions;
  }

  /** Follows the backend's list of servers, and restores some if too many of them are out. */
  #syncServers(all: readonly ServerStats[], update: (server: Server, stats: ServerStats) => void): void {
    const present = new Set(all.map(({ name }) => name));
    for (const [name, server] of this.#servers) {
      if (present.has(name)) continue;
      this.#restore(server);
      this.#servers.delete(name);
    }
    for (const stats of all) {
      const server = this.#servers.get(stats.name);
      if (server === undefined) this.#servers.set(stats.name, newServer(stats));
      else update(server, stats);
    }
    const dead = this.#all.filter(isDead);
    const ejectedAlive = this.#all.filter((server) => server.phase !== SERVING && !isDead(server));
    // Servers of dead nodes do not count against the limit of half the backend.
    const excessEjections = Math.max(0, -this.#remainingEjections - dead.length);
    for (const server of ejectedAlive.slice(0, excessEjections)) this.#restore(server);
    // An empty rotation would fail every request, so even a failing server returns then.
    const lastResort = ejectedAlive[0] ?? dead[0];
    if (lastResort !== undefined && !this.#all.some((server) => this.#isInRotation(server))) this.#restore(lastResort);
  }

  #update(server: Server, stats: ServerStats, now: number, isNewWorker: boolean): void {
    const { stats: before, phase } = server;
    server.stats = stats;
    if (isNewWorker) server.connecting = undefined;
    if (isNewWorker && phase.kind === "trial") server.phase = { kind: "ejected", since: now, failsProbes: false };
    if (!stats.isEnabled || stats.address !== before.address) return this.#restore(server);
    if (isNewWorker) return;
    if (phase.kind === "ejected") {
      // A deployment or an operator has put it back. Responses do not count here: they belong to earlier requests.
      if (!stats.isDown) this.#restore(server);
      return;
    }
    if (stats.responses !== before.responses) {
      server.respondedAt = now;
      return this.#restore(server);
    }
    const earlierFailures = failures(server);
    server.errors += Math.max(0, stats.errors - before.errors);
    server.abandoned += Math.max(0, stats.abandoned - before.abandoned);
    if (failures(server) > earlierFailures) Object.assign(server, { failedAt: now, hasPassedProbe: false });
    if (phase.kind !== "trial") return;
    // Queued requests fail the trial too, because sticky requests wait behind the trial request instead of going to
    // another server.
    if (failures(server) > 0 || stats.queued > 0) {
      server.failedTrials += 1;
      this.#eject(server, now, { failsProbes: false });
    } else if (stats.sessions === 0 && now - phase.since >= IDLE_TRIAL_MS) {
      this.#restore(server);
    }
  }

  #eject(server: Server, now: number, { failsProbes, isNodeDead = false }: EjectionCause): void {
    this.#queueAction("eject", server, server.phase === SERVING);
    const phase = { kind: "ejected", since: now, failsProbes, isDead: isNodeDead };
    Object.assign(server, { phase, connecting: undefined }, NO_FAILURES);
    this.#samples.endStreak(server.stats.name);
  }

  /** Starts a trial that lets one request at a time through. A non-HTTP server is restored instead. */
  #startTrial(server: Server, now: number): void {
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
    if (server.phase !== SERVING) {
      this.#queueAction("restore", server, true);
      server.stats = { ...server.stats, isDown: false };
    }
    Object.assign(server, { phase: SERVING, failedTrials: 0 }, NO_FAILURES);
    this.#samples.endStreak(server.stats.name);
  }

  #queueAction(kind: Action["kind"], { stats, phase }: Server, isNew: boolean): void {
    this.#actions.push({ kind, server: stats.name, isNew, ...(phase.kind === "trial" && { maxconn: phase.maxconn }) });
  }

  #isInRotation({ stats, phase }: Server): boolean {
    return stats.isEnabled && !stats.isDown && phase === SERVING;
  }

  #failsRequests(server: Server): boolean {
    return this.#isInRotation(server) && server.stats.isHttp && server.errors >= SUSPECT_FAILURES;
  }

  get #all(): Server[] {
    return [...this.#servers.values()];
  }

  get #enabled(): Server[] {
    return this.#all.filter(({ stats }) => stats.isEnabled);
  }

  get #healthy(): Server[] {
    return this.#all.filter((server) => this.#isInRotation(server) && failures(server) === 0);
  }

  /** How many more servers may leave, so that half of the enabled ones stay. */
  get #remainingEjections(): number {
    const enabled = this.#enabled;
    return Math.floor(enabled.length / 2) - enabled.filter((server) => !this.#isInRotation(server)).length;
  }
}

function trialWaitMs({ failedTrials }: Server, failsProbes: boolean): number {
  return failsProbes ? UNPROBED_TRIAL_MS : exponentialBackoff(FIRST_TRIAL_MS, MAX_TRIAL_WAIT_MS, failedTrials);
}
