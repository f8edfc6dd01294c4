/** Collects a user's claims from the ID token, the UserInfo endpoint and the access token. */
import { once } from "node:events";
import * as oidc from "openid-client";
import { readUnverified } from "./access-token.ts";
import { type Claims, mergeClaims, namedClaims, readClaim } from "./claims.ts";
import type { ProviderClient, Tokens } from "./client.ts";
import { findOutage } from "./failures.ts";
import type { Settings } from "./request.ts";

/** A sign-in that does not need UserInfo waits only this long for it, because a firewall may block that endpoint. */
const OPTIONAL_CALL_MS = 1_500;

/**
 * Records where the provider puts the claims. It is stored in the refresh cookie, because a refresh need not return an
 * ID token, and must then know which claims are missing.
 */
export interface ClaimSources {
  /** Those of `namedClaims` that the last ID token had. */
  readonly idToken: readonly string[];
  /** Those of them that UserInfo lacked at the same time. Empty if it did not answer. */
  readonly idTokenOnly: readonly string[];
  /** The provider sent `email_verified`. */
  readonly hasEmailFlag: boolean;
  /** At the sign-in, UserInfo added nothing to the ID token. Providers limit its rate, so refreshes leave it out. */
  readonly skipsUserInfo?: boolean;
}

export interface User {
  readonly claims: Claims;
  readonly sources: ClaimSources;
}

/** The claims as the provider sent them. A source is undefined if it was not requested or not returned. */
interface ProviderClaims {
  readonly idToken: Claims | undefined;
  readonly userInfo: Claims | undefined;
}

const hasClaim = (claims: unknown, name: string): boolean => readClaim(claims, name) !== undefined;

/** Takes the groups from the access token if no other source has them. Keycloak has a user's roles only there. */
async function addGroups(
  client: ProviderClient,
  accessToken: string,
  claims: Claims,
  groupsClaim: string,
): Promise<Claims> {
  // `mergeClaims` drops an unverified address, and the access token must not bring it back.
  if (groupsClaim === "email") return claims;
  if (hasClaim(claims, groupsClaim) || !hasClaim(readUnverified(accessToken), groupsClaim)) return claims;
  const verified = await client.verifyAccessToken(accessToken, claims.sub);
  return { ...claims, [groupsClaim]: readClaim(verified, groupsClaim) };
}

/** Whether the ID token alone was enough so far, and the new one still has the claims of the previous one. */
function isIdTokenStillEnough(idToken: Claims | undefined, previous: ClaimSources | undefined): boolean {
  if (idToken === undefined || previous?.skipsUserInfo !== true) return false;
  return previous.idToken.every((name) => hasClaim(idToken, name));
}

/** Whether the session could lack a claim without UserInfo. */
function needsUserInfo(idToken: Claims | undefined, settings: Settings, previous: ClaimSources | undefined): boolean {
  // Without this flag, an unverified address would no longer be dropped.
  const hasLostEmailFlag = previous?.hasEmailFlag === true && !hasClaim(idToken, "email_verified");
  if (hasLostEmailFlag) return true;
  if (isIdTokenStillEnough(idToken, previous)) return false;
  return namedClaims(settings).some((name) => !hasClaim(idToken, name));
}

/**
 * A provider may lack the endpoint, or reject access tokens for other APIs, so the ID token alone is accepted then. An
 * outage is thrown, because the session would lack groups that the user has.
 */
async function awaitNeededUserInfo(
  response: Promise<Claims>,
  idToken: Claims | undefined,
): Promise<Claims | undefined> {
  try {
    return await response;
  } catch (error) {
    if (idToken === undefined || findOutage(error) !== undefined) throw error;
    return undefined;
  }
}

/** Returns undefined if the call fails or is slow. */
function awaitOptionalUserInfo(response: Promise<Claims>): Promise<Claims | undefined> {
  const timeout = once(AbortSignal.timeout(OPTIONAL_CALL_MS), "abort").then(() => undefined);
  return Promise.race([response.catch(() => undefined), timeout]);
}

/** Whether UserInfo answered, and had no claim for the session that the ID token lacks. */
function isUserInfoRedundant({ idToken, userInfo }: ProviderClaims, settings: Settings): boolean {
  if (userInfo === undefined) return false;
  const usedClaims = [...namedClaims(settings), "preferred_username"];
  return usedClaims.filter((name) => hasClaim(userInfo, name)).every((name) => hasClaim(idToken, name));
}

/** Records for the next refresh where the session's `claims` came from. */
function describeSources(
  received: ProviderClaims,
  claims: Claims,
  settings: Settings,
  previous: ClaimSources | undefined,
): ClaimSources {
  const { idToken, userInfo } = received;
  const isNewSession = previous === undefined;
  // A refresh without an ID token shows nothing new about the provider's ID tokens.
  if (!isNewSession && idToken === undefined) return previous;

  const inIdToken = namedClaims(settings).filter((name) => hasClaim(idToken, name) && hasClaim(claims, name));
  const isAbsentFromUserInfo = (name: string): boolean =>
    userInfo === undefined ? previous?.idTokenOnly.includes(name) === true : !hasClaim(userInfo, name);
  return {
    idToken: inIdToken,
    idTokenOnly: inIdToken.filter(isAbsentFromUserInfo),
    hasEmailFlag: claims["email_verified"] !== undefined,
    skipsUserInfo: isNewSession ? isUserInfoRedundant(received, settings) : isIdTokenStillEnough(idToken, previous),
  };
}

/**
 * Collects the claims after a sign-in or a refresh. A refresh passes the sources from its cookie as `previous`. Cookies
 * of version 0.3 have none, so their sessions count as new.
 */
export async function collectUser(
  client: ProviderClient,
  tokens: Tokens,
  subject: string,
  settings: Settings,
  previous?: ClaimSources,
): Promise<User> {
  const idToken = tokens.claims();
  if (idToken !== undefined && idToken.sub !== subject) throw new oidc.ClientError("the ID token is for another user");

  const isNewSession = previous === undefined;
  const fetchUserInfo = (): Promise<Claims> => oidc.fetchUserInfo(client.config, tokens.access_token, subject);
  let userInfo: Claims | undefined;
  if (needsUserInfo(idToken, settings, previous)) {
    userInfo = await awaitNeededUserInfo(fetchUserInfo(), idToken);
  } else if (isNewSession) {
    // Call it once anyway, so that refreshes know which claims UserInfo has.
    userInfo = await awaitOptionalUserInfo(fetchUserInfo());
  }

  const merged = mergeClaims(subject, idToken, userInfo, settings);
  const claims = await addGroups(client, tokens.access_token, merged, settings.groupsClaim);
  return { claims, sources: describeSources({ idToken, userInfo }, claims, settings, previous) };
}
