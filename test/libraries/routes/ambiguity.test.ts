/** Paths that applications read in different ways. spellings.test.ts generates more of them. */
import * as assert from "uvu/assert";
import { untilEqual } from "../../support/poll.ts";
import { native, nginx, opaque } from "../annotations/fixtures.ts";
import { filter, rule } from "../gateway/objects.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { BCRYPT, basic, clientOf, httpRoute, onBothApis, outcomes, site, withEdge } from "./site.ts";

const backends = await Promise.all(["web", "api", "other/web"].map((name) => startBackend(name)));
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    response.statusCode = headers.authorization === "Bearer good" ? 200 : 401;
    response.setHeader("x-user", "ann");
  },
});

let whileHeld = async () => {};
const holder = await startBackend("holder", { handle: (echo) => echo.url.endsWith("hold") && whileHeld() });

const PASSWORD = { "auth-secret": "users" };
const OFFICE = { "allowlist-source-range": "127.0.0.9/32" };
const office = { from: "127.0.0.9" };
/** A host whose `/` and `/@acme` have these annotations. */
const registry = (name, root, scope, scopeId = `${name}-scope`) => [
  site(name, root),
  site(scopeId, scope, `${name}.test/@acme`, "web"),
];
const rewrite = filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/static" } });

const objects = [
  [...backends, auth, holder].map((backend) => workload(backend)),
  opaque("users", { auth: `ann:${BCRYPT}` }),
  registry("npm", {}, PASSWORD),
  registry("both", OFFICE, PASSWORD),
  registry("either", { ...OFFICE, ...PASSWORD, satisfy: "any" }, { ...OFFICE, ...PASSWORD }),
  registry("limited", {}, { "rate-limit-requests": 2, "rate-limit-period": "1h" }),
  site("single", {}, undefined, "holder"),
  site("single-scope", { "rate-limit-connections": 1 }, "single.test/@acme", "holder"),
  registry("external", {}, { "auth-url": "http://auth.default.svc/", "auth-headers-succeed": "X-User" }),
  registry("waf", {}, { "waf-policy": "default" }),
  registry("detect", { "waf-mode": "detect" }, { "waf-policy": "default" }),
  registry("header", { "src-ip-header": "X-Client" }, OFFICE),
  registry("foreign", {}, OFFICE, "other/scope"),
  registry("closed", {}, { "auth-secret": "absent" }),
  site("lonely", OFFICE, "lonely.test/@acme"),
  site("nested", { "require-headers": "X-Team" }, "npm.test/@acme/team"),
  ingress("injects", { "injects.test/": "web" }, {}, native({ "request-set-header": "X-Team: a" })),
  ingress("injects-scope", { "injects.test/@acme": "web" }, {}, native({ "require-headers": "X-Team" })),
  ingress("insecure", { "insecure.test/": "web" }),
  ingress("secure", { "insecure.test/@acme": "web" }, {}, nginx({ "force-ssl-redirect": true })),

  site("s3"),
  site("guarded", OFFICE),
  site("public", {}, "two.test/public"),
  site("admin", {}, "two.test/admin", "api"),
  ingress("rewritten", { "rewritten.test/": "web" }, {}, native({ "prefix-rewrite": "/static" })),
  httpRoute("rewritten", "rewritten.test", [rule("/", "web", { filters: [rewrite] })]),
  ingress("tls", { "tls.test/": "web" }, {}, nginx({ "force-ssl-redirect": true })),
  ingress("location", { "location.test/": "web" }, {}, nginx({ "server-snippet": "location /admin { deny all; }" })),
  ingress(
    "mirrored",
    { "mirrored.test/": "web" },
    {},
    nginx({ "mirror-target": "http://api.default.svc/copy$request_uri" }),
  ),
  ingress("raw", { "raw.test/": "web" }, {}, native({ "config-backend": "http-request deny if { path_beg /admin }" })),
];

const url = ({ outcome, echo }) => echo?.url ?? outcome;
const expect = async (get, expected, options = {}) =>
  assert.equal(await outcomes(get, expected, options, url), expected);
// This address speaks no SPOP, so each inspected request fails with 503.
const spoaHub = { address: `${holder.address}:${holder.port}`, timeout: "100ms" };
const settings = {
  libraries: ["nginx-ingress", "spoa-hub"],
  extraContext: { annotations: { allowSnippets: true }, spoaHub },
};

trafficSuite(
  "ambiguous paths",
  (version) => withEdge({ version, ...settings }).put(...objects),
  (test) => {
    const both = onBothApis(test);

    both(
      "a percent-encoded path must pass the basic auth of the decoded path's route, and reaches the pod unchanged",
      async (get) => {
        assert.match((await get("npm/@acme%2flib")).headers["www-authenticate"], /^Basic/);
        await expect(
          get,
          { "npm/@acme%2flib": "/@acme%2flib", "npm/%40acme;v=1/lib": "/%40acme;v=1/lib" },
          basic("ann"),
        );
        await expect(get, { "npm/@acme%2flib": 401, "npm/@open%2flib": "/@open%2flib" }, basic("ann", "wrong"));
      },
    );

    both(
      "a path with several possible decodings must pass the access controls of every route that it can match",
      async (get) => {
        await expect(get, { "both/@acme%2flib": 403, "either/@acme%2flib": 403 }, basic("ann"));
        await expect(get, { "both/@acme%2flib": 401, "either/@acme%2flib": 401 }, office);
        const passes = { ...office, ...basic("ann") };
        await expect(get, { "both/@acme%2flib": "/@acme%2flib", "either/@acme%2flib": "/@acme%2flib" }, passes);
        const path = "/@acme%2fteam%252f";
        await expect(get, { [`npm${path}`]: 400 }, basic("ann"));
        await expect(get, { [`npm${path}`]: 401 }, { headers: { "x-team": "a" } });
        await expect(get, { [`npm${path}`]: path }, { headers: { "x-team": "a", ...basic("ann").headers } });
      },
    );

    both("percent-encoded and plain forms of a path count against the same rate limit", async (get) => {
      const statuses = [];
      for (const path of ["@acme/a", "@acme%2fa", "@acme%2fa", "@acme/a", "a"]) {
        statuses.push((await get(`limited/${path}`)).status);
      }
      assert.equal(statuses, [200, 200, 429, 429, 200]);
    });

    both(
      "percent-encoded and plain forms of a path count against the same limit on concurrent requests",
      async (get) => {
        let second;
        whileHeld = async () => void (second = await get("single/@acme/a"));
        assert.equal([(await get("single/@acme%2fhold")).status, second.status], [200, 429]);
      },
    );

    both("external auth covers an encoded path, and replaces the client's identity header", async (get) => {
      assert.is((await get("external/@acme%2flib")).status, 401);
      const { echo } = await get("external/@acme%2flib", {
        headers: { authorization: "Bearer good", "x-user": "root" },
      });
      assert.is(echo.headers["x-user"], "ann");
    });

    both(
      "a request gets 400 if the encoded and decoded forms of its path match two routes with different WAF settings",
      (get) => expect(get, { "waf/a%2fb": "/a%2fb", "waf/@acme%2flib": 503, "detect/@acme%2flib": 400 }),
    );

    both(
      "a request gets 400 if its percent-encoded path matches an IP-restricted route only after decoding",
      async (get, { proxy }) => {
        await expect(get, { "lonely/@acme%2flib": 400, "closed/@acme%2flib": 400, "foreign/@acme%2fx": 400 }, office);
        assert.is(JSON.parse(await proxy.logLine("/@acme%2fx")).reason, "ambiguous_path");
      },
    );

    both("a path with too many possible decodings gets 400", (get) =>
      expect(get, { "s3/a;b\\c%3Bd%5Ce%253Bf%255Cg/h;i%3Fj/k%253Fl": 400 }),
    );

    both(
      "a client cannot bypass an IP allow list by combining a percent-encoded path with a forged client IP header",
      (get) => expect(get, { "header/@acme%2flib": 400 }, { headers: { "x-client": "127.0.0.9" } }),
    );

    test("a request with a percent-encoded path is redirected to HTTPS if the Ingress for the decoded path requires HTTPS", (context) =>
      expect(clientOf(context, "Ingress"), { "injects/@acme%2flib": 400, "insecure/@acme%2flib": 308 }));

    both(
      "a path with dot segments reaches the pod unchanged if every way of normalizing it selects the same route",
      async (get) => {
        const image = "/img/300x200/https%3A%2F%2Fcdn.test%2Fa%2F..%2Fb.png";
        for (const path of ["/bucket/a/../b", image, "/a/%2e/b", "/a/%2E%2e/b?c", "/a/..", "/a/..;/b"]) {
          await expect(get, { [`s3${path}`]: path, [`guarded${path}`]: 403 });
        }
        await expect(get, { "two/public/a/../b": "/public/a/../b" });
      },
    );

    both("a request gets 400 if .. segments in its path cross a route's prefix or climb above /", (get) =>
      expect(get, {
        "two/public/../admin": 400,
        "two/public/../unrouted": 400,
        "two/unrouted/../public": 400,
        "two/public/a//../../admin": 400,
        "two/public/a%2Fb/../../admin": 400,
        "two/public/%252e%252e/admin": 400,
        "npm/@acme/../open": 400,
        "s3/../etc": 400,
        "s3/a/..%2f..%2fetc": 400,
      }),
    );

    both("a path with . or .. segments gets 400 on a route that rewrites paths", (get) =>
      expect(get, { "rewritten/a/b": "/static/a/b", "rewritten/a/../b": 400, "rewritten/a/%2e/b": 400 }),
    );

    test("a request for /a/../admin gets 400 if a snippet annotation on the Ingress denies /admin", (context) =>
      expect(clientOf(context, "Ingress"), {
        "location/admin": 403,
        "location/a/../admin": 400,
        "raw/admin": 403,
        "raw/a/../admin": 400,
        "raw/a\\..\\admin": 400,
        "tls/.well-known/acme-challenge/../../a": 308,
      }));

    test("a request with .. in its path is served but not mirrored if the mirror target has a path prefix", async (context) => {
      backends[1].requests.length = 0;
      await expect(clientOf(context, "Ingress"), { "mirrored/a/../b": "/a/../b", "mirrored/b": "/b" });
      const copies = () =>
        backends[1].requests
          .map((each) => each.url)
          .filter((each) => each.startsWith("/copy"))
          .join();
      await untilEqual(copies, "/copy/b");
    });

    test("HAProxy logs no Lua error while it handles encoded paths and dot segments", ({ proxy }) =>
      assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);
