/** Keeps the sessions in a browser small enough for HAProxy's 24 kB of request headers, however many clients there are. */
import { deleteCookie, sessionIdIn } from "./cookies.ts";
import type { ClientRequest } from "./request.ts";

/** The limit for domain cookies, which every host of the domain receives. The largest session just fits. */
const MAX_DOMAIN_BYTES = 11_500;
/** Above this size of all sessions, domain cookies are evicted. Sign-ins in progress have their own limit. */
const MAX_TOTAL_BYTES = 16_000;
/** Above this size, the host's own sessions are evicted too. It is higher because a page may need several of them. */
const MAX_HOST_BYTES = 20_000;

const isForDomain = (name: string): boolean => name.startsWith("__Secure-");

/** Adds deletions to a new session's Set-Cookie values: first of sessions that no client reads, then of the oldest. */
export function withinBudget({ cookies, details, host }: ClientRequest, setCookies: readonly string[]): string[] {
  const changes = setCookies.map((line) => line.split(/[=;]/, 2) as [string, string]);
  const cookiesAfterResponse = new Map([...cookies, ...changes]);
  // An empty value deletes a cookie. One session can span several cookies.
  let keptNames = [...cookiesAfterResponse.keys()].filter(
    (name) => cookiesAfterResponse.get(name) !== "" && sessionIdIn(name) !== undefined,
  );
  const sizeOf = (list: readonly string[]): number =>
    list.reduce((sum, name) => sum + `${name}=${cookiesAfterResponse.get(name)}; `.length, 0);

  const newSessionIds = new Set(changes.filter(([, value]) => value !== "").map(([name]) => sessionIdIn(name)));
  // route-sign-in.lua lists the sessions whose client is not configured.
  const orphanedIds = details.getAll("unknown");
  // Browsers send older cookies first.
  const evictionOrder = new Set([...orphanedIds, ...keptNames.map(sessionIdIn)]).difference(newSessionIds);
  const deletions: string[] = [];
  for (const id of evictionOrder) {
    const isDomainFull =
      sizeOf(keptNames.filter(isForDomain)) > MAX_DOMAIN_BYTES || sizeOf(keptNames) > MAX_TOTAL_BYTES;
    const isHostFull = sizeOf(keptNames) > MAX_HOST_BYTES;
    const isOverBudget = (name: string): boolean => (isForDomain(name) ? isDomainFull : isHostFull);
    const evicted = keptNames.filter((name) => sessionIdIn(name) === id && isOverBudget(name));
    keptNames = keptNames.filter((name) => !evicted.includes(name));
    deletions.push(...evicted.flatMap((name) => deleteCookie(name, host)));
  }
  return [...setCookies, ...deletions];
}
