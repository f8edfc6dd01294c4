/** Renews an expired session with its refresh token. */
import { hash } from "node:crypto";
import { LRUCache } from "lru-cache";
import * as oidc from "openid-client";
import { PolicyCookies, SUFFIXES } from "./cookies.ts";
import { describeFailure, ProviderUnavailableError } from "./failures.ts";
import { createGrant, type Grant, grantCookies, hintSealer, refreshSealer } from "./grant.ts";
import type { Providers } from "./providers.ts";
import { type Reply, unavailable } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { collectUser } from "./user.ts";

/**
 * A provider that rotates refresh tokens accepts each only once, but all requests that a page has already sent carry
 * the old one. They share one result for this long.
 */
const SHARE_MS = 30_000;
const MAX_SHARED = 1_000;

interface SharedResult {
  readonly grant: Promise<Grant>;
  expires: number;
}

export class Refresher {
  readonly #providers: Providers;
  readonly #shared = new LRUCache<string, SharedResult>({ max: MAX_SHARED, ttl: SHARE_MS });

  constructor(providers: Providers) {
    this.#providers = providers;
  }

  /** A failure deletes no cookie, because another pod may just have set a new one. */
  async refresh(request: ClientRequest, settings: Settings): Promise<Reply> {
    const { host, now } = request;
    const cookies = new PolicyCookies(request, settings);
    const sealed = cookies.read(SUFFIXES.refresh);
    const state = refreshSealer(settings, host).open(sealed);
    if (state === undefined) return { status: 401, reason: "invalid_cookie" };
    if (state.signedInAt + settings.lifetimeSeconds <= now) return { status: 401, reason: "lifetime_ended" };

    const renew = async (config: oidc.Configuration): Promise<Grant> => {
      const tokens = await oidc.refreshTokenGrant(config, state.token);
      const user = await collectUser(config, tokens, state.subject, settings, state.sources);
      const hint = hintSealer(settings, host).open(cookies.read(SUFFIXES.hint));
      return createGrant(settings, request, tokens, user, {
        ...state,
        hint,
        sealedSession: cookies.read(SUFFIXES.session),
      });
    };
    const key = hash("sha256", `${settings.keys[0]} ${sealed}`);
    try {
      const grant = await this.#share(key, now, () => this.#providers.use(settings, renew));
      return { status: 204, reason: "refreshed", cookies: grantCookies(grant, cookies, now) };
    } catch (error) {
      if (error instanceof ProviderUnavailableError) return unavailable(error.message);
      const problem = describeFailure(error);
      // An expired or revoked token is the normal end of a session.
      return { status: 401, reason: "refresh_rejected", ...(problem !== "invalid_grant" && { problem }) };
    }
  }

  /** Forgets an outage at once, and a session no later than it expires. */
  async #share(key: string, now: number, renew: () => Promise<Grant>): Promise<Grant> {
    const known = this.#shared.get(key);
    if (known !== undefined && known.expires > now) return known.grant;
    const result = { grant: renew(), expires: Infinity };
    this.#shared.set(key, result);
    try {
      result.expires = (await result.grant).expires;
    } catch (error) {
      if (error instanceof ProviderUnavailableError) this.#shared.delete(key);
    }
    return result.grant;
  }
}
