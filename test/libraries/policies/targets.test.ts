/** Policies whose targetRefs name a route or one of its rules. */
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { backendRef, gateway, listener, problems, route, routeProblems, rule, statusOf } from "../gateway/objects.ts";
import { reasons, trafficSuite } from "../harness/index.ts";
import { httpRoute, withEdge } from "../routes/site.ts";
import {
  apiKey,
  immutable,
  KIND,
  manifests,
  on,
  onKinds,
  policy,
  routeTarget,
  serviceOf,
  site,
  startPod,
  target,
  uses,
} from "./fixtures.ts";

const web = await startPod("web");
const office = { sourceAddress: { allow: ["127.0.1.0/24"] } };
const inOffice = { from: "127.0.1.1" };
const CHALLENGE = "/.well-known/acme-challenge/token";
const LEVELS = ["gateway", "route", "rule", "filter", "annotation"];

const app = (name, more = {}) =>
  httpRoute(name, `${name}.test`, [
    rule("/", "web"),
    rule("/admin", "web", { name: "admin", ...more }),
    rule({ path: { type: "Exact", value: CHALLENGE } }, "web", { name: "challenge" }),
  ]);
const targeted = (name, ruleName, spec) => [app(name), policy(name, { ...routeTarget(name, ruleName), ...spec })];
const level = (name, targets) =>
  policy(name, {
    ...targets,
    request: { requiredHeaders: [name] },
    rewrites: [{ pattern: ".*", replacement: `/${name}` }],
  });
const stream = (name, spec) => [
  route(
    name,
    [{ backendRefs: [backendRef("web")] }],
    { parentRefs: [{ name: "inner", sectionName: name }] },
    "TCPRoute",
  ),
  policy(name, { ...target(name, undefined, "TCPRoute"), ...spec }),
];
const layered = httpRoute(
  "layered",
  "layered.test",
  [rule("/", "web"), rule("/a", "web", { name: "a" }), rule("/b", "web", { name: "b", ...uses("filter") })],
  { "require-headers": "annotation" },
);
const several = (...targets) => ({ targetRefs: targets.flatMap(({ targetRefs }) => targetRefs) });

const objects = [
  serviceOf("web", web),
  immutable("keys", { keys: "key" }),
  [app("dashboard"), ...manifests("dashboard")],
  targeted("named", "admin", office),
  targeted("solver", "challenge", office),
  targeted("edge", undefined, office),
  site("twin", "web", { filters: [] }),
  policy("twin", { ...target("twin", undefined, "GRPCRoute"), ...office }),
  policy("team/twin", { ...routeTarget("twin"), ...office }),
  targeted("invalid", undefined, apiKey("absent")),
  policy("valid", { request: { allowedMethods: ["GET"] } }),
  app("invalid-rule", uses("valid")),
  policy("invalid-rule", { ...routeTarget("invalid-rule", "admin"), ...apiKey("absent") }),
  targeted("renamed", "old", office),
  targeted("blocked", "old", { fixedResponse: { statusCode: 403 } }),
  targeted("unreadable", "old", { sourceAddress: { allow: ["10.0.0.0/33"] } }),
  targeted("tuned", "old", { backend: { maxConnections: 5 } }),
  httpRoute("sign-in", "sign-in.test", [rule("/", "web"), rule("/admin", "web")], { "sso-auth": "absent" }),
  policy("sign-in", { ...routeTarget("sign-in"), backend: { maxConnections: 5 } }),
  policy("early", { ...several(routeTarget("dashboard"), routeTarget("absent")), ...office }),
  gateway("other", [listener("http", "HTTP", 80)], { gatewayClassName: "other" }),
  route("foreign", [rule("/", "web")], on("other")),
  policy("foreign", { ...routeTarget("foreign", "old"), ...office }),

  gateway("inner", [listener("http", "HTTP", 80), listener("listed", "TCP", 9000), listener("keyed", "TCP", 9001)]),
  { ...layered, spec: { ...layered.spec, ...on("inner", "layered") } },
  level("gateway", target("inner", "http")),
  level("route", routeTarget("layered")),
  level("rule", several(routeTarget("layered", "a"), routeTarget("layered", "b"))),
  level("filter"),
  stream("listed", { ...office, forwardedFor: "add" }),
  stream("keyed", apiKey("keys")),
];

trafficSuite(
  "policies that target routes",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const test = onKinds(suite, ["HTTPRoute"]);
    const ofRules = (outcome, name, options) =>
      Promise.all(["/", "/admin", CHALLENGE].map((path) => outcome(name + path, options)));

    test("a policy guards the named rule, or else all rules but ACME challenges", async ({ outcome }) => {
      assert.equal(await ofRules(outcome, "dashboard"), [403, 403, "web"]);
      assert.equal(await ofRules(outcome, "dashboard", inOffice), ["web", "web", "web"]);
      assert.equal(await ofRules(outcome, "named"), ["web", 403, "web"]);
      assert.equal(await ofRules(outcome, "solver"), ["web", "web", 403]);
    });

    onKinds(suite)("a policy skips a namesake of another kind or namespace", async ({ outcome, kind }) => {
      assert.is(await outcome("twin"), kind === "GRPCRoute" ? 403 : "web");
      assert.is(await outcome("twin", inOffice), "web");
    });

    test("the guards of all levels apply, and the most specific policy gives the other settings", async ({ get }) => {
      const send = (path, names) =>
        get(`layered${path}`, { via: "inner", headers: Object.fromEntries(names.map((name) => [name, "1"])) });
      for (const [index, name] of LEVELS.entries()) {
        assert.is((await send("/b", LEVELS.toSpliced(index, 1))).status, 400, name);
      }
      for (const [path, rewritten] of Object.entries({ "/": "/route", "/a": "/rule", "/b": "/filter" })) {
        assert.is((await send(path, LEVELS)).echo.url, rewritten);
      }
    });

    test("an invalid policy closes only its targets", async ({ outcome, rendered }) => {
      assert.equal(await ofRules(outcome, "invalid"), [503, 503, "web"]);
      assert.is(routeProblems(rendered, "invalid"), "ResolvedRefs=False/InvalidCredentialRef");
      assert.equal(await ofRules(outcome, "invalid-rule"), ["web", 503, "web"]);
      assert.is(
        routeProblems(rendered, "invalid-rule"),
        "ResolvedRefs=False/InvalidCredentialRef PartiallyInvalid=True/UnsupportedValue",
      );
    });

    test("an annotation's unusable sign-in closes every rule that a policy has settings for", async ({ outcome }) =>
      assert.equal([await outcome("sign-in"), await outcome("sign-in/admin")], [503, 503]));

    test("a guard for a missing rule closes the route, and a backend setting does not", async ({ outcome }) => {
      for (const name of ["renamed", "blocked", "unreadable"]) {
        assert.equal(await ofRules(outcome, name, inOffice), [503, 503, "web"], name);
      }
      assert.equal(await ofRules(outcome, "tuned"), ["web", "web", "web"]);
    });

    test("a TCPRoute takes address lists, reports other settings and closes under authentication", async ({
      outcome,
      rendered,
    }) => {
      const connect = (listenerPort, options) =>
        outcome("any", { via: "inner", listenerPort, ...options }).catch(() => "closed");
      assert.equal(
        [await connect(9000, inOffice), await connect(9000), await connect(9001)],
        ["web", "closed", "closed"],
      );
      assert.equal(reasons(rendered, "TCPRoute default/listed"), ["UnsupportedField"]);
    });

    test("the status lists missing targets, and then the Gateways of the others", ({ rendered }) => {
      const ancestors = (name) =>
        statusOf(rendered, KIND, name).ancestors.map((entry) => {
          const ref = entry.ancestorRef;
          return [ref.kind, ref.name, ref.sectionName, problems(entry)].filter(Boolean).join(" ");
        });
      assert.equal(ancestors("rule"), ["Gateway inner"]);
      assert.equal(ancestors("early"), ["HTTPRoute absent Accepted=False/TargetNotFound", "Gateway edge"]);
      assert.equal(ancestors("renamed"), ["HTTPRoute renamed old Accepted=False/TargetNotFound"]);
      assert.match(ancestors("invalid")[0], "Gateway edge Accepted=False/InvalidCredentialRef");
      assert.equal(ancestors("foreign"), []);
    });
  },
);

plain("admission denies an unusable policy, and lets a route and its policy arrive in either order", async () => {
  const live = withEdge().put(...objects);
  const admit = (alias, name) =>
    live.render({ alias, id: `default/${name}` }).then(
      () => "admitted",
      ({ message }) => message,
    );
  assert.match(await admit("routePolicies", "invalid"), "does not exist. Create it first");
  assert.match(await admit("routePolicies", "keyed"), "authentication cannot be enforced on a TCPRoute");
  for (const name of ["early", "renamed"]) assert.is(await admit("routePolicies", name), "admitted");
  for (const name of ["renamed", "invalid", "invalid-rule"]) assert.is(await admit("httpRoutes", name), "admitted");
});

plain("adding and deleting a route's policy runs as many snippets among 40 routes as among 2", async () => {
  const live = withEdge().put(serviceOf("web", web));
  const guard = policy("guard", { ...routeTarget("app-0"), ...office });
  async function costAmong(length) {
    await live.put(Array.from({ length }, (_, index) => app(`app-${index}`))).render();
    return [await live.put(guard).render(), await live.remove(guard).render()].map(
      ({ result }) => result.stats.executed,
    );
  }
  assert.equal(await costAmong(2), await costAmong(40));
});

plain.run();
