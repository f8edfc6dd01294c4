/** The routes whose cost is measured: their objects, the same route in Traefik, and a request with the response that it must get. */
import { generateKeyPairSync, hash, sign } from "node:crypto";
import { native, nginx, opaque } from "../../libraries/annotations/fixtures.ts";
import { backendRef, route, rule } from "../../libraries/gateway/objects.ts";
import { ingress } from "../../libraries/harness/index.ts";
import { clientEntries, sessionCookie } from "../../libraries/routes/sessions.ts";
import { ALLOWED } from "./peers.ts";

export interface Route {
  readonly name: string;
  readonly host: string;
  readonly objects: readonly object[];
  readonly tls?: boolean;
  readonly isHttpRoute?: boolean;
  /** Request N goes to this prefix plus N, so that HAProxy's pattern cache hides no lookup. Default: `/items/`. */
  readonly prefix?: string;
  /** The headers of user N, besides a browser's. A request without them must be refused. */
  readonly credentials?: (user: number) => Record<string, string>;
  /** Every request comes from another user, instead of ten who take turns. */
  readonly hasNewUsers?: boolean;
  readonly headers?: Record<string, string>;
  /** Response headers that show the route's work. The pod returns its path as `x-path`. */
  readonly expected?: Record<string, RegExp>;
  /** The rules of Traefik's routers besides the host, and their middlewares. Absent if Traefik lacks the feature. */
  readonly traefik?: { rules?: string[]; middlewares?: (pod: string) => object[]; service?: string };
  /** The route that it is compared with in instructions, and the target for the ratio. */
  readonly target?: readonly [baseline: string, atMost?: number];
}

export const USERS = 10;
const range = (count) => Array.from({ length: count }, (_, index) => index);

const keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
const ISSUER = "https://issuer.example.com/realms/shop";
const AUDIENCE = "shop";

/** An RS256 token with the 14 claims that an identity provider typically writes. */
function bearer(user: number) {
  const id = hash("md5", `user${user}`);
  const claims = {
    iss: ISSUER,
    aud: AUDIENCE,
    sub: id,
    exp: 4e9,
    iat: 1.7e9,
    jti: id,
    sid: id,
    typ: "Bearer",
    azp: AUDIENCE,
    scope: "openid email profile",
    name: `User ${user}`,
    email: `user${user}@example.com`,
    email_verified: true,
    groups: ["staff", "ops"],
  };
  const text = `${encode({ alg: "RS256", typ: "JWT" })}.${encode(claims)}`;
  return {
    authorization: `Bearer ${text}.${sign("sha256", Buffer.from(text), keys.privateKey).toString("base64url")}`,
  };
}

/** SHA-1 is the cheapest hash that both proxies read. Traefik computes it for every request. */
const htpasswd = range(USERS).map((user) => `user${user}:{SHA}${hash("sha1", `password${user}`, "base64")}`);
const ORIGINS = ["https://a.example.com", "https://b.example.com", "https://app.example.com"];

/** Sealing is randomized, and a browser sends the same cookie each time. */
const SESSIONS = range(USERS).map((user) =>
  sessionCookie("Secret default/client", "session.test", { user: `user${user}`, groups: ["ops", "staff"] }),
);

/** The headers that the benchmark's auth service returns. */
export const IDENTITY = { "x-auth-request-user": "ann", "x-auth-request-email": "ann@example.com" };

/** As with oauth2-proxy. Traefik's middleware also copies the headers, and redirects after a 401. */
const usualAuth = {
  annotations: nginx({
    "auth-url": "http://web.default.svc/identify",
    "auth-response-headers": Object.keys(IDENTITY).join(","),
    "auth-signin": "https://login.example.com/start",
  }),
  middlewares: (pod) => [
    {
      forwardAuth: {
        address: `http://${pod}/identify`,
        authResponseHeaders: Object.keys(IDENTITY),
        authSigninURL: "https://login.example.com/start",
      },
    },
  ],
  expected: { "x-identity": /^ann ann@example\.com$/ },
};

export const SECRETS = [
  opaque("users", { auth: htpasswd.join("\n") }),
  opaque("issuer", { "pubkey.pem": keys.publicKey.export({ type: "spki", format: "pem" }) }),
  opaque("client", clientEntries()),
];

/** Features that a route can combine. One without `middlewares` has no equivalent in Traefik's open-source edition. */
const FEATURES = {
  guarded: {
    annotations: native({ "allowlist-source-range": ALLOWED.join(","), "response-set-header": "X-Frame-Options DENY" }),
    middlewares: () => [{ ipAllowList: { sourceRange: ALLOWED } }, { headers: { frameDeny: true } }],
    expected: { "x-frame-options": /^DENY$/ },
  },
  // Traefik gets no body limit: its only one buffers every response too.
  rewrite: {
    tls: true,
    path: "/items(/|$)(.*)",
    annotations: nginx({ "use-regex": true, "rewrite-target": "/$2", "proxy-body-size": "10m" }),
    middlewares: () => [
      { headers: { stsSeconds: 31_536_000, stsIncludeSubdomains: true } },
      { replacePathRegex: { regex: "(?i)^/items(/|$)(.*)", replacement: "/$2" } },
    ],
    expected: { "x-path": /^\/\d+$/, "strict-transport-security": /max-age/ },
  },
  cors: {
    annotations: native({ "cors-enable": true, "cors-allow-origin": ORIGINS.join(",") }),
    middlewares: () => [{ headers: { accessControlAllowOriginList: ORIGINS, addVaryHeader: true } }],
    headers: { origin: ORIGINS[2] },
    expected: { "access-control-allow-origin": /app/ },
  },
  basic: {
    annotations: native({ "auth-secret": "users" }),
    middlewares: () => [{ basicAuth: { users: htpasswd } }],
    credentials: (user) => ({ authorization: `Basic ${btoa(`user${user}:password${user}`)}` }),
  },
  jwt: {
    annotations: native({ "jwt-secret": "issuer", "jwt-issuer": ISSUER, "jwt-audience": AUDIENCE }),
    credentials: bearer,
  },
  session: {
    annotations: native({ "sso-auth": "client", "sso-auth-allowed-groups": "staff" }),
    credentials: (user) => ({ cookie: SESSIONS[user] }),
  },
  limited: {
    annotations: native({ "rate-limit-requests": 1_000_000, "rate-limit-period": "1s" }),
    middlewares: () => [{ rateLimit: { average: 1_000_000, burst: 1_000_000 } }],
  },
  external: {
    annotations: native({ "auth-url": "http://web.default.svc/check" }),
    middlewares: (pod) => [{ forwardAuth: { address: `http://${pod}/check` } }],
  },
  identity: { ...usualAuth, credentials: (user) => ({ cookie: `session=user${user}` }) },
  cookie: { ...usualAuth, credentials: (user) => ({ cookie: `session=${hash("md5", `user${user}`).repeat(94)}` }) },
};

function withFeatures(name: string, ids: string[], target, more = {}): Route {
  const features = ids.map((id) => FEATURES[id]);
  const merged = (field) => Object.assign({}, ...features.map((feature) => feature[field]));
  const { tls, path, credentials } = Object.assign({}, ...features);
  const id = [...ids, ...(more.hasNewUsers ? ["new"] : [])].join("-") || "plain";
  const host = `${id}.test`;
  const spec = tls ? { tls: [{ hosts: [host], secretName: "site" }] } : {};
  const traefik = {
    rules: path && [`PathRegexp(\`(?i)^${path}\`)`],
    middlewares: (pod) => features.flatMap(({ middlewares }) => middlewares(pod)),
  };
  return {
    name,
    host,
    tls,
    credentials,
    target,
    headers: merged("headers"),
    expected: merged("expected"),
    ...more,
    objects: [ingress(id, { [path ? `~${host}${path}` : `${host}/`]: "web" }, spec, merged("annotations"))],
    traefik: features.every(({ middlewares }) => middlewares) ? traefik : undefined,
  };
}

const numbers = (count) => range(count).map((n) => String(n).padStart(3, "0"));

/** One Ingress for each path. The request matches the last. */
function regexPaths(name: string, count: number, start: string, target?): Route {
  const id = `regex-${count}${start && "-common"}`;
  const host = `${id}.test`;
  const paths = numbers(count).map((n) => `${start}/svc${n}(/|$)(.*)`);
  const regex = native({ "path-type": "regex" });
  return {
    name,
    host,
    target,
    prefix: `${start && "/v1"}/svc${numbers(count).at(-1)}/`,
    objects: paths.map((path, n) => ingress(`${id}-${n}`, { [`~${host}${path}`]: "web" }, {}, regex)),
    traefik: { rules: paths.map((path) => `PathRegexp(\`^${path}\`)`) },
  };
}

const withHeader = (value) => ({ headers: [{ name: "x-tenant", value }] });

/** One HTTPRoute for each value of a header. The request matches the last. */
function headerRules(name: string, count: number, target?): Route {
  const host = `headers-${count}.test`;
  const tenants = numbers(count);
  return {
    name,
    host,
    target,
    isHttpRoute: true,
    headers: { "x-tenant": tenants.at(-1) },
    objects: tenants.map((n) => route(`headers-${count}-${n}`, [rule(withHeader(n), "web")], { hostnames: [host] })),
    traefik: { rules: tenants.map((n) => `Header(\`x-tenant\`, \`${n}\`)`) },
  };
}

const weights = { backendRefs: [backendRef("web", { weight: 9 }), backendRef("canary", { weight: 1 })] };

const ALL: readonly Route[] = [
  withFeatures("Plain", [], undefined),
  withFeatures("Allow list and a header", ["guarded"], ["Plain"]),
  withFeatures("Regex rewrite with TLS", ["rewrite"], ["Plain", 1.8]),
  withFeatures("CORS", ["cors"], ["Plain", 1.8]),
  withFeatures("Basic auth", ["basic"], ["Plain", 1.8]),
  withFeatures("Known JWT", ["jwt"], ["Plain", 1.8]),
  withFeatures("CORS and JWT", ["cors", "jwt"], ["Plain", 2.5]),
  withFeatures("Rewrite, CORS and basic auth", ["rewrite", "cors", "basic"], ["Plain", 2.5]),
  withFeatures("New JWT", ["jwt"], ["Plain"], { hasNewUsers: true }),
  withFeatures("OIDC login session", ["session"], ["Plain"]),
  withFeatures("Rate limit", ["limited"], ["Plain"]),
  withFeatures("External auth", ["external"], ["Plain"]),
  withFeatures("External auth with an identity", ["identity"], ["Plain", 4.5]),
  withFeatures("External auth with a 3 kB cookie", ["cookie"], ["Plain", 5]),
  {
    name: "Weights and a header match",
    host: "weights.test",
    target: ["Plain", 1.5],
    isHttpRoute: true,
    headers: { "x-tenant": "a" },
    objects: [route("weights", [rule(withHeader("a"), "web", weights)], { hostnames: ["weights.test"] })],
    traefik: { rules: ["Header(`x-tenant`, `a`)"], service: "weighted" },
  },
  regexPaths("10 regex paths", 10, "", ["Plain"]),
  regexPaths("300 regex paths", 300, "", ["10 regex paths", 1.2]),
  regexPaths("10 with a common start", 10, "/v[0-9]+", ["Plain"]),
  regexPaths("300 with a common start", 300, "/v[0-9]+", ["10 with a common start", 2.2]),
  headerRules("10 header rules", 10, ["Plain"]),
  headerRules("300 header rules", 300, ["10 header rules", 1.2]),
];

const selected = ALL.filter(({ name }) => new RegExp(process.env.HAPTIC_ROUTES ?? "", "i").test(name));
const baselines = new Set(["Plain", ...selected.map(({ target }) => target?.[0])]);

/** The routes whose names match `HAPTIC_ROUTES`, and their baselines. */
export const ROUTES = ALL.filter((each) => selected.includes(each) || baselines.has(each.name));
