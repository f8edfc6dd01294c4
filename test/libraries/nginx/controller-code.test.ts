/**
 * Annotations that ingress-nginx implements in its own code, or whose effect no response shows. The expected values
 * follow its source: rootfs/etc/nginx/lua/balancer.lua and the folder balancer/.
 */
import * as assert from "uvu/assert";
import { allDialects, client, nginx, repeat, site } from "../annotations/fixtures.ts";
import { endpointSlice, ingress, service, startBackend, trafficSuite, workload } from "../harness/index.ts";

const web = await startBackend("web");
const next = await startBackend("next");
const pods = [await startBackend("a"), await startBackend("b"), await startBackend("c")];
const auth = await startBackend("auth", { handle: (_, response) => (response.statusCode = 401) });

const canaries = {
  header: { "canary-by-header": "X-Canary", "canary-by-cookie": "canary", "canary-weight": 0 },
  value: { "canary-by-header": "X-Canary", "canary-by-header-value": "yes", "canary-by-header-pattern": "^beta" },
  pattern: { "canary-by-header": "X-Canary", "canary-by-header-pattern": "be+ta", "canary-by-cookie": "canary" },
  all: {
    "canary-by-header": "X-Canary",
    "canary-by-cookie": "canary",
    "canary-weight": 1000,
    "canary-weight-total": 1000,
  },
  tenth: { "canary-weight": 100, "canary-weight-total": 1000 },
  floor: { "canary-weight": 10, "canary-weight-total": 10 },
};
const objects = [
  [web, next, auth].map((backend) => workload(backend)),
  service("pods"),
  pods.map(({ name, address, port }) =>
    endpointSlice("pods", { ports: [{ name: "http", port }], endpoints: [{ addresses: [address] }] }, name),
  ),
  Object.entries(canaries).map(([name, annotations]) => [
    site(name, {}),
    ingress(`${name}-canary`, { [`${name}.test/`]: "next" }, {}, nginx({ canary: true, ...annotations })),
  ]),
  ingress("sticky", { "sticky.test/app": "pods" }, {}, nginx({ affinity: "cookie" })),
  site(
    "cookie",
    nginx({
      affinity: "cookie",
      "session-cookie-name": "route",
      "session-cookie-path": "/shop",
      "session-cookie-domain": "cookie.test",
      "session-cookie-samesite": "Strict",
      "session-cookie-secure": true,
      "session-cookie-max-age": 60,
    }),
    "pods",
  ),
  site("hashed", nginx({ "upstream-hash-by": "$host-$arg_user" }), "pods"),
  site(
    "hashed-pages",
    nginx({ "upstream-hash-by": "$arg_user", "custom-http-errors": 500, "default-backend": "web" }),
    "pods",
  ),
  site("quiet", nginx({ "enable-access-log": false })),
];

trafficSuite(
  "ingress-nginx's own code",
  (version) => allDialects({ version }).put(...objects.flat(2)),
  (suite) => {
    const test = (name, run) => suite(name, ({ proxy }) => run(client(proxy), proxy));

    test("ingress-nginx canary annotations route a request by header first, then by cookie, then by weight", async (get) => {
      const cases = [
        ["header", "always", "never", "next"],
        ["header", "never", "always", "web"],
        ["header", "other", "always", "next"],
        ["header", "Always", "other", "web"],
        ["value", "yes", "", "next"],
        ["value", "always", "", "web"],
        ["value", "beta", "", "web"],
        ["pattern", "a-beeta-b", "never", "next"],
        ["pattern", "always", "", "web"],
        ["pattern", "never", "always", "next"],
        ["all", "other", "other", "next"],
        ["all", "other", "never", "web"],
      ];
      for (const [name, header, cookie, expected] of cases) {
        const { outcome } = await get(name, { headers: { "x-canary": header, cookie: `a=b; canary=${cookie}` } });
        assert.equal([name, header, cookie, outcome], [name, header, cookie, expected]);
      }
    });

    test("a canary gets canary-weight / canary-weight-total of the requests, with totals below 100 raised to 100", async (get) => {
      for (const name of ["tenth", "floor"]) {
        const count = (await repeat(200, () => get(name))).filter((outcome) => outcome === "next").length;
        assert.ok(count > 0 && count < 60, `${name}: ${count} of 200`);
      }
    });

    test("the affinity cookie has the same attributes as in ingress-nginx, and pins a client to one pod", async (get, proxy) => {
      const cookieOf = ({ headers }) => headers["set-cookie"][0].split("; ");
      const attributes = (response) => {
        const pairs = cookieOf(response)
          .slice(1)
          .map((each) => each.toLowerCase().split("="));
        // The last of two attributes with one name counts.
        return Object.fromEntries(pairs.map(([name, value = true]) => [name, value]));
      };
      assert.equal(attributes(await get("sticky/app")), { path: "/app", httponly: true });
      assert.equal(attributes(await client(proxy, true)("sticky/app")), { path: "/app", httponly: true, secure: true });
      assert.equal(attributes(await get("cookie")), {
        path: "/shop",
        domain: "cookie.test",
        samesite: "strict",
        "max-age": "60",
        httponly: true,
        secure: true,
      });
      for (const [target, name] of Object.entries({ "sticky/app": "INGRESSCOOKIE", cookie: "route" })) {
        const first = await get(target);
        const [cookie] = cookieOf(first);
        assert.ok(cookie.startsWith(`${name}=`));
        assert.equal(await repeat(4, () => get(target, { headers: { cookie } })), Array(4).fill(first.outcome));
      }
    });

    test("upstream-hash-by sends the same key to the same pod, and spreads different keys over all pods", async (get) => {
      for (const name of ["hashed", "hashed-pages"]) {
        const first = await repeat(31, (user) => get(`${name}/?user=${user}`));
        assert.equal(await repeat(31, (user) => get(`${name}/other?user=${user}`)), first);
        assert.is(new Set(first).size, 3);
      }
    });

    test("requests to an Ingress that disables its access log are not logged", async (get, proxy) => {
      for (const name of ["quiet", "header"]) await get(`${name}/logged`);
      assert.is(JSON.parse(await proxy.logLine("/logged")).host, "header.test");
    });
  },
);

const extraContext = { routeDefaults: { "auth-url": "http://auth.default.svc.cluster.local/" } };
trafficSuite(
  "global auth",
  (version) =>
    allDialects({ version, extraContext }).put(
      ...[web, auth].map((backend) => workload(backend)),
      site("on", nginx({ "enable-global-auth": true })),
      site("off", nginx({ "enable-global-auth": false })),
    ),
  (test) =>
    test("an Ingress with enable-global-auth: false skips the cluster-wide external authentication", async ({
      proxy,
    }) => assert.equal(await repeat(2, (i) => client(proxy)(["on", "off"][i])), [401, "web"])),
);
