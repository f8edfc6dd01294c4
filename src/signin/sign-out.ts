/** Ends the sessions of all policies on a host. The cookies are deleted even if no provider responds. */
import * as oidc from "openid-client";
import { deleteCookie, PolicyCookies, SUFFIXES } from "./cookies.ts";
import { describeFailure } from "./failures.ts";
import { hintSealer, refreshSealer } from "./grant.ts";
import type { Providers } from "./providers.ts";
import { formatPage, type Reply } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";

/** The `rd` parameter, if it is a path. The host is always the request's own. */
function returnUrl({ origin, query }: ClientRequest): string | undefined {
  const path = query.get("rd") ?? "";
  return /^\/(?![/\\])/.test(path) ? new URL(origin + path).href : undefined;
}

export async function signOut(
  providers: Providers,
  request: ClientRequest,
  policies: readonly Settings[],
): Promise<Reply> {
  const target = returnUrl(request);
  const problems: string[] = [];
  const recordProblem = (error: unknown): undefined => void problems.push(describeFailure(error));

  /** Revokes the refresh token, and returns the URL that ends the provider's own session. */
  async function leaveProvider(config: oidc.Configuration, settings: Settings): Promise<string | undefined> {
    const cookies = new PolicyCookies(request, settings);
    const token = refreshSealer(settings, request.host).open(cookies.read(SUFFIXES.refresh))?.token;
    const hint = hintSealer(settings, request.host).open(cookies.read(SUFFIXES.hint));
    const metadata = config.serverMetadata();
    if (token !== undefined && metadata.revocation_endpoint)
      await oidc.tokenRevocation(config, token, { token_type_hint: "refresh_token" }).catch(recordProblem);
    if (!metadata.end_session_endpoint) return undefined;
    return oidc.buildEndSessionUrl(config, {
      ...(hint !== undefined && { id_token_hint: hint }),
      ...(target !== undefined && { post_logout_redirect_uri: target }),
    }).href;
  }

  const urls = await Promise.all(
    policies.map((settings) =>
      providers.use(settings, (config) => leaveProvider(config, settings)).catch(recordProblem),
    ),
  );
  const location = urls.find((url) => url !== undefined) ?? target;
  const reply = {
    reason: "signed_out",
    cookies: [...request.cookies.keys()].map(deleteCookie),
    ...(problems.length > 0 && { problem: problems.join("; ") }),
  };
  if (location !== undefined) return { ...reply, status: 302, location };
  return { ...reply, status: 200, page: formatPage("Signed out", "You are signed out of this site.") };
}
