/** The features that reject requests, in the order in which their annotations run. `features.ts` describes the fields. */
import { once } from "node:events";
import { backendRef, filter } from "../gateway/objects.ts";
import { bearer, immutable, JWKS_URL } from "../policies/fixtures.ts";
import { clientEntries } from "../routes/sessions.ts";
import { basic } from "../routes/site.ts";
import { clientCertificate, traffic } from "./pods.ts";

export const spellingsOf = (word) => [
  `/${word}`,
  `//${word}`,
  `/./${word}`,
  `/%${word.charCodeAt(0).toString(16)}${word.slice(1)}`,
];

const header = (name, value) => ({ headers: { [name]: value } });
const forwarded =
  (name) =>
  async ({ send }) =>
    (await send(header(name, "forged"))).echo.headers[name];

const jwt = {
  annotations: { "jwt-secret": "issuer", "jwt-algorithm": "ES256" },
  policy: { secretRef: { name: "issuer" }, algorithm: "ES256" },
};
const address = { email: "ann@shop.test", email_verified: true };
const token = (claims) =>
  header("authorization", bearer({ realm: { roles: ["staff"] }, scope: "openid orders:read", ...address, ...claims }));
const readsBearerToken = (_, other) => other.annotations["jwt-algorithm"];
const spendBudget = (request) => async (send) => {
  for (let i = 0; i < 2; i++) {
    const { status } = await send(request);
    if (status >= 500) throw new Error(`a request within the limit got ${status}, so it may not have counted`);
  }
};

/** The auth services deny paths that start with /private. */
const privatePaths = spellingsOf("private");

export const guards = {
  "HTTPS redirect": {
    annotations: { "https-redirect": true, "https-redirect-code": 307 },
    request: { tls: true },
    rejects: [{ request: { tls: false }, status: 307 }],
  },
  "HTTPS redirect by scheme": {
    annotations: { "redirect-scheme": "https", "redirect-code": 308 },
    excludes: ["HTTPS redirect"],
    request: { tls: true },
    rejects: [{ request: { tls: false }, status: 308 }],
  },
  "SNI name": {
    annotations: { "require-sni-host-match": true },
    request: { tls: true },
    rejects: [{ request: { identity: { servername: "other.test" } }, status: 421 }],
  },
  "deny list": {
    annotations: { "denylist-source-range": "127.64.0.0/10, 127.192.0.0/10" },
    policy: { sourceAddress: { deny: ["127.64.0.0/10", "127.192.0.0/10"] } },
    rejects: [{ request: { isDenied: true }, status: 403 }],
  },
  "body size": {
    annotations: { "max-request-body-size": "1k" },
    policy: { request: { maxBodySize: "1k" } },
    rejects: [{ request: { body: " ".repeat(1025) }, status: 413 }],
  },
  methods: {
    annotations: { "allowed-methods": "GET, POST" },
    policy: { request: { allowedMethods: ["GET", "POST"] } },
    rejects: [{ request: { method: "DELETE" }, status: 405 }],
  },
  "required headers": {
    annotations: { "require-headers": "X-Tenant" },
    policy: { request: { requiredHeaders: ["X-Tenant"] } },
    request: header("x-tenant", "a"),
    rejects: [{ request: header("x-tenant", undefined), status: 400 }],
  },
  "content types": {
    annotations: { "require-content-type": "application/json" },
    policy: { request: { contentTypes: ["application/json"] } },
    request: header("content-type", "application/json"),
    rejects: [{ request: { hasBody: true, ...header("content-type", "text/plain") }, status: 415 }],
  },
  "client certificate": {
    isIngressOnly: true,
    annotations: {
      "auth-tls-secret": "clients",
      "auth-tls-verify-client": "optional",
      "auth-tls-match-subject": "CN=ann",
      "auth-tls-cn-header": "X-Name",
    },
    identityHeaders: ["x-name", "x-ssl-client-cn"],
    request: { tls: true, identity: clientCertificate },
    rejects: [{ request: { identity: undefined }, status: 403 }],
    effects: [
      [forwarded("ssl-client-verify"), "SUCCESS"],
      [forwarded("x-name"), "ann"],
    ],
  },
  "concurrent requests": {
    annotations: { "rate-limit-connections": 1 },
    policy: { rateLimit: { concurrentRequests: 1 } },
    rejects: [
      {
        needsPod: true,
        status: 429,
        async prepare(send, id) {
          const held = send({ headers: { "x-action": "hold", "x-probe": id } });
          await Promise.race([once(traffic, `arrived ${id}`), held]);
          return () => {
            traffic.emit(`release ${id}`);
            return held;
          };
        },
      },
    ],
  },
  "rate limit": {
    annotations: { "rate-limit-requests": 2, "rate-limit-period": "1d" },
    policy: { rateLimit: { requests: 2, period: "1d" } },
    rejects: [{ prepare: spendBudget(), status: 429 }],
  },
  "rate limit by header": {
    annotations: {
      "rate-limit-requests": 2,
      "rate-limit-period": "1d",
      "rate-limit-key": "$http_x_client",
      "rate-limit-status-code": 408,
      "rate-limit-allowlist": "192.0.2.1",
      "rate-limit-size": 200_000,
    },
    policy: {
      rateLimit: {
        requests: 2,
        period: "1d",
        key: "$http_x_client",
        statusCode: 408,
        exempt: ["192.0.2.1"],
        maxClients: 200_000,
      },
    },
    excludes: ["concurrent requests"],
    rejects: [{ prepare: spendBudget({ isElsewhere: true }), status: 408 }],
  },
  "allow list": {
    annotations: { "allowlist-source-range": "127.0.0.0/9" },
    policy: { sourceAddress: { allow: ["127.0.0.0/9"] } },
    rejects: [{ request: { isOutside: true }, status: 403 }],
  },
  "basic authentication": {
    annotations: { "auth-secret": "users", "auth-realm": "Staff" },
    policy: { authentication: { basic: { secretRef: { name: "users" }, realm: "Staff" } } },
    request: basic("ann"),
    rejects: [{ request: basic("ann", "wrong"), status: 401, challenge: /^Basic realm="Staff"/ }],
    isReported: readsBearerToken,
  },
  "basic authentication with one key per user": {
    annotations: { "auth-secret": "user-map", "auth-secret-type": "auth-map" },
    policy: { authentication: { basic: { secretRef: { name: "user-map" }, format: "auth-map" } } },
    request: basic("ann"),
    rejects: [{ request: basic("bob"), status: 401, challenge: /^Basic/ }],
    isReported: readsBearerToken,
  },
  "API key": {
    annotations: { "api-key-secret": "keys", "api-key-header": "X-Key", "api-key-consumer-header": "X-Consumer" },
    policy: {
      authentication: { apiKey: { secretRef: { name: "keys" }, header: "X-Key", consumerHeader: "X-Consumer" } },
    },
    identityHeaders: ["x-consumer"],
    request: header("x-key", "key"),
    rejects: [{ request: header("x-key", "wrong"), status: 401 }],
    effects: [[forwarded("x-consumer"), "acme"]],
  },
  "API key in the query, or an allowed address": {
    annotations: {
      "api-key-secret": "keys",
      "api-key-query": "key",
      "allowlist-source-range": "127.0.0.0/9",
      satisfy: "any",
    },
    policy: {
      authentication: { apiKey: { secretRef: { name: "keys" }, queryParameter: "key" }, satisfy: "any" },
      sourceAddress: { allow: ["127.0.0.0/9"] },
    },
    // `satisfy` changes the meaning of the other ways to authenticate.
    excludes: [/^basic|JWT|consumer|external/],
    rejects: [{ request: { isOutside: true }, status: 401 }],
    effects: [[async ({ send }) => (await send({ isOutside: true, path: "/?key=key" })).status, 200]],
  },
  JWT: {
    annotations: {
      ...jwt.annotations,
      "jwt-issuer": "https://idp.test",
      "jwt-audience": "shop",
      "jwt-required-claims": "sub",
      "jwt-forward-claims": "sub:X-User",
    },
    policy: {
      authentication: {
        jwt: {
          ...jwt.policy,
          issuer: "https://idp.test",
          audience: "shop",
          requiredClaims: ["sub"],
          forwardClaims: [{ claim: "sub", header: "X-User" }],
        },
      },
    },
    identityHeaders: ["x-user"],
    request: token(),
    rejects: [{ exp: 1 }, { iss: "other" }, { aud: "other" }, { sub: undefined }].map((claims) => ({
      request: token(claims),
      status: 401,
      challenge: /^Bearer/,
    })),
    effects: [[forwarded("x-user"), "ann"]],
  },
  "JWT with groups": {
    annotations: { ...jwt.annotations, "jwt-allowed-groups": "staff", "jwt-groups-claim": "realm.roles" },
    policy: { authentication: { jwt: { ...jwt.policy, allowedGroups: ["staff"], groupsClaim: "realm.roles" } } },
    request: token(),
    rejects: [{ request: token({ realm: { roles: ["guests"] } }), status: 403, challenge: /insufficient_scope/ }],
  },
  "JWT with a JWKS URL and scopes": {
    annotations: {
      "jwt-jwks-url": JWKS_URL,
      "jwt-algorithm": "ES256",
      "jwt-required-scopes": "orders:read",
      "jwt-leeway": "30s",
    },
    policy: {
      authentication: {
        jwt: { jwksURL: JWKS_URL, algorithm: "ES256", requiredScopes: ["orders:read"], leeway: "30s" },
      },
    },
    request: token(),
    rejects: [
      { request: token({ scope: "orders:readonly" }), status: 403, challenge: /insufficient_scope/ },
      { request: token({ exp: 1 }), status: 401, challenge: /^Bearer/ },
    ],
  },
  "JWT of a named provider": {
    annotations: {
      "jwt-providers": "corp=shop",
      "jwt-algorithm": "ES256",
      "jwt-claim-values": "realm.roles=staff",
      "jwt-allowed-emails": "bob@other.test",
      "jwt-allowed-domains": "shop.test",
      "jwt-token-header": "Authorization",
      "jwt-token-cookie": "token",
    },
    policy: {
      authentication: {
        jwt: {
          providers: [{ name: "corp", audience: "shop" }],
          algorithm: "ES256",
          claimValues: [{ claim: "realm.roles", value: "staff" }],
          allowedEmails: ["bob@other.test"],
          allowedDomains: ["shop.test"],
          tokenHeader: "Authorization",
          tokenCookie: "token",
        },
      },
    },
    // Beside a password, the token must come in the cookie. routes/token-providers.test.ts covers that.
    excludes: [/^basic authentication/],
    request: token(),
    rejects: [
      ...[{ iss: "other" }, { aud: "other" }].map((claims) => ({
        request: token(claims),
        status: 401,
        challenge: /^Bearer/,
      })),
      ...[{ realm: {} }, { email: "ann@other.test" }].map((claims) => ({
        request: token(claims),
        status: 403,
        challenge: /insufficient_scope/,
      })),
    ],
  },
  "sign-in": {
    annotations: { "sso-auth": "client", "sso-auth-allowed-groups": "staff" },
    policy: { authentication: { oidc: { secretRef: { name: "client" }, allowedGroups: ["staff"] } } },
    objects: () => [immutable("client", clientEntries())],
    // With these, a session is only one of the ways to pass.
    excludes: [/JWT|consumer|allowed address/],
    identityHeaders: ["x-auth-request-user", "x-auth-request-groups", "x-auth-request-email"],
    request: { session: { groups: ["staff"] } },
    rejects: [
      { request: { session: { expires: 1 } }, status: 401 },
      { request: { session: { host: "other.test" } }, status: 401 },
      { request: { session: { groups: ["guests"] } }, status: 403 },
    ],
    effects: [
      [forwarded("x-auth-request-user"), "ann"],
      [async ({ send }) => /haptic-sso/.test((await send()).echo.headers.cookie), false],
    ],
  },
  "external authentication": {
    annotations: { "auth-url": "http://auth.default.svc/check", "auth-headers-succeed": "X-Email, Content-Language" },
    filter: filter("ExternalAuth", {
      protocol: "HTTP",
      backendRef: backendRef("auth"),
      http: { allowedHeaders: ["X-Session"], allowedResponseHeaders: ["X-Email", "Content-Language"] },
    }),
    identityHeaders: ["x-email", "content-language"],
    request: header("x-session", "valid"),
    rejects: [{ request: header("x-session", "expired"), status: 401 }],
    deniedPaths: privatePaths,
    effects: [
      [forwarded("x-email"), "ann@shop.test"],
      [forwarded("content-language"), "de"],
    ],
  },
  "external authentication of the path as sent": {
    annotations: { "auth-url": "http://auth.default.svc/check", "auth-path-as-sent": true },
    request: header("x-session", "valid"),
    rejects: [{ request: header("x-session", "expired"), status: 401 }],
    deniedPaths: ["/private"],
    effects: [[async ({ send }) => (await send({ path: "/%70rivate" })).status, 200]],
  },
  "external authentication with the body": {
    annotations: { "auth-url": "http://auth.default.svc/check", "auth-forward-body": "16k" },
    filter: filter("ExternalAuth", {
      protocol: "HTTP",
      backendRef: backendRef("auth"),
      http: { allowedHeaders: ["X-Session"], allowedResponseHeaders: ["X-Email"] },
      forwardBody: { maxSize: 16_384 },
    }),
    excludes: ["dot segments"],
    deniedPaths: privatePaths,
    request: header("x-session", "valid"),
    rejects: [
      { request: { body: "forbidden" }, status: 401 },
      { request: { body: " ".repeat(16_385), isChunked: true }, status: 413 },
    ],
  },
  "external authentication over gRPC": {
    annotations: { "auth-url": "grpc://grpc-auth.default.svc", "auth-forward-body": "16k" },
    filter: filter("ExternalAuth", {
      protocol: "GRPC",
      backendRef: backendRef("grpc-auth"),
      grpc: {},
      forwardBody: { maxSize: 16_384 },
    }),
    excludes: ["dot segments"],
    deniedPaths: privatePaths,
    rejects: [
      { request: header("x-session", "expired"), status: 403 },
      { request: { body: "forbidden", isChunked: true }, status: 403 },
      { request: { body: " ".repeat(16_385) }, status: 413 },
    ],
    effects: [[forwarded("x-email"), "ann@shop.test"]],
  },
  "rate limit by consumer": {
    annotations: {
      ...jwt.annotations,
      "rate-limit-requests": 2,
      "rate-limit-period": "1d",
      "rate-limit-key": "consumer",
    },
    policy: { authentication: { jwt: jwt.policy }, rateLimit: { requests: 2, period: "1d", key: "consumer" } },
    excludes: ["concurrent requests"],
    request: (client) => token({ sub: `user-${client}` }),
    rejects: [{ prepare: spendBudget({ isElsewhere: true }), status: 429 }],
  },
};
