import { generateKeyPairSync, hash, sign } from "node:crypto";
import * as assert from "uvu/assert";
import { ingress, reasons, service, startBackend, startDns, trafficSuite, workload } from "../harness/index.ts";
import {
  allDialects,
  configMap,
  haproxyIngress,
  haproxytech,
  native,
  nginx,
  onBothSchemes,
  opaque,
  repeat,
  site,
} from "./fixtures.ts";

const PASSWORD = "correct horse battery";
/** From `openssl passwd` and crypt(3). */
const hashes = {
  apr1: "$apr1$15VXEf0s$bHoDomMbTnN01gD9VdNlz/",
  md5: "$1$BFqvxjnq$e.1xLMX4SOunIJPWLbkPI0",
  sha512: "$6$i8kwzUnGgeww7XxQ$rrKetmItZFoPHH3JvYGzPwy3JgMqwh0T/VTwvBWFwYLsWauqkwv3ZXP3A18XeNTVKWW0P0/kYRFbAzuVfI0sF1",
  bcrypt: "$2y$04$abcdefghijklmnopqrstuuqREtd3VJD2QVZbuFskFSLk6eRIrQoOS",
  sha1: `{SHA}${hash("sha1", PASSWORD, "base64")}`,
  plain: `:${PASSWORD}`,
};
const basic = (user, password = PASSWORD) => ({ headers: { authorization: `Basic ${btoa(`${user}:${password}`)}` } });

const [issuer, stranger] = [0, 1].map(() => generateKeyPairSync("ec", { namedCurve: "P-256" }));
function bearer(claims, { privateKey } = issuer, alg = "ES256") {
  const payload = { iss: "idp", aud: "shop", sub: "u1", exp: Math.floor(Date.now() / 1000) + 300, ...claims };
  const text = [{ alg }, payload].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { headers: { authorization: `Bearer ${text}.${signature.toString("base64url")}`, "x-role": "forged" } };
}

let onHold;
const web = await startBackend("web", {
  handle: ({ url }) => url === "/hold" && new Promise((release) => onHold(release)),
});
const auth = await startBackend("sso/auth", {
  handle({ headers }, response) {
    response.statusCode = Number(headers.cookie?.slice("s=".length) ?? 401);
    response.setHeader("x-user", "u1").setHeader("x-auth-request-email", "u1@example.com");
    response.setHeader("set-cookie", "refreshed=1").setHeader("www-authenticate", "Bearer").end("verdict");
  },
});
const session = (status, more = {}) => ({ headers: { cookie: `s=${status}`, ...more } });
const AUTH_URL = "http://auth.sso.svc.cluster.local/check?host=$host";
const manyNetworks = Array.from({ length: 1000 }, (_, i) => `10.${i >> 8}.${i & 255}.0/24`);

const extraContext = { nameservers: [await startDns()], externalName: { allowLoopback: true } };

const closed = {
  "bad-list": nginx({ "whitelist-source-range": "127.0.0.0/33" }),
  "empty-list": nginx({ "whitelist-source-range": "" }),
  misspelled: nginx({ "whitelist-source-ranges": "10.0.0.0/8" }),
  "no-secret": nginx({ "auth-type": "basic" }),
  "absent-secret": nginx({ "auth-secret": "absent" }),
  "foreign-secret": nginx({ "auth-secret": "sso/users" }),
  digest: nginx({ "auth-type": "digest", "auth-secret": "users" }),
  "absent-auth": nginx({ "auth-url": "http://absent.sso.svc/" }),
  waf: nginx({ "enable-modsecurity": true }),
  "nginx-snippet": nginx({ "configuration-snippet": "add_header A b;\nauth_jwt on;" }),
  "raw-snippet": haproxytech({ "backend-config-snippet": "http-request deny" }),
  conflict: { ...nginx({ "allowlist-source-range": "10.0.0.0/8" }), ...haproxytech({ "allow-list": "127.0.0.0/8" }) },
};
const objects = [
  [web, auth, { ...auth, name: "oauth" }].map((backend) => workload(backend)),
  service("empty"),
  opaque("users", {
    auth: Object.entries(hashes)
      .map((entry) => `${entry.join(":")}\r\n`)
      .join(""),
  }),
  opaque("users", { auth: `apr1:${hashes.apr1}` }, "sso"),
  opaque("user-map", hashes),
  opaque("keys", { keys: "# comment\nfirst-key:billing\nsecond-key\n" }),
  opaque("jwt", { "pubkey.pem": issuer.publicKey.export({ type: "spki", format: "pem" }) }),
  configMap("auth-headers", { "X-Tenant": "$namespace" }),
  Object.entries({
    ...closed,
    lists: nginx({ "whitelist-source-range": "127.0.1.77/24, 2001:db8::/32", "denylist-source-range": "127.0.1.9" }),
    except: haproxyIngress({ "allowlist-source-range": "127.0.1.0/24,!127.0.1.9" }),
    long: native({ "allowlist-source-range": [...manyNetworks, "127.0.1.1"] }),
    proxied: haproxytech({ "src-ip-header": "True-Client-IP", "allow-list": "2001:db8:10::/44" }),
    shape: native({
      "max-request-body-size": "1k",
      "allowed-methods": "GET,POST",
      "require-headers": "X-A",
      "require-content-type": "text/csv",
    }),
    rate: nginx({ "limit-rpm": 1, "limit-burst-multiplier": 2, "limit-whitelist": "127.0.3.0/24" }),
    tenant: native({ "rate-limit-requests": 2, "rate-limit-period": "1h", "rate-limit-key": "$http_x_tenant" }),
    concurrent: haproxyIngress({ "limit-connections": 1 }),
    basic: nginx({ "auth-type": "basic", "auth-secret": "users", "auth-realm": 'The "shop"', "enable-cors": true }),
    map: haproxytech({ "auth-type": "basic-auth", "auth-secret": "default/user-map" }),
    any: nginx({
      satisfy: "any",
      "auth-url": AUTH_URL,
      "auth-response-headers": "X-User",
      "allowlist-source-range": "127.0.1.1",
    }),
    key: native({ "api-key-secret": "keys", "api-key-query": "key", "api-key-consumer-header": "X-Consumer" }),
    jwt: native({
      "jwt-secret": "jwt",
      "jwt-algorithm": "ES256",
      "jwt-issuer": "idp",
      "jwt-audience": "shop",
      "jwt-required-claims": "sub",
      "jwt-forward-claims": "sub:X-User,role:X-Role",
    }),
    external: nginx({
      "auth-url": AUTH_URL,
      "auth-response-headers": "X-User, X-Groups",
      "auth-proxy-set-headers": "auth-headers",
    }),
    remote: nginx({ "auth-url": `http://login.example.test:${auth.port}` }),
    down: nginx({ "auth-url": "http://empty.default.svc/" }),
    signin: nginx({ "auth-url": "https://$host/oauth2/auth", "auth-signin": "https://$host/oauth2/start" }),
    itself: nginx({ "auth-url": "https://$host/oauth2/auth" }),
    relay: haproxyIngress({
      "auth-url": "svc://sso/auth:http",
      "auth-headers-succeed": "",
      "auth-method": "*",
      "auth-headers-request": "cook*",
    }),
    harmless: {
      ...nginx({ "enable-modsecurity": false, "proxy-read-timeout": "soon" }),
      ...haproxyIngress({ "proxy-body-size": "unlimited" }),
    },
  }).map(([name, annotations]) => site(name, annotations)),
  ingress("siblings", {
    "lists.test/public": "web",
    "bad-list.test/public": "web",
    "signin.test/oauth2": "oauth",
    "no-oauth.test/": "web",
  }),
  ingress(
    "oauth",
    { "oauth.test/": "web", "oauth.test/oauth2": "oauth", "no-oauth.test/app": "web" },
    {},
    haproxyIngress({ oauth: "oauth2_proxy" }),
  ),
];

trafficSuite(
  "access annotations",
  (version) => allDialects({ version, extraContext }).put(...objects),
  (test) => {
    const both = onBothSchemes(test);

    both(
      "IP allow and deny lists return 403 to excluded clients, only on the paths of their own Ingress",
      async (get) => {
        for (const name of ["lists", "except", "long"]) {
          assert.equal(
            await repeat(3, (i) => get(name, { from: ["127.0.1.1", "127.0.1.9", "127.0.2.1"][i] })),
            ["web", 403, 403],
            name,
          );
        }
        assert.is((await get("lists/public", { from: "127.0.1.9" })).outcome, "web");
        const via = (address) => get("proxied", { headers: { "true-client-ip": address } });
        assert.is((await via("2001:db8:1f::1")).echo.headers["x-real-ip"], "2001:db8:1f::1");
        for (const address of ["2001:db8:20::1", "nonsense"]) assert.is((await via(address)).status, 403);
      },
    );

    both(
      "a route whose security annotation cannot be enforced returns 503, and its Ingress gets an Event",
      async (get, { rendered }) => {
        for (const name of Object.keys(closed)) {
          assert.is((await get(name, basic("apr1"))).status, 503, name);
          assert.match(rendered.events.join("\n"), new RegExp(`default/${name}: .* return 503`));
        }
        assert.match(rendered.events.join("\n"), /default\/absent-secret: .*absent does not exist\. Create it/);
        assert.is((await get("bad-list/public")).outcome, "web");
        assert.is((await get("harmless")).outcome, "web");
        assert.equal(reasons(rendered, "Ingress default/harmless"), ["InvalidAnnotationValue"]);
      },
    );

    both(
      "a request gets a 4xx status if it violates an Ingress's restriction on body size, method, headers or content type",
      async (get) => {
        const valid = {
          method: "POST",
          body: "x".repeat(1024),
          headers: { "x-a": "1", "content-type": "text/CSV; a=b" },
        };
        const changes = [
          {},
          { body: "x".repeat(1025) },
          { method: "PUT" },
          { headers: {} },
          { headers: { "x-a": "1" } },
        ];
        assert.equal(await repeat(5, (i) => get("shape", { ...valid, ...changes[i] })), ["web", 413, 405, 400, 415]);
      },
    );

    both(
      "rate and connection limits reject the excess requests of a client, identified by IP or header",
      async (get, { scheme }) => {
        const from = `127.0.2.${scheme.length}`;
        assert.equal(await repeat(4, () => get("rate", { from })), ["web", "web", "web", 503]);
        assert.equal(await repeat(4, () => get("rate", { from: "127.0.3.1" })), ["web", "web", "web", "web"]);
        assert.equal(await repeat(3, () => get("tenant", { headers: { "x-tenant": scheme } })), ["web", "web", 429]);
        const held = get("concurrent/hold", { from });
        const release = await new Promise((resolve) => (onHold = resolve));
        const second = await get("concurrent", { from });
        release();
        assert.equal([(await held).outcome, second.outcome], ["web", 429]);
      },
    );

    both("basic auth verifies every htpasswd format", async (get) => {
      for (const user of Object.keys(hashes)) {
        assert.equal(
          await repeat(3, (i) => get("basic", basic(user, [PASSWORD, "wrong", ""][i]))),
          ["web", 401, 401],
          user,
        );
      }
      assert.is((await get("basic", basic("unknown"))).status, 401);
      assert.is((await get("basic")).headers["www-authenticate"], String.raw`Basic realm="The \"shop\""`);
      assert.is((await get("map", basic("sha512"))).outcome, "web");
      const headers = { origin: "https://a.test", "access-control-request-method": "PUT" };
      assert.is((await get("basic", { method: "OPTIONS", headers })).outcome, 204);
      assert.is((await get("basic", { headers })).headers["access-control-allow-origin"], "*");
    });

    test("password hashes and API keys appear only in generated HAProxy files that are flagged as secret", ({
      rendered,
    }) => {
      const holders = [...rendered.files].filter(([, text]) => /abcdefghijklmnopqrstuu|horse|billing/.test(text));
      assert.equal(Object.fromEntries(holders.map(([path]) => [path, rendered.result.plan.files.get(path).secret])), {
        "haproxy.cfg": true,
        "maps/annotation-credentials.map": true,
      });
    });

    both(
      "a valid API key passes its consumer's name to the backend, and a missing or wrong key gets 401",
      async (get) => {
        const headers = { "x-consumer": "forged" };
        assert.is(
          (await get("key", { headers: { ...headers, "x-api-key": "first-key" } })).echo.headers["x-consumer"],
          "billing",
        );
        assert.is((await get("key/?key=second-key", { headers })).echo.headers["x-consumer"], undefined);
        for (const path of ["/", "/?key=", "/?key=billing"]) assert.is((await get(`key${path}`)).status, 401);
      },
    );

    both(
      "a JWT with a wrong signature, validity period, issuer or audience, or a missing claim, gets 401",
      async (get) => {
        const { headers } = (await get("jwt", bearer({ sub: "007" }))).echo;
        assert.equal([headers["x-user"], headers["x-role"]], ["007", undefined]);
        assert.is((await get("jwt", bearer({ aud: ["other", "shop"] }))).outcome, "web");
        const now = Date.now() / 1000;
        for (const claims of [
          { exp: Math.floor(now) - 2 },
          { exp: now - 2.5 },
          { exp: "never" },
          { nbf: Math.floor(now) + 300 },
          { iss: "x" },
          { aud: ["shops"] },
          { aud: undefined },
          { sub: undefined },
        ]) {
          assert.equal([claims, (await get("jwt", bearer(claims))).status], [claims, 401]);
        }
        for (const options of [{}, bearer({}, stranger), bearer({}, issuer, "none")]) {
          assert.is((await get("jwt", options)).status, 401);
        }
      },
    );

    both(
      "with external auth, the backend gets identity headers from the auth service, never those forged by the client",
      async (get, { scheme }) => {
        const forged = {
          "x-user": "x",
          x_user: "x",
          "x-groups": "x",
          "x-original-url": "x",
          "x-haptic-target": "default_web_80",
        };
        const { echo, headers } = await get("external/a?b", { ...session(200, forged), method: "POST", body: "order" });
        assert.equal(
          [echo.body, echo.headers["x-user"], echo.headers.x_user, echo.headers["x-groups"]],
          ["order", "u1", undefined, undefined],
        );
        assert.equal(headers["set-cookie"], ["refreshed=1"]);
        const check = auth.requests.at(-1);
        assert.equal(
          [check.method, check.url, check.body, check.headers["x-original-url"], check.headers["x-tenant"]],
          ["GET", "/check?host=external.test", "", `${scheme}://external.test/a?b`, "default"],
        );
        assert.equal(await repeat(5, (i) => get("external", session([204, 401, 403, 302, 503][i], forged))), [
          "web",
          401,
          403,
          500,
          500,
        ]);
        assert.is((await get("external")).headers["www-authenticate"], "Bearer");
        assert.equal(await repeat(2, (i) => get("remote", session([200, 403][i]))), ["web", 403]);
        assert.is((await get("down")).status, 500);
        const relayed = await get("relay", { ...session(429, { "x-private": "1" }), method: "PUT" });
        assert.equal([relayed.status, relayed.body, relayed.headers["x-user"]], [429, "verdict", "u1"]);
        assert.equal([auth.requests.at(-1).method, auth.requests.at(-1).headers["x-private"]], ["PUT", undefined]);
        assert.is((await get("relay", session(200))).echo.headers["x-user"], "u1");
      },
    );

    both(
      "an unauthenticated request is redirected to the sign-in page of an auth service on the same host",
      async (get, { scheme }) => {
        assert.is(
          (await get("signin/a?b=c")).headers.location,
          `https://signin.test/oauth2/start?rd=${scheme}://signin.test%2Fa%3Fb%3Dc`,
        );
        assert.is((await get("signin", session(202))).outcome, "web");
        assert.is((await get("oauth/a")).headers.location, "/oauth2/start?rd=%2Fa");
        assert.is((await get("oauth/oauth2/start")).body, "verdict");
        assert.is((await get("oauth", session(202))).echo.headers["x-auth-request-email"], "u1@example.com");
        for (const target of ["itself", "no-oauth/app"]) assert.is((await get(target)).status, 500);
      },
    );

    both("with `satisfy: any`, either an allowed client IP or successful external auth grants access", async (get) => {
      assert.is(
        (await get("any", { from: "127.0.1.1", headers: { "x-user": "forged" } })).echo.headers["x-user"],
        undefined,
      );
      assert.is((await get("any", session(200))).outcome, "web");
      assert.is((await get("any")).status, 401);
    });

    test("HAProxy logs no Lua error while it serves routes with access control annotations", ({ proxy }) =>
      assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);
