/** Turns the tokens of a sign-in or refresh into cookies. */
import * as oidc from "openid-client";
import { groupsOf, hasVerifiedEmail, headersFor, headersOf, readClaim } from "./claims.ts";
import { type PolicyCookies, SUFFIXES } from "./cookies.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { Sealer } from "./sealing.ts";
import { digestGroups, openSession, sealSession, type Identity } from "./session.ts";
import type { ClaimSources, Tokens, User } from "./user.ts";

/** With the flow cookies, this leaves a third of HAProxy's 24 kB buffer for the rest of a request. */
const MAX_COOKIE_BYTES = 11_000;
/** The hint is optional, travels with every request and ends up in a URL, so a large ID token is not kept. */
const MAX_HINT_BYTES = 2_800;
const MIN_SESSION_SECONDS = 10;
const DEFAULT_SESSION_SECONDS = 3_600;

export interface RefreshState {
  readonly token: string;
  readonly subject: string;
  readonly signedInAt: number;
  /** Identifies the session that was issued with this token. Cookies of version 0.3 have neither field. */
  readonly salt?: string;
  readonly sources?: ClaimSources;
}

/** Sealed cookie values, which are empty if unused, and Unix times in seconds. */
export interface Grant extends Record<keyof typeof SUFFIXES, string> {
  /** When the session needs a refresh. */
  readonly expires: number;
  /** When the user has to sign in again. */
  readonly ends: number;
}

export class SessionTooLargeError extends Error {}

export const refreshSealer = ({ keys }: Settings, host: string): Sealer<RefreshState> =>
  new Sealer(keys, "refresh", host);
export const hintSealer = ({ keys }: Settings, host: string): Sealer<string> => new Sealer(keys, "hint", host);

interface PreviousGrant extends RefreshState {
  readonly hint: string | undefined;
  readonly sealedSession: string;
}

/**
 * After a refresh without an ID token, the claims that only ID tokens have keep their values. Any other claim that is
 * now missing may have been withdrawn, which only a new sign-in can tell.
 */
function describeUser(
  settings: Settings,
  tokens: Tokens,
  { claims, sources }: User,
  previous: PreviousGrant | undefined,
): Identity {
  const headers = headersOf(claims, tokens.access_token, settings);
  const fresh = {
    groups: digestGroups(groupsOf(claims, settings)),
    hasVerifiedEmail: hasVerifiedEmail(claims),
    headers,
  };
  const missing = sources.idToken.filter((name) => readClaim(claims, name) === undefined);
  if (previous === undefined || missing.length === 0) return fresh;

  const session = openSession(settings.keys, previous.sealedSession);
  const isCurrent = session !== undefined && session.groups.salt === previous.salt;
  if (!isCurrent || !missing.every((name) => sources.idTokenOnly.includes(name)))
    throw new oidc.ClientError("the refresh returned no ID token, and UserInfo lacks claims of the session");
  const kept = headersFor(missing, settings);
  for (const [name, value] of session.headers) if (kept.includes(name)) headers.set(name, value);
  const sourceOf = (claim: string): Identity => (missing.includes(claim) ? session : fresh);
  return {
    groups: sourceOf(settings.groupsClaim).groups,
    hasVerifiedEmail: sourceOf("email").hasVerifiedEmail,
    headers,
  };
}

export function createGrant(
  settings: Settings,
  { host, now }: ClientRequest,
  tokens: Tokens,
  user: User,
  previous?: PreviousGrant,
): Grant {
  const { claims, sources } = user;
  const subject = claims.sub;
  const signedInAt = previous?.signedInAt ?? now;
  const ends = signedInAt + settings.lifetimeSeconds;
  const validity = Math.max(MIN_SESSION_SECONDS, Math.floor(tokens.expires_in ?? DEFAULT_SESSION_SECONDS));
  const expires = Math.min(now + validity, ends);
  const identity = describeUser(settings, tokens, user, previous);
  const session = sealSession(settings.keys[0]!, { host, expires, subject, ...identity });

  const token = tokens.refresh_token ?? previous?.token;
  const refresh =
    token === undefined
      ? ""
      : refreshSealer(settings, host).seal({ token, subject, signedInAt, salt: identity.groups.salt, sources });
  const room = MAX_COOKIE_BYTES - session.length - refresh.length;
  if (room < 0)
    throw new SessionTooLargeError(
      `the cookies need ${MAX_COOKIE_BYTES - room} bytes, and the limit is ${MAX_COOKIE_BYTES}`,
    );

  const idToken = tokens.id_token ?? previous?.hint;
  const hint = idToken === undefined ? "" : hintSealer(settings, host).seal(idToken);
  return { session, refresh, hint: hint.length <= Math.min(room, MAX_HINT_BYTES) ? hint : "", expires, ends };
}

export function grantCookies(grant: Grant, cookies: PolicyCookies, now: number): string[] {
  const maxAge = grant.ends - now;
  return (["session", "refresh", "hint"] as const).flatMap((kind) =>
    cookies.write(SUFFIXES[kind], grant[kind], maxAge),
  );
}
