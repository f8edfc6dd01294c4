// runner: tier ci
/** Guards in combination: what auth services see of the identity and the path, and how their cookies are written. */
import { once } from "node:events";
import { connect } from "node:http2";
import * as assert from "uvu/assert";
import { haproxyIngress, native, nginx } from "../annotations/fixtures.ts";
import { backendRef, filter, rule } from "../gateway/objects.ts";
import { ingress, startBackend, startGrpcAuth, trafficSuite, workload } from "../harness/index.ts";
import { bearer, immutable, issuer } from "../policies/fixtures.ts";
import { clientEntries, sessionCookie, signInContext } from "./sessions.ts";
import { clientOf, httpRoute, onBothApis, outcomes, site, withEdge } from "./site.ts";

const PAGE = "x".repeat(300_000);
const cookiesOf = (count) => Array.from({ length: count }, (_, i) => `part${i}=${"c".repeat(4_000)}; Path=/`);

const web = await startBackend("web", {
  handle({ url }, response) {
    response.setHeader("cdn-cache-control", "max-age=600").setHeader("surrogate-control", "max-age=600");
    if (url === "/large") response.end(PAGE);
  },
});
/** Denies /admin, and answers with the headers in X-Reply. */
const auth = await startBackend("auth", {
  handle({ headers }, response) {
    if (/^\/(admin|team\/secret)/.test(headers["x-original-uri"])) response.statusCode = 403;
    for (const entry of Object.entries(JSON.parse(headers["x-reply"] ?? "{}"))) response.setHeader(...entry);
    response.setHeader("set-cookie", cookiesOf(Number(headers["x-cookies"] ?? 0)));
  },
});
const grpcAuth = await startGrpcAuth("grpc-auth", (request) =>
  /(?<![./])\/admin/.test(request) ? undefined : { "x-checked": "1" },
);

const jwt = { "jwt-secret": "issuer", "jwt-algorithm": "ES256", "jwt-forward-claims": "role:X-Role" };
const HTTP = { "auth-url": "http://auth.default.svc/check" };
const SERVICES = { http: [HTTP, auth], grpc: [{ "auth-url": "grpc://grpc-auth.default.svc" }, grpcAuth] };
const authFilter = (http) => filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth"), http });
const asNginx = (name, paths, more) => ingress(name, paths, {}, nginx({ ...HTTP, ...more }));

const objects = [
  ...[web, auth, grpcAuth].map((each) => workload(each)),
  issuer,
  immutable("client", clientEntries()),
  immutable("keys", { keys: "key:acme" }),
  ...Object.entries(SERVICES).flatMap(([name, [service]]) => [
    site(name, service),
    site(`jwt-${name}`, { ...jwt, ...service }),
    site(`sso-${name}`, { "sso-auth": "client", ...service }),
    site(`envoy-${name}`, { ...service, "auth-headers-request": "*, X-Forwarded-Client-Cert" }),
  ]),
  site("any", { ...jwt, ...HTTP, satisfy: "any" }),
  site("exchange", {
    ...jwt,
    ...HTTP,
    "auth-headers-succeed": "Authorization, X-Token",
    "auth-headers-request": "*, X-Token",
  }),
  site("wildcard", { ...jwt, ...HTTP, "auth-headers-succeed": "*" }),
  site("key", { ...HTTP, "api-key-secret": "keys", "api-key-consumer-header": "X-API-Key" }),
  site("key-or", { ...HTTP, "api-key-secret": "keys", "api-key-consumer-header": "X-API-Key", satisfy: "any" }),
  site("limited", { ...jwt, "rate-limit-requests": 1, "rate-limit-period": "1d", "rate-limit-key": "$http_x_role" }),
  site("two", jwt),
  site("two-files", HTTP, "two.test/files"),
  site("public", { ...HTTP, "response-set-header": "Cache-Control public, s-maxage=900, max-age=600" }),
  site("lists", { ...jwt, "jwt-list-format": "commas" }),
  site("by-email", { ...jwt, "jwt-groups-claim": "email", "jwt-allowed-groups": "ann@shop.test" }),
  httpRoute(
    "filter",
    "filter.test",
    [rule("/", "web", { filters: [authFilter({ allowedHeaders: ["X-Role"], allowedResponseHeaders: ["X-Role"] })] })],
    jwt,
  ),
  asNginx(
    "snippet",
    { "snippet.test/": "web" },
    {
      "auth-response-headers": "X-Role",
      "configuration-snippet":
        "set $role $http_x_role; proxy_set_header X-Copy $role; rewrite ^/old/(.*) /$1 last; expires max;",
    },
  ),
  asNginx("decoded", { "decoded.test/": "web", "decoded.test/team/secret": "web" }),
  ingress("dialect", { "dialect.test/": "web" }, {}, { ...native(jwt), ...haproxyIngress(HTTP) }),
];
const snippets = {
  "frontend-filters-100-copy": "    http-request set-header X-Early %[req.fhdr(x-role)]\n",
  "frontend-filters-999-public": "    http-after-response set-header Edge-Control cache\n",
};
const libraries = ["nginx-ingress", "haproxy-ingress"];
const build = (version) => withEdge({ version, libraries, snippets, extraContext: signInContext }).put(...objects);

const withToken = (claims, more) => ({ headers: { authorization: bearer(claims), "x-role": "forged", ...more } });
const lastSeenBy = ({ requests }) => JSON.stringify(requests.at(-1));

trafficSuite("request stages", build, (test) => {
  const both = onBothApis(test);

  for (const [name, [, service]] of Object.entries(SERVICES)) {
    both(
      `the ${name} auth service gets the verified identity of a token or session, never the client's`,
      async (get) => {
        for (const role of ["verified", undefined]) {
          const headers = role && { "x-auth-request-groups": role };
          const cookie = sessionCookie("Secret default/client", `sso-${name}.test`, { headers });
          const requests = {
            jwt: withToken({ role }, { x_role: "forged", "x.role": "forged" }),
            sso: { headers: { cookie, "x-auth-request-groups": "forged" } },
          };
          for (const [method, request] of Object.entries(requests)) {
            assert.is((await get(`${method}-${name}`, request)).outcome, "web");
            for (const server of [service, web]) {
              assert.equal(lastSeenBy(server).match(/forged|verified/g) ?? [], role ? [role] : []);
            }
          }
        }
      },
    );

    both(`a path that the ${name} auth service denies is denied in every spelling`, async (get) => {
      const paths = { "/admin": 403, "/%61dmin": 403, "//admin": 403, "/./admin?a=1": 403, "//a/%7eb%2fc": "web" };
      assert.equal(await outcomes((path) => get(name + path), paths), paths);
      assert.is(web.requests.at(-1).url, "//a/%7eb%2fc");
      const calls = service.requests.length;
      assert.is((await get(`${name}/a%20b/%C3%A9%2F?q=%61`)).outcome, "web");
      assert.is(service.requests.length, calls + 1);
    });

    both(`the ${name} auth service gets a header that Envoy would set only if the route names it`, async (get) => {
      const headers = {
        "x-forwarded-client-cert": "forged-cert",
        "x-envoy-internal": "forged",
        x_envoy_external_address: "forged",
      };
      await get(name, { headers });
      assert.not.match(lastSeenBy(service), "forged");
      await get(`envoy-${name}`, { headers });
      assert.equal(lastSeenBy(service).match(/forged(-cert)?/g), ["forged-cert"]);
    });
  }

  test("the stages hold over HTTP/2 with TLS, in the dialect of haproxy-ingress", async ({ proxy }) => {
    const session = connect(`https://${proxy.address}:8443`, { rejectUnauthorized: false, servername: "dialect.test" });
    const statuses = [];
    for (const path of ["//admin", "/"]) {
      const stream = session.request({ ":authority": "dialect.test", ":path": path, ...withToken().headers });
      statuses.push((await once(stream, "response"))[0][":status"]);
    }
    session.destroy();
    assert.equal(statuses, [403, 200]);
    assert.not.match(lastSeenBy(auth) + lastSeenBy(web), "forged");
  });

  both("with satisfy any, the identity header of a failed check reaches no server", async (get) => {
    for (const [name, header] of Object.entries({ any: "x-role", "key-or": "x-api-key" })) {
      assert.is((await get(name, { headers: { [header]: "forged" } })).outcome, "web");
      assert.not.match(lastSeenBy(auth) + lastSeenBy(web), "forged");
    }
  });

  both("a credential that is also an identity header stays until its checks have read it", async (get) => {
    const request = withToken({}, { "x-token": "own", "x-reply": '{"authorization": "internal"}' });
    const { headers } = (await get("exchange", request)).echo;
    const seen = auth.requests.at(-1).headers;
    assert.equal([seen.authorization, seen["x-token"]], [request.headers.authorization, "own"]);
    assert.equal([headers.authorization, headers["x-token"]], ["internal", undefined]);
    const { echo } = await get("key", { headers: { "x-api-key": "key" } });
    assert.equal([auth.requests.at(-1).headers["x-api-key"], echo.headers["x-api-key"]], ["acme", "acme"]);
  });

  both("a client cannot mark a verified header as hop-by-hop", async (get) => {
    const { headers } = (await get("two", withToken({ role: "guest" }, { connection: "X-Role, TE" }))).echo;
    assert.equal([headers["x-role"], headers.connection?.toLowerCase()], ["guest", "te"]);
  });

  both("a lone * overwrites the headers that the auth service sends, and removes no other", async (get) => {
    const sent = { "x-a": "client", "x-b": "client", "x-reply": '{"x-a": "service"}' };
    const { headers } = (await get("wildcard", withToken({ role: "staff" }, sent))).echo;
    assert.equal([headers["x-a"], headers["x-b"], headers["x-role"]], ["service", "client", "staff"]);
  });

  both("a client cannot escape a rate limit by varying an identity header", async (get) => {
    const send = async (role) => (await get("limited", withToken({}, { "x-role": role }))).outcome;
    assert.equal([await send("a"), await send("b")], ["web", 429]);
  });

  both("the auth service of another reading of the path gets no forged identity header", async (get) => {
    assert.is((await get("two/files%2Fa", withToken())).outcome, "web");
    assert.match(lastSeenBy(auth), "/files/a");
    assert.not.match(lastSeenBy(auth), "forged");
  });

  test("an ExternalAuth filter that lists a token's identity header gets only its verified value", async (context) => {
    for (const role of ["staff", undefined]) {
      assert.is((await clientOf(context, "HTTPRoute")("filter", withToken({ role }))).outcome, "web");
      assert.is(auth.requests.at(-1).headers["x-role"], role);
    }
  });

  test("an NGINX snippet cannot copy a forged identity header", async (context) => {
    assert.is((await clientOf(context, "Ingress")("snippet", withToken())).outcome, "web");
    assert.not.match(lastSeenBy(auth) + lastSeenBy(web), "forged");
  });

  test("the auth service must allow the path that an NGINX route has decoded or rewritten", async (context) => {
    const expected = {
      "decoded/team%2Fsecret": 403,
      "decoded/team%2Fa": "web",
      "snippet/old/admin": 403,
      "snippet/old/a": "web",
    };
    assert.equal(await outcomes(clientOf(context, "Ingress"), expected), expected);
  });

  both(
    "a response with an auth service's cookie is private, whatever the pod and the filters say",
    async (get, { api }) => {
      const caching = async (name, count) => {
        const { headers } = await get(name, { headers: { "x-cookies": count } });
        return ["cache", "cdn-cache", "surrogate", "edge"].flatMap((each) => headers[`${each}-control`] ?? []);
      };
      assert.equal(await caching("public", 1), ["private, max-age=600"]);
      assert.equal(await caching("public", 0), [
        "public, s-maxage=900, max-age=600",
        "max-age=600",
        "max-age=600",
        "cache",
      ]);
      if (api === "Ingress") assert.equal(await caching("snippet", 1), ["private, max-age=315360000"]);
    },
  );

  both("three full cookies fit a large response, and a POST with more fails before it reaches the pod", async (get) => {
    const send = (count) => get("http/large", { method: "POST", headers: { "x-cookies": count } });
    for (let i = 0; i < 5; i++) {
      const { headers, body } = await send(3);
      assert.equal([headers["set-cookie"], body.length], [cookiesOf(3), PAGE.length]);
    }
    const handled = web.requests.length;
    assert.equal([(await send(5)).status, web.requests.length], [500, handled]);
  });

  both("a response gets all of an auth service's cookies, or fails", async (get) => {
    const { status, headers } = await get("http/large", { headers: { "x-cookies": 5 } });
    assert.equal(headers["set-cookie"], { 200: cookiesOf(5), 500: undefined }[status]);
    assert.ok([200, 500].includes(status));
  });

  both("a token with a critical header extension gets 401", async (get) => {
    const send = async (header) => (await get("two", { headers: { authorization: bearer({}, header) } })).outcome;
    assert.equal([await send({ ext: 1 }), await send({ crit: ["ext"], ext: 1 })], ["web", 401]);
  });

  both("a token's unverified email address admits nobody", async (get) => {
    const send = (flag) => get("by-email", withToken({ email: "ann@shop.test", email_verified: flag }));
    const responses = await Promise.all([true, undefined, false, "false"].map(send));
    assert.equal(
      responses.map(({ outcome }) => outcome),
      ["web", "web", 403, 403],
    );
  });

  both("jwt-list-format sends a list claim with commas, as sign-in does", async (get) => {
    const send = async (name) => (await get(name, withToken({ role: ["a", "b,admin", 1] }))).echo.headers["x-role"];
    assert.equal([await send("two"), await send("lists")], ['["a","b,admin",1]', "a,1"]);
  });
});
