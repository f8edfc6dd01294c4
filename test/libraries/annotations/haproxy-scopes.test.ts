// runner: tier ci
/** The spellings, Service annotations and error pages of the two HAProxy controllers. */
import * as assert from "uvu/assert";
import { ingress, issue, reasons, secret, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { allDialects, client, haproxyIngress, haproxytech, native, opaque, site } from "./fixtures.ts";

const web = await startBackend("web");
const pod = secret("pod", await issue(["pod.test"])).data;
const secure = await startBackend("secure", { tls: { cert: atob(pod["tls.crt"]), key: atob(pod["tls.key"]) } });
const annotated = (name: string, annotations: object, backend = web) => [
  service(name, undefined, { annotations }),
  workload({ ...backend, name })[1],
];
const office = { "allowlist-source-range": "127.0.0.2" };
const inOffice = { from: "127.0.0.2" };
const PAGE = "Content-Type: text/x-page\nContent-Length: 1\n\nSorry, %[src]\n";

const LONG = "x".repeat(5_900);
const CODES = [400, 401, 403, 405, 407, 408, 410, 413, 421, 425, 429, 500, 501, 502, 503, 504];
const allPages = haproxyIngress(Object.fromEntries(CODES.map((code) => [`http-response-${code}`, PAGE])));
const denials = CODES.map((code) => `http-request deny deny_status ${code} if { path /${code} }`).join("\n");

const objects = [
  workload(web),
  service("empty"),
  opaque("users", { auth: "ann:{PLAIN}secret" }),
  annotated("office", haproxyIngress({ ...office, "cors-enable": "t" })),
  annotated("lab", haproxyIngress({ "whitelist-source-range": "127.0.0.3" })),
  annotated("login", haproxyIngress({ "auth-secret": "users", "http-response-401": PAGE })),
  annotated("broken", haproxyIngress({ "allowlist-source-range": "nobody" })),
  annotated("direct", haproxytech({ "forwarded-for": "disabled" })),
  ingress("paths", {
    ...Object.fromEntries(["office", "lab", "login", "broken", "direct"].map((name) => [`paths.test/${name}`, name])),
    "paths.test/": "web",
  }),
  site("both", haproxyIngress({ "allowlist-source-range": "127.0.0.3", "auth-secret": "users" }), "office"),
  site("main", {}),
  ingress("canary", { "main.test/": "office" }, {}, native({ canary: true, "canary-weight": 100 })),
  ["enabled", "Disabled"].map((word) => site(word.toLowerCase(), haproxytech({ "cors-enable": word }))),
  site("page", haproxyIngress({ ...office, "http-response-403": PAGE, "http-response-503": PAGE }), "empty"),
  site("moved", haproxyIngress({ ...office, "http-response-403": "302 Found\nlocation: https://help.test/" })),
  site("success", haproxyIngress({ ...office, "http-response-403": "200 OK" })),
  site("small", haproxyIngress({ "proxy-body-size": 1, "http-response-413": PAGE })),
  site("limited", haproxyIngress({ "limit-rpm": 1, "http-response-429": PAGE })),
  site("headers", haproxyIngress({ "request-del-headers": "X-A", "response-set-headers": "X-B: %[src]" })),
  site(
    "long",
    haproxyIngress({ ...office, "http-response-400": LONG, "http-response-401": LONG, "http-response-403": LONG }),
  ),
  annotated("pages", allPages),
  site("denies", { ...allPages, ...haproxyIngress({ "config-backend": denials }) }),
  site("service-denies", haproxyIngress({ "config-backend": denials }), "pages"),
  site("methods", native({ "allowed-methods": "PUT" }), "pages"),
  workload(await startBackend("auth", { handle: (_, response) => void (response.statusCode = 500) })),
  site("asks", native({ "auth-url": "http://auth.default.svc/" }), "pages"),
  annotated("adds", haproxyIngress({ "request-add-headers": "X-A: %[service].%[namespace]\nX-A two" })),
  site("adds", haproxyIngress({ "response-add-headers": "X-B: %[service]" }), "adds"),
  site(
    "alias",
    haproxyIngress({ headers: "X-A: old", "request-set-headers": "X-A: new", "request-add-headers": "X-A: 2" }),
  ),
  site("hosts", haproxyIngress({ "request-add-headers": "Host: other.test" })),
  annotated("tunnel", haproxytech({ "ssl-passthrough": "enabled" }), secure),
  annotated("off", haproxytech({ "ssl-passthrough": "disabled" })),
  annotated("maybe", haproxytech({ "ssl-passthrough": "maybe" })),
  ingress("tunnel", { "tunnel.test/": "tunnel", "off.test/": "off", "maybe.test/": "maybe" }),
  ingress("mixed", { "mixed.test/": "tunnel", "mixed.test/web": "web" }),
  site("twice", haproxytech({ "ssl-passthrough": true }), "tunnel"),
  site("tunnel-office", haproxytech({ "allow-list": inOffice.from }), "tunnel"),
  site("tunnel-login", native({ "auth-secret": "users" }), "tunnel"),
];

trafficSuite(
  "scopes of the HAProxy controllers",
  (version) => allDialects({ version, extraContext: { annotations: { allowSnippets: true } } }).put(...objects),
  (test) => {
    test("a switch takes its controller's spellings", async ({ proxy, rendered }) => {
      const options = { ...inOffice, headers: { origin: "https://a.test" } };
      for (const [target, isOn] of Object.entries({ enabled: true, disabled: false, "paths/office": true })) {
        assert.is("access-control-allow-origin" in (await client(proxy, false)(target, options)).headers, isOn, target);
      }
      assert.equal(reasons(rendered, "Ingress default/disabled"), []);
    });

    test("a Service's annotations apply to its own paths", async ({ proxy }) => {
      const get = client(proxy, false);
      for (const [path, outcome] of Object.entries({
        office: "web",
        lab: 403,
        login: 401,
        broken: 503,
        other: "web",
      })) {
        assert.is((await get(`paths/${path}`, inOffice)).outcome, outcome, path);
      }
      assert.is((await get("paths/office", { from: "127.0.0.3" })).outcome, 403);
      assert.is((await get("paths/lab", { from: "127.0.0.3" })).outcome, "web");
      assert.is((await get("paths/direct")).echo.headers["x-forwarded-for"], undefined);
    });

    test("they override the same annotation of the Ingress, and keep its other guards", async ({ proxy }) => {
      const get = client(proxy, false);
      assert.equal(
        [(await get("both", inOffice)).status, (await get("both", { from: "127.0.0.3" })).status],
        [401, 403],
      );
    });

    test("a guarded Service gets no requests as a canary", async ({ proxy, rendered }) => {
      await client(proxy, false)("main");
      assert.not.match(JSON.parse(await proxy.logLine("main.test")).backend, "office");
      assert.ok(reasons(rendered, "Service default/office").includes("UnsupportedAnnotation"));
    });

    test("http-response-CODE replaces HAProxy's own responses", async ({ proxy }) => {
      const get = client(proxy, false);
      await get("limited");
      const pages = {
        401: await get("paths/login"),
        403: await get("page"),
        405: await get("methods"),
        500: await get("asks"),
        413: await get("small", { method: "POST", body: "ab" }),
        429: await get("limited"),
        503: await get("page", inOffice),
      };
      for (const [code, { status, headers, body }] of Object.entries(pages)) {
        assert.equal([status, headers["content-type"], body], [Number(code), "text/x-page", "Sorry, %[src]\n"]);
      }
      assert.match(pages[401].headers["www-authenticate"], "Basic");
      const { status, headers } = await get("moved");
      assert.equal([status, headers.location, (await get("success")).status], [302, "https://help.test/", 403]);
    });

    test("each code's page answers a denial in the backend, from the Ingress or the Service", async ({ proxy }) => {
      for (const name of ["denies", "service-denies"]) {
        for (const code of CODES) {
          const { status, body } = await client(proxy, false)(`${name}/${code}`);
          assert.equal([name, status, body], [name, code, "Sorry, %[src]\n"]);
        }
      }
    });

    test("several long pages leave the route's guard in place", async ({ proxy }) => {
      const { status, body } = await client(proxy, false)("long");
      assert.equal([status, body.trim(), (await client(proxy, false)("long", inOffice)).outcome], [403, LONG, "web"]);
    });

    test("added headers follow those of the client and those that are set", async ({ proxy, rendered }) => {
      const get = (name: string) => client(proxy, false)(name, { headers: { "x-a": "1" } });
      const { echo, headers } = await get("adds");
      assert.equal([echo.headers["x-a"], headers["x-b"]], ["1, adds.default, two", "adds"]);
      assert.is((await get("alias")).echo.headers["x-a"], "new, 2");
      assert.is((await get("hosts")).echo.headers.host, "hosts.test");
      assert.equal(reasons(rendered, "Ingress default/hosts"), ["InvalidAnnotationValue"]);
    });

    test("ssl-passthrough on a Service applies to the hosts that only it serves", async ({ proxy }) => {
      const expected = { tunnel: "secure", twice: "secure", off: "web", maybe: 503, mixed: 503, "mixed/web": "web" };
      for (const [target, outcome] of Object.entries(expected)) {
        assert.is((await client(proxy, true)(target)).outcome, outcome, target);
      }
      assert.is((await client(proxy, false)("tunnel")).headers.location, "https://tunnel.test/");
    });

    test("it skips no guard of the Ingress", async ({ proxy }) => {
      const get = client(proxy, true);
      assert.is((await get("tunnel-office", inOffice)).outcome, "secure");
      assert.instance(await get("tunnel-office").catch((error) => error), Error);
      assert.is((await get("tunnel-login")).outcome, 503);
    });

    test("headers are removed and set", async ({ proxy }) => {
      const { echo, headers } = await client(proxy, false)("headers", { ...inOffice, headers: { "x-a": "1" } });
      assert.equal([echo.headers["x-a"], headers["x-b"]], [undefined, "127.0.0.2"]);
    });
  },
);
