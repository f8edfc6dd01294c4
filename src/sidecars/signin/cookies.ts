/**
 * The cookies of one client or session. Their names are a prefix and one of these suffixes:
 *
 *     (none), -1, -2    the session, which HAProxy reads
 *     -r, -r1, -r2      the refresh token
 *     -i                the ID token, as a hint for the provider's sign-out
 *     -fRANDOM          one sign-in in progress
 */
import type { ClientRequest } from "./request.ts";

/** Browsers drop a cookie whose name and value exceed 4096 bytes. */
const PART_LENGTH = 3_800;
/** Ends each part that has a successor. */
const CONTINUED = "~";

export const SUFFIXES = { session: ["", "-1", "-2"], refresh: ["-r", "-r1", "-r2"], hint: ["-i"] } as const;

/** The ID in the name of a session's cookie. A sign-in in progress has none. */
export const sessionIdIn = (name: string): string | undefined => /haptic-sso-([\da-f]+)(?:-[ri]?\d?)?$/.exec(name)?.[1];

function formatCookie(name: string, value: string, maxAge: number, domain?: string): string {
  const secure = name.startsWith("__") ? "; Secure" : "";
  const scope = domain === undefined ? "" : `; Domain=${domain}`;
  return `${name}=${value}; Max-Age=${maxAge}; Path=/; HttpOnly; SameSite=Lax${secure}${scope}`;
}

/** A request does not tell a cookie's domain, so one that has a domain is deleted for each that the host is in. */
export function deleteCookie(name: string, host: string): string[] {
  if (!name.startsWith("__Secure-")) return [formatCookie(name, "", 0)];
  const labels = host.split(".");
  return labels.slice(1).map((_, start) => formatCookie(name, "", 0, labels.slice(start).join(".")));
}

export class CookieGroup {
  readonly #prefix: string;
  readonly #domain: string | undefined;
  /** The request's cookies by suffix, in the browser's order, which is oldest first. */
  readonly received: ReadonlyMap<string, string>;

  constructor({ origin, cookies }: ClientRequest, id: string, domain?: string) {
    const securePrefix = domain === undefined ? "__Host-" : "__Secure-";
    const prefix = `${origin.startsWith("https:") ? securePrefix : ""}haptic-sso-${id}`;
    const own = [...cookies].filter(([name]) => name.startsWith(prefix));
    this.#prefix = prefix;
    this.#domain = domain;
    this.received = new Map(own.map(([name, value]) => [name.slice(prefix.length), value]));
  }

  /** Joins the parts of a value. It is empty if the cookie is missing. */
  read([suffix, ...rest]: readonly string[]): string {
    const part = (suffix === undefined ? undefined : this.received.get(suffix)) ?? "";
    return part.endsWith(CONTINUED) ? part.slice(0, -1) + this.read(rest) : part;
  }

  /** Returns the Set-Cookie values that split `value` over the suffixes and delete unused parts. */
  write(suffixes: readonly string[], value: string, maxAge: number): string[] {
    return suffixes.flatMap((suffix, index) => {
      const end = (index + 1) * PART_LENGTH;
      const part = value.slice(end - PART_LENGTH, end) + (value.length > end ? CONTINUED : "");
      if (part !== "") return [formatCookie(this.#prefix + suffix, part, maxAge, this.#domain)];
      return this.received.has(suffix) ? [this.delete(suffix)] : [];
    });
  }

  delete(suffix: string): string {
    return formatCookie(this.#prefix + suffix, "", 0, this.#domain);
  }
}
