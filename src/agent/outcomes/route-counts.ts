/** Reads HAProxy's counts for each route. See charts/haptic/charts/libraries/base/outcomes.yaml. */
import type { RuntimeSession } from "../../adapters/haproxy/index.ts";
import type { RouteEnding, RouteOutcome } from "../api.ts";

const TABLE = "haptic-successes";
const MAP_ID = /^(\d+) \((?:\S*\/)?route-endings\)/m;
const SUCCESSES = / key=(\S+) .* gpc0=(\d+)$/gm;
const ENDING = /^\S+ ([^|\s]+)\|([^|\s]*)\|([^|\s]*)\|([A-Za-z-]{2})\|(\d+)\|(\d*)\|([0-7]?)\|(.*) (\d+)$/gm;
/** Reading costs time for each entry, so many entries are read less often. */
const INTERVAL_MS_PER_ENTRY = 4;
const MAX_INTERVAL_MS = 60_000;

function toEnding([, , backend, server, state, status, grpc, group, reason, count]: RegExpExecArray): RouteEnding {
  return {
    backend: backend!,
    ...(server && { server }),
    state: state!,
    status: Number(status),
    ...(grpc && { grpc_status: Number(grpc) }),
    // A user's rule can put any text there.
    ...(reason && { reason: /^[\w-]{1,64}$/.test(reason) ? reason : "other" }),
    ...(group && { client_group: Number(group) }),
    count: Number(count),
  };
}

export class RouteCounts {
  /** False if the configuration does not count by route. */
  isAvailable = false;
  #successes = new Map<string, number>();
  #dueAt = -Infinity;

  /** A new worker counts from zero. */
  reset(): void {
    this.#successes.clear();
  }

  /** What has happened since the last reading, or nothing if the next is not due yet. */
  async take(session: RuntimeSession, now: number): Promise<RouteOutcome[]> {
    if (now < this.#dueAt) return [];
    const [maps] = await session.batch(["show map"]);
    const id = MAP_ID.exec(maps?.text ?? "")?.[1];
    this.isAvailable = id !== undefined;
    if (id === undefined) return [];
    const [table, map] = await session.batch([`show table ${TABLE}`, `show map #${id}`, `clear map #${id}`]);
    const outcomes = new Map<string, { route: string; successes: number; endings?: RouteEnding[] }>();
    const totals = new Map<string, number>();
    for (const [, route = "", text] of (table?.text ?? "").matchAll(SUCCESSES)) {
      const total = Number(text);
      const known = this.#successes.get(route) ?? 0;
      totals.set(route, total);
      // An entry that has expired starts from zero.
      if (total !== known) outcomes.set(route, { route, successes: total < known ? total : total - known });
    }
    const endings = [...(map?.text ?? "").matchAll(ENDING)];
    for (const match of endings) {
      const outcome = outcomes.get(match[1]!) ?? { route: match[1]!, successes: 0 };
      outcomes.set(outcome.route, outcome);
      (outcome.endings ??= []).push(toEnding(match));
    }
    this.#successes = totals;
    this.#dueAt = now + Math.min(MAX_INTERVAL_MS, (totals.size + endings.length) * INTERVAL_MS_PER_ENTRY);
    return [...outcomes.values()];
  }
}
