/** Turns the tokens of a sign-in or refresh into cookies. */
import * as oidc from "openid-client";
import { type Claims, groupsOf, headersOf, lacksClaims } from "./claims.ts";
import { type PolicyCookies, SUFFIXES } from "./cookies.ts";
import { findOutage } from "./failures.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { Sealer } from "./sealing.ts";
import { sealSession } from "./session.ts";

/** With the flow cookies, this leaves a third of HAProxy's 24 kB buffer for the rest of a request. */
const MAX_COOKIE_BYTES = 11_000;
/** The hint is optional, travels with every request and ends up in a URL, so a large ID token is not kept. */
const MAX_HINT_BYTES = 2_800;
const MIN_SESSION_SECONDS = 10;
const DEFAULT_SESSION_SECONDS = 3_600;

type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers;

export interface RefreshState {
  readonly token: string;
  readonly subject: string;
  readonly signedInAt: number;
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

/** Many providers keep claims out of the ID token, and a refresh need not return one. UserInfo supplies the rest. */
export async function collectClaims(
  config: oidc.Configuration,
  tokens: Tokens,
  subject: string,
  settings: Settings,
): Promise<Claims> {
  const claims = tokens.claims();
  if (claims !== undefined && claims.sub !== subject) throw new oidc.ClientError("the ID token is for another user");
  if (claims !== undefined && !lacksClaims(claims, settings)) return claims;
  try {
    return { ...(await oidc.fetchUserInfo(config, tokens.access_token, subject)), ...claims };
  } catch (error) {
    // A provider may lack the endpoint, or reject access tokens for other APIs. But a session from an outage would lack
    // groups that the user has.
    if (claims === undefined || findOutage(error) !== undefined) throw error;
    return claims;
  }
}

export function createGrant(
  settings: Settings,
  { host, now }: ClientRequest,
  tokens: Tokens,
  claims: Claims,
  previous?: RefreshState & { readonly hint: string | undefined },
): Grant {
  const subject = claims.sub;
  const signedInAt = previous?.signedInAt ?? now;
  const ends = signedInAt + settings.lifetimeSeconds;
  const validity = Math.max(MIN_SESSION_SECONDS, Math.floor(tokens.expires_in ?? DEFAULT_SESSION_SECONDS));
  const expires = Math.min(now + validity, ends);
  const headers = headersOf(claims, tokens.access_token, settings);
  const groups = groupsOf(claims, settings);
  const session = sealSession(settings.keys[0]!, { host, expires, subject, groups, headers });

  const token = tokens.refresh_token ?? previous?.token;
  const refresh = token === undefined ? "" : refreshSealer(settings, host).seal({ token, subject, signedInAt });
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
