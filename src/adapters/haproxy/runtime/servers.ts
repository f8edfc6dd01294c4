/** Reads a worker's servers with `show servers state` (management guide §9.3, format version 1). */
import { safeWord } from "./protocol.ts";
import type { RuntimeSession } from "./runtime.ts";
import { parseStats } from "./stats.ts";

export interface ServerRow {
  readonly id: number;
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly weight: number;
  /** In forced maintenance, as opposed to maintenance inherited from a tracked server or a check. */
  readonly maint: boolean;
  readonly drain: boolean;
  /** The server has an `agent-check`, which may change its weight and state. */
  readonly hasAgent: boolean;
}

const FORCED_MAINT = 0x01;
const FORCED_DRAIN = 0x08;
const CHECK_CONFIGURED = 0x02;

/** Servers of a backend by name; undefined when there is no such backend. */
export async function readServers(
  session: RuntimeSession,
  backend: string,
): Promise<Map<string, ServerRow> | undefined> {
  const { text } = await session.command(`show servers state ${safeWord("backend", backend)}`);
  return /^Can't find backend|No such backend/.test(text) ? undefined : parseServersState(text);
}

/** Whether each of the servers exists. */
export async function hasServers(
  session: RuntimeSession,
  backend: string,
  names: readonly string[],
): Promise<boolean[]> {
  const replies = await session.batch(
    names.map((name) => `get weight ${safeWord("backend", backend)}/${safeWord("server", name)}`),
  );
  return replies.map(({ text }) => !text.startsWith("No such server"));
}

/** The servers with these numeric ids, by name. A server whose maintenance also has another cause is not `maint`. */
export async function readServersById(
  session: RuntimeSession,
  backend: string,
  ids: readonly number[],
): Promise<Map<string, ServerRow>> {
  const replies =
    ids.length === 0 ? [] : await session.batch(ids.map((id) => `show stat ${safeWord("backend", backend)} 4 ${id}`));
  const rows = replies
    .flatMap(({ text }) => parseStats(text))
    .map((field): ServerRow => {
      const [, address = "", port] = /^\[?(.*?)\]?:(\d+)$/.exec(field("addr")) ?? [];
      return {
        id: Number(field("sid")),
        name: field("svname"),
        address,
        port: Number(port),
        weight: Number(field("uweight")),
        maint: field("status") === "MAINT",
        drain: field("status") === "DRAIN",
        hasAgent: field("agent_status") !== "",
      };
    });
  return new Map(rows.map((row) => [row.name, row]));
}

export function parseServersState(text: string): Map<string, ServerRow> {
  const rows = new Map<string, ServerRow>();
  let columns: string[] = [];
  for (const line of text.split("\n")) {
    if (line.startsWith("# ")) {
      columns = line.slice(2).trim().split(" ");
      continue;
    }
    const words = line.trim().split(" ");
    if (words.length < 10 || columns.length === 0) continue;
    const field = (name: string): string => words[columns.indexOf(name)] ?? "";
    const admin = Number(field("srv_admin_state"));
    rows.set(field("srv_name"), {
      id: Number(field("srv_id")),
      name: field("srv_name"),
      address: field("srv_addr"),
      port: Number(field("srv_port")),
      weight: Number(field("srv_uweight")),
      maint: (admin & FORCED_MAINT) !== 0,
      drain: (admin & FORCED_DRAIN) !== 0,
      hasAgent: (Number(field("srv_agent_state")) & CHECK_CONFIGURED) !== 0,
    });
  }
  return rows;
}
