/**
 * Reports what the requests to each backend and route got, when the controller asks. The counts are differences
 * between readings of HAProxy's own counters, so no request is looked at.
 */
import {
  type BackendStats,
  readBackendStats,
  type RuntimeSession,
  sameWorker,
  type WorkerIdentity,
} from "../../adapters/haproxy/index.ts";
import type { Outcome, OutcomeReport, RouteOutcome } from "../api.ts";
import { type Mark, takeMarks } from "./marks.ts";
import { RouteCounts } from "./route-counts.ts";

/** Reading all backends costs time in proportion to their number, so large configurations are read less often. */
const SCAN_INTERVAL_MS_PER_BACKEND = 12;
/**
 * HAProxy walks all backends to read one. Between scans, a request may cause this many steps, and the other backends
 * wait for their turn or for the scan.
 */
const MAX_STEPS = 20_000;
/** How long a backend is read between scans after a failure, so that its repair shows soon. */
const FOLLOW_MS = 300_000;
/** How long readings are kept for a new leader. Counts that may be older than this are not reported. */
const KEEP_MS = 120_000;

export interface OutcomesDeps {
  /** Opens a connection of its own, so that a long reply delays no deployment. */
  readonly connect: () => Promise<RuntimeSession>;
  readonly monotonic: () => number;
  readonly wallClock: () => number;
}

interface Reading {
  readonly sequence: number;
  readonly at: number;
  readonly backends: readonly Outcome[];
  readonly routes: readonly RouteOutcome[];
}

interface Noted {
  readonly endings: Set<string>;
  clientGroups: number;
}

function subtract(now: BackendStats, known: BackendStats | undefined): Outcome {
  // A backend that was deleted and added again starts from zero.
  const before = known !== undefined && known.requests <= now.requests ? known : undefined;
  const rise = (counter: Exclude<keyof BackendStats, "name" | "isHttp">): number =>
    Math.max(0, now[counter] - (before?.[counter] ?? 0));
  const outcome = { backend: now.name, requests: rise("requests"), successes: rise("successes") };
  const clientErrors = rise("clientErrors");
  const errors = rise("serverErrors");
  // These two counters also rise without a 5xx, as when a response breaks off.
  const connection = Math.min(errors, rise("connectionErrors"));
  const response = Math.min(errors - connection, rise("responseErrors"));
  return {
    ...outcome,
    ...(now.isHttp && { http: { redirects: rise("redirects"), average_ms: now.averageMs, longest_ms: now.longestMs } }),
    ...(clientErrors > 0 && { client_errors: clientErrors }),
    ...(errors > 0 && { errors: { connection, response, other: errors - connection - response } }),
  };
}

/** Answers without a route get a field of their own, so that no controller makes a finding of them. */
function splitUnrouted(
  outcomes: readonly RouteOutcome[],
): Pick<OutcomeReport["readings"][number], "routes" | "unrouted"> {
  const unrouted = outcomes.find(({ route }) => route === "")?.endings;
  return unrouted === undefined
    ? { routes: outcomes }
    : { routes: outcomes.filter(({ route }) => route !== ""), unrouted };
}

export class Outcomes {
  readonly #deps: OutcomesDeps;
  /** Tells this process's cursors from those of an earlier one. */
  readonly #epoch: string;
  #sequence = 0;
  #readings: Reading[] = [];
  #counters = new Map<string, BackendStats>();
  /** The failures that HAProxy has noted since each backend was last read. */
  readonly #noted = new Map<string, Noted>();
  /** The time of each backend's last failure, least recently read first. */
  readonly #followed = new Map<string, number>();
  readonly #routes = new RouteCounts();
  #worker: WorkerIdentity | undefined;
  #readAt = -Infinity;
  #scanAt = -Infinity;
  /** The number of backends at the last scan. */
  #scanned = 0;
  #hasMarks = false;
  #refreshing: Promise<void> | undefined;

  constructor(deps: OutcomesDeps) {
    this.#deps = deps;
    this.#epoch = String(deps.wallClock());
  }

  /** The readings after an earlier report's cursor, or else all that are kept. Rejects while HAProxy does not respond. */
  async report(cursor: string): Promise<OutcomeReport> {
    this.#refreshing ??= this.#refresh().finally(() => (this.#refreshing = undefined));
    await this.#refreshing;
    const [epoch, sequence] = cursor.split(":");
    const after = epoch === this.#epoch ? Number(sequence) : 0;
    const now = this.#deps.monotonic();
    return {
      cursor: `${this.#epoch}:${this.#sequence}`,
      has_endings: this.#hasMarks,
      has_routes: this.#routes.isAvailable,
      readings: this.#readings
        .filter((reading) => reading.sequence > after)
        .map(({ at, backends, routes }) => ({ age_ms: Math.round(now - at), backends, ...splitUnrouted(routes) })),
    };
  }

  async #refresh(): Promise<void> {
    const session = await this.#deps.connect();
    try {
      const now = this.#deps.monotonic();
      const isNewWorker = !sameWorker(session.info, this.#worker);
      const isWatched = now - this.#readAt <= KEEP_MS;
      const isYoung = this.#deps.wallClock() - session.info.startMicros / 1_000 <= KEEP_MS;
      const isRecent = isYoung || (isWatched && !isNewWorker);
      // Frequent reloads must not cause frequent scans. A new worker's counters start from zero in any case.
      const isScan = now >= this.#scanAt || !isRecent;
      if (isNewWorker) this.#routes.reset();
      const routes = await this.#routes.take(session, now);
      // The counters come first, so that no failure is counted before HAProxy's note of it is known.
      const stats = isScan ? await readBackendStats(session) : await this.#readFollowed(session);
      const marks = await takeMarks(session);
      if (isNewWorker) this.#counters.clear();
      [this.#worker, this.#readAt, this.#hasMarks] = [session.info, now, marks !== undefined];
      for (const mark of marks ?? []) this.#note(mark, now);
      const backends = stats.flatMap((each) => this.#compare(each, now) ?? []);
      if (isScan) {
        this.#counters = new Map(stats.map((each) => [each.name, each]));
        this.#noted.clear();
        this.#scanned = stats.length;
        this.#scanAt = now + stats.length * SCAN_INTERVAL_MS_PER_BACKEND;
      } else {
        for (const each of stats) this.#counters.set(each.name, each);
      }
      for (const [name, at] of this.#followed) if (now - at > FOLLOW_MS) this.#followed.delete(name);
      this.#readings = this.#readings.filter(({ at }) => now - at <= KEEP_MS);
      if (isRecent && backends.length + routes.length > 0) {
        this.#readings.push({ sequence: ++this.#sequence, at: now, backends, routes });
      }
    } finally {
      session.close();
    }
  }

  async #readFollowed(session: RuntimeSession): Promise<BackendStats[]> {
    const stats: BackendStats[] = [];
    const limit = Math.ceil(MAX_STEPS / Math.max(1, this.#scanned));
    for (const [name, at] of this.#followed.entries().take(limit).toArray()) {
      stats.push(...(await readBackendStats(session, name)));
      this.#followed.delete(name);
      this.#followed.set(name, at);
    }
    return stats;
  }

  #note({ backend, ending, clientGroup }: Mark, now: number): void {
    const noted = this.#noted.get(backend) ?? { endings: new Set(), clientGroups: 0 };
    this.#noted.set(backend, noted);
    noted.endings.add(ending);
    noted.clientGroups |= 1 << clientGroup;
    if (!ending.endsWith(" 400")) this.#followed.set(backend, now);
  }

  /** Undefined if nothing has happened. */
  #compare(stats: BackendStats, now: number): Outcome | undefined {
    const before = this.#counters.get(stats.name);
    const noted = this.#noted.get(stats.name);
    if (stats.requests === (before?.requests ?? 0) && noted === undefined) return undefined;
    const outcome = subtract(stats, before);
    if (outcome.errors !== undefined) this.#followed.set(stats.name, now);
    if (noted === undefined) return outcome;
    this.#noted.delete(stats.name);
    return { ...outcome, endings: [...noted.endings], client_groups: noted.clientGroups };
  }
}
