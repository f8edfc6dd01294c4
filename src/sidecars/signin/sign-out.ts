/** Ends the sessions of all policies on a host. The cookies are deleted even if no provider responds. */
import * as oidc from "openid-client";
import { deleteCookie, sessionIdIn } from "./cookies.ts";
import { describeFailure } from "./failures.ts";
import { findRefreshable, readHint } from "./grant.ts";
import type { Providers } from "./providers.ts";
import { Renewals } from "./renewals.ts";
import { formatPage, type Reply } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { slotsOf } from "./slots.ts";
import type { Store } from "./store.ts";

/** The `rd` parameter, if it is a path. The host is always the request's own. */
function returnUrl({ origin, query }: ClientRequest): string | undefined {
  const path = query.get("rd") ?? "";
  return /^\/(?![/\\])/.test(path) ? new URL(origin + path).href : undefined;
}

/** Returns the newest refresh token. */
async function endRenewals(store: Store, request: ClientRequest, settings: Settings): Promise<string | undefined> {
  const found = findRefreshable(slotsOf(request, settings));
  if (found === undefined) return undefined;
  const renewals = new Renewals(store, settings, found.state, request.now);
  await renewals.end();
  return (await renewals.readToken()).token;
}

/** Google answers a revocation by invalidating the user's tokens for every client of the project. */
export const revokesTokens = ({ issuer, provider }: Settings): boolean =>
  provider?.revokeTokens ?? URL.parse(issuer)?.hostname !== "accounts.google.com";

const fillUrl = (template: string, values: Readonly<Record<string, string>>): string =>
  template.replaceAll(/\{(clientID|returnURL|idToken)\}/g, (_, name: string) => encodeURIComponent(values[name]!));

export async function signOut(
  providers: Providers,
  store: Store,
  request: ClientRequest,
  policies: readonly Settings[],
): Promise<Reply> {
  const target = returnUrl(request);
  const problems: string[] = [];
  const recordProblem = (error: unknown): undefined => void problems.push(describeFailure(error));

  /** Revokes the refresh token, and returns the URL that ends the provider's own session. */
  async function leaveProvider(
    config: oidc.Configuration,
    settings: Settings,
    token?: string,
  ): Promise<string | undefined> {
    const hint = slotsOf(request, settings)
      .map(readHint)
      .find((each) => each !== undefined);
    const metadata = config.serverMetadata();
    if (token !== undefined && metadata.revocation_endpoint && revokesTokens(settings)) {
      await oidc.tokenRevocation(config, token, { token_type_hint: "refresh_token" }).catch(recordProblem);
    }
    if (settings.provider?.signOutURL) {
      const returnURL = target ?? `${request.origin}/`;
      return fillUrl(settings.provider.signOutURL, { clientID: settings.clientId, returnURL, idToken: hint ?? "" });
    }
    if (!metadata.end_session_endpoint) return undefined;
    return oidc.buildEndSessionUrl(config, {
      ...(hint !== undefined && { id_token_hint: hint }),
      ...(target !== undefined && { post_logout_redirect_uri: target }),
    }).href;
  }

  const urls = await Promise.all(
    policies.map(async (settings) => {
      const token = await endRenewals(store, request, settings);
      return providers.use(settings, ({ config }) => leaveProvider(config, settings, token)).catch(recordProblem);
    }),
  );
  const location = urls.find((url) => url !== undefined) ?? target;
  const foreign = request.details.getAll("foreign");
  const ended = [...request.cookies.keys()].filter((name) => !foreign.includes(sessionIdIn(name) ?? ""));
  const reply = {
    reason: "signed_out",
    cookies: ended.flatMap((name) => deleteCookie(name, request.host)),
    ...(problems.length > 0 && { problem: problems.join("; ") }),
  };
  if (location !== undefined) return { ...reply, status: 302, location };
  return { ...reply, status: 200, page: formatPage("Signed out", "You are signed out of this site.") };
}
