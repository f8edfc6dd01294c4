/** One rule judges a setting in each of its spellings. The catalog supplies the settings and most spellings. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { readRouteCatalog } from "../../../src/engine/config/index.ts";
import { native } from "../annotations/fixtures.ts";
import { backendRef, filter } from "../gateway/objects.ts";
import { immutable, issuer, JWKS_URL, policy, routeTarget, uses, withKeySet } from "../policies/fixtures.ts";
import { clientEntries, signInContext } from "../routes/sessions.ts";
import { middleware, traefikAnnotations, traefikObject } from "../traefik/objects.ts";
import { anHTTPRoute, anIngress, anIngressRoute, annotated, cluster, hostOf, verdicts } from "./fixtures.ts";

const limit = { annotations: { "rate-limit-rps": 5 }, policy: { rateLimit: { requests: 5 } } };
const hstsHeader = (value) => [
  { annotations: { "response-set-header": `Strict-Transport-Security: ${value}` } },
  { filter: filter("ResponseHeaderModifier", { set: [{ name: "strict-transport-security", value }] }) },
  { middleware: { headers: { customResponseHeaders: { "Strict-Transport-Security": value } } } },
];
const hstsRemovals = [
  { annotations: { hsts: false } },
  { annotations: { "response-remove-header": "Strict-Transport-Security" } },
  { filter: filter("ResponseHeaderModifier", { remove: ["Strict-Transport-Security"] }) },
  ...hstsHeader(`max-age=0`),
];
const rates = (perSecond) => [
  { annotations: { "rate-limit-rps": perSecond } },
  { annotations: { "rate-limit-rpm": perSecond * 60 } },
  {
    annotations: { "rate-limit-requests": perSecond * 10, "rate-limit-period": "10s" },
    policy: { rateLimit: { requests: perSecond * 10, period: "10s" } },
  },
  { middleware: { rateLimit: { average: perSecond, burst: 10 } } },
];
const keyed = (key, sourceCriterion) => [
  {
    annotations: { ...limit.annotations, "rate-limit-key": key },
    policy: { rateLimit: { requests: 5, key } },
    middleware: { rateLimit: { average: 5, sourceCriterion } },
  },
];
const bursts = (burst) => [
  { annotations: { "rate-limit-rps": 5, "rate-limit-burst": burst }, policy: { rateLimit: { requests: 5, burst } } },
  { annotations: { "rate-limit-rps": 5, "rate-limit-burst-multiplier": burst / 5 } },
  { annotations: { "rate-limit-rpm": burst, "rate-limit-burst-multiplier": 1 } },
  { middleware: { rateLimit: { average: 5, burst } } },
];
const sized = (bytes) => ({
  annotations: { "max-request-body-size": bytes },
  policy: bytes ? { request: { maxBodySize: String(bytes) } } : undefined,
  middleware: { buffering: { maxRequestBodyBytes: bytes } },
});
const exempting = (network) => ({
  annotations: { ...limit.annotations, "rate-limit-allowlist": network },
  policy: { rateLimit: { requests: 5, exempt: [network] } },
});
const allowing = (network) => ({
  annotations: { "allowlist-source-range": network },
  policy: { sourceAddress: { allow: [network] } },
  middleware: { ipAllowList: { sourceRange: [network] } },
});

/** The value of each guard, and its forms that the catalog cannot supply. */
const GUARDS = {
  "allowlist-source-range": [["10.0.0.0/8"], { middleware: { ipAllowList: { sourceRange: ["10.0.0.0/8"] } } }],
  "denylist-source-range": [["10.0.0.0/8"]],
  "client-lists": [["scanners"]],
  "api-key-secret": ["keys"],
  "auth-secret": ["users", { middleware: { basicAuth: { secret: "users" } } }],
  "auth-tls-secret": ["ca"],
  "auth-url": [
    "http://auth.test/check",
    { middleware: { forwardAuth: { address: "http://auth.test/check" } } },
    { filter: filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth"), http: {} }) },
  ],
  oauth: ["oauth2_proxy"],
  "jwt-secret": ["issuer"],
  "jwt-jwks-url": [JWKS_URL],
  "jwt-providers": [
    "corp=shop",
    { policy: { authentication: { jwt: { providers: [{ name: "corp", audience: "a" }] } } } },
  ],
  "rate-limit-rps": [5, ...rates(5)],
  "rate-limit-rpm": [5, ...rates(5)],
  "rate-limit-requests": [5, ...rates(5)],
  "rate-limit-connections": [5, { middleware: { inFlightReq: { amount: 5 } } }],
  "allowed-methods": [["GET"]],
  "require-headers": [["X-Team"]],
  "require-content-type": [["text/plain"]],
  "sso-auth": ["client"],
  "require-sni-host-match": [true],
  "fixed-response": [true, { policy: { fixedResponse: { statusCode: 503 } } }],
  waf: [true, { annotations: { "waf-policy": "default" }, policy: { waf: { policy: "default" } } }],
  "waf-policy": ["default", { policy: { waf: { policy: "default" } } }],
  "waf-mode": ["detect", { policy: { waf: { policy: "default", mode: "detect" } } }],
};

const SECRETS = [
  immutable("keys", { keys: "key:acme" }),
  immutable("users", { auth: "ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=" }),
  immutable("client", clientEntries()),
  issuer,
];

const context = cluster({}).extraContext;
const catalog = context.annotationSettings;
const { dialects } = readRouteCatalog(context);

function formsOf(setting) {
  const [value, ...others] = GUARDS[setting];
  const { field, fieldValue, type } = catalog[setting];
  const isPlainField = field && fieldValue === undefined && type !== "providers";
  const spec = isPlainField ? field.split(".").reduceRight((inner, key) => ({ [key]: inner }), value) : undefined;
  if (setting === "jwt-secret") spec.authentication.jwt.algorithm = "ES256";
  const algorithm = setting === "jwt-secret" && { "jwt-algorithm": "ES256" };
  return [{ annotations: { [setting]: value, ...algorithm }, policy: spec }, ...others];
}

const guards = Object.keys(catalog).filter((name) => catalog[name].guard);
const CASES = [
  ...guards.flatMap((setting) => [
    { rule: { setting, forbid: true }, denied: formsOf(setting), admitted: [] },
    { rule: { setting, required: true }, denied: [{ annotations: {} }], admitted: formsOf(setting) },
  ]),
  {
    rule: { setting: "rate-limit-rps", max: 100 },
    denied: [...rates(200), { annotations: { "rate-limit-rps": 0 } }, exempting("0.0.0.0/0")],
    admitted: rates(100),
  },
  { rule: { setting: "rate-limit-allowlist", forbid: true }, denied: [exempting("10.0.0.0/8")], admitted: [limit] },
  {
    rule: { setting: "rate-limit-key", allowed: ["ip"] },
    denied: [
      ...keyed("$http_x_id", { requestHeaderName: "X-Id" }),
      { annotations: { ...limit.annotations, "src-ip-header": "X-Id" } },
      { middleware: { rateLimit: { average: 5, sourceCriterion: { ipStrategy: { depth: 1 } } } } },
    ],
    admitted: keyed("ip"),
  },
  // ingress-nginx's limits admit one more request at once.
  { rule: { setting: "rate-limit-burst", max: 51 }, denied: bursts(55), admitted: bursts(50) },
  { rule: { setting: "max-request-body-size", max: "1k" }, denied: [sized(1025), sized(0)], admitted: [sized(1024)] },
  { rule: { setting: "hsts", required: true }, denied: hstsRemovals, admitted: [{ annotations: {} }] },
  {
    rule: { setting: "hsts-max-age", min: 1000 },
    denied: [
      ...[0, 999].map((age) => ({ annotations: { "hsts-max-age": age }, policy: { hsts: { maxAgeSeconds: age } } })),
      { middleware: { headers: { stsSeconds: 999 } } },
      ...hstsRemovals,
    ],
    admitted: [{ annotations: { "hsts-max-age": 1000 }, middleware: { headers: { stsSeconds: 1000 } } }],
  },
  {
    rule: { setting: "allowlist-source-range", required: true, allowed: ["10.0.0.0/8"] },
    denied: [
      allowing("0.0.0.0/0"),
      allowing("10.0.0.0/7"),
      { annotations: { "allowlist-source-range": "10.1.0.0/16", "src-ip-header": "X-Id" } },
    ],
    admitted: [allowing("10.1.0.0/16")],
  },
  {
    rule: { setting: "auth-secret", required: true },
    denied: [
      {
        annotations: { "auth-secret": "users", "allowlist-source-range": "10.0.0.0/8", satisfy: "any" },
        policy: {
          authentication: { basic: { secretRef: { name: "users" } }, satisfy: "any" },
          sourceAddress: { allow: ["10.0.0.0/8"] },
        },
      },
    ],
    admitted: [{ annotations: { "auth-secret": "users", satisfy: "any" } }],
  },
].map((each, index) => ({ ...each, name: `${each.rule.setting}-${index}` }));

/** Each way to write the settings in one dialect, or none if it lacks one of them. */
function translate(settings, { annotations, detect }) {
  const textFor = ({ values }, value) =>
    values && !Array.isArray(values) ? Object.keys(values).find((key) => values[key] === value) : String(value);
  return Object.entries(settings).reduce(
    (written, [setting, value]) =>
      annotations
        .filter((each) => each.setting === setting && each.status !== "unsupported")
        .flatMap((each) =>
          written.map((more) => ({ ...more, [detect.annotationPrefixes[0] + each.name]: textFor(each, value) })),
        ),
    [{}],
  );
}

/** Each spelling is a function from an id to the route, followed by the objects that it uses. */
function* spell(form) {
  if (form.annotations) {
    const names = Object.keys(form.annotations);
    for (const written of dialects.flatMap((dialect) => translate(form.annotations, dialect))) {
      yield [`Ingress ${Object.keys(written).join(" ")}`, (id) => [anIngress(id, written)]];
    }
    if (names.every((name) => catalog[name].native !== false)) {
      const own = native(form.annotations);
      const holder = (id) =>
        anIngress(`${id}-host`, { ...own, ...native({ "host-defaults": true }) }, { rules: [{ host: hostOf(id) }] });
      yield ["host defaults", (id) => [anIngress(id), holder(id)]];
      yield ["IngressRoute annotation", (id) => [annotated(anIngressRoute(id), own)]];
      const kindsOf = (name) => catalog[name].kinds ?? context.routeFeatures[catalog[name].feature].kinds;
      if (names.every((name) => kindsOf(name).includes("HTTPRoute"))) {
        yield ["HTTPRoute annotation", (id) => [annotated(anHTTPRoute(id), own)]];
      }
    }
  }
  const nameOf = (id) => id.split("/")[1];
  if (form.policy) {
    yield ["named policy", (id) => [anHTTPRoute(id, uses(nameOf(id))), policy(id, form.policy)]];
    yield ["attached policy", (id) => [anHTTPRoute(id), policy(id, { ...form.policy, ...routeTarget(nameOf(id)) })]];
  }
  if (form.filter) yield ["filter", (id) => [anHTTPRoute(id, { filters: [form.filter] })]];
  if (form.middleware) {
    const used = (id) => middleware(id, form.middleware);
    const listed = (id) => traefikAnnotations({ "router.middlewares": `${id.replace("/", "-")}@kubernetescrd` });
    const reference = (id) => filter("ExtensionRef", { group: "traefik.io", kind: "Middleware", name: nameOf(id) });
    const chain = (id) =>
      traefikObject("Middleware", `${id}-chain`, { chain: { middlewares: [{ name: nameOf(id) }] } });
    const chained = (id) => anIngressRoute(id, { middlewares: [{ name: `${nameOf(id)}-chain` }] });
    yield ["Ingress Middleware", (id) => [anIngress(id, listed(id)), used(id)]];
    yield ["HTTPRoute Middleware", (id) => [anHTTPRoute(id, { filters: [reference(id)] }), used(id)]];
    yield ["IngressRoute chain", (id) => [chained(id), chain(id), used(id)]];
  }
}

test("one rule denies the same violation in each spelling of a setting, and admits each compliant one", async () => {
  const rules = CASES.map(({ name, rule }) => [name, { enabled: true, namespaces: [name], ...rule }]);
  const live = cluster({
    ...withKeySet.extraContext,
    ...signInContext,
    hsts: { enabled: true },
    governance: { rules: Object.fromEntries(rules) },
  });
  const tried = [];
  for (const { name, denied, admitted } of CASES) {
    live.put(SECRETS.map((each) => ({ ...each, metadata: { ...each.metadata, namespace: name } })));
    for (const form of [...denied, ...admitted]) {
      for (const [spelling, build] of spell(form)) {
        const [route, ...used] = build(`${name}/r${tried.length}`);
        live.put(used);
        const label = `${name}, ${spelling}, ${JSON.stringify(form)}`;
        tried.push({ route, label, expected: denied.includes(form) ? name : "admitted" });
      }
    }
  }
  const actual = await verdicts(
    live,
    tried.map(({ route }) => route),
  );
  const wrong = tried.flatMap(({ label, expected }, index) =>
    actual[index] === expected ? [] : `${label}: ${actual[index]}`,
  );
  assert.equal(wrong.join("\n"), "");
  assert.ok(tried.length > 500, `only ${tried.length} spellings`);
});

test("a rule on bursts counts the additional request that ingress-nginx's limits admit", async () => {
  const live = cluster({ governance: { rules: { burst: { enabled: true, setting: "rate-limit-burst", max: 50 } } } });
  const routes = [
    anIngress("team/own", native({ "rate-limit-rps": 10, "rate-limit-burst-multiplier": 5 })),
    anIngress("team/nginx", { "nginx.ingress.kubernetes.io/limit-rps": "10" }),
  ];
  assert.deepEqual(await verdicts(live, routes), ["admitted", "burst"]);
});

test.run();
