/** Servers (`backend/server`) and backends that take no new traffic, and are deleted once their streams have ended. */
import type { Op } from "../../engine/plan/ops.ts";
import type { Manifest } from "../api.ts";

export interface Pending {
  readonly pendingServers: Set<string>;
  readonly pendingBackends: Set<string>;
}

/** The server or backend that an operation adds or deletes. */
export function subjectOf({ kind, backend, server }: Op): string | undefined {
  if (kind === "server_add" || kind === "server_del") return `${backend}/${server}`;
  return kind === "backend_add" || kind === "backend_del" ? backend : undefined;
}

export const isServerName = (name: string): boolean => name.includes("/");

export const backendOf = (name: string): string => name.split("/", 1)[0]!;

export const isPending = (pending: Pending, name: string): boolean =>
  (isServerName(name) ? pending.pendingServers : pending.pendingBackends).has(name);

/** Adds the servers and backends that these operations delete to the pending sets, and removes those that they add. */
export function notePending({ pendingServers, pendingBackends }: Pending, ops: readonly Op[]): void {
  for (const op of ops) {
    const name = subjectOf(op);
    if (name === undefined) continue;
    const names = isServerName(name) ? pendingServers : pendingBackends;
    if (op.kind.endsWith("_del")) names.add(name);
    else names.delete(name);
  }
}

/** Threads that chose a server just before its removal get this long to connect to it. */
const SETTLE_MS = 100;
/** Each attempt briefly stops all of HAProxy's threads, so long streams are polled less and less often. */
const MAX_RETRY_MS = 30_000;

interface Draining {
  readonly since: number;
  readonly definition: string | undefined;
  /** True if it kept serving traffic after its removal, for requests that were already routed to it. */
  readonly lingers: boolean;
  dueAt: number;
}

/** When to try each deletion next. It is not persisted: a restarted agent starts every grace period again. */
export class RemovalSchedule {
  /** The draining servers and backends that the update in progress takes back into service. */
  readonly revived = new Set<string>();
  /** The backends that the update in progress deletes, but leaves in traffic for now. */
  readonly lingering = new Set<string>();
  readonly #entries = new Map<string, Draining>();
  readonly #now: () => number;
  readonly #graceMs: number;

  constructor(now: () => number, graceMs = Number.POSITIVE_INFINITY) {
    this.#now = now;
    this.#graceMs = graceMs;
  }

  /** Schedules the deletions among these operations, and reports whether there are any. */
  add(
    ops: readonly Op[],
    { definitions = {}, linger_ms: lingerMs = 0 }: Pick<Manifest, "definitions" | "linger_ms"> = {},
  ): boolean {
    const since = this.#now();
    const names = ops.filter(({ kind }) => kind.endsWith("_del")).flatMap((op) => subjectOf(op) ?? []);
    for (const name of names) {
      const definition = Object.hasOwn(definitions, name) ? definitions[name] : undefined;
      const lingers = this.lingering.has(backendOf(name));
      const settleMs = Math.max(SETTLE_MS, lingers ? Math.min(lingerMs, this.#graceMs) : 0);
      this.#entries.set(name, { since, definition, lingers, dueAt: since + settleMs });
    }
    return names.length > 0;
  }

  definitionOf(name: string): string | undefined {
    return this.#entries.get(name)?.definition;
  }

  /** Whether this server or backend was left in traffic after its removal, and its grace period has not ended. */
  isLingering(name: string): boolean {
    const entry = this.#entries.get(name);
    return entry?.lingers === true && this.#now() - entry.since < this.#graceMs;
  }

  /** Updates the schedule so that it holds exactly the servers and backends that wait for deletion. */
  sync(pending: Pending): void {
    for (const name of this.#entries.keys()) if (!isPending(pending, name)) this.#entries.delete(name);
    const since = this.#now();
    for (const name of [...pending.pendingServers, ...pending.pendingBackends]) {
      if (!this.#entries.has(name)) {
        this.#entries.set(name, { since, definition: undefined, lingers: false, dueAt: since });
      }
    }
  }

  /** Servers come first, because only an empty backend can be deleted. */
  due(): string[] {
    const now = this.#now();
    const names = [...this.#entries].filter(([, { dueAt }]) => dueAt <= now).map(([name]) => name);
    return [...names.filter(isServerName), ...names.filter((name) => !isServerName(name))];
  }

  /** Schedules the next attempt, and reports whether the grace period is over. */
  attempt(name: string): boolean {
    const entry = this.#entries.get(name);
    if (entry === undefined) return false;
    const now = this.#now();
    const ageMs = now - entry.since;
    const graceLeftMs = this.#graceMs - ageMs;
    // Wait a quarter of the time since the removal. The backoff restarts when the grace period ends.
    const retryMs = Math.max(SETTLE_MS, Math.min(MAX_RETRY_MS, (graceLeftMs > 0 ? ageMs : -graceLeftMs) / 4));
    entry.dueAt = now + (graceLeftMs > 0 ? Math.min(graceLeftMs, retryMs) : retryMs);
    return graceLeftMs <= 0;
  }

  /** Milliseconds until the next attempt; undefined if nothing is draining. */
  get delayMs(): number | undefined {
    if (this.#entries.size === 0) return undefined;
    let dueAt = Number.POSITIVE_INFINITY;
    for (const entry of this.#entries.values()) dueAt = Math.min(dueAt, entry.dueAt);
    // The upper bound limits the effect of a clock that steps back.
    return Math.min(MAX_RETRY_MS, Math.max(SETTLE_MS / 4, dueAt - this.#now()));
  }
}
