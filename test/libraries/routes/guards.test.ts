// runner: tier fast
/**
 * Access checks (guards) work the same for Ingresses and HTTPRoutes. They come from cluster defaults, from host or
 * Gateway defaults, or from the route itself.
 */
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { gzipSync } from "node:zlib";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { native, opaque, repeat } from "../annotations/fixtures.ts";
import { backendRef, gateway, listener, podPort, route, routeProblems, rule } from "../gateway/objects.ts";
import { ingress, Libraries, reasons, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { annotated, basic, BCRYPT, clientOf, httpRoute, onBothApis, outcomes, site, withEdge } from "./site.ts";

const [current, next, stranger] = [0, 1, 2].map(() => generateKeyPairSync("ec", { namedCurve: "P-256" }));
const pem = ({ publicKey }) => publicKey.export({ type: "spki", format: "pem" });

/** The payload is JSON text, so that a test controls its spelling. */
function bearer(payload, { privateKey } = current) {
  const text = ['{"alg":"ES256"}', payload].map((part) => Buffer.from(part).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { headers: { authorization: `Bearer ${text}.${signature.toString("base64url")}` } };
}
const claims = (more = "") => String.raw`{"iss":"https:\/\/idp.test\/pool","realm_access":{"roles":["a"]}${more}}`;

const REJECTION = gzipSync("Your session has expired. Sign in again.");
const LONG_TOKEN = `Bearer ${"t".repeat(7500)}`;
const web = await startBackend("web", {
  handle: ({ url }, response) => (response.statusCode = url === "/missing" ? 404 : 200),
});
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    if (headers["x-reject"]) response.writeHead(401, { "content-encoding": "gzip" }).end(REJECTION);
    else response.setHeader("authorization", LONG_TOKEN).end();
  },
});
const pages = createServer((socket) =>
  socket.once("data", () => socket.end("HTTP/1.1 200 OK\r\ncontent-type: text/html\r\n\r\n<p>Not here</p>")),
);
await once(pages.listen(0, "127.0.0.1").unref(), "listening");

const OFFICE = { "allowlist-source-range": "127.0.1.0/25,!127.0.1.9,2001:db8::/33" };
const simple = { ...OFFICE, "denylist-source-range": "127.0.1.66/31", "response-set-header": "X-Out: é %[src]" };
const shared = (prefix, annotations) =>
  Object.fromEntries(Object.entries(annotations).map(([name, value]) => [prefix + name, value]));
const external = { "auth-url": "http://auth.default.svc/check", "auth-headers-succeed": "Authorization" };

const objects = [
  [web, auth, { name: "pages", address: "127.0.0.1", port: pages.address().port }].map((each) => workload(each)),
  opaque("users", { auth: `ann:${BCRYPT}` }),
  opaque("user-map", { ann: BCRYPT }),
  opaque("keys", { keys: "key" }),
  opaque("jwt", { "pubkey.pem": pem(current) + pem(next) }),
  site("native", { ...simple, "request-set-header": `X-In: ${"i".repeat(2400)}` }),
  // The method check needs Lua, so all of this route's checks run in Lua.
  site("lua", { ...simple, "request-set-header": `X-In: ${"i".repeat(2400)}`, "allowed-methods": "GET" }),
  site("moved", { ...OFFICE, "permanent-redirect": "https://$host:8/new$request_uri" }),
  site("basic", { "auth-secret": "users" }),
  site("key", { "api-key-secret": "keys" }),
  site("jwt", {
    "jwt-secret": "jwt",
    "jwt-algorithm": "ES256",
    "jwt-issuer": "https://idp.test/pool",
    "jwt-required-claims": "realm_access",
    "jwt-forward-claims": "name:X-Name,realm_access.roles:X-Roles",
  }),
  site("external", { ...external, "auth-headers-fail": "X-Reason" }),
  site("invalid", { "allowlist-source-range": "10.0.0.0/33" }),
  site("absent", { "auth-secret": "absent" }),
  site("plain"),
  httpRoute("unsupported", "unsupported.test", [rule("/", "web")], { "auth-tls-secret": "users" }),
  httpRoute("harmless", "harmless.test", [rule("/", "web")], { "timeout-server": "5s" }),
  ingress("errors", { "errors.test/": "web" }, {}, native({ "default-backend": "pages", "custom-errors": 404 })),
  ["ingress.kubernetes.io/", ""].map((prefix, i) => [
    ingress(
      `file${i}`,
      { [`file${i}.test/`]: "web" },
      {},
      shared(prefix, { "auth-type": "basic", "auth-secret": "users" }),
    ),
    ingress(
      `map${i}`,
      { [`map${i}.test/`]: "web" },
      {},
      shared(prefix, { "auth-type": "basic-auth", "auth-secret": "user-map" }),
    ),
  ]),
  ingress(
    "both-lists",
    { "both-lists.test/": "web" },
    {},
    shared("haproxy.org/", { whitelist: "127.0.2.1", "allow-list": "127.0.1.1" }),
  ),
  gateway("stream", [listener("tcp", "TCP", 9000)]),
  annotated(
    route("stream", [{ backendRefs: [backendRef("web")] }], { parentRefs: [{ name: "stream" }] }, "TCPRoute"),
    native(OFFICE),
  ),
];

trafficSuite(
  "guards",
  (version) => withEdge({ version, libraries: ["haproxytech", "haproxy-ingress"] }).put(...objects),
  (test) => {
    const both = onBothApis(test);

    both(
      "a route's IP allow and deny lists admit the same clients whether haproxy.cfg rules or Lua code enforce the lists",
      async (get) => {
        const clients = {
          "127.0.1.1": "web",
          "127.0.1.9": 403,
          "127.0.1.65": "web",
          "127.0.1.67": 403,
          "127.0.1.128": 403,
        };
        for (const name of ["native", "lua"]) {
          for (const [from, expected] of Object.entries(clients)) {
            const { outcome, headers, echo } = await get(name, { from, headers: { "x-in": "forged" } });
            const received = Buffer.from(headers["x-out"], "latin1").toString();
            assert.equal([name, from, outcome, received], [name, from, expected, "é %[src]"]);
            if (echo) assert.is(echo.headers["x-in"], "i".repeat(2400));
          }
        }
      },
    );

    both(
      "a redirecting route answers 403 instead of the redirect to a client outside its IP allow list",
      async (get, { proxy }) => {
        const { status, headers } = await get("moved/a?b", { from: "127.0.1.1" });
        assert.equal([status, headers.location], [301, "https://moved.test:8/new/a?b"]);
        assert.is((await get("moved/denied")).status, 403);
        assert.is(JSON.parse(await proxy.logLine('"/denied"')).reason, "address_denied");
      },
    );

    both("basic auth and API key auth admit valid credentials and answer 401 to wrong ones", async (get) => {
      const attempts = [basic("ann"), basic("ann", "wrong"), {}];
      assert.equal(await repeat(3, (i) => get("basic", attempts[i])), ["web", 401, 401]);
      assert.equal(await repeat(2, (i) => get("key", { headers: { "x-api-key": ["key", "other"][i] } })), ["web", 401]);
    });

    both("a route answers 503 if its access control is invalid or references a missing object", async (get) => {
      const expected = { invalid: 503, absent: 503, plain: "web" };
      assert.equal(await outcomes(get, expected), expected);
    });

    test("an HTTPRoute with an unsupported annotation answers 503 only if that annotation affects security", async (context) => {
      const expected = { unsupported: 503, harmless: "web" };
      assert.equal(await outcomes(clientOf(context, "HTTPRoute"), expected), expected);
      for (const name of Object.keys(expected)) {
        assert.equal(reasons(context.rendered, `HTTPRoute default/${name}`), ["UnsupportedAnnotation"]);
      }
      assert.is(routeProblems(context.rendered, "unsupported"), "Accepted=False/UnsupportedValue");
    });

    test("a TCPRoute enforces its allow list", async ({ proxy, rendered }) => {
      const connect = (from) =>
        proxy.request({ port: podPort(rendered, 9000, "stream"), from }).then(
          ({ outcome }) => outcome,
          () => "closed",
        );
      assert.equal([await connect("127.0.1.1"), await connect("127.0.2.1")], ["web", "closed"]);
    });

    both("a JWT is accepted if it matches any public key in the Secret, and otherwise gets 401", async (get) => {
      const signers = [current, next, stranger];
      assert.equal(await repeat(3, (i) => get("jwt", bearer(claims(), signers[i]))), ["web", "web", 401]);
    });

    both(
      "JWT claims with Unicode escapes, arrays or exponents are parsed, and malformed JSON or dates get 401",
      async (get) => {
        const { headers } = (await get("jwt", bearer(claims(String.raw`,"name":"\u0141\u00e9\ud83d\ude00\r\nx: y"`))))
          .echo;
        assert.equal(
          [Buffer.from(headers["x-name"], "latin1").toString(), headers["x-roles"]],
          ["Łé😀  x: y", '["a"]'],
        );
        const dates = [
          ',"exp":9.9E9',
          ',"exp":1.5e9',
          ',"nbf":9.9E9',
          ',"nbf":1e3',
          ',"exp":null',
          ',"exp":{}',
          ",",
          "}",
        ];
        const results = await repeat(dates.length, (i) => get("jwt", bearer(claims(dates[i]))));
        assert.equal(results, ["web", 401, 401, "web", 401, 401, 401, 401]);
      },
    );

    both("large cookies, URLs and identity headers pass external auth", async (get) => {
      const cookie = (size) => ({ headers: { cookie: `c=${"c".repeat(size)}` } });
      assert.is((await get("external", cookie(9000))).echo.headers.authorization, LONG_TOKEN);
      assert.is((await get(`external/${"u".repeat(3800)}`, cookie(4000))).outcome, "web");
    });

    both("an auth service's gzip-compressed 401 response reaches the client unchanged", async (get) => {
      const { status, headers, bytes } = await get("external", { headers: { "x-reject": "1" } });
      assert.equal([status, headers["content-encoding"], bytes], [401, "gzip", REJECTION]);
    });

    both("forged client address and certificate headers are removed", async (get) => {
      const names = [
        "X-SSL-Client-CN",
        "ssl-client-verify",
        "SSL_CLIENT_S_DN",
        "X_Real_IP",
        "x_forwarded-for",
        "X_Own",
      ];
      const { echo } = await get("plain", { headers: Object.fromEntries(names.map((name) => [name, "forged"])) });
      assert.equal(
        Object.keys(echo.headers).filter((name) => echo.headers[name] === "forged"),
        ["x_own"],
      );
    });

    test("an error page whose body is delimited by connection close is served whole", async (context) => {
      const { status, body } = await clientOf(context, "Ingress")("errors/missing");
      assert.equal([status, body], [404, "<p>Not here</p>"]);
    });

    test("basic auth and allow list annotations are enforced with the ingress.kubernetes.io prefix or no prefix", async (context) => {
      const get = clientOf(context, "Ingress");
      for (const name of ["file0", "file1", "map0", "map1"]) {
        assert.equal([name, await repeat(2, (i) => get(name, [{}, basic("ann")][i]))], [name, [401, "web"]]);
      }
      assert.equal(await repeat(2, (i) => get("both-lists", { from: ["127.0.1.1", "127.0.2.1"][i] })), ["web", 403]);
    });

    test("HAProxy logs no Lua error while it enforces authentication and IP lists", ({ proxy }) =>
      assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);

const REJECTED_DEFAULTS = { "host-defaults": true, "backend-tls": true, "backend-ciphers": "NOSUCH" };
const hostDefaults = { "allowlist-source-range": "127.0.2.1", "response-set-header": "X-Layer: host" };
trafficSuite(
  "layers",
  (version) =>
    withEdge({
      version,
      extraContext: { routeDefaults: { "allowlist-source-range": "127.0.1.1", "timeout-server": "5s" } },
    }).put(
      workload(web),
      workload({ ...web, name: "other/web" }),
      site("cluster"),
      site("own", { "allowlist-source-range": "127.0.3.1" }, "shop.test/own"),
      ingress("defaults", { "shop.test/": "web" }, {}, native({ ...hostDefaults, "host-defaults": true })),
      ingress("sibling", { "shop.test/sibling": "web", "elsewhere.test/": "web" }),
      ingress("second", { "shop.test/second": "web" }, {}, native({ "host-defaults": true })),
      closedFormOf(ingress("rejected", { "rejected.test/admin": "web" }, {}, native(REJECTED_DEFAULTS))),
      ingress("unreadable", { "unreadable.test/admin": "web" }, {}, native({ "host-defaults": "yes" })),
      ingress("heirs", { "rejected.test/": "web", "unreadable.test/": "web" }),
      ingress("other/foreign", { "shop.test/foreign": "web" }),
      annotated(gateway("inner", [listener("http", "HTTP", 80)]), native(hostDefaults)),
      route("inner", [rule("/", "web")], { parentRefs: [{ name: "inner" }] }),
    ),
  (test) => {
    const CLIENTS = ["127.0.1.1", "127.0.2.1", "127.0.3.1"];
    async function admitted(send) {
      const results = await repeat(3, (i) => send({ from: CLIENTS[i] }));
      return CLIENTS.filter((_, i) => results[i] === "web").join();
    }

    onBothApis(test)("a route's own IP allow list replaces the cluster-wide default list", async (get) => {
      assert.is(await admitted((from) => get("cluster", from)), "127.0.1.1");
      assert.is(await admitted((from) => get("shop/own", from)), "127.0.3.1");
    });

    test("an Ingress with host-defaults: true passes its annotations on only to Ingresses that share its host and namespace", async (context) => {
      const get = clientOf(context, "Ingress");
      assert.is(await admitted((from) => get("shop/sibling", from)), "127.0.2.1");
      assert.is((await get("shop/own")).headers["x-layer"], "host");
      for (const target of ["elsewhere", "shop/foreign"]) {
        assert.is(await admitted((from) => get(target, from)), "127.0.1.1");
      }
    });

    test("an Ingress answers 503 if it inherits annotations from an invalid Ingress marked host-defaults", async (context) => {
      const expected = { rejected: 503, "rejected/admin": 503, unreadable: 503 };
      assert.equal(await outcomes(clientOf(context, "Ingress"), expected, { from: CLIENTS[0] }), expected);
      assert.equal(reasons(context.rendered, "Ingress default/second"), ["HostDefaultsConflict"]);
      // It has no conflict of defaults, but other/foreign has a path on its host.
      assert.equal(reasons(context.rendered, "Ingress default/defaults"), ["RouteTakenOver"]);
    });

    test("an HTTPRoute inherits the IP allow list annotation of its Gateway", async ({ proxy, rendered }) => {
      const port = podPort(rendered, 80, "inner");
      assert.is(await admitted((from) => proxy.request({ port, ...from })), "127.0.2.1");
      assert.equal(reasons(rendered, "HTTPRoute default/inner"), []);
    });
  },
);

trafficSuite(
  "steps from snippets",
  (version) =>
    withEdge({
      version,
      snippets: {
        "map-path-prefix-900": "/unknown/ BACKEND:default_web_80:custom/default/a/0:,,:alow,x!",
        "frontend-filters-300-own":
          "http-request set-var(txn.filters) 'str(\"set_response_header,X-Own,a%20b!split,1,1,set_path%2C%2Fnew%21!\")' if { path /own }",
      },
    }).put(workload(web), ingress("all", { "/": "web" })),
  (test) => {
    test("a request gets 500 if a custom template wrote a misspelled filter name into the HAProxy map entry for its path", async ({
      proxy,
    }) => {
      assert.is((await proxy.request({ path: "/unknown" })).outcome, 500);
      assert.is(JSON.parse(await proxy.logLine("/unknown")).reason, "unknown_step");
    });

    test("a custom template can rewrite a request's path and add a response header by setting the HAProxy variable txn.filters", async ({
      proxy,
    }) => {
      const { echo, headers } = await proxy.request({ path: "/own" });
      assert.equal([echo.url, headers["x-own"]], ["/new", "a b"]);
    });
  },
);

plain("rendering fails if a snippet names an unknown route filter or routeDefaults has an invalid entry", async () => {
  const failure = (options) =>
    new Libraries(options)
      .put(service("web"), site("a", { hsts: true })[0])
      .render()
      .then(() => "", String);
  for (const template of ['{% import "util-route-filters" for Filter %}{{ Filter("alow") }}', "alow,x!"]) {
    assert.match(await failure({ snippets: { "annotation-policy-900": template } }), '"alow" does not exist');
  }
  const defaults = (routeDefaults) => failure({ extraContext: { routeDefaults } });
  assert.match(await defaults({ "allowlist-source-range": "office" }), "Use a list of IP addresses");
  assert.match(await defaults({ alowlist: "10.0.0.0/8" }), "is not a supported annotation");
  assert.match(await defaults({ canary: true }), "cannot be a default");
});

plain("an ingress.kubernetes.io auth annotation gets an Event if support for that prefix is not enabled", async () => {
  const rendered = await new Libraries()
    .put(service("web"), ingress("a", { "/": "web" }, {}, { "ingress.kubernetes.io/auth-type": "basic" }))
    .render();
  assert.equal(reasons(rendered, "Ingress default/a"), ["AnnotationLibraryDisabled"]);
});

plain(
  "the admission webhook denies an Ingress with a misspelled IP allow list annotation and says to check the spelling",
  async () => {
    const annotations = { office: { setting: "allowlist-source-rnage", values: { true: ["10.0.0.0/8"] } } };
    const company = { detect: { annotationPrefixes: ["example.com/"] }, annotations };
    const live = new Libraries({ extraContext: { annotationDialects: { company } } }).put(service("web"));
    for (const key of ["example.com/office", "haptic.org/allowlist-source-range"]) {
      const admitted = live
        .put(ingress("a", { "/": "web" }, {}, { [key]: "true" }))
        .render({ alias: "ingresses", id: "default/a" });
      assert.match(await admitted.then(() => "admitted", String), "Check its spelling against");
    }
  },
);

plain.run();
