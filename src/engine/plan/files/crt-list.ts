/** Lines of a crt-list: `CERT [OPTIONS] FILTER…` (configuration manual, `crt-list`). */

export interface CrtListEntry {
  readonly cert: string;
  readonly options: readonly { readonly name: string; readonly args: readonly string[] }[];
  readonly filters: readonly string[];
  /** The line with blanks normalised: equal lines mean equal entries. */
  readonly line: string;
}

/** Options without a value; every other option takes one. */
const FLAGS = new Set([
  "allow-0rtt",
  "no-ca-names",
  "no-alpn",
  "no-sslv3",
  "no-tls-tickets",
  "no-tlsv10",
  "no-tlsv11",
  "no-tlsv12",
  "no-tlsv13",
  "ssl-passphrase",
  "strict-sni",
]);

/** An entry whose options are not parsed. */
export type CrtListLine = Omit<CrtListEntry, "options"> & { readonly options: string };

/** The server names that select an entry. A negative filter only narrows its own line. Without any, the certificate's names do. */
export const selectingNames = ({ filters }: Pick<CrtListEntry, "filters">): string[] =>
  filters.filter((filter) => !filter.startsWith("!")).map((filter) => filter.toLowerCase());

/** Yields the entries in order, and undefined for a malformed line. */
export function* splitCrtList(text: string): Generator<CrtListLine | undefined> {
  for (const raw of text.split("\n")) {
    const line = raw.trim().replace(/\s+/g, " ");
    if (line === "" || line.startsWith("#")) continue;
    const [, cert, options = "", filters = ""] = /^([^\s[\]]+)(?: ?\[([^\]]*)\])?((?: [^\s[\]]+)*)$/.exec(line) ?? [];
    yield cert === undefined ? undefined : { cert, options, filters: filters.split(" ").slice(1), line };
  }
}

/** Entries in order; undefined when a line cannot be understood (the caller then reloads). */
export function parseCrtList(text: string): CrtListEntry[] | undefined {
  const entries: CrtListEntry[] = [];
  for (const entry of splitCrtList(text)) {
    const options = entry && parseOptions(entry.options);
    if (entry === undefined || options === undefined) return undefined;
    entries.push({ ...entry, options });
  }
  return entries;
}

function parseOptions(text: string): CrtListEntry["options"] | undefined {
  const words = text.split(" ").filter((word) => word !== "");
  const options: { name: string; args: string[] }[] = [];
  for (let i = 0; i < words.length; i++) {
    const name = words[i] as string;
    if (FLAGS.has(name)) {
      options.push({ name, args: [] });
      continue;
    }
    const value = words[++i];
    if (value === undefined) return undefined;
    options.push({ name, args: [value] });
  }
  return options;
}
