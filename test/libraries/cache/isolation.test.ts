/** Which clients may get which cached response, and which may connect to Varnish and to HAProxy's origin port. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { native, opaque, withTls } from "../annotations/fixtures.ts";
import { ingress, send, startBackend, startGrpcAuth, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { clientEntries, sessionCookie, signInContext } from "../routes/sessions.ts";
import { APIS, basic, BCRYPT } from "../routes/site.ts";
import { cached, cacheSuite, ORIGIN_PORT, SHARD_PORT, startOrigin, TOKEN, web } from "./fleet.ts";

const other = await startOrigin("team/web");
const auth = await startBackend("auth", {
  handle: ({ headers }, response) => (response.statusCode = headers["x-session"] ? 200 : 401),
});
const grpcAuth = await startGrpcAuth("grpc-auth", (request) => ({ "x-user": String(request.includes("127.0.1.1")) }));
const login = { "auth-type": "basic", "auth-secret": "users" };
const authority = await createAuthority("ca", new Date());
const mutual = {
  "auth-tls-secret": "ca",
  "auth-tls-verify-client": "optional",
  "cache-enable": true,
  "cache-ttl": 600,
};
const objects = [
  opaque("ca", { "ca.crt": authority.certificate }),
  ingress("mutual", { "mutual.test/": "web" }, withTls, native(mutual)),
  workload(other),
  workload(auth),
  workload(grpcAuth),
  opaque("users", { auth: `ann:${BCRYPT}\nbob:${BCRYPT}` }),
  opaque("keys", { keys: "key-a:ann\nkey-b:bob" }),
  cached("open"),
  cached("team/open", {}, "team.test/"),
  cached("wildcard", {}, "*.wild.test/"),
  cached("first", { "path-rewrite": "/same" }, "paths.test/first"),
  cached("second", { "path-rewrite": "/same" }, "paths.test/second"),
  cached("listed", { "allowlist-source-range": "127.0.0.2" }),
  cached("limited", { "rate-limit-requests": "1", "rate-limit-period": "1h" }),
  cached("basic", { ...login, "cache-key": "consumer" }),
  cached("key", { "api-key-secret": "keys", "api-key-consumer-header": "X-Consumer" }),
  opaque("client", clientEntries()),
  cached("session", { "sso-auth": "client" }),
  cached("external", { "auth-url": "http://auth.default.svc/" }),
  cached("grpc", { "auth-url": "grpc://grpc-auth", "auth-headers-request": "X-Other" }),
  cached("consumer", { "cache-key": "consumer" }),
  cached("parts", { "cache-key": "src, header:X-Tenant, cookie:lang, query:page" }),
  cached("mistyped", { "cache-key": "heder:X-Tenant" }),
  cached("reserved", { "cache-key": "header:X-Haptic-Cache-Key" }),
  cached("snippet", { "config-backend": "http-request deny unless { src 127.0.0.2 }" }),
  cached("operator"),
];
const headers = (values) => ({ headers: values });
const signedIn = (user) => headers({ cookie: sessionCookie("Secret default/client", "session.test", { user }) });
const extraContext = { annotations: { allowSnippets: true }, ...signInContext };
const snippets = {
  "frontend-filters-250-outside": "http-request set-var(txn.outside) bool(true) unless { src 127.0.0.2 }\n",
  "backend-directives-100-office":
    '{% if ingress.metadata.name == "operator" %}http-request deny if { var(txn.outside) -m bool }{% end %}',
};

cacheSuite("cache isolation", objects, { extraContext, snippets }, (test) => {
  for (const api of APIS) {
    const on = (...requests) => requests.map((options) => ({ api, ...options }));

    test(`a repeated request is a cache hit through either HAProxy pod (${api})`, async ({ get }) => {
      for (let page = 0; page < 8; page++) {
        const responses = [];
        for (const _ of [0, 1, 2]) responses.push(await get(`open/${page}`, { api }));
        assert.equal(
          responses.map(({ cache, serial, outcome }) => [cache, serial, outcome]),
          ["MISS", "HIT", "HIT"].map((cache) => [cache, responses[0].serial, "web"]),
        );
      }
    });

    test(`a client that fails authentication or an IP allow list gets no cached response (${api})`, async ({
      get,
      results,
    }) => {
      const guards = [
        ["listed", { from: "127.0.0.2" }, { from: "127.0.0.3" }, 403],
        ["basic", basic("ann"), basic("ann", "wrong"), 401],
        ["key", headers({ "x-api-key": "key-a" }), headers({ "x-consumer": "ann" }), 401],
        ["session", signedIn("ann"), headers({ "x-auth-request-user": "ann" }), 401],
        ["external", headers({ "x-session": "ann" }), {}, 401],
      ];
      for (const [name, allowed, denied, status] of guards) {
        assert.is(await results(`${name}/guard`, on(allowed, allowed)), "MISS HIT", name);
        const response = await get(`${name}/guard`, { api, ...denied });
        assert.equal([response.outcome, response.serial], [status, undefined], name);
      }
    });

    test(`different authenticated users never share a cache entry (${api})`, async ({ results }) => {
      const consumers = {
        basic,
        key: (name) => headers({ "x-api-key": `key-${name[0]}` }),
        session: signedIn,
        external: (name) => headers({ "x-session": name }),
        // Only the service's answer tells these apart.
        grpc: (name) => ({ from: name === "ann" ? "127.0.1.1" : "127.0.1.2" }),
        "consumer/token": (name) => headers({ authorization: `Bearer ${name}` }),
        "consumer/cookie": (name) => headers({ cookie: `a=1; session=${name}` }),
      };
      for (const [name, as] of Object.entries(consumers)) {
        const requests = on(as("ann"), as("bob"), as("ann"), as("bob"));
        assert.is(await results(`${name}/me`, requests), "MISS MISS HIT HIT", name);
      }
      assert.is(await results("consumer/cookie/me", on({})), "MISS");
    });

    test(`signed-in and anonymous clients share the cache entry of a public route (${api})`, async ({ results }) => {
      assert.is(await results("open/signed-in", on(signedIn("ann"), signedIn("bob"), {})), "MISS HIT HIT");
    });

    test(`different routes, hosts and namespaces never share a cache entry (${api})`, async ({ get }) => {
      const targets = ["open/same", "team/same", "a.wild/same", "b.wild/same", "paths/first", "paths/second"];
      const serials = new Set();
      for (const expected of ["MISS", "HIT"]) {
        for (const target of targets) {
          const { cache, serial, echo } = await get(target, { api });
          assert.equal([cache, echo.url], [expected, "/same"], target);
          serials.add(serial);
        }
      }
      assert.is(serials.size, targets.length);
    });
  }

  test("clients with different certificates never share a cache entry, even with the same subject", async ({
    results,
  }) => {
    const requests = [{ tls: true, port: 8443 }];
    for (const name of ["ann", "ann", "bob"]) {
      const { certificate, key } = await authority.issue([name], "client");
      requests.push({ tls: { cert: certificate, key }, port: 8443 });
    }
    assert.is(await results("mutual", requests), "MISS MISS MISS MISS");
    assert.is(await results("mutual", requests), "HIT HIT HIT HIT");
  });

  test("a cache hit counts against the route's rate limit", async ({ get }) => {
    const outcomes = [];
    for (const _ of [0, 1, 2]) outcomes.push((await get("limited")).outcome);
    assert.equal(outcomes, ["web", "web", 429]);
  });

  test("the scheme and the Host header's port are part of the cache key", async ({ results }) => {
    assert.is(await results("open/url", [{}, { tls: true, port: 8443 }, { host: "open.test:81" }]), "MISS MISS MISS");
  });

  test("requests with Cookie or Authorization bypass the cache unless the cache key includes the user", async ({
    results,
  }) => {
    const requests = [headers({ cookie: "a=1" }), {}, headers({ authorization: "x" }), headers({ cookie: "a" }), {}];
    assert.is(await results("open/personal", requests), "BYPASS MISS BYPASS BYPASS HIT");
  });

  test("requests are cached separately if they differ in a value that the cache-key annotation lists, such as a header", async ({
    results,
  }) => {
    const requests = [
      {},
      { from: "127.0.0.2" },
      headers({ "x-tenant": "a" }),
      headers({ "x-tenant": ["a", "b"] }),
      headers({ cookie: "lang=de" }),
      headers({ cookie: "lang=en" }),
      { target: "parts/?page=2" },
    ];
    assert.match(await results("parts", requests), /^MISS( MISS)*$/);
    assert.match(await results("parts", requests), /^HIT( HIT)*$/);
    assert.is(await results("parts", [headers({ cookie: "lang=de; session=1" })]), "BYPASS");
  });

  test("a route with an invalid cache-key annotation is served without the cache", async ({ get }) => {
    for (const name of ["mistyped", "reserved"]) {
      const { outcome, cache } = await get(name);
      assert.equal([outcome, cache], ["web", undefined]);
    }
  });

  test("a backend snippet that denies a client IP still applies on a route with caching enabled", async ({ get }) => {
    for (const name of ["snippet", "operator"]) {
      const outcomes = [];
      for (const from of ["127.0.0.2", "127.0.0.2", "127.0.0.3"]) outcomes.push((await get(name, { from })).outcome);
      assert.equal(outcomes, ["web", "web", 403], name);
    }
  });

  test("x-haptic-cache-* headers sent by a client affect neither caching nor routing", async ({ get }) => {
    const forged = {
      "x-haptic-cache-key": "shared",
      "x-haptic-cache-settings": "ttl=600 negative=600 grace=0 error=0 keep=0 size=0 strip=true types= .",
      "x-haptic-cache-route": `127.0.0.9|1|127.0.0.9|1|${btoa("team_web_80")}`,
      "x-haptic-cache-token": "wrong",
      "x-haptic-cache-fallback": "used",
      connection: "x-forwarded-host, x-haptic-cache-key",
    };
    for (const path of ["/a", "/b", "/c?status=404", "/c?status=404"]) {
      const { cache, echo } = await get(`open${path}`, headers(forged));
      assert.equal([cache, echo.service, echo.url], ["MISS", "web", path]);
      assert.is(echo.headers["x-forwarded-host"], "open.test");
    }
  });

  test("Varnish, and the HAProxy port from which Varnish fetches responses, answer 403 to requests without the shared token", async ({
    proxies,
    shards,
  }) => {
    const request = (token) => ({
      host: "basic.test",
      headers: {
        "x-haptic-cache-key": "direct",
        "x-haptic-cache-settings": "ttl=600 negative=0 grace=0 error=0 keep=0 size=0 strip=false types= .",
        "x-haptic-cache-route": `127.0.0.9|1|127.0.0.9|1|${btoa("default_web_80")}`,
        ...(token !== undefined && { "x-haptic-cache-token": token }),
      },
    });
    for (const [address, port] of [
      [proxies[0].address, ORIGIN_PORT],
      [shards[0].address, SHARD_PORT],
    ]) {
      assert.is((await send(address, { ...request(TOKEN), port })).outcome, "web");
      for (const token of [undefined, "", "wrong", TOKEN.slice(0, -1), `${TOKEN}x`]) {
        assert.is((await send(address, { ...request(token), port })).outcome, 403, `${port} with ${token}`);
      }
    }
  });

  test("the HAProxy port reserved for Varnish rejects an empty auth token, even if HAPTIC_CACHE_TOKEN is also empty", async ({
    rendered,
  }) => {
    const proxy = await serve(rendered, { HAPTIC_CACHE_TOKEN: "" });
    try {
      assert.is((await proxy.request({ port: ORIGIN_PORT, headers: { "x-haptic-cache-token": "" } })).status, 403);
      assert.is((await proxy.request({ host: "open.test" })).outcome, "web");
    } finally {
      await proxy.close();
    }
  });

  test("the auth token that HAProxy and Varnish share does not leak to backends, clients, rendered files or logs", async (fleet) => {
    const response = await fleet.get("open/last");
    const internal = /x-haptic|varnish|c4che/i;
    assert.not.match(JSON.stringify([web.requests, other.requests, auth.requests, response.headers]), internal);
    for (const [path, content] of fleet.rendered.files) assert.not.ok(String(content).includes(TOKEN), path);
    const line = await Promise.any(fleet.proxies.map((proxy) => proxy.logLine('"/last"')));
    assert.is(JSON.parse(line).cache, "MISS");
    assert.not.ok((line + fleet.output() + fleet.proxies[0].stderr()).includes(TOKEN));
  });
});
