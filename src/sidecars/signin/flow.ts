/** The authorization code flow: the redirect to the provider, and its callback. A cookie holds all state between them. */
import * as oidc from "openid-client";
import { withinBudget } from "./budget.ts";
import { inTurn } from "./callback-queue.ts";
import { CookieGroup, deleteCookie, SUFFIXES } from "./cookies.ts";
import { describeFailure, ProviderUnavailableError } from "./failures.ts";
import { createGrant, grantCookies, SessionTooLargeError } from "./grant.ts";
import type { Providers } from "./providers.ts";
import { formatPage, type Reply, unavailable } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";
import { Sealer } from "./sealing.ts";
import { openSession } from "./session.ts";
import { slotsOf } from "./slots.ts";
import { collectUser } from "./user.ts";

const FLOW_SECONDS = 600;
/** Each tab has its own flow cookie. Together they stay within these limits. */
const MAX_FLOWS = 10;
const MAX_FLOW_BYTES = 5_000;
const MAX_URI_BYTES = 2_400;
/** Providers limit the length of `state`. */
const MAX_STATE_URI_BYTES = 256;

interface Flow {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  readonly uri: string;
  readonly expires: number;
}

const flowSealer = ({ keys }: Settings, host: string): Sealer<Flow> => new Sealer(keys, "flow", host);
/** `state` outlives the flow cookie. It holds the URI, and whether this flow already replaces a stale one. */
const stateSealer = ({ keys }: Settings, host: string): Sealer<[string, boolean]> => new Sealer(keys, "state", host);
const flowSuffix = (state: string): string => `-f${state.slice(-8)}`;
const callbackUrl = (origin: string, { callbackPath }: Settings): URL => new URL(origin + callbackPath);

/** A URI that does not fit loses its query, and if necessary its path. */
const shortenUri = (uri: string, maxBytes: number): string =>
  [uri, uri.split("?")[0]!].find((each) => Buffer.byteLength(JSON.stringify(each)) <= maxBytes) ?? "/";

/** Deletes the oldest flow cookies, to make room for a new one. */
function pruneFlows(cookies: CookieGroup, newBytes: number): string[] {
  let bytes = newBytes;
  return [...cookies.received]
    .filter(([suffix]) => suffix.startsWith("-f"))
    .toReversed()
    .filter(([, value], index) => (bytes += value.length) > MAX_FLOW_BYTES || index >= MAX_FLOWS - 1)
    .map(([suffix]) => cookies.delete(suffix));
}

export async function startFlow(
  providers: Providers,
  request: ClientRequest,
  settings: Settings,
  isRetry = false,
): Promise<Reply> {
  const uri = shortenUri(request.uri, MAX_URI_BYTES);
  // The cookie holds both.
  const room = Math.min(MAX_STATE_URI_BYTES, MAX_URI_BYTES - Buffer.byteLength(JSON.stringify(uri)));
  const sealedState = stateSealer(settings, request.host).seal([shortenUri(uri, room), isRetry]);
  const flow: Flow = {
    // HAProxy finds the policy of a callback by this prefix.
    state: `haptic-sso.${settings.id}.${sealedState}`,
    nonce: oidc.randomNonce(),
    verifier: oidc.randomPKCECodeVerifier(),
    uri,
    expires: request.now + FLOW_SECONDS,
  };
  const parameters = {
    ...settings.provider?.parameters,
    redirect_uri: callbackUrl(request.origin, settings).href,
    scope: settings.scopes,
    state: flow.state,
    nonce: flow.nonce,
    code_challenge: await oidc.calculatePKCECodeChallenge(flow.verifier),
    code_challenge_method: "S256",
  };
  let location: URL;
  try {
    location = await providers.use(settings, ({ config }) => oidc.buildAuthorizationUrl(config, parameters));
  } catch (error) {
    return unavailable(describeFailure(error));
  }
  const cookies = new CookieGroup(request, settings.id);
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

/** After the Back button or a slow sign-in. The code is ignored, because another browser may have obtained it. */
async function resumeStaleFlow(providers: Providers, request: ClientRequest, settings: Settings): Promise<Reply> {
  const { origin, host, query, now } = request;
  const [uri, isRetry] = stateSealer(settings, host).open(query.get("state")?.split(".")[2]) ?? ["/", true];
  const isSignedIn = slotsOf(request, settings).some(({ cookies, keys, scope }) => {
    const session = openSession(keys, cookies.read(SUFFIXES.session));
    return session?.host === scope && session.expires > now;
  });
  if (isSignedIn) return { status: 302, reason: "already_signed_in", location: origin + uri };
  if (!isRetry) return startFlow(providers, { ...request, uri }, settings, true);
  const text = "This sign-in has expired or was already used, or your browser blocks cookies.";
  return { status: 400, reason: "unknown_flow", page: formatPage("Sign-in failed", text, origin + uri) };
}

export async function finishFlow(providers: Providers, request: ClientRequest, settings: Settings): Promise<Reply> {
  const { host, query } = request;
  const cookies = new CookieGroup(request, settings.id);
  const state = query.get("state") ?? "";
  const flow = flowSealer(settings, host).open(cookies.received.get(flowSuffix(state)));
  // Keycloak reports a login page that has expired, or that another tab has completed.
  const hasExpired = query.get("error_description") === "authentication_expired";
  if (flow?.state !== state || flow.expires <= request.now || hasExpired) {
    return resumeStaleFlow(providers, request, settings);
  }
  return inTurn(request, settings, flowSuffix(state), (sent) =>
    exchangeCode(providers, { ...request, query: sent }, settings, flow),
  );
}

async function exchangeCode(
  providers: Providers,
  request: ClientRequest,
  settings: Settings,
  flow: Flow,
): Promise<Reply> {
  const { origin, host, query } = request;
  const url = callbackUrl(origin, settings);
  url.search = query.toString();
  const location = origin + flow.uri;
  const usedFlow = new CookieGroup(request, settings.id).delete(flowSuffix(flow.state));
  try {
    const grant = await providers.use(settings, async (client) => {
      const checks = { expectedState: flow.state, expectedNonce: flow.nonce, pkceCodeVerifier: flow.verifier };
      const tokens = await client.exchange((config) => oidc.authorizationCodeGrant(config, url, checks));
      return createGrant(settings, request, tokens, await collectUser(client, tokens, tokens.claims()!.sub, settings));
    });
    const orphans = request.details.getAll("orphan").flatMap((name) => deleteCookie(name, host));
    return {
      status: 302,
      reason: "signed_in",
      location,
      cookies: withinBudget(request, [
        ...grantCookies(grant, slotsOf(request, settings), request.now),
        usedFlow,
        ...orphans,
      ]),
    };
  } catch (error) {
    return { ...failedCallback(error, location), cookies: [usedFlow] };
  }
}
