// runner: tier full
/** The cache together with route policies, sessions and TLS to the pod. */
import { generateKeyPairSync, sign } from "node:crypto";
import * as assert from "uvu/assert";
import { opaque } from "../annotations/fixtures.ts";
import { backendRef, filter, rule } from "../gateway/objects.ts";
import { issue, service, startBackend, workload } from "../harness/index.ts";
import { httpRoute } from "../routes/site.ts";
import { cached, cacheSuite, hooks } from "./fleet.ts";

const group = "haproxy-haptic.org";
const kind = "HAProxyRoutePolicy";
const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
function bearer(sub) {
  const text = [{ alg: "ES256" }, { sub }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { api: "HTTPRoute", headers: { authorization: `Bearer ${text}.${signature.toString("base64url")}` } };
}
const ann = bearer("ann");
const bob = bearer("bob");
const withHeader = (request, headers) => ({ ...request, headers: { ...request.headers, ...headers } });

const { certificate: cert, key } = await issue(["secure"]);
const secure = await startBackend("secure", {
  tls: { cert, key },
  handle: (_, response) => response.setHeader("x-sni", String(response.socket.servername)),
});
const policy = {
  authentication: { jwt: { secretRef: { name: "jwt" }, algorithm: "ES256" } },
  cache: { ttlSeconds: 600, maxObjectSizeBytes: 1024, varyHeaders: ["X-Region"] },
};
const toSamePath = filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/" } });
const filters = [filter("ExtensionRef", { group, kind, name: "cached" }), toSamePath];
const caching = { "cache-enable": "true", "cache-ttl": "600", "cache-key": "consumer" };
const stripping = { ...caching, "cache-strip-set-cookie": "true" };
const variants = ["a", "b"].map((value) =>
  backendRef("web", { filters: [filter("RequestHeaderModifier", { set: [{ name: "X-Variant", value }] })] }),
);
let seconds = 0;
const auth = await startBackend("auth", {
  handle: (_, response) => response.setHeader("date", new Date(1000 * seconds++).toUTCString()),
});
const externalAuth = filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth"), http: {} });
const objects = [
  { ...opaque("jwt", { "pubkey.pem": publicKey.export({ type: "spki", format: "pem" }) }), immutable: true },
  { ...service("cached", policy), apiVersion: `${group}/v1alpha1`, kind },
  httpRoute("policy", "policy.test", [rule("/a", "web", { filters }), rule("/b", "web", { filters })]),
  httpRoute("sticky", "sticky.test", [rule("/", "web", { sessionPersistence: { sessionName: "cart" } })], caching),
  httpRoute(
    "stripped",
    "stripped.test",
    [rule("/", "web", { sessionPersistence: { sessionName: "cart" } })],
    stripping,
  ),
  cached("affine", { ...stripping, affinity: "cookie", "session-cookie-name": "cart" })[0],
  httpRoute("split", "split.test", [{ backendRefs: variants }], caching),
  workload(auth),
  httpRoute("checked", "checked.test", [rule("/", "web", { filters: [externalAuth] })], caching),
  workload(secure),
  cached("secure", { "backend-protocol": "h1-ssl", "backend-sni": "sni" }, "secure.test/", "secure")[0],
];

cacheSuite("the cache on routes", objects, { shards: 1 }, (test) => {
  test("the response cache keeps separate entries for each authenticated user and for each HTTPRoute rule", async ({
    results,
    get,
  }) => {
    hooks.set("/small", (_, response) => response.end("small"));
    hooks.set("/large", (_, response) => response.end("x".repeat(1025)));
    const requests = [ann, bob, withHeader(ann, { "x-region": "eu" }), { ...ann, target: "policy/b/small" }];
    assert.is(await results("policy/a/small", requests), "MISS MISS MISS MISS");
    assert.is(await results("policy/a/small", requests), "HIT HIT HIT HIT");
    assert.is(await results("policy/a/large", [ann, ann]), "MISS BYPASS");
    const { status, serial } = await get("policy/a/small", { api: "HTTPRoute" });
    assert.equal([status, serial], [401, undefined]);
  });

  test("on a cached route with session persistence, each new client gets its own session cookie", async ({ get }) => {
    const start = () => get("sticky", { api: "HTTPRoute" });
    const first = await start();
    const second = await start();
    const cookies = [first, second].map(({ headers }) => headers["set-cookie"].join().split(";")[0]);
    assert.equal([second.cache, new Set(cookies).size], ["MISS", 2]);
    for (const expected of ["MISS", "HIT"]) {
      const { cache, headers, echo } = await get("sticky", { api: "HTTPRoute", headers: { cookie: cookies[0] } });
      assert.equal([cache, headers["set-cookie"], echo.headers.cookie], [expected, undefined, cookies[0]]);
    }
  });

  for (const [name, api] of Object.entries({ stripped: "HTTPRoute", affine: "Ingress" })) {
    test(`the cache strips the application's Set-Cookie, but new clients still get an affinity cookie (${api})`, async ({
      get,
    }) => {
      const target = `${name}/?set-cookie=tracker%3D1`;
      let cookie;
      for (const _ of [0, 1]) {
        const { cache, headers } = await get(target, { api });
        assert.equal([cache, headers["set-cookie"].map((each) => each.split("=")[0])], ["MISS", ["cart"]]);
        [cookie] = headers["set-cookie"][0].split(";");
      }
      for (const expected of ["MISS", "HIT"]) {
        const { cache, headers } = await get(target, { api, headers: { cookie } });
        assert.equal([cache, headers["set-cookie"]], [expected, undefined]);
      }
    });
  }

  test("backendRefs whose filters set different headers have separate cache entries", async ({ get }) => {
    const entries = new Set();
    for (let i = 0; i < 40; i++) {
      const { serial, echo } = await get("split", { api: "HTTPRoute" });
      entries.add(`${echo.headers["x-variant"]} ${serial}`);
    }
    assert.equal([...entries].map((entry) => entry[0]).sort(), ["a", "b"]);
  });

  test("a repeated request to an HTTPRoute with external auth is a cache hit despite the auth service's Date header", async ({
    results,
  }) => {
    assert.is(await results("checked", [{ api: "HTTPRoute" }, { api: "HTTPRoute" }]), "MISS HIT");
  });

  test("requests that differ only in their SNI name get separate cache entries", async ({ get }) => {
    const seen = [];
    for (const servername of ["other.test", "secure.test", "secure.test"]) {
      const { cache, headers } = await get("secure", { port: 8443, tls: { servername } });
      seen.push(`${cache} ${headers["x-sni"]}`);
    }
    assert.equal(seen, ["MISS other.test", "MISS secure.test", "HIT secure.test"]);
  });
});
