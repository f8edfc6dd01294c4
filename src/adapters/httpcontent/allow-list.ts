/** Decides which destinations templates may fetch from. No I/O. */
import { UsageError } from "../../common/errors.ts";
import { type Network, parseNetwork } from "../../common/networks.ts";

/** The default on a developer's machine, where sources often listen on loopback. */
export const LOCAL_ALLOW_LIST = "*,127.0.0.0/8,::1";

/** The controller's own debug port and cloud metadata services trust whoever can reach them. */
const RESTRICTED = [
  "0.0.0.0/8",
  "127.0.0.0/8",
  "169.254.0.0/16",
  "100.100.100.200",
  "::/127",
  "fe80::/10",
  "fd00:ec2::/32",
].map((text) => parseNetwork(text)!);

interface Rule {
  /** A name pattern or a network. */
  readonly host: string | Network;
  readonly port: number | undefined;
}

function parseRule(entry: string): Rule {
  // Split off the port of "[IPv6]:port" or "host:port". A bare IPv6 address matches neither form.
  const [, text = entry, port] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  // "*", "*.domain" or a host name. Text with only digits and dots must be a valid IPv4 address instead.
  const isName = /^(\*|(\*\.)?([\w-]+\.)*[\w-]+)$/.test(text) && !/^[\d.]+$/.test(text);
  const host = isName ? text.toLowerCase() : parseNetwork(text);
  if (host === undefined || Number(port) < 1 || Number(port) > 65_535) {
    throw new UsageError(
      `invalid HTTP allow-list entry ${JSON.stringify(entry)}`,
      "Use a host name, *.domain, *, an IP address or a CIDR range, each with an optional :port.",
    );
  }
  return { host, port: port === undefined ? undefined : Number(port) };
}

export class AllowList {
  readonly #rules: readonly Rule[];

  /** Entries are separated by commas; none means `*`. Throws UsageError. */
  constructor(list = "") {
    const entries = list.split(/[\s,]+/).filter((entry) => entry !== "");
    this.#rules = (entries.length === 0 ? ["*"] : entries).map(parseRule);
  }

  /** Whether `url` may be fetched from `address`. Without an address: whether its name is worth resolving. */
  allows(url: URL, address?: string): boolean {
    return this.#matching(url, address).length > 0;
  }

  /** Whether an entry allows the URL by its name, for a request whose address only a proxy knows. */
  allowsName(url: URL): boolean {
    return this.#matching(url).some(({ host }) => typeof host === "string");
  }

  #matching(url: URL, address?: string): Rule[] {
    const name = url.hostname.replace(/\.$/, "");
    const urlPort = Number(url.port || (url.protocol === "https:" ? 443 : 80));
    const containsAddress = (contains: Network): boolean => address !== undefined && contains(address);
    return this.#rules.filter(({ host, port = urlPort }) => {
      if (port !== urlPort) return false;
      if (typeof host !== "string") return address === undefined || containsAddress(host);
      const matchesName = host.startsWith("*") ? name.endsWith(host.slice(1)) : name === host;
      // A name can resolve to anything, so only an address or network entry allows a restricted address.
      return matchesName && !RESTRICTED.some(containsAddress);
    });
  }
}
