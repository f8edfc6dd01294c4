/** What the route table says about who can use a route. agreement.test.ts compares its verdicts with HAProxy's. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { describeChecks, RouteTable } from "../../../src/diagnosis/route-table/index.ts";
import { configMap, native } from "../annotations/fixtures.ts";
import { featureOptions } from "../features/routes.ts";
import { ingress, Libraries, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { caSecret, ecdsaSecret } from "../owners/certificates.ts";
import { immutable } from "../policies/fixtures.ts";
import { BCRYPT, defaultCertificate, site, withEdge } from "../routes/site.ts";

const dependencies = [workload(await startBackend("web")), immutable("users", { auth: `ann:${BCRYPT}` })];
const password = { "auth-secret": "users" };
const allow = (networks) => ({ "allowlist-source-range": networks });

async function tableOf(libraries) {
  const { result } = await libraries.put(dependencies).render();
  return RouteTable.of(result.plan, libraries.extraContext);
}

/** By host, whether its routes are open and their checks. Routes that say the same are listed once. */
function summarize(table) {
  const describe = (route) => [table.accessOf(route).open, ...describeChecks(table.accessOf(route))].join(", ");
  const byHost = Object.entries(Object.groupBy(table.routes, ({ host }) => host.replace(".test", "")));
  return Object.fromEntries(byHost.map(([host, routes]) => [host, [...new Set(routes.map(describe))].join(" | ")]));
}

test("a route is open if all of IPv4 or IPv6 passes without credentials, with either API", async () => {
  const cases = {
    plain: [{}, "yes"],
    limited: [{ "rate-limit-requests": 1, "allowed-methods": "GET", "https-redirect": true }, "yes"],
    blocked: [{ "denylist-source-range": "10.0.0.0/8" }, "yes, deny list 10.0.0.0/8"],
    halves: [allow("0.0.0.0/1, 128.0.0.0/1"), "yes, allow list 0.0.0.0/0"],
    six: [allow("::/0"), "yes, allow list ::/0"],
    inside: [allow("10.0.0.0/8"), "no, allow list 10.0.0.0/8"],
    password: [password, "no, basic auth"],
    both: [{ ...password, ...allow("0.0.0.0/0") }, "no, allow list 0.0.0.0/0, basic auth"],
    either: [{ ...password, ...allow("0.0.0.0/0"), satisfy: "any" }, "yes, allow list 0.0.0.0/0 or basic auth"],
    service: [{ "auth-url": "http://web.default.svc/check" }, "unknown, external auth"],
    invalid: [{ "auth-secret": "missing" }, "no, fixed response | no, no usable backend"],
  };
  const objects = Object.entries(cases).map(([name, [annotations]]) => site(name, annotations));
  const expected = Object.fromEntries(Object.entries(cases).map(([name, [, summary]]) => [name, summary]));
  // The optional features add rules to the frontends, which must not count as a user's.
  assert.equal(summarize(await tableOf(withEdge(featureOptions).put(objects))), expected);
});

const sites = [
  ingress("plain", { "plain.test/": "web" }),
  ingress("password", { "password.test/": "web" }, {}, native(password)),
];
const withSnippets = (snippets) => tableOf(new Libraries({ snippets }).put(sites));
const request = { podPort: 8080, host: "plain.test", client: "192.0.2.1" };

test("an ambiguous path that may select another route is refused if a rule guards all routes", async () => {
  const judge = async (rule) => {
    const snippets = { "frontend-extra-500-own": rule };
    const paths = ingress("paths", { "plain.test/": "web", "plain.test/a": "web" });
    const table = await tableOf(new Libraries({ snippets }).put(paths));
    return ["/a;b", "/b;a"].map((target) => table.judge({ ...request, target }).outcome);
  };
  const rule = "http-request set-var(txn.all_routes_guarded) int(1)";
  assert.equal(await judge(""), ["served", "served"]);
  assert.equal(await judge(rule), ["refused", "served"]);
  assert.equal(await judge(`${rule} if { ssl_fc }`), ["unknown", "served"]);
});

test("a user's rule that can refuse makes access unknown, and its text is not shown", async () => {
  const table = await withSnippets({
    "frontend-filters-200-own": "http-request deny unless { hdr(x-key) -m str s3cret }",
    "frontend-filters-300-own": "http-request set-header X-Team shop",
  });
  assert.equal(summarize(table), {
    password: "no, http-request deny in frontend https, basic auth",
    plain: "unknown, http-request deny in frontend https",
  });
  assert.is(table.match(request).unknown, undefined);
  assert.is(table.judge(request).outcome, "unknown");
});

test("a user's rule that chooses a backend makes the route unknown", async () => {
  const table = await withSnippets({ "frontend-switching-100-own": "use_backend default_backend if { path /old }" });
  assert.match(table.match(request).unknown, "use_backend");
});

test("a user's rule for a flag or in a backend concerns only its routes", async () => {
  const table = await tableOf(
    new Libraries({
      snippets: {
        "ingress-route-500-own": `{% if ingress.metadata.name == "flag" %}{% route["flags"] = []string{"staff"} %}{% end %}`,
        "frontend-filters-200-own": "http-request deny if { var(txn.route_flags) -m sub ,staff, } !{ src 10.0.0.0/8 }",
        "backend-directives-500-own": `{% if ingress.metadata.name == "backend" %}http-request deny if { method PUT }{% end %}`,
      },
    }).put(["flag", "backend", "plain"].map((name) => ingress(name, { [`${name}.test/`]: "web" }))),
  );
  assert.equal(summarize(table), {
    backend: "unknown, http-request deny in the backend",
    flag: "unknown, http-request deny in frontend https",
    plain: "yes",
  });
});

test("a route's handshake has its certificate, TLS versions and client CA", async () => {
  const tls = [{ hosts: ["shop.test"], secretName: "shop" }];
  const annotations = native({ "auth-tls-secret": "ca" });
  const shop = ingress("shop", { "shop.test/": "web" }, { tls }, annotations);
  const libraries = new Libraries({ extraContext: { minTLSVersion: "TLSv1.3" } });
  const table = await tableOf(libraries.put(shop, caSecret("default"), await ecdsaSecret("shop", "shop.test")));
  const { certificates, minVersion, maxVersion, clientCa } = table.handshakeOf(table.routes[0]);
  assert.equal(
    [certificates.map(({ object }) => object), minVersion, maxVersion, clientCa.listSubjects()],
    [["Secret default/shop"], "TLSv1.3", "TLSv1.3", ["CN=clients"]],
  );
  assert.equal(summarize(table), { shop: "no, client certificate" });
});

test("no state of a client list's source makes a route count as closed", async () => {
  const everyone = configMap("present", { list: "0.0.0.0/0" });
  const sources = {
    present: { configMap: "default/present" },
    missing: { configMap: "default/missing" },
    pending: { url: "https://lists.example/" },
  };
  for (const action of ["allow", "deny"]) {
    for (const routes of ["all", "named"]) {
      for (const [state, source] of Object.entries(sources)) {
        const extraContext = { clientLists: { some: { action, routes, ...source } } };
        const annotations = native(routes === "named" ? { "client-lists": "some" } : {});
        const shop = ingress("shop", { "shop.test/": "web" }, {}, annotations);
        const table = await tableOf(new Libraries({ libraries: ["client-lists"], extraContext }).put(everyone, shop));
        const open = action === "allow" && state !== "present" ? "unknown" : "yes";
        assert.equal(summarize(table), { shop: `${open}, client ${action} list some` }, `${action} ${routes} ${state}`);
      }
    }
  }
});

test.run();

const OPERATOR = {
  libraries: ["client-lists", "traefik"],
  extraContext: {
    ports: { offload: 8082 },
    traefik: { entryPoints: { web: { port: "http", redirectTo: "websecure" } } },
    clientLists: {
      banned: { action: "deny", routes: "all", configMap: "default/banned" },
      staff: { action: "allow", routes: "named", configMap: "default/staff" },
    },
  },
};

trafficSuite(
  "the operator's settings",
  (version) =>
    new Libraries({ ...OPERATOR, version }).put(
      dependencies,
      defaultCertificate,
      [configMap("banned", { list: "127.0.0.2" }), configMap("staff", { list: "127.0.0.2/31" })],
      ingress("plain", { "plain.test/": "web" }),
      ingress("staff", { "staff.test/": "web" }, {}, native({ "client-lists": "staff" })),
    ),
  (check) => {
    check(
      "the table follows client lists, an offloaded port and an entry point's redirect",
      async ({ proxy, rendered }) => {
        const table = RouteTable.of(rendered.result.plan, OPERATOR.extraContext);
        assert.equal(summarize(table), {
          plain: "yes, client deny list banned",
          staff: "no, client deny list banned, client allow list staff",
        });
        const outcomes = { 200: "served", 301: "answered", 403: "refused" };
        for (const podPort of [8080, 8082, 8443]) {
          for (const host of ["plain.test", "staff.test"]) {
            for (const client of ["127.0.0.1", "127.0.0.2", "127.0.0.3"]) {
              const { status } = await proxy.request({ host, port: podPort, tls: podPort === 8443, from: client });
              assert.is(
                table.judge({ podPort, host, client }).outcome,
                outcomes[status],
                `${host}:${podPort} ${client}`,
              );
            }
          }
        }
      },
    );
  },
);
