// runner: tier full
/** The defaults and value formats of haproxy-ingress and of haproxytech's controller. */
import * as assert from "uvu/assert";
import { assertRoutes, ingress, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { allDialects, client, haproxyIngress, haproxytech, repeat, site } from "./fixtures.ts";

const [web, next, tenant] = await Promise.all(["web", "next", "tenant/web"].map((name) => startBackend(name)));
const OFFICE = { from: "127.0.1.9" };
const GUARD = haproxyIngress({ "allowlist-source-range": OFFICE.from });

const ingressClass = (name) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name },
  spec: { controller: "haproxy-haptic.org/ingress" },
});
const path = (id, route, annotations = {}, ingressClassName = "community") =>
  ingress(id, { [route]: "web" }, { ingressClassName }, annotations);

trafficSuite(
  "the default path type of a class",
  (version) =>
    allDialects({
      version,
      extraContext: { haproxyIngress: { classes: ["community"] }, haproxytech: { classes: ["tech"] } },
    }).put(
      [web, tenant].map((backend) => workload(backend)),
      ["community", "tech", "other"].map((name) => ingressClass(name)),
      path("root", "~shop.test/"),
      path("admin", "~shop.test/admin", GUARD),
      path("public", "~shop.test/admin/public"),
      path("prefix", "shop.test/staff", GUARD),
      path("typed", "~shop.test/typed", { ...GUARD, ...haproxyIngress({ "path-type": "prefix" }) }),
      path("encoded", "~shop.test/büro.v1", GUARD),
      path("other", "~shop.test/other", GUARD, "other"),
      path("tenant/guarded", "~shop.test/tenant", GUARD),
      path("plain", "~plain.test/app"),
      path("rewritten", "~plain.test/old/", haproxyIngress({ "rewrite-target": "/new" })),
      path("tech", "~tech.test/app", {}, "tech"),
      path("invalid", "~plain.test/a/../b"),
    ),
  (test) => {
    test("an allow list covers every path that starts with the text, in any letter case", async ({ proxy }) => {
      const paths = ["/admin", "/admin.php", "/Admin", "/ADMIN/x", "/%61dmin.php", "/Tenant.php", "/B%C3%BCro.v1x"];
      for (const tls of [false, true]) {
        for (const each of paths) {
          assert.equal([each, (await client(proxy, tls)(`shop${each}`)).status], [each, 403]);
          assert.is((await client(proxy, tls)(`shop${each}`, OFFICE)).status, 200);
        }
      }
      await assertRoutes(proxy, { "shop.test/admi": "web", "shop.test/Admin/Public.css": "web" });
    });

    test("a Prefix path, a path-type annotation and another class keep whole segments", async ({ proxy }) => {
      for (const name of ["staff", "typed", "other"]) {
        await assertRoutes(proxy, { [`shop.test/${name}/a`]: 403, [`shop.test/${name}.php`]: "web" });
      }
    });

    test("the class decides for an Ingress without annotations", ({ proxy }) =>
      assertRoutes(proxy, { "plain.test/Apple": "web", "tech.test/apple": "web", "tech.test/Apple": 404 }));

    test("rewrite-target replaces the start in any letter case", async ({ proxy }) =>
      assert.is((await client(proxy)("plain/OLD/a?b")).echo.url, "/new/a?b"));

    test("only an invalid path gets an Event", ({ rendered }) => {
      assert.equal(reasons(rendered, "Ingress default/invalid"), ["InvalidPath"]);
      for (const id of ["default/admin", "default/public", "tenant/guarded"]) {
        assert.equal(reasons(rendered, `Ingress ${id}`), []);
      }
    });
  },
);

/** Another Service for the pod `next`. */
function conditional(name, acl) {
  const [service, slice] = workload({ ...next, name });
  return [{ ...service, metadata: { ...service.metadata, annotations: haproxytech({ "route-acl": acl }) } }, slice];
}

/** Lists the path / once for each Service. */
function split(name, services, annotations = {}) {
  const rules = services.flatMap((service) => site(name, {}, service).spec.rules);
  return site(name, annotations, "web", { rules });
}

const many = Array.from({ length: 2_000 }, (_, i) => `10.${i >> 8}.${i % 256}.0/24`);
const patternFiles = {
  office: `# Head office\r\n${OFFICE.from}\r\n\r\n  2001:db8::/32\n`,
  many: [...many, OFFICE.from].join("\n"),
  empty: "# Nobody\n",
  agents: "10.0.0.0/8\ncurl",
};
const headers = (name, text) => site(name, haproxytech({ "request-set-header": text }));
const INVALID = ["%[env(HOME)]", "%[src,ipmask(24)]", "%{+Q}[src]", "%[src", "%[src] $host", "%[hdr(x-forwarded-for)]"];

trafficSuite(
  "values of haproxytech's controller",
  (version) =>
    allDialects({ version, extraContext: { haproxytech: { patternFiles } } }).put(
      workload(web),
      site("h1", haproxytech({ "server-proto": "h1" })),
      ["office", "many", "empty", "agents", "missing"].flatMap((name) => [
        site(`allow-${name}`, haproxytech({ "allow-list": `patterns/${name}` })),
        site(`deny-${name}`, haproxytech({ blacklist: `patterns/${name}` })),
      ]),
      site("mixed", haproxytech({ "allow-list": "patterns/empty, 127.0.1.8, patterns/office" })),
      site(
        "limited",
        haproxytech({ "rate-limit-requests": 1, "rate-limit-period": "1h", "rate-limit-whitelist": "patterns/office" }),
      ),
      headers("client", "X-Client %[src]\nX-Team blue\nX-Price $5 or 100%"),
      headers(
        "parts",
        'X-Url "%[ssl_fc,iif(https,http)]://%[hdr(Host)]%[path] 5%%"\nX-From %ci/%[req.cook(id)]/%[url_param(q)]',
      ),
      site("response", haproxytech({ "response-set-header": "X-Client %[src]" })),
      site("community", haproxyIngress({ headers: "X-Service: %[service].%[namespace].svc" })),
      INVALID.map((value, i) => headers(`invalid-${i}`, `X-Value ${value}`)),
      conditional("all", "rand(100) lt 100"),
      conditional("half", "rand(2) le 0"),
      conditional("none", "rand(100) lt 0"),
      conditional("unknown", "src 10.0.0.0/8"),
      ["all", "half", "none", "unknown"].flatMap((name) => [
        split(`${name}-last`, ["web", name]),
        split(`${name}-first`, [name, "web"]),
      ]),
      split("guarded", ["web", "all"], haproxytech({ "allow-list": OFFICE.from })),
      split("alone", ["half"]),
      split("three", ["web", "none", "all"]),
    ),
  (suite) => {
    const test = (name, run) => suite(name, ({ proxy, rendered }) => run(client(proxy), rendered));

    test("server-proto h1 is served", async (get) => assert.is((await get("h1")).outcome, "web"));

    test("an address list reads the operator's pattern files", async (get) => {
      const expected = {
        "allow-office": [200, 403],
        "deny-office": [403, 200],
        "allow-many": [200, 403],
        "deny-many": [403, 200],
        "allow-empty": [403, 403],
        "deny-empty": [200, 200],
        mixed: [200, 403],
      };
      for (const [name, statuses] of Object.entries(expected)) {
        assert.equal([name, (await get(name, OFFICE)).status, (await get(name)).status], [name, ...statuses]);
      }
      assert.is((await get("mixed", { from: "127.0.1.8" })).status, 200);
      assert.equal(await repeat(3, () => get("limited", OFFICE)), ["web", "web", "web"]);
      assert.is((await repeat(3, () => get("limited"))).at(-1), 403);
    });

    test("a missing or invalid pattern file closes the route, and the Event names the setting", async (get, {
      events,
    }) => {
      for (const name of ["allow-agents", "deny-agents", "allow-missing", "deny-missing"]) {
        assert.is((await get(name, OFFICE)).status, 503);
      }
      assert.match(
        events.join("\n"),
        /deny-agents: .*line 2 of spec.templatingSettings.extraContext.haproxytech.patternFiles.agents/,
      );
      assert.match(
        events.join("\n"),
        /deny-missing: .*"missing". Add it to spec.templatingSettings.extraContext.haproxytech.patternFiles/,
      );
    });

    test("fetches in header values are expanded, and the other lines stay literal", async (get) => {
      const { echo } = await get("client", { ...OFFICE, headers: { "x-client": "forged" } });
      assert.equal(
        ["x-client", "x-team", "x-price"].map((name) => echo.headers[name]),
        [OFFICE.from, "blue", "$5 or 100%"],
      );
      const parts = (await get("parts/a?q=$host", { ...OFFICE, headers: { cookie: "id=7" } })).echo.headers;
      assert.equal([parts["x-url"], parts["x-from"]], ["http://parts.test/a 5%", `${OFFICE.from}/7/$host`]);
      assert.is((await get("response", OFFICE)).headers["x-client"], OFFICE.from);
      assert.is((await get("community")).echo.headers["x-service"], "web.default.svc");
    });

    test("any other expression is invalid", async (get, rendered) => {
      for (const i of INVALID.keys()) {
        assert.is((await get(`invalid-${i}`)).echo.headers["x-value"], undefined);
        assert.equal(reasons(rendered, `Ingress default/invalid-${i}`), ["InvalidAnnotationValue"]);
      }
    });

    test("a route-acl with rand gives its Service that share, wherever the Ingress lists it", async (get, rendered) => {
      for (const [name, expected] of Object.entries({ all: "next", half: "next,web", none: "web", unknown: "web" })) {
        for (const host of [`${name}-first`, `${name}-last`]) {
          assert.equal([host, [...new Set(await repeat(30, () => get(host)))].sort().join()], [host, expected]);
          assert.equal(reasons(rendered, `Ingress default/${host}`), []);
        }
      }
      assert.equal(reasons(rendered, "Service default/unknown"), ["UnsupportedAnnotation"]);
    });

    test("the guards of the Ingress cover the Service with a route-acl", async (get) =>
      assert.equal([(await get("guarded")).outcome, (await get("guarded", OFFICE)).outcome], [403, "next"]));

    test("a route-acl without a main Service, or beside another, gets an Event", async (get, rendered) => {
      assert.equal([(await get("alone")).outcome, (await get("three")).outcome], ["next", "web"]);
      for (const name of ["alone", "three"]) {
        assert.equal(reasons(rendered, `Ingress default/${name}`), ["CanaryUnused"]);
      }
    });
  },
);
