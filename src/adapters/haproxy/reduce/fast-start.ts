/**
 * Global settings that halve the time HAProxy needs to start a check. None of them makes an invalid configuration
 * valid.
 */
import { linesOf, type Section } from "./sections.ts";

const SETTINGS = [
  // Otherwise HAProxy loads all of the system's CA certificates for its HTTP client.
  { line: "httpclient.ssl.verify none", unless: /^httpclient\.ssl/ },
  { line: "tune.ssl.cachesize 0", unless: /^tune\.ssl\.cachesize/ },
  // Otherwise Lua files are loaded once for each CPU of the node.
  { line: "nbthread 1", unless: /^(?:nbthread|thread-|cpu-|max-threads)/ },
];

/** A global section to put before the configuration, without the settings that the configuration makes itself. */
export function fastStart(shared: readonly Section[]): string {
  const lines = shared.filter(({ keyword }) => keyword === "global").flatMap(linesOf);
  const settings = SETTINGS.filter(({ unless }) => !lines.some((line) => unless.test(line)));
  return `global\n${settings.map(({ line }) => `    ${line}\n`).join("")}`;
}
