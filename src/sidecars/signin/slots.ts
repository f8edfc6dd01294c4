/** The places where a browser may hold a client's session. route-sign-in.lua looks in the same ones. */
import { hash } from "node:crypto";
import { CookieGroup, SUFFIXES } from "./cookies.ts";
import type { ClientRequest, Settings } from "./request.ts";

export interface Slot {
  readonly cookies: CookieGroup;
  /** The first key encrypts new cookies. All keys are tried to decrypt one. */
  readonly keys: readonly string[];
  /** The host or cookie domain to which the sealed values are bound. */
  readonly scope: string;
}

export const cookieDomainOf = ({ host, origin }: ClientRequest, { cookieDomain }: Settings): string | undefined =>
  cookieDomain && origin.startsWith("https:") && `.${host}`.endsWith(`.${cookieDomain}`) ? cookieDomain : undefined;

/** New sessions go into the first slot. The others are of the previous cookie secret, and of version 0.3. */
export function slotsOf(request: ClientRequest, settings: Settings): [Slot, ...Slot[]] {
  const { host } = request;
  const { id, keys, sharedKeys } = settings;
  const domain = cookieDomainOf(request, settings);
  const slots: [Slot, ...Slot[]] = [{ cookies: new CookieGroup(request, id), keys, scope: host }];
  const shared = sharedKeys.map((key) => ({
    cookies: new CookieGroup(request, hash("sha256", key).slice(0, 16), domain),
    keys: [key],
    scope: domain === undefined ? host : `domain ${domain}`,
  }));
  slots.unshift(...shared);
  return slots;
}

export const clearSlot = ({ cookies }: Slot): string[] => cookies.write(Object.values(SUFFIXES).flat(), "", 0);
