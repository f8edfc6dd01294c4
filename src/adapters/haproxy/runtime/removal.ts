/**
 * Deletes servers and backends from a worker. Each function sends its commands at once and never waits for streams, so
 * it can share a connection with other operations.
 */
import { safeWord } from "./protocol.ts";
import type { RuntimeSession } from "./runtime.ts";

/** `gone`: deleted, or not there. `busy`: streams still use it. `refused`: this worker will never delete it. */
export type Removal = "gone" | "busy" | "refused";

/** `name` is `backend/server`. With `cut`, its streams are ended first. */
export async function removeServer(session: RuntimeSession, name: string, cut: boolean): Promise<Removal> {
  const [backend, server] = name.split("/");
  const word = `${safeWord("backend", backend)}/${safeWord("server", server)}`;
  const shutdown = cut ? [`shutdown sessions server ${word}`] : [];
  const replies = await session.batch([`disable server ${word}`, ...shutdown, `del server ${word}`]);
  const last = replies.at(-1)?.text ?? "";
  if (/Server deleted\.$|^No such (server|backend)/.test(last)) return "gone";
  return /connections attached|maintenance mode/.test(last) ? "busy" : "refused";
}

/**
 * Deletes a backend. In HAProxy 3.4, old messages in the thread's buffer can displace the reply to `del backend`.
 * Sending `unpublish` directly before it empties that buffer, and a second deletion confirms the result.
 */
export async function removeBackend(session: RuntimeSession, name: string): Promise<Removal> {
  const backend = safeWord("backend", name);
  const attempt = [`unpublish backend ${backend}`, `del backend ${backend}`];
  const last = (await session.batch([...attempt, ...attempt])).at(-1)?.text ?? "";
  if (/(No such backend|Backend deleted)\.\s*$/.test(last)) return "gone";
  return /attached streams|streams attached|without server/.test(last) ? "busy" : "refused";
}

/**
 * Keeps new requests away from a backend. Returns how many of its requests have no server yet, because they are queued
 * or its rules are still running.
 */
export async function unpublishBackend(session: RuntimeSession, name: string): Promise<number> {
  const backend = safeWord("backend", name);
  const [, table] = await session.batch([`unpublish backend ${backend}`, `show stat ${backend} 6 -1`]);
  let waiting = 0;
  for (const line of table?.text.split("\n").slice(1) ?? []) {
    const [, server, , , sessions = "0"] = line.split(",", 5);
    waiting += server === "BACKEND" ? Number(sessions) : -Number(sessions);
  }
  return waiting;
}
