/** What the catalog of route features promises for bundled features and for a user's own. */
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { applyEvents } from "../../../src/toolkit/migration/check/findings.ts";
import { runTests } from "../../../src/cli/validate/run-tests.ts";
import { loadCatalog } from "../../../tools/generate/annotation-coverage.ts";
import { config, failures, loadText, toYaml } from "../../unit/adapters/validation/suite.ts";
import { client, native, opaque, repeat, site as ingressSite } from "../annotations/fixtures.ts";
import { backendRef, filter, gateway, listener, route, routeProblems, statusOf } from "../gateway/objects.ts";
import { ingress, reasons, trafficSuite } from "../harness/index.ts";
import {
  bearer,
  clientOf,
  guarded,
  immutable,
  issuer,
  KIND,
  on,
  policy,
  serviceOf,
  site,
  startPod,
  target,
} from "../policies/fixtures.ts";
import { annotated, BCRYPT, onBothApis, site as bothApis, withEdge } from "../routes/site.ts";

const jwt = (more) => ({ authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256", ...more } } });
const byConsumer = { rateLimit: { requests: 1, period: "1d", key: "consumer" } };
const httpGateway = (name) => gateway(name, [listener("http", "HTTP", 80)]);
const withAnnotations = (objects, annotations) =>
  objects.map((each) => annotated(each, { ...each.metadata.annotations, ...annotations }));
const withoutPolicy = (name, annotations, via) =>
  withAnnotations(site(name, "web", { filters: [] }, via), native(annotations));
const TENANT = "https://shop.example.com/tenant";

const company = {
  detect: { annotationPrefixes: ["example.com/"] },
  annotations: {
    badge: { type: "header", security: true },
    team: { type: "token", feature: "teams" },
    mutual: { type: "bool", security: true },
    legacy: { type: "bool", kinds: ["Ingress"] },
  },
};
const snippets = {
  "annotation-policy-250-badge": `{%- import "util-route-filters" for Filter -%}
    {%- if s.badge %}{{ Filter("require_headers", s.badge) }}{% end -%}`,
  "annotation-backend-700-team": `{%% if s.team { add("body", "http-request set-header X-Team " + s.team + port) } %%}`,
  "annotation-dialect-500-mutual": `{%% if s.mutual { s["auth-tls-secret"] = "default/ca" } %%}`,
};
const own = (name, annotations) =>
  withAnnotations(
    bothApis(name),
    Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`example.com/${key}`, value])),
  );

const OPTIONS = {
  "rate-limit-period": "1m",
  "rate-limit-burst": 5,
  "rate-limit-algorithm": "gcra",
  "fixed-response-code": 403,
  "redirect-code": 301,
  "redirect-query": "drop",
  "cors-max-age": 9,
  satisfy: "any",
};
const eventsOf = ({ events }, object) => events.filter((each) => each.includes(` ${object}: `)).join("\n");

const askAuth = [filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("missing"), http: {} })];
const objects = [
  serviceOf("web", await startPod("web")),
  issuer,
  opaque("users", { auth: `ann:${BCRYPT}` }),
  immutable("keys", { keys: "# keys\nkey1:ann\nkey2:Jürgen\n\nkey4 :dave\r\nkey5\r\n" }),

  guarded(
    "claims",
    jwt({ requiredClaims: ["custom:tenant", TENANT], forwardClaims: [{ claim: TENANT, header: "X-T" }] }),
  ),
  bothApis("cognito", {
    "jwt-secret": "issuer",
    "jwt-algorithm": "ES256",
    "jwt-forward-claims": "cognito:username:X-User",
  }),

  httpGateway("platform"),
  policy("platform", { ...target("platform"), ...jwt() }),
  guarded("team", byConsumer, "web", {}, "platform"),
  withoutPolicy("annotated-team", { "rate-limit-rpm": 1, "rate-limit-key": "consumer" }, "platform"),
  policy("own-token", byConsumer),
  withAnnotations(site("own-token"), native({ "jwt-secret": "issuer", "jwt-algorithm": "ES256" })),
  guarded("anonymous", byConsumer),
  withoutPolicy("realm-below-policy", { "auth-realm": "Staff" }, "platform"),
  withoutPolicy("two-schemes", { "auth-secret": "users" }, "platform"),
  withoutPolicy("forged", { "src-ip-header": "X-Client" }, "platform"),

  bothApis("keys", { "api-key-secret": "keys" }),
  guarded("policy-keys", { authentication: { apiKey: { secretRef: { name: "keys" } } } }),
  bothApis("realm", { "auth-realm": "Staff" }),
  bothApis("signin", { "auth-signin": "https://sso.test/" }),
  ingress("holder", { "shared.test/holder": "web" }, {}, native({ "host-defaults": true, "auth-secret": "users" })),
  ingress("heir", { "shared.test/heir": "web" }, {}, native({ "auth-realm": "Heir" })),
  ingressSite("main", {}),
  ingress("canary", { "main.test/": "other" }, {}, native({ canary: true, "canary-weight": 110 })),
  annotated(
    route("filtered", [{ filters: askAuth, backendRefs: [backendRef("web")] }], on("edge", "filtered")),
    native({ "permanent-redirect": "https://secret.test/" }),
  ),

  withAnnotations(bothApis("prefix"), { "exmaple.com/badge": "X-Badge" }),
  withAnnotations(bothApis("native-prefix"), { "haproxy-haptik.org/allowed-methods": "PUT" }),
  withAnnotations(bothApis("harmless-prefix"), { "exmaple.com/team": "a", "exmaple.com/mutual": "false" }),
  withAnnotations(bothApis("foreign-prefix"), { "other.io/badge": "X-Badge", "exmaple.com/owner": "ann" }),
  bothApis("options", OPTIONS),
  bothApis("switched-off", { "fixed-response": false, "fixed-response-code": 403 }),
  bothApis("cookie", { "session-cookie-name": "s" }),
  ingress(
    "base",
    { "layers.test/base": "web" },
    {},
    native({ "host-defaults": true, "rate-limit-rpm": 9, ...OPTIONS }),
  ),
  ingress("layered", { "layers.test/layered": "web" }, {}, native({ "rate-limit-burst-multiplier": 2 })),
  opaque("twice", { keys: "key1:ann\nkey1:bob\nkey1:ann" }),
  bothApis("twice", { "api-key-secret": "twice" }),
  bothApis("no-secret", { "api-key-secret": "absent" }),
  bothApis("wrong-secret", { "api-key-secret": "users" }),
  bothApis("limit-key", { "rate-limit-rpm": 1, "rate-limit-key": "consumr" }),
  withAnnotations([ingressSite("tunnel", {})], { ...native({ "ssl-passthrough": true }), "example.com/badge": "X-B" }),

  own("badge", { badge: "X-Badge" }),
  own("labelled", { team: "payments" }),
  own("mutual", { mutual: "true" })[1],
  own("legacy", { legacy: "true" })[1],
];
const build = (version) =>
  withEdge({
    version,
    snippets,
    extraContext: {
      annotationDialects: { company },
      routeFeatures: { teams: { kinds: ["Ingress", "HTTPRoute"] } },
      routeDefaults: { "auth-method": "POST" },
    },
  }).put(...objects);

trafficSuite("the catalog of route features", build, (suite) => {
  const both = onBothApis(suite);
  const token = (claims, via) => ({ via, headers: { authorization: bearer(claims) } });

  suite("a route policy can require and forward JWT claims whose names contain colons and slashes", async (context) => {
    const get = clientOf(context);
    const { echo } = await get("claims", token({ "custom:tenant": "a", [TENANT]: "b" }));
    assert.is(echo.headers["x-t"], "b");
    assert.is((await get("claims", token({ [TENANT]: "b" }))).outcome, 401);
  });

  both("an annotation can forward a JWT claim whose name contains a colon as a request header", async (get) => {
    assert.is((await get("cognito", token({ "cognito:username": "ann" }))).echo.headers["x-user"], "ann");
  });

  suite(
    "a per-consumer rate limit counts each JWT subject separately, even if JWT auth is set outside the rate limit's policy",
    async (context) => {
      const get = clientOf(context);
      for (const [name, via] of [["team", "platform"], ["annotated-team", "platform"], ["own-token"]]) {
        const outcomes = await repeat(3, (i) => get(name, token({ sub: i < 2 ? "ann" : "bob" }, via)));
        assert.equal([name, outcomes], [name, ["web", 429, "web"]]);
      }
      assert.is((await get("anonymous")).outcome, 503);
      assert.match(statusOf(context.rendered, "HTTPRoute", "anonymous").parents[0].conditions[0].message, "consumer");
    },
  );

  suite(
    "when a route policy makes an HTTPRoute reject all requests, the policy's status names that HTTPRoute",
    ({ rendered }) => {
      assert.match(statusOf(rendered, KIND, "platform").ancestors[0].conditions[0].message, "HTTPRoute default/forged");
      assert.equal(reasons(rendered, `${KIND} default/platform`), ["RoutesClosed"]);
    },
  );

  both(
    "unusable API keys in a Secret are reported by line number in an Event, and the other keys work",
    async (get, { rendered, api }) => {
      const outcomes = await repeat(3, (i) => get("keys", { headers: { "x-api-key": ["key1", "key2", "key5"][i] } }));
      assert.equal(outcomes, ["web", 401, "web"]);
      for (const object of [`${api} default/keys`, `${KIND} default/policy-keys`]) {
        const event = rendered.events.find((each) => each.includes(` ${object}: `));
        assert.match(event, /^UnsupportedAPIKey .* lines: 3, 5\. /);
        assert.not.match(event, /key2|dave/);
      }
    },
  );

  both(
    "an auth realm or sign-in annotation without an authentication method gives 503 and an Event",
    async (get, { rendered, api }) => {
      for (const name of ["realm", "signin"]) {
        assert.is((await get(name)).outcome, 503);
        assert.equal(reasons(rendered, `${api} default/${name}`), ["InvalidAnnotationValue"]);
      }
    },
  );

  suite(
    "an auth-realm annotation needs no auth method on its own route if, for example, the Gateway's policy sets one",
    async (context) => {
      assert.match((await client(context.proxy)("shared/heir")).headers["www-authenticate"], "Heir");
      assert.is((await clientOf(context)("realm-below-policy", token({}, "platform"))).outcome, "web");
    },
  );

  suite("an ExternalAuth filter runs before an annotation's redirect", async (context) => {
    assert.is((await clientOf(context)("filtered")).outcome, 500);
  });

  suite("an excessive canary weight and conflicting authentication methods each get an Event", ({ rendered }) => {
    assert.ok(reasons(rendered, "Ingress default/canary").includes("CanaryWeightExceeded"));
    assert.equal(reasons(rendered, "HTTPRoute default/two-schemes"), ["AuthenticationConflict"]);
  });

  both(
    "a route returns 503 and gets an Event if a security annotation has a misspelled prefix, such as haproxy-haptik.org",
    async (get, context) => {
      for (const [name, outcome, expected] of [
        ["prefix", 503, ["UnknownAnnotation"]],
        ["native-prefix", 503, ["UnknownAnnotation"]],
        ["harmless-prefix", "web", ["UnknownAnnotation"]],
        ["foreign-prefix", "web", []],
      ]) {
        const seen = [...new Set(reasons(context.rendered, `${context.api} default/${name}`))];
        assert.equal([name, (await get(name)).outcome, seen], [name, outcome, expected]);
      }
    },
  );

  both(
    "an annotation that lacks its prerequisite, such as rate-limit-algorithm without a rate limit, gets an Event",
    async (get, { rendered, api }) => {
      assert.is((await get("options")).outcome, "web");
      for (const name of Object.keys(OPTIONS)) {
        assert.match(eventsOf(rendered, `${api} default/options`), `/${name}: it has no effect without`);
      }
      assert.match(
        eventsOf(rendered, `${api} default/options`),
        /rate-limit-algorithm: .* or rate-limit-rpm\. Add one/,
      );
      assert.match(eventsOf(rendered, "Ingress default/cookie"), /^AnnotationUnused .* for affinity\./);
      for (const object of [`${api} default/switched-off`, "Ingress default/base", "Ingress default/layered"]) {
        assert.is(eventsOf(rendered, object), "");
      }
    },
  );

  both(
    "an API key listed for two consumers is accepted, and an Event gives the duplicate's line number",
    async (get, { rendered, api }) => {
      assert.is((await get("twice", { headers: { "x-api-key": "key1" } })).outcome, "web");
      assert.match(eventsOf(rendered, `${api} default/twice`), /^UnsupportedAPIKey .* lines: 2\. /);
      assert.not.match(eventsOf(rendered, `${api} default/twice`), "key1");
    },
  );

  suite(
    "Events for unusable Secrets and invalid or unsupported annotations name the cause or the fix",
    ({ rendered }) => {
      for (const [object, text] of [
        ["Ingress default/no-secret", "default/absent does not exist. Create it"],
        ["Ingress default/wrong-secret", 'default/users has no usable API key under the key "keys". Add one'],
        ["Ingress default/limit-key", "Use ip, consumer or"],
        ["Ingress default/tunnel", "of example.com/badge cannot be enforced"],
        ["HTTPRoute default/cookie", "Use spec.backend.affinity.cookieName of an HAProxyRoutePolicy"],
      ]) {
        assert.match(eventsOf(rendered, object), text);
      }
    },
  );

  both(
    "user-defined annotations can require a request header and add backend directives",
    async (get, { rendered, api }) => {
      assert.is((await get("badge")).outcome, 400);
      assert.is((await get("badge", { headers: { "x-badge": "1" } })).outcome, "web");
      assert.is((await get("labelled")).echo.headers["x-team"], "payments80");
      assert.equal(reasons(rendered, `${api} default/labelled`), []);
    },
  );

  suite(
    "an HTTPRoute with a user-defined annotation that is meant only for Ingresses gets an UnsupportedAnnotation Event",
    async (context) => {
      const { rendered } = context;
      assert.is(routeProblems(rendered, "mutual"), "Accepted=False/UnsupportedValue");
      assert.is((await clientOf(context)("mutual")).outcome, 503);
      assert.is((await clientOf(context)("legacy")).outcome, "web");
      assert.equal(reasons(rendered, "HTTPRoute default/legacy"), ["UnsupportedAnnotation"]);
    },
  );
});

test("the admission webhook denies an Ingress that has an auth-realm annotation but no authentication method", async () => {
  const live = build().put(policy("unused", byConsumer));
  const verdict = (alias, name) => live.render({ alias, id: `default/${name}` }).then(() => "admitted", String);
  assert.match(await verdict("ingresses", "realm"), "auth-realm: it needs a valid annotation for auth-secret");
  assert.match(await verdict("httpRoutes", "signin"), /HTTPRoute default\/signin: .* for auth-url or oauth/);
  assert.match(await verdict("ingresses", "prefix"), "Ingress default/prefix: exmaple.com/badge");
  assert.match(await verdict("httpRoutes", "anonymous"), "Add spec.authentication");
  for (const [alias, name] of [
    ["ingresses", "heir"],
    ["ingresses", "canary"],
    ["ingresses", "options"],
    ["ingresses", "harmless-prefix"],
    ["ingresses", "twice"],
    ["routePolicies", "team"],
    ["routePolicies", "unused"],
  ]) {
    assert.is(await verdict(alias, name), "admitted");
  }
});

test("the bundled annotation templates pass their embedded tests after a user adds a snippet that requires a header", async () => {
  const template = `{%- import "util-route-filters" for Filter -%}
    {%- if s["require-content-type"] %}{{ Filter("require_headers", "x-new") }}{% end -%}`;
  const spec = { templateSnippets: { "route-guard-request-499-new": { template } } };
  const bundled = ["default", "nginx-ingress", "haproxytech", "haproxy-ingress"];
  const result = await runTests(loadText(toYaml({ ...config(), spec }), { bundled }), { patterns: ["*-coverage"] });
  assert.equal([failures(result), result.passedTests], [{}, 4]);
});

test("migrate-check reports no security risk for a satisfy annotation that has no effect on its Ingress", () => {
  const rules = parse(
    readFileSync(new URL("../../../charts/haptic/files/migrate-check.yaml", import.meta.url), "utf8"),
  );
  const findings = [{ object: "Ingress a/b", key: "satisfy", status: "same", security: true }];
  const notices = new Map([["Ingress a/b", [{ reason: "AnnotationUnused", message: "satisfy: it has no effect" }]]]);
  assert.equal(applyEvents({ kind: "Ingress", namespace: "a", name: "b", findings }, notices, rules, {}), findings);
});

test("in the annotation catalog, every supported annotation belongs to a known feature and is allowed on Ingresses", () => {
  const { features, dialects } = loadCatalog();
  const names = new Set(features.map(({ name }) => name));
  const implemented = dialects
    .flatMap(({ annotations }) => annotations)
    .filter(({ status }) => status !== "unsupported");
  assert.equal(
    implemented
      .filter(({ feature, kinds }) => !names.has(feature) || !kinds.includes("Ingress"))
      .map(({ name }) => name),
    [],
  );
});

test("the feature catalog maps NGINX's whitelist-source-range to the policy field sourceAddress.allow", () => {
  const { features, dialects } = loadCatalog();
  const { annotations } = dialects.find(({ library }) => library === "nginx-ingress");
  const { field, feature } = annotations.find(({ name }) => name === "whitelist-source-range");
  assert.equal([field, features.find(({ name }) => name === feature).isGuard], ["sourceAddress.allow", true]);
});

test.run();
