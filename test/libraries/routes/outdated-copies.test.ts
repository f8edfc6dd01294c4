// runner: tier ci
/** Users' copies of released snippets, with routes that use settings which those releases did not have. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { checkStrict, runTests } from "../../../src/cli/validate/run-tests.ts";
import { assembleAndCheck, EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { readLibraries } from "../../../tools/release/names/collect.ts";
import { ROOT } from "../../e2e/harness/configuration.ts";
import { snippetsOf, toSnippets } from "../../support/released-snippets.ts";
import { isFullTier } from "../../support/tier.ts";
import { config, failures, loadText, toYaml } from "../../unit/adapters/validation/suite.ts";
import { repeat } from "../annotations/fixtures.ts";
import { rule } from "../gateway/objects.ts";
import { reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { bearer, issuer, JWKS_URL, policy, uses, withKeySet } from "../policies/fixtures.ts";
import { clientOf, httpRoute, site, withEdge } from "./site.ts";

const [v3, v4, v5] = await Promise.all([snippetsOf("0.3.0"), snippetsOf("0.4.0"), snippetsOf("0.5.0")]);
const v8 = await snippetsOf("0.8.0");
const JWT = "route-guard-auth-300-jwt";
const HEADERS = "annotation-policy-600-request-headers";

const guarded = (name, annotations, jwt) => [
  ...site(name, { "jwt-algorithm": "ES256", "jwt-audience": "shop", ...annotations }),
  policy(name, { authentication: { jwt: { algorithm: "ES256", audience: "shop", ...jwt } } }),
  httpRoute(`${name}-policy`, `${name}-policy.test`, [rule("/", "web", uses(name))]),
];
const secret = { "jwt-secret": "issuer" };
const secretRef = { name: "issuer" };
const objects = [
  workload(await startBackend("web")),
  issuer,
  guarded("secret", secret, { secretRef }),
  guarded("url", { "jwt-jwks-url": JWKS_URL }, { jwksURL: JWKS_URL }),
  guarded("provider", { "jwt-providers": "corp" }, { providers: [{ name: "corp" }] }),
  guarded(
    "gold",
    { ...secret, "jwt-claim-values": "tier=gold" },
    { secretRef, claimValues: [{ claim: "tier", value: "gold" }] },
  ),
  guarded("cookie", { ...secret, "jwt-token-cookie": "token" }, { secretRef, tokenCookie: "token" }),
  site("open", { "request-set-header": "X-Team shop", "request-add-header": "X-Via edge" }),
];
const build = (snippets) => (version) => withEdge({ ...withKeySet, version, snippets }).put(...objects);

const REQUESTS = [{}, ...[{}, { tier: "gold" }].map((claims) => ({ headers: { authorization: bearer(claims) } }))];
const CHECKED = [401, "web", "web"];
const NARROWED = [401, 403, "web"];
const CLOSED = [503, 503, 503];

/** Each route gets no token, a plain one and a gold one, as an Ingress, as an HTTPRoute and with a policy. */
async function assertOutcomes(context, expected): Promise<void> {
  for (const [name, outcomes] of Object.entries(expected)) {
    for (const [api, host] of [
      ["Ingress", name],
      ["HTTPRoute", name],
      ["HTTPRoute", `${name}-policy`],
    ]) {
      assert.equal(await repeat(3, (i) => clientOf(context, api)(host, REQUESTS[i])), outcomes, `${api} ${host}`);
    }
  }
}

trafficSuite("an old copy of the JWT snippet", build({ ...v3(JWT), ...v4(HEADERS) }), (each) => {
  each("routes with a newer source of keys are closed, and an Event names the snippet", async (context) => {
    await assertOutcomes(context, { provider: CLOSED });
    const { events } = context.rendered;
    for (const object of ["Ingress default/provider", "HTTPRoute default/provider", "Policy default/provider"]) {
      assert.match(events.filter((event) => event.includes(`${object}:`)).join(), JWT, object);
    }
    assert.equal(reasons(context.rendered, "Ingress default/provider"), ["OutdatedSnippet"]);
  });

  each("the others keep working, also with a newer setting that bundled code enforces", (context) =>
    assertOutcomes(context, { secret: CHECKED, url: CHECKED, gold: NARROWED }),
  );

  each("a route with a lacking setting that is no guard is served without it", async (context) => {
    const { headers } = (await clientOf(context, "Ingress")("open")).echo;
    assert.equal([headers["x-team"], headers["x-via"]], ["shop", undefined]);
  });
});

const [check5] = Object.values(v5("route-jwt-check"));
const annotateRoute = readLibraries(ROOT).templateSnippets["util-annotate-route"].template;
const olderCheck = {
  "route-jwt-check": check5.replaceAll(/^ *(ClaimValues|Cookie): .*\n/gm, ""),
  // It names jwt-secret and lacks jwt-providers, but only for a warning.
  "util-annotate-route": annotateRoute.replace(' or s["jwt-providers"]', ""),
};

trafficSuite("an older JWT check", build(olderCheck), (each) => {
  each("a newer setting that narrows the guard closes its routes, and one that widens it does not", (context) =>
    assertOutcomes(context, { gold: CLOSED, cookie: CHECKED, secret: CHECKED }),
  );

  each("a guard that bundled code still enforces stays open", (context) =>
    assertOutcomes(context, { provider: CHECKED }),
  );
});

test("a copy that ignores jwt-leeway closes no route, and each gets a warning", async () => {
  const routes = guarded("leeway", { ...secret, "jwt-leeway": "0s" }, { secretRef, leeway: "0s" });
  const libraries = build({ "route-jwt-check": check5.replace('s["jwt-leeway"]', '""') })("3.4").put(routes);
  const warnings = (await libraries.render()).events.filter((event) => event.includes("default/leeway"));
  assert.equal(warnings.map((event) => /^OutdatedSnippet (\w+) .* It is ignored\.$/.exec(event)?.[1] ?? event).sort(), [
    "HAProxyRoutePolicy",
    "HTTPRoute",
    "Ingress",
  ]);
});

test("admission accepts a route that an outdated copy closes, and a cluster default closes it too", async () => {
  const routeDefaults = { "jwt-providers": "corp", "jwt-audience": "shop" };
  const options = { ...withKeySet, extraContext: { ...withKeySet.extraContext, routeDefaults }, snippets: v3(JWT) };
  const libraries = withEdge(options).put(objects[0], site("plain"));
  assert.equal(reasons(await libraries.render(), "Ingress default/plain"), ["OutdatedSnippet"]);
  await libraries.put(site("own", routeDefaults)).render({ alias: "ingresses", id: "default/own" });
});

function check(snippets, templatingSettings = {}, names: string[] = []) {
  const spec = { templateSnippets: toSnippets(snippets), templatingSettings };
  const bundled = withBundledLibraries(names, { ...EMPTY_CONFIG, spec });
  const libraries = bundled.libraries.map(({ object }) => object);
  const { assembled, warnings } = assembleAndCheck(bundled.config, libraries);
  const closed = Object.keys(assembled.spec.templatingSettings.extraContext.unenforcedSettings ?? {});
  // snippet-warnings.test.ts covers the warning that most of these copies get for their internal names.
  const messages = warnings.map(({ message }) => message).filter((message) => !message.includes(" is internal "));
  return { closed, warnings: messages.join("\n") };
}

test("the warning names the copy, the settings that it lacks and those that close routes", () => {
  assert.match(check(v4(HEADERS)).warnings, /^this copy of \S+-request-headers .* not read request-add-header; apply/);
  assert.match(check(v3(JWT)).warnings, /-300-jwt .* not read jwt-providers; routes with jwt-providers return 503/);
  assert.match(check(v4("annotation-policy-430-filter-guards")).warnings, "not read auth-path-as-sent;");
});

test("a setting in extraContext counts once the user has set it", () => {
  const copy = v4("frontend-extra-900-log-fields");
  assert.is(check(copy).warnings, "");
  const settings = { extraContext: { accessLog: { user: true } } };
  assert.match(check(copy, settings).warnings, "not read extraContext.accessLog.user;");
});

test("a replacement that is empty, current, or reads a setting in another way gets no warning", () => {
  const computed = `{% for name in []string{"secret", "jwks-url", "providers"} | filter(each => s["jwt-" + each]) %}
    {{- render "route-jwt-check" inherit_context -}}{% end %}`;
  for (const snippets of [{ [JWT]: "{# off #}" }, { [JWT]: computed }, v8(JWT, "{%%-", "{%%- // mine")]) {
    assert.equal(check(snippets), { closed: [], warnings: "" });
  }
});

test("a copy is not outdated because its table has moved to another snippet", () => {
  for (const name of ["util-nginx-advice", "util-nginx-directives"]) {
    assert.equal(check(v5(name), {}, ["nginx-ingress"]), { closed: [], warnings: "" }, name);
  }
});

test("a comment does not count as a read, and a current copy of a helper does not cover for its caller", () => {
  assert.equal(check(v3(JWT, "{%%-", `{%%- // s["jwt-providers"]`)).closed, ["jwt-providers"]);
  assert.equal(check({ ...v3(JWT), ...v5("route-jwt-check", "60", "30") }).closed, ["jwt-providers"]);
});

test("no route closes for a replacement that reads none of a guard's settings, or omits one that it could know", () => {
  const own = `{% import "util-route-filters" for Filter %}{{ Filter("require_headers", "x-badge") }}`;
  assert.equal(check({ [JWT]: own }), { closed: [], warnings: "" });
  const { closed, warnings } = check(v5("route-jwt-check", `s["jwt-issuer"]`, `"https://idp.test"`));
  assert.equal(closed, []);
  assert.match(warnings, "not read jwt-issuer;");
});

test("a setting is also newer if it came after all that the replacement reads", () => {
  const own = `{% if s["jwt-secret"] %}{{ render "route-jwt-check" inherit_context }}{% end %}`;
  assert.equal(check({ [JWT]: own }).closed, ["jwt-jwks-url", "jwt-providers"]);
});

test("a copy closes routes only if it takes part in enforcing the guard", () => {
  const lists = ["sso-auth-allowed-emails", "sso-auth-allowed-domains", "sso-auth-claim-values"];
  const [signIn] = Object.values(v3("route-sign-in"));
  assert.equal(check({ "route-guard-auth-900-sign-in": signIn }).closed, lists);
  assert.equal(check(v3("route-policy-read-250-sign-in")).closed, []);
  assert.equal(check(v3("util-jwt-keys")).closed, ["jwt-providers"]);
});

async function validate(snippets, name, more = {}) {
  const spec = { templateSnippets: toSnippets(snippets), ...more };
  const loaded = loadText(toYaml({ ...config(), spec }), { bundled: ["haproxy-ingress"] });
  const result = await runTests(loaded, { patterns: [name] });
  return { result, failed: Object.values(failures(result)).join("\n"), warnings: result.tests[0].warnings?.join("\n") };
}

test("a bundled assertion that needs the lacking setting is a warning", async () => {
  const { result, failed, warnings } = await validate(v4(HEADERS), "haproxy-ingress-coverage");
  assert.is(failed, "");
  assert.match(warnings, `your copy of ${HEADERS} does not read`);
  assert.not.ok(checkStrict(true, [], result));
});

if (isFullTier) {
  const NATIVE = "haptic-annotations-coverage";

  test("an assertion about a guard is a warning if such routes close, and blocks if they stay open", async () => {
    const { failed, warnings } = await validate(v3(JWT), NATIVE);
    assert.equal([failed, warnings.includes(JWT)], ["", true]);
    const readsNone = `{% if guard.Scope != "" %}{{ render "route-jwt-check" inherit_context }}{% end %}`;
    assert.match((await validate({ [JWT]: readsNone }, NATIVE)).failed, "/provider/");
  });

  test("another fault of an outdated copy, or of another snippet, still blocks", async () => {
    const edited = v4(HEADERS, `if s["request-id"]`, `if false and s["request-id"]`);
    assert.match((await validate(edited, NATIVE)).failed, "request_id");
    const both = { ...v4(HEADERS), "annotation-policy-160-cors": "{# off #}" };
    assert.match((await validate(both, "haproxy-ingress-coverage")).failed, "forwarded_for");
  });

  test("the user's own tests and HAProxy's check still block", async () => {
    const [ingress] = site("via", { "request-add-header": "X-Via edge" });
    const own = {
      fixtures: { ingresses: [ingress], services: [objects[0][0]] },
      extraContext: { classlessIngresses: "serve" },
      assertions: [{ type: "contains", target: "map:path-prefix.map", pattern: "X-Via" }],
    };
    assert.is((await validate({}, "own", { validationTests: { own } })).failed, "");
    assert.match((await validate(v4(HEADERS), "own", { validationTests: { own } })).failed, "X-Via");
    const broken = v4(HEADERS, "http-request set-var", "http-request set-vra");
    assert.match((await validate(broken, "haproxy-ingress-coverage")).failed, "set-vra");
  });
}

test.run();
