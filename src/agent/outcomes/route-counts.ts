/** Reads HAProxy's counts for each route. See charts/haptic/charts/libraries/base/outcomes.yaml. */
import type { RuntimeSession } from "../../adapters/haproxy/index.ts";
import type { RouteEnding, RouteOutcome } from "../api.ts";

const SUCCESS_TABLE = "haptic-successes";
const ENDINGS_MAP_ID = /^(\d+) \((?:\S*\/)?route-endings\)/m;
/** A line of `show table`: the route, and its total of successful requests. */
const SUCCESSES = / key=(\S+) .* gpc0=(\d+)$/gm;
/** A line of `show map`: `ROUTE|BACKEND|SERVER|STATE|STATUS|GRPC_STATUS|CLIENT_GROUP|REASON COUNT`. ROUTE may be empty. */
const ENDING = /^\S+ ([^|\s]*)\|([^|\s]*)\|([^|\s]*)\|([A-Za-z-]{2})\|(\d+)\|(\d*)\|([0-7]?)\|(.*) (\d+)$/gm;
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
    // A user's rule can set any text as the reason, so only a short identifier is passed on.
    ...(reason && { reason: /^[\w-]{1,64}$/.test(reason) ? reason : "other" }),
    ...(group && { client_group: Number(group) }),
    count: Number(count),
  };
}

export class RouteCounts {
  /** False if the configuration does not count by route. */
  isAvailable = false;
  #successTotals = new Map<string, number>();
  #nextReadAt = -Infinity;

  /** A new worker counts from zero. */
  reset(): void {
    this.#successTotals.clear();
  }

  /** Returns the outcomes since the last reading, or none if the next reading is not due yet. */
  async take(session: RuntimeSession, now: number): Promise<RouteOutcome[]> {
    if (now < this.#nextReadAt) return [];
    const [maps] = await session.batch(["show map"]);
    const id = ENDINGS_MAP_ID.exec(maps?.text ?? "")?.[1];
    this.isAvailable = id !== undefined;
    if (id === undefined) return [];
    const [table, map] = await session.batch([`show table ${SUCCESS_TABLE}`, `show map #${id}`, `clear map #${id}`]);
    const outcomes = new Map<string, { route: string; successes: number; endings?: RouteEnding[] }>();
    const totals = new Map<string, number>();
    for (const [, route = "", text] of (table?.text ?? "").matchAll(SUCCESSES)) {
      const total = Number(text);
      const previousTotal = this.#successTotals.get(route) ?? 0;
      totals.set(route, total);
      // A lower total means that the table entry expired and restarted from zero, so all of it is new.
      if (total !== previousTotal) {
        outcomes.set(route, { route, successes: total < previousTotal ? total : total - previousTotal });
      }
    }
    const endings = [...(map?.text ?? "").matchAll(ENDING)];
    for (const match of endings) {
      const outcome = outcomes.get(match[1]!) ?? { route: match[1]!, successes: 0 };
      outcomes.set(outcome.route, outcome);
      (outcome.endings ??= []).push(toEnding(match));
    }
    this.#successTotals = totals;
    this.#nextReadAt = now + Math.min(MAX_INTERVAL_MS, (totals.size + endings.length) * INTERVAL_MS_PER_ENTRY);
    return [...outcomes.values()];
  }
}
