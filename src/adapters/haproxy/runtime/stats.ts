/** The counters of servers and backends, from `show stat` (management guide §9.1). */
import { safeWord } from "./protocol.ts";
import type { RuntimeSession } from "./runtime.ts";

export interface ServerStats {
  readonly backend: string;
  readonly name: string;
  /** `10.0.0.1:80` or `[::1]:80`. */
  readonly address: string;
  readonly isHttp: boolean;
  /** Meant to take traffic: not in maintenance, not draining, and no backup. */
  readonly isEnabled: boolean;
  readonly isDown: boolean;
  readonly sessions: number;
  readonly queued: number;
  /** 0 = unlimited. */
  readonly maxconn: number;
  /** HTTP responses of any status. */
  readonly responses: number;
  /** Requests that ended in a connection error, a timeout or an invalid response. */
  readonly errors: number;
  /** Attempts that were retried, and requests that the client gave up. */
  readonly abandoned: number;
  /** Connection errors and retried attempts. */
  readonly connectionFailures: number;
  /** The time to the response headers: the average of the last 1,024 requests, and the longest. */
  readonly averageMs: number;
  readonly longestMs: number;
}

const RESPONSES = ["1xx", "2xx", "3xx", "4xx", "5xx", "other"].map((status) => `hrsp_${status}`);

/** For each row of a `show stat` table, a function that returns a field by its column's name. */
export function parseStats(text: string): ((column: string) => string)[] {
  const [head = "", ...lines] = text.split("\n");
  const columns = new Map(
    head
      .replace(/^# /, "")
      .split(",")
      .map((name, index) => [name, index]),
  );
  return lines.map((line) => {
    // Descriptions of check results are quoted, and may contain commas.
    const fields = line.replaceAll(/"[^"]*"/g, "").split(",");
    return (name) => fields[columns.get(name) ?? -1] ?? "";
  });
}

/** Without a backend, reads all servers. Empty if there is no such backend. */
export async function readServerStats(session: RuntimeSession, backend?: string): Promise<ServerStats[]> {
  const { text } = await session.command(`show stat ${backend === undefined ? -1 : safeWord("backend", backend)} 4 -1`);
  return parseStats(text).map((field) => {
    const sum = (...names: string[]): number => names.reduce((total, name) => total + Number(field(name)), 0);
    return {
      backend: field("pxname"),
      name: field("svname"),
      address: field("addr"),
      isHttp: field("mode") === "http",
      isEnabled: !/^(MAINT|DRAIN)/.test(field("status")) && field("bck") !== "1" && field("uweight") !== "0",
      isDown: field("status").startsWith("DOWN"),
      sessions: sum("scur"),
      queued: sum("qcur"),
      maxconn: sum("slim"),
      responses: sum(...RESPONSES),
      errors: sum("econ", "eresp"),
      abandoned: sum("wretr", "wredis", "cli_abrt"),
      connectionFailures: sum("econ", "wretr", "wredis"),
      averageMs: sum("rtime"),
      longestMs: sum("rtime_max"),
    };
  });
}

/** A backend's counters since its worker started. They include the responses that HAProxy made itself. */
export interface BackendStats {
  readonly name: string;
  /** Finished requests, or connections in TCP mode. */
  readonly requests: number;
  /** Responses below 400, or established connections in TCP mode. */
  readonly successes: number;
  readonly isHttp: boolean;
  /** 3xx responses. */
  readonly redirects: number;
  /** The time to the response headers: the average of the last 1,024 requests, and the longest. */
  readonly averageMs: number;
  readonly longestMs: number;
  /** 4xx responses, without the requests that the client gave up. */
  readonly clientErrors: number;
  /** 5xx responses. */
  readonly serverErrors: number;
  readonly connectionErrors: number;
  /** Responses that were late, invalid or cut off. */
  readonly responseErrors: number;
}

/** Without a backend, reads all backends. Empty if there is no such backend. */
export async function readBackendStats(session: RuntimeSession, backend?: string): Promise<BackendStats[]> {
  const { text } = await session.command(`show stat ${backend === undefined ? -1 : safeWord("backend", backend)} 2 -1`);
  const [head = "", ...lines] = text.split("\n");
  const columns = head.split(",");
  const [total, econ, eresp, aborts, ...statuses] = ["stot", "econ", "eresp", "cli_abrt", ...RESPONSES].map((name) =>
    columns.indexOf(name),
  ) as [number, number, number, number, ...number[]];
  const average = columns.indexOf("rtime");
  const longest = columns.indexOf("rtime_max");
  // The fields after these are not split off.
  const needed = Math.max(average, longest, total, econ, eresp, aborts, ...statuses) + 1;
  return lines.map((line) => {
    const fields = line.split(",", needed);
    const count = (column: number): number => Number(fields[column] ?? 0);
    const [s1 = 0, s2 = 0, s3 = 0, s4 = 0, s5 = 0, other = 0] = statuses.map(count);
    const isHttp = fields[statuses[0]!] !== "";
    return {
      name: fields[0]!,
      requests: isHttp ? s1 + s2 + s3 + s4 + s5 + other : count(total),
      successes: isHttp ? s1 + s2 + s3 : count(total) - count(econ),
      isHttp,
      redirects: s3,
      averageMs: count(average),
      longestMs: count(longest),
      clientErrors: s4 - count(aborts),
      serverErrors: isHttp ? s5 : count(econ),
      connectionErrors: count(econ),
      responseErrors: count(eresp),
    };
  });
}
