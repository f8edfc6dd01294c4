/** The objects that cert-manager and Argo Rollouts create. */
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { filter, gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import {
  assertRoutes,
  ingress,
  issue,
  reasons,
  secret,
  serviceBackend,
  startBackend,
  trafficSuite,
  workload,
} from "../harness/index.ts";
import { on, policy, target } from "../policies/fixtures.ts";
import { native, nginx } from "./fixtures.ts";

const FOLDER = "/.well-known/acme-challenge/";
const TOKEN = `${FOLDER}Ab-9_x`;
const [web, solver, next] = await Promise.all(["web", "solver", "next"].map((name) => startBackend(name)));
const defaultCertificate = secret("default-certificate", await issue(["default"]));

const solverIngress = (id, host, more = {}, spec = {}) =>
  ingress(id, { [`~${host}.test${TOKEN}`]: "solver" }, spec, {
    ...nginx({ "whitelist-source-range": "0.0.0.0/0,::/0" }),
    ...more,
  });
const exact = (value) => ({ path: { type: "Exact", value } });
const solverRoute = (id, host, more = {}) => route(id, [rule(exact(TOKEN), "solver", more)], on("edge", host));
const annotate = (object, annotations) => ({ ...object, metadata: { ...object.metadata, annotations } });
const edge = gateway("edge", [listener("http", "HTTP", 80, { allowedRoutes: { namespaces: { from: "All" } } })]);
const toAdmin = { filters: [filter("URLRewrite", { path: { type: "ReplaceFullPath", replaceFullPath: "/admin" } })] };
const open = native({ "allowlist-source-range": "127.0.0.0/8" });
const canary = native({ canary: true, "canary-weight": 100 });
const missingPassword = native({ "auth-type": "basic", "auth-secret": "absent" });

const objects = [
  ingress("shop", { "shop.test/": "web" }),
  solverIngress("shop-solver", "shop"),
  ingress(
    "any",
    { "~any.test/.*": "web" },
    {},
    native({ "path-type": "regex", "host-defaults": true, "fixed-response": true }),
  ),
  solverIngress("any-solver", "any"),
  ingress(
    "edited",
    { [`~edited.test${TOKEN}`]: "solver", "edited.test/": "web" },
    {},
    native({ "allowlist-source-range": "10.0.0.0/8", "path-rewrite": "^/.* /admin", "https-redirect": true }),
  ),
  solverIngress("private", "private", native({ "allowlist-source-range": "127.0.1.1" })),
  ingress("folder", { [`folder.test${FOLDER}`]: "solver" }, {}, { ...open, ...missingPassword }),
  ingress(
    "moved",
    { [`moved.test${FOLDER}`]: "web" },
    {},
    { ...open, ...missingPassword, ...native({ "path-rewrite": "^/.* /admin" }) },
  ),
  ingress(
    "either",
    { [`~either.test${FOLDER}a|/admin`]: "web" },
    {},
    { ...open, ...missingPassword, ...native({ "path-type": "regex" }) },
  ),

  annotate(edge, native({ "require-headers": "x-office" })),
  policy("office", { ...target("edge"), sourceAddress: { allow: ["10.0.0.0/8"] } }),
  route("shop", [rule("/", "web")], on("edge", "shop")),
  solverRoute("shop-solver", "shop"),
  solverRoute("rewritten", "rewritten", toAdmin),
  solverRoute("wider", "wider", { matches: [exact(TOKEN), exact("/admin")] }),
  annotate(solverRoute("annotated", "annotated"), native({ "path-rewrite": "^/.* /admin" })),

  ingress("app", { "app.test/a": "web", "app.test/b": "web", "app.test/c": "web" }, {}, open),
  ingress("app-a", { "app.test/a": "next", "app.test/b": "web", "app.test/c": "web" }, {}, canary),
  ingress("app-b", { "app.test/a": "web", "app.test/b": "solver", "app.test/c": "web" }, {}, canary),
  ingress("app-late", { "app.test/a": "solver" }, {}, canary),
  ingress("app-same", { "app.test/c": "web" }, {}, canary),
];

trafficSuite(
  "cert-manager and Argo Rollouts",
  (version) =>
    withGatewayClass({ version, extraContext: { routeDefaults: { "allowlist-source-range": "10.0.0.0/8" } } }).put(
      defaultCertificate,
      [web, solver, next].map((each) => workload(each)),
      objects,
    ),
  (test) => {
    test("an ACME solver Ingress is exempt from the cluster-wide default IP allow list, but only on its challenge path", ({
      proxy,
    }) =>
      assertRoutes(proxy, {
        [`shop.test${TOKEN}`]: "solver",
        [`shop.test${TOKEN}/admin`]: 403,
        [`shop.test${FOLDER}other`]: 403,
        "shop.test/": 403,
        [`any.test${TOKEN}`]: "solver",
      }));

    test("an ACME challenge path added to an existing Ingress is exempt from that Ingress's annotations", async ({
      proxy,
    }) => {
      const { echo } = await proxy.request({ host: "edited.test", path: TOKEN });
      assert.equal([echo.service, echo.url], ["solver", TOKEN]);
      await assertRoutes(proxy, { "edited.test/": 403 }, true);
    });

    test("an ACME solver Ingress with its own IP allow list returns 403 to other clients", async ({ proxy }) => {
      const outcome = async (from) => (await proxy.request({ host: "private.test", path: TOKEN, from })).outcome;
      assert.equal([await outcome("127.0.1.1"), await outcome("127.0.1.2")], ["solver", 403]);
    });

    test("an Ingress path for ACME challenges skips authentication, unless the path is rewritten or is a regex that also matches /admin", ({
      proxy,
    }) =>
      assertRoutes(proxy, {
        [`folder.test${TOKEN}`]: "solver",
        [`moved.test${TOKEN}`]: 503,
        "either.test/admin": 503,
      }));

    test("an ACME solver HTTPRoute is exempt from its Gateway's access rules, but only on its challenge path", async (site) => {
      const get = async (host, path) => {
        const { echo, status } = await site.proxy.request({ host: `${host}.test`, path, port: podPort(site.rendered) });
        return echo?.url ?? status;
      };
      assert.is(await get("shop", TOKEN), TOKEN);
      assert.is(await get("shop", `${TOKEN}/admin`), 403);
      assert.is(await get("annotated", TOKEN), TOKEN);
      assert.is(await get("rewritten", TOKEN), 403);
      assert.is(await get("wider", "/admin"), 403);
    });

    test("two canary Ingresses for one main Ingress both take effect if each changes the Service of a different path", async ({
      proxy,
      rendered,
    }) => {
      await assertRoutes(proxy, { "app.test/a": "next", "app.test/b": "solver", "app.test/c": "web" });
      assert.equal(
        ["a", "b", "late", "same"].map((name) => reasons(rendered, `Ingress default/app-${name}`)),
        [[], [], ["CanaryUnused"], ["CanaryUnused"]],
      );
    });
  },
);

const admit = (libraries, object, alias) =>
  libraries
    .put(object)
    .render({ alias, id: `${object.metadata.namespace}/${object.metadata.name}` })
    .then(
      () => "admitted",
      ({ message }) => /Rule \w+|is reserved/.exec(message)?.[0] ?? message,
    );

plain(
  "the admission webhook exempts an ACME solver Ingress from admin-defined required fields, such as an owner annotation",
  async () => {
    const ruleFor = (resource, fields) => ({ enabled: true, resource, ...fields });
    const owner = { path: "metadata.annotations.owner", required: true, pattern: "^team-" };
    const rules = {
      host: ruleFor("ingresses", { path: "spec.rules[*].host", required: true, pattern: "^shop" }),
      owner: ruleFor("ingresses", owner),
      tls: ruleFor("ingresses", { satisfiedBy: "tls" }),
      types: ruleFor("ingresses", { path: "spec.rules[*].http.paths[*].pathType", allowed: ["Prefix"] }),
      filters: ruleFor("httpRoutes", { path: "spec.rules[*].filters[*].type", required: true }),
      hostnames: ruleFor("httpRoutes", { path: "spec.hostnames", required: true, pattern: "^shop" }),
      policies: ruleFor("routePolicies", owner),
    };
    const live = withGatewayClass({ libraries: ["governance"], extraContext: { governance: { rules } } }).put(edge);
    const cases = [
      [solverIngress("a", "shop"), "ingresses", "admitted"],
      [solverIngress("a", "bank"), "ingresses", "Rule host"],
      [ingress("a", { [TOKEN]: "solver" }), "ingresses", "Rule host"],
      [solverIngress("a", "shop", { owner: "nobody" }), "ingresses", "Rule owner"],
      [solverIngress("a", "shop", {}, { defaultBackend: serviceBackend("web") }), "ingresses", "Rule owner"],
      [ingress("a", { [`shop.test${TOKEN}`]: "solver", "shop.test/": "web" }), "ingresses", "Rule owner"],
      [ingress("a", { [`~shop.test${TOKEN}|/`]: "web" }), "ingresses", "Rule owner"],
      [solverRoute("a", "shop"), "httpRoutes", "admitted"],
      [solverRoute("a", "bank"), "httpRoutes", "Rule hostnames"],
      [solverRoute("a", "shop", { matches: [exact(TOKEN), exact("/")] }), "httpRoutes", "Rule filters"],
      [
        annotate(policy("a", { sourceAddress: { allow: ["10.0.0.1"] } }), { owner: "team-a" }),
        "routePolicies",
        "admitted",
      ],
      [policy("a", { sourceAddress: { allow: ["10.0.0.1"] } }), "routePolicies", "Rule policies"],
    ];
    for (const [index, [object, alias, expected]] of cases.entries()) {
      assert.is(await admit(live, object, alias), expected, `case ${index}`);
    }
  },
);

plain(
  "with reserveHosts, an ACME solver HTTPRoute for a tenant's host is admitted in the Gateway's namespace, not a second tenant's",
  async () => {
    const live = withGatewayClass({ extraContext: { reserveHosts: true } }).put(edge, solverRoute("first", "shop"));
    assert.is(await admit(live, route("team/shop", [rule("/", "web")], on("edge", "shop")), "httpRoutes"), "admitted");
    assert.is(
      await admit(live.remove(solverRoute("first", "shop")), solverRoute("b", "shop"), "httpRoutes"),
      "admitted",
    );
    assert.is(await admit(live, solverRoute("rival/solver", "shop"), "httpRoutes"), "is reserved");
  },
);

plain.run();
