/** Turns the tokens of a sign-in or refresh into cookies. */
import { randomBytes, hash } from "node:crypto";
import * as oidc from "openid-client";
import { groupsOf, hasVerifiedEmail, headersFor, headersOf, listHeadersOf, readClaim } from "./claims.ts";
import type { Tokens } from "./client.ts";
import { SUFFIXES } from "./cookies.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { Sealer } from "./sealing.ts";
import { digestGroups, openSession, sealSession, type Identity } from "./session.ts";
import { clearSlot, type Slot, slotsOf } from "./slots.ts";
import type { ClaimSources, User } from "./user.ts";

/** With the flow cookies, this leaves a third of HAProxy's 24 kB buffer for the rest of a request. */
const MAX_COOKIE_BYTES = 11_000;
/**
 * The hint cookie keeps the ID token for `id_token_hint` at sign-out. It is optional, travels with every request and
 * ends up in a URL, so a large token is not kept.
 */
const MAX_HINT_BYTES = 2_800;
const MIN_SESSION_SECONDS = 10;
const DEFAULT_SESSION_SECONDS = 3_600;

export interface RefreshState {
  readonly token: string;
  readonly subject: string;
  readonly signedInAt: number;
  /** Identifies the session that was issued with this token. Cookies of version 0.3 lack this and the fields below. */
  readonly salt?: string;
  readonly sources?: ClaimSources;
  /** Stays the same from the sign-in on, while the generation counts the refreshes. */
  readonly id?: string;
  readonly generation?: number;
}

export const sessionIdOf = ({ id, token }: RefreshState): string => id ?? hash("sha256", token, "base64url");

/** Sealed cookie values, which are empty if unused, and Unix times in seconds. */
export interface Grant extends Record<keyof typeof SUFFIXES, string> {
  /** When the session needs a refresh. */
  readonly expires: number;
  /** When the user has to sign in again. */
  readonly ends: number;
}

export class SessionTooLargeError extends Error {}

export const refreshSealer = ({ keys, scope }: Slot): Sealer<RefreshState> => new Sealer(keys, "refresh", scope);
const hintSealer = ({ keys, scope }: Slot): Sealer<string> => new Sealer(keys, "hint", scope);
export const readHint = (slot: Slot): string | undefined => hintSealer(slot).open(slot.cookies.read(SUFFIXES.hint));

export interface Refreshable {
  readonly slot: Slot;
  readonly state: RefreshState;
}

export function findRefreshable(slots: readonly Slot[]): Refreshable | undefined {
  for (const slot of slots) {
    const state = refreshSealer(slot).open(slot.cookies.read(SUFFIXES.refresh));
    if (state !== undefined) return { slot, state };
  }
  return undefined;
}

/**
 * After a refresh without an ID token, the claims that only ID tokens have keep their values. Any other claim that is
 * now missing may have been withdrawn, which only a new sign-in can tell.
 */
function describeUser(
  settings: Settings,
  tokens: Tokens,
  { claims, sources }: User,
  previous: Refreshable | undefined,
): Identity {
  if (settings.idTokenHeader && tokens.id_token === undefined) {
    throw new oidc.ClientError("the refresh returned no ID token for id-token-header");
  }
  const headers = headersOf(claims, tokens, settings);
  const fresh = {
    groups: digestGroups(groupsOf(claims, settings)),
    hasVerifiedEmail: hasVerifiedEmail(claims, settings),
    listHeaders: listHeadersOf(claims, settings),
    headers,
  };
  const missingClaims = sources.idToken.filter((name) => readClaim(claims, name) === undefined);
  if (previous === undefined || missingClaims.length === 0) return fresh;

  const session = openSession(previous.slot.keys, previous.slot.cookies.read(SUFFIXES.session));
  const belongsToRefreshToken = session !== undefined && session.groups.salt === previous.state.salt;
  if (!belongsToRefreshToken || !missingClaims.every((name) => sources.idTokenOnly.includes(name))) {
    throw new oidc.ClientError("the refresh returned no ID token, and UserInfo lacks claims of the session");
  }
  const keptHeaders = headersFor(missingClaims, settings);
  for (const [name, value] of session.headers) if (keptHeaders.includes(name)) headers.set(name, value);
  const sourceOf = (claim: string): Identity => (missingClaims.includes(claim) ? session : fresh);
  return {
    groups: sourceOf(settings.groupsClaim).groups,
    hasVerifiedEmail: sourceOf("email").hasVerifiedEmail,
    listHeaders: [
      ...fresh.listHeaders,
      ...session.listHeaders.filter((each) => keptHeaders.includes(each.split(":")[0]!)),
    ],
    headers,
  };
}

export function createGrant(
  settings: Settings,
  request: ClientRequest,
  tokens: Tokens,
  user: User,
  previous?: Refreshable,
): Grant {
  const { now } = request;
  const [slot] = slotsOf(request, settings);
  const { claims, sources } = user;
  const subject = claims.sub;
  const signedInAt = previous?.state.signedInAt ?? now;
  const ends = signedInAt + settings.lifetimeSeconds;
  const validity = Math.max(MIN_SESSION_SECONDS, Math.floor(tokens.expires_in ?? DEFAULT_SESSION_SECONDS));
  const expires = Math.min(now + validity, ends);
  const identity = describeUser(settings, tokens, user, previous);
  const session = sealSession(slot.keys[0]!, { host: slot.scope, expires, subject, ...identity });

  const token = tokens.refresh_token ?? previous?.state.token;
  const lineage = previous?.state ?? { id: randomBytes(12).toString("base64url") };
  const state = { ...lineage, subject, signedInAt, salt: identity.groups.salt, sources };
  const refresh = token === undefined ? "" : refreshSealer(slot).seal({ ...state, token });
  const bytesLeft = MAX_COOKIE_BYTES - session.length - refresh.length;
  if (bytesLeft < 0) {
    throw new SessionTooLargeError(
      `the cookies need ${MAX_COOKIE_BYTES - bytesLeft} bytes, and the limit is ${MAX_COOKIE_BYTES}`,
    );
  }

  const idToken = tokens.id_token ?? (previous && readHint(previous.slot));
  const hint = idToken === undefined ? "" : hintSealer(slot).seal(idToken);
  return { session, refresh, hint: hint.length <= Math.min(bytesLeft, MAX_HINT_BYTES) ? hint : "", expires, ends };
}

export function grantCookies(grant: Grant, [{ cookies }, ...older]: [Slot, ...Slot[]], now: number): string[] {
  const maxAge = grant.ends - now;
  const written = (["session", "refresh", "hint"] as const).flatMap((kind) =>
    cookies.write(SUFFIXES[kind], grant[kind], maxAge),
  );
  return [...written, ...older.flatMap(clearSlot)];
}
