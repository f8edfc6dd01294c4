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

/** Where the provider puts the claims. A refresh need not return an ID token, and must know what is then missing. */
export interface ClaimSources {
  /** The named claims of the last ID token. */
  readonly idToken: readonly string[];
  /** Those of them that UserInfo lacked at the same time. Empty if it did not answer. */
  readonly idTokenOnly: readonly string[];
  readonly hasEmailFlag: boolean;
  /** At the sign-in, UserInfo added nothing to the ID token. Providers limit its rate, so refreshes leave it out. */
  readonly skipsUserInfo?: boolean;
}

export interface User {
  readonly claims: Claims;
  readonly sources: ClaimSources;
}

/** Keycloak has a user's roles only in the access token. */
async function addGroups(client: ProviderClient, token: string, claims: Claims, name: string): Promise<Claims> {
  // An unverified address has been dropped on purpose.
  const isMissing = name !== "email" && readClaim(claims, name) === undefined;
  if (!isMissing || readClaim(readUnverified(token), name) === undefined) return claims;
  return { ...claims, [name]: readClaim(await client.verifyAccessToken(token, claims.sub), name) };
}

/** `known` is undefined at a sign-in. */
export async function collectUser(
  client: ProviderClient,
  tokens: Tokens,
  subject: string,
  settings: Settings,
  known?: ClaimSources,
): Promise<User> {
  const idToken = tokens.claims();
  if (idToken !== undefined && idToken.sub !== subject) throw new oidc.ClientError("the ID token is for another user");
  const fetchUserInfo = (): Promise<Claims> => oidc.fetchUserInfo(client.config, tokens.access_token, subject);
  const isMissing = (name: string): boolean => readClaim(idToken, name) === undefined;
  const isAsBefore = idToken !== undefined && known?.skipsUserInfo === true && !known.idToken.some(isMissing);
  const hasLostFlag = known?.hasEmailFlag === true && isMissing("email_verified");

  let userInfo: Claims | undefined;
  if (hasLostFlag || (!isAsBefore && namedClaims(settings).some(isMissing))) {
    userInfo = await fetchUserInfo().catch((error: unknown) => {
      // A provider may lack the endpoint, or reject access tokens for other APIs. But a session from an outage would
      // lack groups that the user has.
      if (idToken === undefined || findOutage(error) !== undefined) throw error;
      return undefined;
    });
  } else if (known === undefined) {
    const timeout = once(AbortSignal.timeout(OPTIONAL_CALL_MS), "abort").then(() => undefined);
    userInfo = await Promise.race([fetchUserInfo().catch(() => undefined), timeout]);
  }

  const merged = mergeClaims(subject, idToken, userInfo, settings);
  const claims = await addGroups(client, tokens.access_token, merged, settings.groupsClaim);
  if (idToken === undefined && known !== undefined) return { claims, sources: known };
  const inIdToken = namedClaims(settings).filter((name) =>
    [idToken, claims].every((source) => readClaim(source, name) !== undefined),
  );
  const idTokenOnly = inIdToken.filter((name) =>
    userInfo === undefined ? known?.idTokenOnly.includes(name) : readClaim(userInfo, name) === undefined,
  );
  const hasAdded = [...namedClaims(settings), "preferred_username"].some(
    (name) => isMissing(name) && readClaim(userInfo, name) !== undefined,
  );
  const skipsUserInfo = known === undefined ? userInfo !== undefined && !hasAdded : isAsBefore;
  const hasEmailFlag = claims["email_verified"] !== undefined;
  return { claims, sources: { idToken: inIdToken, idTokenOnly, hasEmailFlag, skipsUserInfo } };
}
