/**
 * Reads single servers of large backends. HAProxy shows either all servers of a backend or the one with a numeric id, so
 * this remembers the ids from the last full read. They are only guesses: each row is identified by its name.
 */
import {
  hasServers,
  readServers,
  readServersById,
  type RuntimeSession,
  type ServerRow,
} from "../../adapters/haproxy/index.ts";

/** Reading one server costs about as much as this many in a list. */
const ROWS_PER_READ = 20;
/** HAProxy gives a new server the lowest free id. Removed servers keep theirs until their last request has ended. */
const DRAINING_SERVERS = 3;
const MAX_BACKENDS = 256;

export class ServerReader {
  /** The ids by backend and server name. */
  readonly #ids = new Map<string, Map<string, number>>();

  /** Undefined if there is no such backend. */
  async readAll(session: RuntimeSession, backend: string): Promise<Map<string, ServerRow> | undefined> {
    const rows = await readServers(session, backend);
    this.#ids.delete(backend);
    if (rows === undefined || rows.size < ROWS_PER_READ * (1 + DRAINING_SERVERS)) return rows;
    if (this.#ids.size >= MAX_BACKENDS) this.#ids.delete(this.#ids.keys().next().value!);
    this.#ids.set(backend, new Map(rows.values().map(({ name, id }) => [name, id])));
    return rows;
  }

  /** Those of the servers that exist. Undefined if one was not found by its id, or if reading all is cheaper. */
  async readSome(
    session: RuntimeSession,
    backend: string,
    names: readonly string[],
  ): Promise<Map<string, ServerRow> | undefined> {
    const ids = this.#ids.get(backend);
    if (ids === undefined || (names.length + DRAINING_SERVERS) * ROWS_PER_READ > ids.size) return undefined;
    const exists = await hasServers(session, backend, names);
    const present = names.filter((_, index) => exists[index]);
    const guesses = present.flatMap((name) => ids.get(name) ?? []);
    if (guesses.length < present.length) {
      const taken = new Set(ids.values());
      for (let id = 1; guesses.length < present.length + DRAINING_SERVERS; id++) if (!taken.has(id)) guesses.push(id);
    }
    const rows = await readServersById(session, backend, guesses);
    if (!present.every((name) => rows.has(name))) return undefined;
    for (const name of present) ids.set(name, rows.get(name)!.id);
    return rows;
  }

  /** Notes that the server's id is free, or will be soon. */
  forget(backend: string, name: string): void {
    this.#ids.get(backend)?.delete(name);
  }
}
