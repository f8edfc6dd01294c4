/** Seeded clusters whose routes overlap in hosts and paths, and seeded requests for them. */
import { generator, sampleOf, whole } from "../../support/random.ts";
import { haproxyIngress, haproxytech, native, nginx, opaque } from "../annotations/fixtures.ts";
import { backendRef, caBundle, filter, gateway, listener, route, withGatewayClass } from "../gateway/objects.ts";
import { everyNamespace, httpsListenerSet, sharedGateway, sharedParent } from "../gateway/shared-objects.ts";
import { ingress, issue, startBackend, workload } from "../harness/index.ts";
import { caSecret, ecdsaSecret, rsaSecret } from "../owners/certificates.ts";
import { apiKey, immutable, issuer, policy, uses } from "../policies/fixtures.ts";
import { annotated, BCRYPT, defaultCertificate } from "../routes/site.ts";
import { ingressRoute, middleware, rule as traefikRule, traefikObject } from "../traefik/objects.ts";

const NAMESPACES = ["default", "team"];
const NAMES = ["a.x.test", "b.x.test", "c.b.x.test", "*.x.test", "*.b.x.test", "y.test", ""];
const HOSTS = ["a.x.test", "b.x.test", "c.b.x.test", "d.x.test", "d.b.x.test", "e.d.x.test", "y.test", "z7.test"];
const PREFIXES = ["/", "/", "/api", "/api/", "/api/v1", "/apis", "/img"];
const EXPRESSIONS = ["/api/v[0-9]+", "/api/.*", "/(img|apis)/[a-z]+", "/.*\\.png", "/api(/|$)(.*)"];
const PATHS = ["/", "/api", "/api/", "/api/v1", "/api/v2/a", "/apis", "/apis/a", "/img/a.png", "/API/v1", "/other"];
const SPELLINGS = ["//api/./v1", "/%61pi/v1", "/api/a%20b"];
/** What may take the place of a slash, or end a path, so that applications read it in several ways. */
const SEPARATORS = [
  ";a/",
  ";a/",
  "%2F",
  "%2f",
  "\\",
  "%5C",
  "%252F",
  "%3Ba/",
  "/a/../",
  "/%2e/",
  "/..;/",
  "/a/%2E%2e/",
];
const ENDINGS = [
  ";a",
  ";a",
  ";a",
  "%3Fa",
  "%23",
  "%00",
  "%2F",
  "%zz",
  "%40",
  "/a/..",
  "/..",
  "/../api",
  "/.;a",
  "%C3%A4;",
];
const INSIDE = "127.0.0.0/9";
/** The first is in `INSIDE`, and the last is on no list. */
export const CLIENTS = ["127.1.0.1", "127.2.0.1", "127.200.0.1"];

const podIdentity = await issue(["pod"]);
const pods = {
  web: await startBackend("web"),
  grpc: await startBackend("grpc", { h2c: true }),
  tls: await startBackend("tls", { tls: { cert: podIdentity.certificate, key: podIdentity.key } }),
};

const inNamespace = (namespace) => (object) => ({ ...object, metadata: { ...object.metadata, namespace } });

/** The Secrets, by the name that each covers. */
const SECRETS = [
  ["a.x.test", "a-ecdsa", ecdsaSecret],
  ["a.x.test", "a-rsa", rsaSecret],
  ["b.x.test", "b-rsa", rsaSecret],
  ["d.x.test", "d-ecdsa", ecdsaSecret],
  ["*.x.test", "wild-ecdsa", ecdsaSecret],
  ["*.x.test", "wild-rsa", rsaSecret],
  ["*.b.x.test", "deep-ecdsa", ecdsaSecret],
];

const dependencies = await Promise.all(
  NAMESPACES.map(async (namespace) =>
    [
      ...Object.values(pods).flatMap((pod) => workload(pod)),
      ...(await Promise.all(SECRETS.map(([name, id, create]) => create(`${namespace}/${id}`, name)))),
      immutable("users", { auth: `ann:${BCRYPT}` }),
      opaque("traefik-users", { users: `ann:${BCRYPT}` }),
      immutable("keys", { keys: "key:acme" }),
      issuer,
      caSecret(namespace),
      caBundle("ca", podIdentity.ca),
      policy("key", apiKey("keys")),
      policy("inside", { sourceAddress: { allow: [INSIDE] } }),
      policy("either", {
        authentication: { ...apiKey("keys").authentication, satisfy: "any" },
        sourceAddress: { allow: [INSIDE] },
      }),
    ].map(inNamespace(namespace)),
  ),
);

const password = { "auth-secret": "users" };
const ANNOTATIONS = [
  password,
  { "allowlist-source-range": INSIDE },
  { "allowlist-source-range": "0.0.0.0/0" },
  { "allowlist-source-range": "::/0, 127.1.0.0/16" },
  { "allowlist-source-range": "0.0.0.0/1, 128.0.0.0/1" },
  { "denylist-source-range": "127.2.0.0/15" },
  { ...password, "allowlist-source-range": INSIDE, satisfy: "any" },
  { ...password, "allowlist-source-range": "0.0.0.0/0", satisfy: "any" },
  { "api-key-secret": "keys", "api-key-header": "X-Key" },
  { "jwt-secret": "issuer", "jwt-algorithm": "ES256" },
  { "auth-secret": "missing" },
  { "auth-url": "http://web.default.svc/check" },
  { "allowed-methods": "GET" },
  { "require-headers": "X-Version" },
  { "require-content-type": "application/json" },
  { "require-sni-host-match": true },
  { "rate-limit-requests": 100_000 },
  { "src-ip-header": "X-Client", "allowlist-source-range": INSIDE },
  { "https-redirect": true },
  { "redirect-scheme": "https" },
  { "redirect-host": "a.x.test" },
  { "permanent-redirect": "https://new.test/" },
  { "cors-enable": true, "cors-allow-origin": "https://app.test" },
  { "prefix-rewrite": "/base" },
];
const INGRESS_ANNOTATIONS = [
  { "auth-tls-secret": "ca", "auth-tls-verify-client": "on" },
  { "auth-tls-secret": "ca", "auth-tls-verify-client": "optional" },
  { "host-alias": "d.x.test" },
  { "host-alias-regex": "^z[0-9]\\.test$" },
];

const DIALECT_ANNOTATIONS = [
  nginx({ "use-regex": true }),
  nginx({ "whitelist-source-range": INSIDE }),
  nginx({ "auth-type": "basic", ...password, "whitelist-source-range": INSIDE, satisfy: "any" }),
  nginx({ "use-regex": true, "rewrite-target": "/new", "ssl-redirect": false }),
  nginx({ "app-root": "/api", "enable-cors": true }),
  nginx({ "configuration-snippet": "add_header X-Team shop;" }),
  nginx({ "configuration-snippet": `allow ${INSIDE}; deny all;` }),
  haproxytech({ "allow-list": INSIDE }),
  haproxytech({ "deny-list": "127.2.0.0/15", "ssl-redirect": true }),
  haproxyIngress({ "path-type": "begin" }),
  haproxyIngress({ "path-type": "regex" }),
  haproxyIngress({ "allowlist-source-range": `${INSIDE},!127.2.0.0/16` }),
];

const MIDDLEWARES = {
  inside: { ipAllowList: { sourceRange: [INSIDE] } },
  password: { basicAuth: { secret: "traefik-users" } },
  secure: { redirectScheme: { scheme: "https" } },
  strip: { stripPrefix: { prefixes: ["/api"] } },
};

const GATEWAY_CONDITIONS = [
  { method: "POST" },
  { headers: [{ name: "X-Version", value: "2" }] },
  { headers: [{ name: "X-Version", type: "RegularExpression", value: "[0-9]" }] },
  { queryParams: [{ name: "beta", value: "a b" }] },
];
const TRAEFIK_CONDITIONS = [
  "Method(`POST`)",
  "Header(`X-Version`, `2`)",
  "!Header(`X-Version`, `2`)",
  "Query(`beta`, `a b`)",
  "ClientIP(`127.1.0.0/16`)",
];

class Dice {
  #random;

  constructor(seed) {
    this.#random = generator(seed);
  }

  pick = (items) => items[whole(this.#random, items.length)];
  chance = (probability) => this.#random() < probability;
  some = (items, max) => sampleOf(this.#random, items, whole(this.#random, max + 1));
  times = (count, create) => Array.from({ length: count }, (_, index) => create(index));
  id = (name) => `${this.pick(NAMESPACES)}/${name}`;
}

function createIngress(dice, index, hasDialects) {
  const host = dice.pick(NAMES);
  const offers = dice.some(SECRETS, 2).map(([name, secretName]) => ({ hosts: [name], secretName }));
  if (host !== "" && dice.chance(0.08)) {
    const annotations = { "ssl-passthrough": true, ...dice.pick(ANNOTATIONS.slice(1, 6)) };
    return ingress(dice.id(`pass-${index}`), { [`${host}/`]: "tls" }, {}, native(annotations));
  }
  const own = native(Object.assign({}, ...dice.some([...ANNOTATIONS, ...INGRESS_ANNOTATIONS], 2)));
  const isRegex = dice.chance(0.25);
  const ofKind = hasDialects && dice.chance(0.6) ? dice.pick(DIALECT_ANNOTATIONS) : own;
  const regexMark = hasDialects && dice.chance(0.5) ? nginx({ "use-regex": true }) : native({ "path-type": "regex" });
  const createMatch = () =>
    isRegex ? `~${host}${dice.pick(EXPRESSIONS)}` : dice.pick(["", "", "=", "~"]) + host + dice.pick(PREFIXES);
  const routes = Object.fromEntries(dice.times(2, () => [createMatch(), dice.chance(0.05) ? "missing" : "web"]));
  const defaultBackend = dice.chance(0.1) ? { service: { name: "web", port: { number: 80 } } } : undefined;
  return ingress(
    dice.id(`ingress-${index}`),
    routes,
    { tls: offers, defaultBackend },
    { ...ofKind, ...(isRegex && regexMark) },
  );
}

function createHttpRule(dice) {
  const type = dice.pick(["PathPrefix", "PathPrefix", "Exact", "RegularExpression"]);
  const path = { type, value: dice.pick(type === "RegularExpression" ? EXPRESSIONS : PREFIXES) };
  const cors = { filters: [filter("CORS", { allowOrigins: ["https://app.test"] })] };
  return {
    matches: [Object.assign({ path }, ...dice.some(GATEWAY_CONDITIONS, 1))],
    backendRefs: dice.times(dice.pick([1, 1, 2]), () => backendRef("web")),
    ...(dice.chance(0.3) && dice.pick([uses("key"), uses("inside"), uses("either"), uses("missing"), cors])),
  };
}

function createGatewayRoute(dice, index, parents) {
  const spec = { parentRefs: [dice.pick(parents)], hostnames: dice.some(NAMES.filter(Boolean), 2) };
  if (dice.chance(0.15)) {
    const matches = [{ method: dice.pick([{ service: "api" }, { service: "api", method: "v1" }]) }];
    return route(dice.id(`grpc-${index}`), [{ matches, backendRefs: [backendRef("grpc")] }], spec, "GRPCRoute");
  }
  const object = route(
    dice.id(`http-${index}`),
    dice.times(2, () => createHttpRule(dice)),
    spec,
  );
  return annotated(object, native(Object.assign({}, ...dice.some(ANNOTATIONS, 1))));
}

function createEdge(dice) {
  const named = (hostname) => ({ ...everyNamespace, ...(hostname && { hostname }) });
  const https = (hostname, index) => {
    const fitting = SECRETS.filter(([name]) => hostname === "" || name === hostname || name === "*.x.test");
    const names = new Set([dice.pick(fitting), dice.pick(fitting)].map(([, name]) => name));
    const tls = { certificateRefs: [...names].map((name) => ({ name })) };
    return listener(`https-${index}`, "HTTPS", dice.pick([443, 443, 444]), { ...named(hostname), tls });
  };
  const filters = { requests: uses(dice.pick(["key", "inside"])).filters };
  const validation = { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }] };
  const tls = { certificateRefs: [{ name: "wild-ecdsa" }] };
  return gateway(
    "edge",
    [
      listener("any", "HTTP", 80, everyNamespace),
      listener("named", "HTTP", 80, { ...named(dice.pick(NAMES.slice(0, 5))), ...(dice.chance(0.5) && { filters }) }),
      ...["*.x.test", ...dice.some(["", "a.x.test", "b.x.test", "*.b.x.test"], 3)].map(https),
      listener("pass", "TLS", dice.pick([443, 6443]), { ...named("y.test"), tls: { mode: "Passthrough" } }),
      listener("end", "TLS", 6443, { ...named("*.x.test"), tls: { mode: "Terminate", ...tls } }),
      listener("tcp", "TCP", 5432, everyNamespace),
    ],
    { tls: { frontend: { default: {}, perPort: [{ port: 444, tls: { validation } }] } } },
  );
}

function createStreamRoutes(dice) {
  const create = (kind, sectionName, service, hostnames) => {
    const spec = { parentRefs: [{ name: "edge", namespace: "default", sectionName }], hostnames };
    const object = route(dice.id(sectionName), [{ backendRefs: [backendRef(service)] }], spec, kind);
    return annotated(object, native(dice.pick([{}, ...ANNOTATIONS.slice(1, 6)])));
  };
  return [
    create("TLSRoute", "pass", "tls", ["y.test"]),
    create("TLSRoute", "end", "web", [dice.pick(["*.x.test", "a.x.test"])]),
    create("TCPRoute", "tcp", "web"),
  ];
}

function createIngressRoute(dice, index) {
  const createRule = () => {
    const host = dice.pick([...NAMES.filter(Boolean).map((name) => `Host(\`${name}\`)`), "HostRegexp(`^d\\.`)", ""]);
    const path = dice.pick([
      `PathPrefix(\`${dice.pick(PREFIXES)}\`)`,
      `Path(\`${dice.pick(PREFIXES)}\`)`,
      `PathRegexp(\`^${dice.pick(EXPRESSIONS)}\`)`,
    ]);
    const unreadable = dice.chance(0.03) ? ["Unknown(`a`)"] : [];
    const match = [host, path, ...dice.some(TRAEFIK_CONDITIONS, 1), ...unreadable].filter(Boolean).join(" && ");
    const middlewares = dice.some(Object.keys(MIDDLEWARES), 1).map((name) => ({ name }));
    return traefikRule(match, "web", { middlewares, priority: dice.pick([undefined, undefined, 5, 500]) });
  };
  const spec = dice.pick([
    {},
    { tls: { secretName: "wild-ecdsa" } },
    { entryPoints: ["web"] },
    { entryPoints: ["admin"] },
  ]);
  return ingressRoute(dice.id(`traefik-${index}`), dice.times(2, createRule), spec);
}

function createTraefikObjects(dice) {
  const services = (name) => [{ name, port: 80 }];
  const passthrough = dice.chance(0.5);
  const stream = { match: `HostSNI(\`${dice.pick(HOSTS)}\`)`, services: services(passthrough ? "tls" : "web") };
  const guarded = { match: "HostSNI(`*`)", services: services("web"), middlewares: [{ name: "inside" }] };
  return [
    ...NAMESPACES.flatMap((each) =>
      Object.entries(MIDDLEWARES).map(([name, spec]) => middleware(`${each}/${name}`, spec)),
    ),
    ...dice.times(6, (index) => createIngressRoute(dice, index)),
    traefikObject("MiddlewareTCP", "inside", MIDDLEWARES.inside),
    traefikObject("IngressRouteTCP", "stream", { routes: [stream], tls: { passthrough } }),
    traefikObject("IngressRouteTCP", "port", { routes: [guarded], entryPoints: ["database"] }),
  ];
}

const EVERYTHING = {
  libraries: ["nginx-ingress", "haproxytech", "haproxy-ingress", "traefik", "shared-address"],
  extraContext: {
    sharedAddress: { namespaces: ["infra"] },
    statusAddresses: ["192.0.2.1"],
    traefik: { entryPoints: { admin: { port: 7001, protocol: "http" }, database: { port: 7002, protocol: "tcp" } } },
  },
};

/** `hasDialects` adds the optional libraries for other controllers, and the shared address. */
export function createCluster(seed, version, hasDialects) {
  const dice = new Dice(seed);
  const parents = [{ name: "edge", namespace: "default" }, ...(hasDialects ? [sharedParent] : [])];
  const libraries = withGatewayClass({ version, ...(hasDialects && EVERYTHING) }).put(
    dependencies,
    dice.chance(0.8) ? [defaultCertificate] : [],
    createEdge(dice),
    createStreamRoutes(dice),
    dice.times(hasDialects ? 8 : 12, (index) => createIngress(dice, index, hasDialects)),
    dice.times(10, (index) => createGatewayRoute(dice, index, parents)),
  );
  if (!hasDialects) return libraries;
  const [hostname, secretName] = dice.pick(SECRETS);
  const listenerSet = httpsListenerSet(dice.id(secretName), hostname);
  const parentRefs = [{ kind: "ListenerSet", name: secretName }];
  const onListenerSet = route(`${listenerSet.metadata.namespace}/listed`, [createHttpRule(dice)], { parentRefs });
  return libraries.put(sharedGateway(), listenerSet, onListenerSet, createTraefikObjects(dice));
}

const HEADERS = [
  { "x-version": "2" },
  { "x-version": "3" },
  { "x-client": CLIENTS[0] },
  { "content-type": "application/json" },
  { "content-type": "application/grpc" },
];
const PREFLIGHT = {
  origin: "https://app.test",
  "access-control-request-method": "POST",
  "access-control-request-headers": "x-version",
};

function createPath(dice) {
  if (dice.chance(0.7)) return dice.pick(dice.chance(0.1) ? SPELLINGS : PATHS);
  const path = dice.pick(PATHS).replaceAll(/(?!^)\//g, () => (dice.chance(0.4) ? dice.pick(SEPARATORS) : "/"));
  return path + dice.some(ENDINGS, 2).join("");
}

/** Most requests go to the ports with the most routes. */
export function createRequests(seed, ports, count) {
  const dice = new Dice(seed);
  const busy = ports.filter(({ port }) => port === 80 || port === 443);
  return dice.times(count, () => {
    const method = dice.pick(["GET", "GET", "GET", "POST", "OPTIONS"]);
    return {
      port: dice.pick(dice.chance(0.8) ? busy : ports),
      host: dice.pick(HOSTS),
      target: createPath(dice) + dice.pick(["", "", "?beta=a+b"]),
      method,
      headers: method === "OPTIONS" ? PREFLIGHT : Object.assign({}, ...dice.some(HEADERS, 2)),
      client: dice.pick(CLIENTS),
      supportsOnlyRsa: dice.chance(0.2),
    };
  });
}
