// runner: tier ci
/** The annotations and policy fields of Go HAPTIC 0.12. The table of features combines them with the others. */
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { certificates, gateway, listener, podPort, rule } from "../gateway/objects.ts";
import { ingress, issue, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { immutable, KIND, policy, serviceOf, uses } from "../policies/fixtures.ts";
import { basic, BCRYPT, httpRoute, onBothApis, site, withEdge } from "../routes/site.ts";

const web = await startBackend("web", { handle: (_, response) => response.setHeader("x-powered-by", "node") });
const tls = certificates("sites");
const UNSUPPORTED = [
  ["upstream-authorization-secret", 503, /auth-headers-succeed/],
  ["jwt-resource-metadata-configmap", "web", /resourceMetadata/],
  ["error-pages", "web", /custom-errors/],
];

const pods = await Promise.all(["one", "two", "three"].map((name) => startBackend(name)));
let attempts = 0;
const flaky = await startBackend("flaky", {
  handle: (_, response) => void (attempts++ % 2 === 0 && response.writeHead(503).end()),
});
const annotated = (name, annotations, backend = "pool") =>
  ingress(name, { [`${name}.test/`]: backend }, {}, native(annotations));

const objects = [
  serviceOf("pool", ...pods.map((pod) => [pod])),
  workload(flaky),
  ["source", "uri", "constant"].flatMap((key) => [
    annotated(key, { "consistent-hash-by": key }),
    policy(key, { backend: { hashKey: key } }),
    httpRoute(key, `${key}.test`, [rule("/", "pool", uses(key))]),
  ]),
  annotated("parameter", { "load-balance": "url_param(id)" }),
  annotated("retried", { "retry-on": "http_502 http_503" }, "flaky"),
  ["add", "update"].map((forwardfor) => annotated(forwardfor, { forwardfor })),
  secret("sites", await issue(["*.test"])),
  gateway("edge", [listener("http", "HTTP", 80), listener("https", "HTTPS", 443, { tls })]),
  workload(web),
  immutable("users", { auth: `ann:${BCRYPT}` }),
  site("scheme", { "redirect-scheme": "https", "redirect-code": 301, "redirect-port": 443, "auth-secret": "users" }),
  site("plain", { "redirect-scheme": "http" }),
  site("host", { "redirect-host": "new.test", "redirect-code": 308 }),
  site("new", { "redirect-host": "new.test" }),
  site("port", { "redirect-port": 8000 }),
  site("fixed", { "redirect-path": "/moved", "redirect-query": "drop" }),
  site("guarded", { "redirect-scheme": "https", "redirect-host": "new.test", "auth-secret": "users" }),
  site("prefix", { "redirect-path-prefix": "/new" }, "prefix.test/old/shop"),
  site("added", { "redirect-path-prefix": "/v2/" }),
  site("stripped", { "redirect-path-prefix": "/" }, "stripped.test/old"),
  httpRoute(
    "matches",
    "matches.test",
    [{ ...rule("/", "web"), matches: ["/a", "/a/b", "/c"].map((value) => ({ path: { value } })) }],
    { "redirect-path-prefix": "/new" },
  ),
  ingress(
    "pattern",
    { "~pattern.test/a.*": "web" },
    {},
    native({ "path-type": "regex", "redirect-path-prefix": "/b" }),
  ),
  httpRoute("pattern", "pattern.test", [rule({ path: { type: "RegularExpression", value: "/a.*" } }, "web")], {
    "redirect-path-prefix": "/b",
  }),
  site("removed", {
    "auth-secret": "users",
    "request-remove-header": "Authorization, X-Debug\nX-Team X-Real-IP X-Forwarded-For",
    "request-set-header": "X-Team shop",
    "response-remove-header": "X-Powered-By, Server",
  }),
  site("lenient", { "require-sni-host-match": false }),
  site("strict"),
  ingress(
    "optional",
    { "optional.test/": "web" },
    {},
    native({ "auth-tls-secret": "clients", "auth-tls-verify-client": "optional", "auth-tls-cn-header": "X-Name" }),
  ),
  immutable("clients", { "ca.crt": (await issue(["ann"])).ca }),
  site("framing", { "request-remove-header": "X-Debug, Content-Length" }),
  UNSUPPORTED.flatMap(([name]) => site(name, { [name]: "value" })),
  { ...policy("upstream", {}), spec: { upstreamAuthorization: { secretRef: { name: "users" } } } },
  httpRoute("upstream", "upstream.test", [rule("/", "web", uses("upstream"))]),
];

trafficSuite(
  "annotations of Go HAPTIC",
  (version) => withEdge({ version, extraContext: { tls: { requireSniHostMatch: true } } }).put(...objects),
  (test) => {
    const both = onBothApis(test);
    const overTls = ({ api, rendered }) => ({ tls: true, port: api === "Ingress" ? 8443 : podPort(rendered, 443) });
    const eventOf = ({ rendered, api }, name) =>
      rendered.events.find((event) => event.includes(` ${api} default/${name}: `));
    const located = async (get, ...args) => {
      const { outcome, headers } = await get(...args);
      return headers.location ? `${outcome} ${headers.location}` : outcome;
    };

    /** Each of 24 requests must reach the same pod twice. Returns the number of pods that they reach. */
    const countPods = async (send) => {
      const reached = new Set();
      for (let index = 1; index <= 24; index++) {
        const { outcome } = await send(index);
        assert.is((await send(index)).outcome, outcome);
        reached.add(outcome);
      }
      return reached.size;
    };

    both("the hash keys source and uri spread requests, and a constant key gets a warning", async (get, context) => {
      assert.ok((await countPods((index) => get("source", { from: `127.0.7.${index}` }))) > 1);
      assert.ok((await countPods((index) => get(`uri/${index}`))) > 1);
      assert.is(eventOf(context, "source"), undefined);
      assert.match(eventOf(context, "constant"), /^ConstantHashKey .*(hash-by|hashKey): the key has no variable/);
    });

    test("url_param(NAME) balances by that parameter, and http_503 retries that status", async ({ proxy }) => {
      assert.ok((await countPods((index) => proxy.request({ host: "parameter.test", path: `/?id=${index}` }))) > 1);
      assert.is((await proxy.request({ host: "retried.test" })).outcome, "flaky");
    });

    test("forwardfor: add discards the client's header and update keeps it, as migrate-check says", async ({
      proxy,
    }) => {
      const headers = { "x-forwarded-for": "192.0.2.9" };
      const received = async (host) => (await proxy.request({ host, headers })).echo.headers["x-forwarded-for"];
      assert.not.match(await received("add.test"), "192.0.2.9");
      assert.match(await received("update.test"), "192.0.2.9");
    });

    both("redirect annotations replace only the host, port or path that they specify", async (get) => {
      assert.is(await located(get, "host/a%20b?q=1"), "308 http://new.test/a%20b?q=1");
      assert.is(await located(get, "port/a?q=1"), "302 http://port.test:8000/a?q=1");
      assert.is(await located(get, "fixed/a?q=1"), "302 http://fixed.test/moved");
      assert.is(
        await located(get, "fixed/a", { headers: { host: "fixed.test:30080" } }),
        "302 http://fixed.test:30080/moved",
      );
    });

    both("a request whose URL already equals the redirect target is served instead of redirected", async (get) => {
      for (const target of ["new/a", "plain/a", "fixed/moved?q=1", "added/v2/a"]) {
        assert.is(await located(get, target), "web");
      }
      assert.is(await located(get, "port/a", { headers: { host: "port.test:8000" } }), "web");
    });

    both("a plain HTTP request gets its redirect to HTTPS before any basic auth challenge", async (get, context) => {
      const secure = overTls(context);
      assert.is(await located(get, "scheme/a?q=1"), "301 https://scheme.test/a?q=1");
      assert.is(await located(get, "scheme/a", secure), 401);
      assert.is(await located(get, "scheme/a", { ...secure, ...basic("ann") }), "web");
      assert.is(await located(get, "guarded/a"), "302 https://new.test/a");
      assert.is(await located(get, "guarded/a", secure), 401);
      assert.is(await located(get, "guarded/a", { ...secure, ...basic("ann") }), "302 https://new.test/a");
      assert.is(await located(get, "plain/a", secure), "302 http://plain.test/a");
    });

    both(
      "a prefix redirect replaces the matched path prefix, and keeps the rest of the path and the query",
      async (get, context) => {
        assert.is(await located(get, "prefix/old/shop/a/b?q=1"), "302 http://prefix.test/new/a/b?q=1");
        assert.is(await located(get, "prefix/%6Fld//shop"), "302 http://prefix.test/new");
        assert.is(await located(get, "added/a"), "302 http://added.test/v2/a");
        assert.is(await located(get, "stripped/old"), "302 http://stripped.test/");
        assert.is(await located(get, "stripped/old//other.test"), "302 http://stripped.test//other.test");
        assert.is(await located(get, "pattern/a"), "web");
        assert.match(eventOf(context, "pattern"), /^InvalidAnnotationValue .*whole segments/);
        if (context.api === "Ingress") return;
        for (const path of ["a/x", "a/b/x", "c/x"]) {
          assert.is(await located(get, `matches/${path}`), "302 http://matches.test/new/x");
        }
      },
    );

    both(
      "annotations remove request headers after authentication and before new headers are set",
      async (get, context) => {
        const sent = { ...basic("ann").headers, "x-debug": ["1", "2"], "x-team": "forged" };
        const { echo, headers } = await get("removed", { headers: sent });
        const kept = ["authorization", "x-debug", "x-real-ip", "x-forwarded-for"].filter(
          (name) => name in echo.headers,
        );
        assert.equal([kept, echo.headers["x-team"]], [[], "shop"]);
        assert.equal([headers["x-powered-by"], headers.server], [undefined, undefined]);
        assert.is((await get("framing")).outcome, 503);
        assert.match(eventOf(context, "framing"), "Content-Length");
      },
    );

    both(
      "a route with an unsupported annotation of HAPTIC's Go version gets an Event that says what to use instead",
      async (get, context) => {
        for (const [name, outcome, alternative] of UNSUPPORTED) {
          assert.is((await get(name)).outcome, outcome, name);
          assert.match(eventOf(context, name), /^UnsupportedAnnotation /);
          assert.match(eventOf(context, name), alternative);
        }
      },
    );

    both(
      "with tls.requireSniHostMatch, an SNI and Host mismatch gets 421 unless an annotation opts out",
      async (get, context) => {
        const via = async (name, servername) => (await get(name, { ...overTls(context), tls: { servername } })).outcome;
        assert.equal(
          [await via("strict", "STRICT.test"), await via("strict", "other.test"), await via("strict", "")],
          ["web", 421, 421],
        );
        assert.equal([await via("lenient", "other.test"), (await get("strict")).outcome], ["web", "web"]);
      },
    );

    test("a client without a certificate cannot forge the common name header that the backend gets", async ({
      proxy,
    }) => {
      const headers = { "x-name": "forged", "x-ssl-client-cn": "forged" };
      for (const isSecure of [true, false]) {
        assert.is(
          (await proxy.request({ host: "optional.test", tls: isSecure, headers })).echo.headers["x-name"],
          undefined,
        );
      }
    });

    test("a policy with the unsupported upstreamAuthorization field gets an Event, and its routes return 503", async ({
      proxy,
      rendered,
    }) => {
      assert.is((await proxy.request({ host: "upstream.test", port: podPort(rendered) })).outcome, 503);
      assert.match(eventOf({ rendered, api: KIND }, "upstream"), /not supported.*ExternalAuth/);
    });
  },
);
