/** The counters of servers, from `show stat` (management guide §9.1). */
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
}

const RESPONSES = ["1xx", "2xx", "3xx", "4xx", "5xx", "other"].map((status) => `hrsp_${status}`);

/** Without a backend, reads all servers. Empty if there is no such backend. */
export async function readServerStats(session: RuntimeSession, backend?: string): Promise<ServerStats[]> {
  const { text } = await session.command(`show stat ${backend === undefined ? -1 : safeWord("backend", backend)} 4 -1`);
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
    const field = (name: string): string => fields[columns.get(name) ?? -1] ?? "";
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
    };
  });
}
