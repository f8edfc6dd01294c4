/** Picks the access log out of HAProxy's output, which has its own messages and those of Lua scripts too. */

/** A message with a level or a known start, or its continuation. */
const MESSAGE =
  /^(\[(NOTICE|WARNING|ALERT|DIAG|[a-z]+)\]|(Backup )?Server |Proxy |backend |(Health|Agent) check |Lua |\s|$)/;
const NEW_WORKER = /^\[NOTICE\].* New worker /;
/** The entry for a failed connection starts with the client's address and port, whatever the log format. */
const CONNECTION = /^[\da-f.:]+:\d+ /;

export class AccessLines {
  /** The pods whose worker logs requests as JSON. There, any other text comes from a script. */
  readonly #jsonSources = new Set<string>();

  /** Must get every line of a source, in order. */
  accepts(source: string, line: string): boolean {
    if (NEW_WORKER.test(line)) this.#jsonSources.delete(source);
    if (MESSAGE.test(line)) return false;
    if (line.startsWith('{"')) this.#jsonSources.add(source);
    return line.startsWith('{"') || CONNECTION.test(line) || !this.#jsonSources.has(source);
  }
}
