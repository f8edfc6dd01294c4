/** A real OpenID provider on loopback. Its pages are replaced, because the bundled ones load fonts from the internet. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { SignJWT } from "jose";
import { Provider } from "oidc-provider";

export const CLIENT_SECRET = "client+secret/of the:portal";
const jwk = generateKeyPairSync("rsa", { modulusLength: 2_048 }).privateKey.export({ format: "jwk" });

export const signToken = (claims, key = { ...jwk }, kid?: string) =>
  new SignJWT(claims).setProtectedHeader({ alg: "RS256", kid }).sign(key);

export const groupIds = (count) =>
  Array.from({ length: count }, (_, i) => `${String(i).padStart(8, "0")}-7f3a-4c1e-9b52-6d0e8a41c7f9`);

/** Tests may change the claims of a user. Those below `id_token` or `userinfo` appear only there. */
const createUsers = () => ({
  alice: { email: "alice@example.com", name: "Alice Ångström", groups: ["staff", "admins"], org: { unit: "ops" } },
  bob: { email: "bob@example.com", email_verified: false, name: "Bob\r\nx-admin: 1", groups: ["guests", "a,admins"] },
  many: { groups: [...groupIds(199), "admins"] },
  more: { groups: [...groupIds(699), "admins"] },
  most: { groups: groupIds(2_000) },
});

/** `origins` are the client's sites. `configuration` overrides that of oidc-provider. */
export async function startProvider(
  origins,
  { tls, configuration, issuerPath = "", clientIds = ["portal"], secret = CLIENT_SECRET } = {},
) {
  const server = tls ? createHttpsServer(tls) : createServer();
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const issuer = `${tls ? "https" : "http"}://127.0.0.1:${server.address().port}${issuerPath}`;
  const state = {
    issuer,
    server,
    users: createUsers(),
    tokenSeconds: 3_600,
    /** A request listener that takes the provider's place. */
    fault: undefined,
    /** Gets the Koa context of each response before it is sent. */
    editResponse: undefined,
    /** The path of each request. */
    paths: [],
    /** Every code and token that the token endpoint has seen. */
    secrets: [],
    refreshesIdToken: true,
    logins: 0,
    count: (path) => state.paths.filter((each) => each === path).length,
  };
  const provider = new Provider(issuer, {
    clients: clientIds.map((id) => ({
      client_id: id,
      client_secret: secret,
      grant_types: ["authorization_code", "refresh_token"],
      redirect_uris: origins.map((origin) => `${origin}/oauth2/callback`),
      post_logout_redirect_uris: origins.map((origin) => `${origin}/bye`),
    })),
    jwks: { keys: [jwk] },
    cookies: { keys: ["provider cookie key"] },
    claims: { email: ["email", "email_verified"], profile: ["name", "groups", "org"] },
    conformIdTokenClaims: false,
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    ttl: {
      ...Object.fromEntries(
        ["Grant", "IdToken", "Interaction", "RefreshToken", "Session"].map((name) => [name, 3_600]),
      ),
      AccessToken: () => state.tokenSeconds,
    },
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: (use) => ({ sub, ...state.users[sub], ...state.users[sub]?.[use] }),
    }),
    renderError: (context, { error }) => void (context.body = `<h1>Provider error ${error}</h1>`),
    features: {
      devInteractions: { enabled: false },
      revocation: { enabled: true, allowedPolicy: () => true },
      rpInitiatedLogout: {
        logoutSource(context, form) {
          context.body = `${form}<button form="op.logoutForm" name="logout" value="yes">Sign out</button>`;
        },
        postLogoutSuccessSource: (context) => void (context.body = "<h1>Signed out of the provider</h1>"),
      },
    },
    ...configuration,
  });
  provider.on("grant.success", ({ body, oidc: { params } }) =>
    state.secrets.push(...[params.code, body.access_token, body.refresh_token, body.id_token].filter(Boolean)),
  );

  provider.use(async (context, next) => {
    await next();
    await state.editResponse?.(context);
    if (!state.refreshesIdToken && context.oidc?.params?.grant_type === "refresh_token") delete context.body.id_token;
  });

  async function interact(request, response, user) {
    const { params, session } = await provider.interactionDetails(request, response);
    const accountId = user ?? session?.accountId;
    if (accountId === undefined) {
      return response.setHeader("content-type", "text/html").end('<form><input name="user"><button>Sign in</button>');
    }
    if (!(accountId in state.users)) return provider.interactionFinished(request, response, { error: "access_denied" });
    if (user !== null) state.logins++;
    const grant = new provider.Grant({ accountId, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    return provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  }

  const serve = provider.callback();
  server.on("request", (request, response) => {
    const { pathname, searchParams } = new URL(request.url, issuer);
    state.paths.push(pathname);
    if (state.fault) {
      state.fault(request, response);
    } else if (!pathname.startsWith("/interaction/")) {
      void serve(request, response);
    } else {
      interact(request, response, searchParams.get("user")).catch((error) => response.writeHead(400).end(`${error}`));
    }
  });
  return state;
}

/** The Secret that `sso-auth` names. */
export function signInSecret(name, issuer, entries = {}) {
  const all = {
    issuer,
    "client-id": "portal",
    "client-secret": CLIENT_SECRET,
    "cookie-secret": "the first cookie secret, long enough",
    ...entries,
  };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: "default" },
    data: Object.fromEntries(Object.entries(all).map(([key, value]) => [key, btoa(value)])),
  };
}
