/** Renews an expired session with its refresh token. */
import * as oidc from "openid-client";
import { withinBudget } from "./budget.ts";
import { SUFFIXES } from "./cookies.ts";
import { describeFailure, ProviderUnavailableError } from "./failures.ts";
import { createGrant, findRefreshable, grantCookies, type Refreshable, refreshSealer, sessionIdOf } from "./grant.ts";
import type { Providers } from "./providers.ts";
import { type Outcome, Renewals } from "./renewals.ts";
import { type Reply, unavailable } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { slotsOf } from "./slots.ts";
import type { Store } from "./store.ts";
import { collectUser } from "./user.ts";

export class Refresher {
  readonly #providers: Providers;
  readonly #store: Store;
  readonly #timeoutMs: number;
  readonly #running = new Map<string, Promise<Outcome>>();

  constructor(providers: Providers, store: Store, timeoutMs: number) {
    this.#providers = providers;
    this.#store = store;
    this.#timeoutMs = timeoutMs;
  }

  /** A failure deletes no cookie, because another pod may just have set a new one. */
  async refresh(request: ClientRequest, settings: Settings): Promise<Reply> {
    const { now } = request;
    const slots = slotsOf(request, settings);
    const found = findRefreshable(slots);
    if (found === undefined) return { status: 401, reason: "invalid_cookie" };
    const { slot, state } = found;
    const secondsLeft = state.signedInAt + settings.lifetimeSeconds - now;
    if (secondsLeft <= 0) return { status: 401, reason: "lifetime_ended" };

    const renewals = new Renewals(this.#store, settings, state, now);
    try {
      const outcome = await this.#share(renewals, now, () => this.#renew(request, settings, found, renewals));
      if ("grant" in outcome) {
        return {
          status: 204,
          reason: "refreshed",
          cookies: withinBudget(request, grantCookies(outcome.grant, slots, now)),
        };
      }
      const problem = outcome.rejection;
      // An expired or revoked token is the normal end of a session.
      return { status: 401, reason: "refresh_rejected", ...(problem !== "invalid_grant" && { problem }) };
    } catch (error) {
      if (!(error instanceof ProviderUnavailableError)) throw error;
      const { token, generation } = await renewals.readToken();
      if (token === state.token) return unavailable(error.message);
      // The provider failed after it had replaced the token, and the next request may reach another pod.
      const sealed = refreshSealer(slot).seal({ ...state, id: sessionIdOf(state), token, generation });
      return { ...unavailable(error.message), cookies: slot.cookies.write(SUFFIXES.refresh, sealed, secondsLeft) };
    }
  }

  /** Runs `renew` once for all requests with the same cookie, because a refresh token may be valid only once. */
  #share(renewals: Renewals, now: number, renew: () => Promise<Outcome>): Promise<Outcome> {
    const key = renewals.outcomeKey;
    const renewOnce = async (): Promise<Outcome> => {
      const stored = await renewals.readOutcome(now);
      if (stored !== undefined) return stored;
      const outcome = await renew();
      await renewals.writeOutcome(outcome);
      return outcome;
    };
    const running =
      this.#running.get(key) ?? renewals.withLock(this.#timeoutMs, renewOnce).finally(() => this.#running.delete(key));
    this.#running.set(key, running);
    return running;
  }

  async #renew(request: ClientRequest, settings: Settings, found: Refreshable, renewals: Renewals): Promise<Outcome> {
    const { slot, state } = found;
    const { token, generation } = await renewals.readToken();
    try {
      return await this.#providers.use(settings, async (client) => {
        const tokens = await client.exchange((config) => oidc.refreshTokenGrant(config, token));
        const issued = { token: tokens.refresh_token ?? token, generation: generation + 1 };
        await renewals.writeToken(issued);
        const user = await collectUser(client, tokens, state.subject, settings, state.sources);
        const previous = { slot, state: { ...state, id: sessionIdOf(state), ...issued } };
        return { grant: createGrant(settings, request, tokens, user, previous) };
      });
    } catch (error) {
      if (error instanceof ProviderUnavailableError) throw error;
      return { rejection: describeFailure(error) };
    }
  }
}
