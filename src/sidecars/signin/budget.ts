/** Keeps the sessions in a browser small enough for HAProxy's 24 kB of request headers, however many clients there are. */
import { deleteCookie, sessionIdIn } from "./cookies.ts";
import type { ClientRequest } from "./request.ts";

/** Every host of a domain gets its cookies. The largest session just fits. */
const MAX_DOMAIN_BYTES = 11_500;
/** Together with the host's own sessions. Sign-ins in progress have their own limit. */
const MAX_TOTAL_BYTES = 16_000;
/** A page may need several sessions of its own host, so those go later. */
const MAX_HOST_BYTES = 20_000;

const isForDomain = (name: string): boolean => name.startsWith("__Secure-");

/** Adds deletions to a new session's Set-Cookie values: first of sessions that no client reads, then of the oldest. */
export function withinBudget({ cookies, details, host }: ClientRequest, written: readonly string[]): string[] {
  const changes = written.map((line) => line.split(/[=;]/, 2) as [string, string]);
  const jar = new Map([...cookies, ...changes]);
  let names = [...jar.keys()].filter((name) => jar.get(name) !== "" && sessionIdIn(name) !== undefined);
  const sizeOf = (list: readonly string[]): number =>
    list.reduce((sum, name) => sum + `${name}=${jar.get(name)}; `.length, 0);

  const own = new Set(changes.filter(([, value]) => value !== "").map(([name]) => sessionIdIn(name)));
  const others = new Set([...details.getAll("unknown"), ...names.map(sessionIdIn)]).difference(own);
  const deletions: string[] = [];
  for (const id of others) {
    const isDomainFull = sizeOf(names.filter(isForDomain)) > MAX_DOMAIN_BYTES || sizeOf(names) > MAX_TOTAL_BYTES;
    const isHostFull = sizeOf(names) > MAX_HOST_BYTES;
    const evicted = names.filter((name) => sessionIdIn(name) === id && (isForDomain(name) ? isDomainFull : isHostFull));
    names = names.filter((name) => !evicted.includes(name));
    deletions.push(...evicted.flatMap((name) => deleteCookie(name, host)));
  }
  return [...written, ...deletions];
}
