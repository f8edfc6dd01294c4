/** A policy that cannot be enforced blocks the route rules that use it, and shows in the status and at admission. */
import { generateKeyPairSync } from "node:crypto";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { configMap, native, opaque } from "../annotations/fixtures.ts";
import { gateway, listener, problems, routeProblems, statusOf } from "../gateway/objects.ts";
import { reasons, trafficSuite } from "../harness/index.ts";
import { annotated, BCRYPT, withEdge } from "../routes/site.ts";
import {
  apiKey,
  guarded,
  immutable,
  immutableMap,
  issuer,
  KIND,
  onKinds,
  policy,
  routeTarget,
  serviceOf,
  site,
  startPod,
  target,
  uses,
} from "./fixtures.ts";

const rsa = (modulusLength) =>
  generateKeyPairSync("rsa", { modulusLength }).publicKey.export({ type: "spki", format: "pem" });
const jwt = (more) => ({ authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256", ...more } } });

/** For each kind of Secret: the policy spec that refers to it, its data key, a valid value and malformed values. */
const SECRETS = {
  basic: [(name) => ({ authentication: { basic: { secretRef: { name } } } }), "auth", `ann:${BCRYPT}`, "ann:$9$x"],
  keys: [apiKey, "keys", "key", "# none", "key:a\nkey:b"],
  jwt: [(name) => ({ authentication: { jwt: { secretRef: { name } } } }), "pubkey.pem", rsa(2048), "text", rsa(1024)],
};
const CONFIG_MAPS = {
  lists: [
    (name) => ({ sourceAddress: { configMapRef: { name } } }),
    "source-address.yaml",
    "allow: [10.0.0.0/8]",
    "allow: [",
    "- 10.0.0.1",
    "{}",
    "allow: []",
    "allow: 10.0.0.1",
    "deny: [10.0.0.0/33]",
    "deny: [[10.0.0.1]]",
    "deny: [10.0.0.1]\nalow: [10.0.0.2]",
  ],
  metadata: [
    (name) => jwt({ resourceMetadata: { configMapRef: { name } } }),
    "metadata.json",
    '{"resource": "https://a.test"}',
    "{",
    "[]",
    '{"resource": 1}',
    JSON.stringify({ resource: "x".repeat(9000) }),
  ],
  catalog: [
    (name) => ({ waf: { policy: "strict", catalogRef: { name } } }),
    "policies.yaml",
    "strict: {}",
    "a: [",
    "b: {}",
  ],
};

/** `reason` is that of the policy's conditions, and `message` a part of the denial. */
const cases = [];
for (const [kinds, reason, mutable, frozen] of [
  [SECRETS, "InvalidCredentialRef", opaque, immutable],
  [CONFIG_MAPS, "InvalidConfigMapRef", configMap, immutableMap],
]) {
  for (const [kind, [spec, entry, valid, ...malformed]] of Object.entries(kinds)) {
    const add = (suffix, message, make) => {
      const name = `${kind}-${suffix}`;
      cases.push({ name, reason, message, spec: spec(name), objects: make ? [make(name)] : [] });
    };
    add("missing", /does not exist/);
    add("mutable", /Set immutable: true/, (name) => mutable(name, { [entry]: valid }));
    add("empty", new RegExp(`"${kind}-empty" (needs the|has no) entry "?${entry}`), (name) =>
      frozen(name, { other: valid }),
    );
    for (const [index, text] of malformed.entries()) {
      add(index, /unusable|malformed|two consumers|weak RSA/, (name) => frozen(name, { [entry]: text }));
    }
  }
}
cases.push({ name: "waf", reason: "WAFPolicyNotFound", message: /does not exist/, spec: { waf: { policy: "other" } } });
cases.push({
  name: "answering-missing",
  reason: "InvalidCredentialRef",
  message: /does not exist/,
  spec: { ...apiKey("absent"), fixedResponse: { statusCode: 200, body: "private" } },
});

const forwards = (...headers) => jwt({ forwardClaims: headers.map((header) => ({ claim: "sub", header })) });
for (const [index, [message, spec]] of [
  [/allow\[1\] is invalid/, { sourceAddress: { allow: ["10.0.0.1", "10.0.0.0/33"] } }],
  [/both lists and a configMapRef/, { sourceAddress: { deny: ["10.0.0.1"], configMapRef: { name: "a" } } }],
  [/needs oidc, basic, apiKey or jwt/, { authentication: { satisfy: "any" } }],
  [/header Authorization/, forwards("Authorization")],
  [/header x_user/, forwards("X-User", "x_user")],
  [/Add allowedGroups/, jwt({ groupsClaim: "roles" })],
  [/path is invalid/, jwt({ resourceMetadata: { configMapRef: { name: "a" }, path: "/a/../b" } })],
  [/key is invalid/, { rateLimit: { requests: 1, key: "tenant" } }],
  [/needs requests/, { rateLimit: { period: "1s" } }],
  [/more than an hour/, { rateLimit: { requests: 1, period: "1m", burst: 61 } }],
  [/address is invalid/, { backend: { healthCheck: { address: "127.0.0.1" } } }],
  [/both hashKey and loadBalancing/, { backend: { hashKey: "$uri", loadBalancing: "source" } }],
  [/needs the shared cache/, { cache: {} }],
  [/has no settings/, {}],
].entries()) {
  cases.push({ name: `invalid-${index}`, reason: "Invalid", message, spec });
}

const concurrent = { rateLimit: { concurrentRequests: 1 } };
const objects = [
  serviceOf("web", await startPod("web")),
  issuer,
  ...cases.map(({ name, spec, objects: own = [] }) => [own, guarded(name, spec)]),
  guarded("valid", { rateLimit: { requests: 1, period: "1m", burst: 60, exempt: ["127.0.0.0/8"] } }),
  gateway("limited", [listener("http", "HTTP", 80)]),
  [1, 2, 3, 4].map((n) => policy(`limited-${n}`, { ...target("limited"), ...concurrent })),
  guarded("twice", concurrent, "web", {}, "limited"),
  site("annotated", "web", { filters: [] }, "limited").map((each) =>
    annotated(each, native({ "rate-limit-connections": 9, "rate-limit-key": "$request_id" })),
  ),
];
const build = (version) =>
  withEdge({ version, libraries: ["spoa-hub"], extraContext: { spoaHub: { allowCatalogs: true } } }).put(...objects);

trafficSuite("broken route policies", build, (suite) => {
  const both = onKinds(suite);

  both(
    "a route with an invalid policy answers 503, and stays accepted if only a dependency is at fault",
    async ({ outcome, rendered, kind }) => {
      assert.equal([await outcome("valid"), routeProblems(rendered, "valid", kind)], ["web", ""]);
      for (const { name, reason, message } of cases) {
        const unresolved = reason === "Invalid" ? "" : ` ResolvedRefs=False/${reason}`;
        const [ancestor] = statusOf(rendered, KIND, name).ancestors;
        assert.equal(
          [name, await outcome(name), routeProblems(rendered, name, kind), problems(ancestor)],
          [name, 503, unresolved.trim() || "Accepted=False/UnsupportedValue", `Accepted=False/${reason}${unresolved}`],
        );
        assert.match(ancestor.conditions[0].message, message);
      }
    },
  );

  both(
    "a route answers 503 if the route and its Gateway together set more than four limits on concurrent requests",
    async ({ outcome, rendered, kind }) => {
      for (const name of ["twice", "annotated"]) {
        assert.is(await outcome(name, { via: "limited" }), 503);
        assert.is(routeProblems(rendered, name, kind), "Accepted=False/UnsupportedValue");
      }
    },
  );
});

const denial = (live, alias, name) =>
  live.render({ alias, id: `default/${name}` }).then(
    () => "admitted",
    ({ message }) => message,
  );

test("the admission webhook denies both an invalid HAProxyRoutePolicy and a GRPCRoute that references that policy", async () => {
  const live = build();
  assert.is(await denial(live, "routePolicies", "valid"), "admitted");
  for (const { name, message } of cases.filter((each) => /-(mutable|0)$/.test(each.name))) {
    for (const alias of ["routePolicies", "grpcRoutes"]) assert.match(await denial(live, alias, name), message);
  }
  assert.match(await denial(live, "routePolicies", "twice"), "already limit the rule's concurrent requests");
});

test("admission only warns of a missing Secret or ConfigMap, unless that would close a route or there is another fault", async () => {
  const live = build();
  for (const { name, spec } of cases.filter((each) => each.name.endsWith("-missing"))) {
    const [route] = site("new", "web", uses(name));
    const early = policy("early", { ...spec, ...routeTarget("absent") });
    const [unchanged] = site(name);
    for (const object of [policy("new", spec), early, policy(name, spec), route, unchanged]) {
      const [{ result, message, warnings }] = await live.review(object);
      assert.is(result, "allowed", `${object.kind} ${name}: ${message}`);
      if (object.metadata.name === "new") assert.match(warnings.join("\n"), "does not exist. Create it first");
    }
  }
  const alsoMutable = { ...apiKey("keys-mutable"), sourceAddress: { configMapRef: { name: "absent" } } };
  for (const [object, expected] of [
    [policy("valid", apiKey("absent")), "does not exist. Create it first"],
    [policy("new", { ...apiKey("absent"), ...routeTarget("valid") }), "The HTTPRoute valid would return 503"],
    [policy("new", { ...apiKey("absent"), ...target("edge") }), "The Gateway edge would return 503"],
    [site("valid", "web", uses("answering-missing"))[0], "does not exist. Create it first"],
    [policy("new", alsoMutable), "Set immutable: true"],
  ]) {
    const [{ result, message }] = await live.review(object);
    assert.is.not(result, "allowed");
    assert.match(message, expected);
  }
});

test("a policy that takes WAF rules from a ConfigMap is rejected, and the error names the setting that allows it", async () => {
  const waf = { waf: { policy: "strict", catalogRef: { name: "rules" } } };
  for (const [libraries, spec, message] of [
    [[], waf, "needs the library spoa-hub"],
    [["spoa-hub"], waf, "needs spec.templatingSettings.extraContext.spoaHub.allowCatalogs"],
  ]) {
    const live = withEdge({ libraries }).put(serviceOf("web"), guarded("app", spec));
    const rendered = await live.put(immutableMap("rules", { "policies.yaml": "strict: {}" })).render();
    assert.is(routeProblems(rendered, "app"), "Accepted=False/UnsupportedValue");
    assert.match(await denial(live, "routePolicies", "app"), message);
  }
});

test("an HAProxyRoutePolicy that targets a nonexistent Gateway or listener gets a TargetNotFound Event", async () => {
  const extensionRef = { group: "haproxy-haptic.org", kind: "RoutePolicy", name: "edge" };
  const targets = { edge: target("edge"), gateway: target("egde"), listener: target("edge", "htp") };
  const live = withEdge().put(
    serviceOf("web"),
    Object.entries(targets).map(([name, spec]) => policy(name, { ...spec, sourceAddress: { deny: ["10.0.0.1"] } })),
    site("app", "web", { filters: [{ type: "ExtensionRef", extensionRef }] }),
  );
  const rendered = await live.render();
  assert.equal(
    Object.keys(targets).map((name) => reasons(rendered, `${KIND} default/${name}`)),
    [[], ["TargetNotFound"], ["TargetNotFound"]],
  );
  assert.match(await denial(live, "httpRoutes", "app"), "and the kind HAProxyRoutePolicy");
});

test.run();
