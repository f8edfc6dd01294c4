/** The flags with which a sidecar finds Valkey. */
import { UsageError } from "../../common/errors.ts";
import type { StoreOptions } from "../../sidecars/ratelimit/index.ts";

const PASSWORD_VARIABLE = "HAPTIC_STORE_PASSWORD";
const PRIMARY_NAME = "haptic";

const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

/** The errors leave out the URL, which may contain a password. */
function parseStore(text: string): StoreOptions["connection"] {
  const url = URL.parse(text);
  if (url === null || !/^(redis|valkey)s?:$/.test(url.protocol) || !url.hostname || !/^\/?\d*$/.test(url.pathname)) {
    throw new UsageError("--store is not a Valkey URL", "use redis://[USER@]HOST[:PORT][/DB], or rediss:// for TLS");
  }
  if (url.password !== "") throw new UsageError("--store contains a password", `set ${PASSWORD_VARIABLE} instead`);
  return {
    host: hostOf(url),
    port: Number(url.port || 6379),
    db: Number(url.pathname.slice(1)),
    ...(url.username !== "" && { username: decodeURIComponent(url.username) }),
    // TLS does not allow an IP address as the server name.
    ...(/^(redis|valkey)s:$/.test(url.protocol) && {
      tls: /^[\d.]+$|^\[/.test(url.hostname) ? {} : { servername: url.hostname },
    }),
  };
}

function parseSentinel(text: string): { host: string; port: number } {
  const url = URL.parse(`redis://${text}`);
  if (!url?.port) throw new UsageError(`--sentinel: ${JSON.stringify(text)} is not HOST:PORT`);
  return { host: hostOf(url), port: Number(url.port) };
}

export const STORE_FLAGS = {
  store: { value: "url", help: "Valkey or Redis server: redis://[USER@]HOST[:PORT][/DB], or rediss:// for TLS" },
  "store-ca-file": { value: "file", help: "PEM file with the CAs of a rediss:// store (default: the public CAs)" },
  sentinel: { value: "host:port", multiple: true, help: `Sentinel that monitors the primary "${PRIMARY_NAME}"` },
} as const;

export const STORE_PASSWORD_HELP = `${PASSWORD_VARIABLE} holds the password of the store and its Sentinels.`;

interface StoreFlags {
  readonly store?: string | undefined;
  readonly "store-ca-file"?: string | undefined;
  readonly sentinel: readonly string[];
}

export function readStoreFlags(flags: StoreFlags): Pick<StoreOptions, "connection" | "caFile"> {
  const { store, "store-ca-file": caFile, sentinel } = flags;
  if ((store === undefined) === (sentinel.length === 0)) throw new UsageError("give either --store or --sentinel");
  const password = process.env[PASSWORD_VARIABLE];
  const connection: StoreOptions["connection"] = {
    ...(store === undefined ? { name: PRIMARY_NAME, sentinels: sentinel.map(parseSentinel) } : parseStore(store)),
    ...(password && { password, sentinelPassword: password }),
  };
  if (caFile !== undefined && connection.tls === undefined) {
    throw new UsageError("--store-ca-file needs a store with TLS", "give --store a rediss:// URL");
  }
  return { connection, caFile };
}
