/** Collects a user's claims from the ID token and the UserInfo endpoint. */
import { once } from "node:events";
import * as oidc from "openid-client";
import { type Claims, mergeClaims, namedClaims, readClaim } from "./claims.ts";
import { findOutage } from "./failures.ts";
import type { Settings } from "./request.ts";

/** A sign-in that does not need UserInfo waits only this long for it, because a firewall may block that endpoint. */
const OPTIONAL_CALL_MS = 1_500;

export type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers;

/** Where the provider puts the claims. A refresh need not return an ID token, and must know what is then missing. */
export interface ClaimSources {
  /** The named claims of the last ID token. */
  readonly idToken: readonly string[];
  /** Those of them that UserInfo lacked at the same time. Empty if it did not answer. */
  readonly idTokenOnly: readonly string[];
  readonly hasEmailFlag: boolean;
}

export interface User {
  readonly claims: Claims;
  readonly sources: ClaimSources;
}

/** `known` is undefined at a sign-in. */
export async function collectUser(
  config: oidc.Configuration,
  tokens: Tokens,
  subject: string,
  settings: Settings,
  known?: ClaimSources,
): Promise<User> {
  const idToken = tokens.claims();
  if (idToken !== undefined && idToken.sub !== subject) throw new oidc.ClientError("the ID token is for another user");
  const fetchUserInfo = (): Promise<Claims> => oidc.fetchUserInfo(config, tokens.access_token, subject);
  const needed = [...(known?.hasEmailFlag ? ["email_verified"] : []), ...namedClaims(settings)];

  let userInfo: Claims | undefined;
  if (needed.some((name) => readClaim(idToken, name) === undefined)) {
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

  const claims = mergeClaims(subject, idToken, userInfo);
  if (idToken === undefined && known !== undefined) return { claims, sources: known };
  const inIdToken = namedClaims(settings).filter((name) =>
    [idToken, claims].every((source) => readClaim(source, name) !== undefined),
  );
  const idTokenOnly = inIdToken.filter((name) =>
    userInfo === undefined ? known?.idTokenOnly.includes(name) : readClaim(userInfo, name) === undefined,
  );
  return { claims, sources: { idToken: inIdToken, idTokenOnly, hasEmailFlag: claims["email_verified"] !== undefined } };
}
