/** The authorization code flow: the redirect to the provider, and its callback. A cookie holds all state between them. */
import * as oidc from "openid-client";
import { PolicyCookies } from "./cookies.ts";
import { describeFailure, ProviderUnavailableError } from "./failures.ts";
import { createGrant, grantCookies, SessionTooLargeError } from "./grant.ts";
import type { Providers } from "./providers.ts";
import { formatPage, type Reply, unavailable } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { Sealer } from "./sealing.ts";
import { collectUser } from "./user.ts";

const FLOW_SECONDS = 600;
/** Each tab has its own flow cookie. Together they stay within these limits. */
const MAX_FLOWS = 10;
const MAX_FLOW_BYTES = 5_000;
const MAX_URI_BYTES = 2_400;

interface Flow {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  readonly uri: string;
  readonly expires: number;
}

const flowSealer = ({ keys }: Settings, host: string): Sealer<Flow> => new Sealer(keys, "flow", host);
const flowSuffix = (state: string): string => `-f${state.slice(-8)}`;
const callbackUrl = (origin: string, { callbackPath }: Settings): URL => new URL(origin + callbackPath);

/** A URI that does not fit into the cookie loses its query, and if necessary its path. */
const shortenUri = (uri: string): string =>
  [uri, uri.split("?")[0]!].find((each) => Buffer.byteLength(JSON.stringify(each)) <= MAX_URI_BYTES) ?? "/";

/** Deletes the oldest flow cookies, to make room for a new one. */
function pruneFlows(cookies: PolicyCookies, newBytes: number): string[] {
  let bytes = newBytes;
  return [...cookies.received]
    .filter(([suffix]) => suffix.startsWith("-f"))
    .toReversed()
    .filter(([, value], index) => (bytes += value.length) > MAX_FLOW_BYTES || index >= MAX_FLOWS - 1)
    .map(([suffix]) => cookies.delete(suffix));
}

export async function startFlow(providers: Providers, request: ClientRequest, settings: Settings): Promise<Reply> {
  const flow: Flow = {
    // HAProxy finds the policy of a callback by this prefix.
    state: `haptic-sso.${settings.id}.${oidc.randomState()}`,
    nonce: oidc.randomNonce(),
    verifier: oidc.randomPKCECodeVerifier(),
    uri: shortenUri(request.uri),
    expires: request.now + FLOW_SECONDS,
  };
  const parameters = {
    redirect_uri: callbackUrl(request.origin, settings).href,
    scope: settings.scopes,
    state: flow.state,
    nonce: flow.nonce,
    code_challenge: await oidc.calculatePKCECodeChallenge(flow.verifier),
    code_challenge_method: "S256",
  };
  let location: URL;
  try {
    location = await providers.use(settings, (config) => oidc.buildAuthorizationUrl(config, parameters));
  } catch (error) {
    return unavailable(describeFailure(error));
  }
  const cookies = new PolicyCookies(request, settings);
  const sealed = flowSealer(settings, request.host).seal(flow);
  return {
    status: 302,
    reason: "redirected",
    location: location.href,
    cookies: [...cookies.write([flowSuffix(flow.state)], sealed, FLOW_SECONDS), ...pruneFlows(cookies, sealed.length)],
  };
}

function failedCallback(error: unknown, retryUrl: string): Reply {
  if (error instanceof ProviderUnavailableError) return unavailable(error.message, retryUrl);
  if (error instanceof SessionTooLargeError) {
    const text = "Your groups and other claims do not fit into cookies. Ask the administrator of this site.";
    const problem = `${error.message}; have the provider send fewer groups, or reduce extract-claims or pass-token`;
    return { status: 403, reason: "session_too_large", page: formatPage("Sign-in failed", text), problem };
  }
  const problem = describeFailure(error);
  const reason = error instanceof oidc.AuthorizationResponseError ? "denied" : "exchange_failed";
  const page = formatPage("Sign-in failed", `The identity provider did not confirm the sign-in: ${problem}.`, retryUrl);
  return { status: 403, reason, page, problem };
}

export async function finishFlow(providers: Providers, request: ClientRequest, settings: Settings): Promise<Reply> {
  const { origin, host, query } = request;
  const cookies = new PolicyCookies(request, settings);
  const state = query.get("state") ?? "";
  const flow = flowSealer(settings, host).open(cookies.received.get(flowSuffix(state)));
  if (flow?.state !== state || flow.expires <= request.now) {
    const text = "This sign-in has expired or was already used, or your browser blocks cookies.";
    return { status: 400, reason: "unknown_flow", page: formatPage("Sign-in failed", text, `${origin}/`) };
  }
  const url = callbackUrl(origin, settings);
  url.search = query.toString();
  const [location, usedFlow] = [origin + flow.uri, cookies.delete(flowSuffix(state))];
  try {
    const grant = await providers.use(settings, async (config) => {
      const checks = { expectedState: flow.state, expectedNonce: flow.nonce, pkceCodeVerifier: flow.verifier };
      const tokens = await oidc.authorizationCodeGrant(config, url, checks);
      return createGrant(settings, request, tokens, await collectUser(config, tokens, tokens.claims()!.sub, settings));
    });
    return {
      status: 302,
      reason: "signed_in",
      location,
      cookies: [...grantCookies(grant, cookies, request.now), usedFlow],
    };
  } catch (error) {
    return { ...failedCallback(error, location), cookies: [usedFlow] };
  }
}
