// runner: tier ci
/** How HAProxy checks sign-in sessions, and what it asks the sidecar. A stand-in records those requests. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { testHaproxy } from "../../support/parts.ts";
import { native, opaque } from "../annotations/fixtures.ts";
import { filter, gateway, listener, statusOf } from "../gateway/objects.ts";
import { ingress, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import * as policies from "../policies/fixtures.ts";
import {
  clientEntries,
  clientId,
  COOKIE_SECRET,
  cookieName,
  seal,
  sessionCookie,
  sessionKey,
  signInContext,
} from "./sessions.ts";
import { onBothApis, site, withEdge } from "./site.ts";

const CLIENT = "Secret default/client";
const NEXT_SECRET = "f".repeat(32);
const PAGE = { accept: "text/html" };
const MANY_GROUPS = Array.from({ length: 200 }, (_, i) => `cn=team ${i},dc=shop`);
const withCookie = (cookie, more = {}) => ({ headers: { cookie, ...more } });
const signedIn = (name, session = {}, more = {}) => withCookie(sessionCookie(CLIENT, `${name}.test`, session), more);
const oidc = (name) => ({ authentication: { oidc: { secretRef: { name } } } });

const folder = mkdtempSync(join(tmpdir(), "haptic-sign-in-"));
const asked = [];
const sidecar = createServer({ maxHeaderSize: 1 << 16 }, ({ url, headers, socket }, response) => {
  const settings = headers["x-haptic-settings"]?.split(",").map((each) => JSON.parse(atob(each)));
  asked.push({ url, headers, settings });
  const refreshToken = /-r=(\w+)/.exec(headers.cookie)?.[1];
  if (refreshToken === "crash") return socket.destroy();
  if (url !== "/refresh") return response.writeHead(302, { location: url, "set-cookie": ["a=1", "b=2"] }).end();
  if (refreshToken !== "valid") return response.writeHead(401).end();
  const session = seal(Buffer.from(settings[0].keys[0], "hex"), headers["x-haptic-host"], { user: "renewed" });
  return response.writeHead(204, { "set-cookie": `haptic-sso-${settings[0].id}=${session}; Path=/` }).end();
});
await once(sidecar.listen(join(folder, "worker.sign-in")).unref(), "listening");
process.on("exit", () => rmSync(folder, { recursive: true, force: true }));

const BROKEN = {
  "no-client": [{ "client-secret": "" }, "lacks issuer, client-id or client-secret"],
  stranger: [{ issuer: "https://idp.test/realm/other" }, "signIn.allowedIssuers"],
  short: [{ "cookie-secret": "too-short" }, "at least 32 characters"],
  callback: [{ "callback-path": "/a b" }, "callback-path"],
  framing: [{ "extract-claims": "name:Content-Length" }, "extract-claims"],
  lifetime: [{ "session-lifetime": "soon" }, "session-lifetime"],
};
const web = await startBackend("web");
const auth = await startBackend("auth", {
  handle: ({ headers }, response) => response.setHeader("x-saw", headers.cookie ?? "nothing"),
});
const sso = { "sso-auth": "client" };
const staffAndTokens = { ...sso, "sso-auth-allowed-groups": "staff", "jwt-secret": "issuer", "jwt-algorithm": "ES256" };
const PUBLIC = ["Cache-Control", "CDN-Cache-Control", "Surrogate-Control", "Set-Cookie"].map((name) => ({
  name,
  value: "public",
}));
const objects = [
  workload(web),
  workload(auth),
  policies.issuer,
  policies.immutable("client", clientEntries()),
  opaque("other", clientEntries()),
  opaque("keys", { keys: "key" }),
  opaque("rotated", clientEntries({ "cookie-secret": NEXT_SECRET, "previous-cookie-secret": COOKIE_SECRET })),
  opaque("go", {
    ...clientEntries({ issuer: "", "extract-claims": "email, tenant:X-Tenant", "callback-path": "/login/done" }),
    "discovery-url": "https://idp.test/realm/.well-known/openid-configuration",
  }),
  site("app", sso, "app.test/app"),
  site("public", {}, "app.test/public"),
  site("twin", sso),
  site("open"),
  site("asks", { "auth-url": "http://auth.default.svc/", "auth-headers-succeed": "X-Saw" }),
  ...["other", "rotated", "go"].map((name) => site(name, { "sso-auth": name })),
  site("staff", { ...sso, "sso-auth-allowed-groups": `admins\n${MANY_GROUPS[150]}` }),
  site("api", { ...sso, "jwt-secret": "issuer", "jwt-algorithm": "ES256", "jwt-forward-claims": "sub:X-User" }),
  site("staff-api", staffAndTokens),
  site("all-tokens", { ...staffAndTokens, "jwt-allow-all-tokens": true }),
  site("staff-tokens", { ...staffAndTokens, "jwt-allowed-groups": "staff" }),
  ...[false, true].map((allowAllTokens) =>
    policies.guarded(`tokens-${allowAllTokens}`, {
      authentication: {
        oidc: { secretRef: { name: "client" }, allowedDomains: ["shop.test"] },
        jwt: { secretRef: { name: "issuer" }, algorithm: "ES256", allowAllTokens },
      },
    }),
  ),
  opaque("cognito", clientEntries({ "extract-claims": "cognito:groups" })),
  site("cognito", { "sso-auth": "cognito" }),
  policies.site("assets", "web", { filters: [filter("ResponseHeaderModifier", { set: PUBLIC })] }, "platform"),
  site("either", { ...sso, "api-key-secret": "keys", satisfy: "any" }),
  site("limited", { ...sso, "rate-limit-requests": 1, "rate-limit-period": "1d", "rate-limit-key": "consumer" }),
  ...Object.entries(BROKEN).flatMap(([name, [changes]]) => [
    opaque(name, clientEntries(changes)),
    site(name, { "sso-auth": name }),
  ]),
  policies.guarded("policy", oidc("client")),
  policies.guarded("mutable", oidc("other")),
  gateway("platform", [listener("http", "HTTP", 80)]),
  policies.policy("platform", { ...policies.target("platform"), ...oidc("client") }),
  policies.guarded(
    "tenant",
    { authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256" } } },
    "web",
    {},
    "platform",
  ),
];
const build = (version) => withEdge({ version, extraContext: signInContext }).put(...objects);

function define(test) {
  const both = onBothApis(test);

  both(
    "the user identity in a valid OIDC session cookie replaces X-Auth-Request-* headers that the client forged",
    async (get) => {
      asked.length = 0;
      const forged = {
        "x-auth-request-user": "root",
        x_auth_request_email: "root@",
        "x-auth-request-groups": "admins",
      };
      const { echo } = await get("app/app", signedIn("app", { headers: { "x-auth-request-name": "Zoë" } }, forged));
      const identity = Object.entries(echo.headers).filter(([name]) => /auth.request/.test(name));
      assert.equal(identity, [
        ["x-auth-request-user", "ann"],
        ["x-auth-request-name", Buffer.from("Zoë").toString("latin1")],
      ]);
      assert.equal(asked, []);
    },
  );

  both(
    "an OIDC session cookie gets 401 if it is altered, truncated, expired or for another host, client or secret",
    async (get) => {
      const name = cookieName(CLIENT);
      const key = sessionKey(CLIENT);
      const bytes = Buffer.from(seal(key, "twin.test"), "base64url");
      const encode = (...parts) => Buffer.concat(parts).toString("base64url");
      assert.is((await get("twin", withCookie(`${name}=${encode(bytes)}`))).outcome, "web");
      const values = {
        "without most of the tag": encode(bytes.subarray(0, 13), bytes.subarray(28)),
        "with a part that is missing": `${encode(bytes.subarray(0, 60))}~`,
        "not base64": "%%%",
        expired: seal(key, "twin.test", { expires: Math.floor(Date.now() / 1000) - 1 }),
        "of another host": seal(key, "app.test"),
        "of another client": seal(sessionKey("Secret default/other"), "twin.test"),
        "of another secret": seal(sessionKey(CLIENT, NEXT_SECRET), "twin.test"),
      };
      for (const at of [0, 12, 27, 28, bytes.length - 1]) {
        values[`altered at ${at}`] = encode(Buffer.from(bytes.with(at, bytes[at] ^ 1)));
      }
      for (const length of [0, 12, 13, 28, 29, bytes.length - 1]) {
        values[`cut to ${length}`] = encode(bytes.subarray(0, length));
      }
      for (const [title, value] of Object.entries(values)) {
        assert.is((await get("twin", withCookie(`${name}=${value}`))).outcome, 401, title);
      }
      assert.is((await get("app/app", withCookie(`${name}=${encode(bytes)}`))).outcome, 401, "known from its own host");
    },
  );

  test("over HTTPS, an OIDC session cookie is accepted only if its name has the __Host- prefix", async ({ proxy }) => {
    const send = (tls) => proxy.request({ host: "twin.test", tls: true, ...signedIn("twin", { tls }) });
    assert.equal([(await send(true)).outcome, (await send(false)).outcome], ["web", 401]);
  });

  both(
    "after a cookie secret rotation, OIDC sessions made with the new or the previous secret are accepted",
    async (get) => {
      for (const [cookieSecret, outcome] of [
        [NEXT_SECRET, "web"],
        [COOKIE_SECRET, "web"],
        ["e".repeat(32), 401],
      ]) {
        const cookie = sessionCookie("Secret default/rotated", "rotated.test", { cookieSecret });
        assert.is((await get("rotated", withCookie(cookie))).outcome, outcome);
      }
    },
  );

  both("an OIDC session split over three cookies is reassembled and accepted", async (get) => {
    const name = cookieName(CLIENT);
    const token = "t".repeat(6000);
    const parts = seal(sessionKey(CLIENT), "twin.test", { headers: { "x-token": token } }).match(/.{1,3800}/g);
    const { echo } = await get(
      "twin",
      withCookie(`${name}-2=${parts[2]}; ${name}=${parts[0]}~; ${name}-1=${parts[1]}~`),
    );
    assert.equal([echo.headers["x-token"], echo.headers.cookie], [token, undefined]);
  });

  both(
    "without an OIDC session, a browser navigation is redirected to sign in, and other requests get 401",
    async (get) => {
      const { status, headers } = await get("app/app?q=$host", {
        headers: { ...PAGE, cookie: "a=1; haptic-sso-0-f1=x" },
      });
      assert.equal(
        [status, headers.location, headers["set-cookie"], headers["cache-control"]],
        [302, "/start", ["a=1", "b=2"], "no-store"],
      );
      const { headers: sent, settings } = asked.at(-1);
      assert.equal(
        [sent["x-haptic-origin"], sent["x-haptic-uri"], sent.cookie],
        ["http://app.test", "/app?q=$host", "haptic-sso-0-f1=x"],
      );
      assert.equal(
        [settings[0].clientSecret, settings[0].keys],
        ["the-client-secret", [sessionKey(CLIENT).toString("hex")]],
      );
      for (const request of [
        {},
        { method: "POST", headers: PAGE },
        { headers: { ...PAGE, "sec-fetch-mode": "cors" } },
      ]) {
        assert.is((await get("app/app", request)).outcome, 401);
      }
    },
  );

  both(
    "on a route limited to certain OIDC groups, a signed-in user gets 403 unless the user belongs to one of those groups",
    async (get) => {
      const { echo } = await get("staff", signedIn("staff", { groups: MANY_GROUPS }));
      assert.is(echo.headers["x-auth-request-groups"], MANY_GROUPS[150]);
      const named = { groups: ["admins", "ops"], headers: { "x-auth-request-groups": "admins,ops" } };
      assert.is((await get("staff", signedIn("staff", named))).echo.headers["x-auth-request-groups"], "admins,ops");
      for (const groups of [[], ["admin", "Admins"], MANY_GROUPS.slice(0, 150)]) {
        assert.is((await get("staff", signedIn("staff", { groups }, PAGE))).outcome, 403);
      }
    },
  );

  both(
    "OIDC cookies are removed before a request reaches a pod or an auth service, even on public routes",
    async (get) => {
      const own = signedIn("app").headers.cookie;
      for (const [cookie, expected] of [
        [own, undefined],
        [`a=1; ${own}; __Host-haptic-sso-0-r=x; not-haptic-sso-b=2; haptic-sso-1=y`, "a=1; not-haptic-sso-b=2"],
      ]) {
        for (const path of ["app/app", "app/public"]) {
          assert.is((await get(path, withCookie(cookie))).echo.headers.cookie, expected);
        }
      }
      assert.is((await get("asks", withCookie(own))).echo.headers["x-saw"], "nothing");
    },
  );

  test("an OIDC session is accepted from a request with several Cookie headers, and other cookies reach the pod", async ({
    proxy,
  }) => {
    const lines = ["GET /app HTTP/1.0", "host: app.test", `cookie: ${signedIn("app").headers.cookie}`, "cookie: a=1"];
    const socket = connect(8080, proxy.address);
    socket.write(`${lines.join("\r\n")}\r\n\r\n`);
    assert.match(await text(socket), '"cookie":"a=1"');
  });

  both("an expired OIDC session with a valid refresh token is renewed without a redirect", async (get) => {
    const send = (token, more) => {
      const cookie = `${signedIn("twin", { expires: 1 }).headers.cookie}; ${cookieName(CLIENT)}-r=${token}`;
      return get("twin", { method: more ? "GET" : "POST", ...withCookie(cookie, more) });
    };
    const { echo, headers } = await send("valid");
    assert.equal([echo.headers["x-auth-request-user"], headers["cache-control"]], ["renewed", "no-store"]);
    assert.is((await get("twin", withCookie(headers["set-cookie"][0].split(";")[0]))).outcome, "web");
    const others = [await send("revoked"), await send("revoked", PAGE), await send("crash", PAGE)];
    assert.equal(
      others.map(({ status }) => status),
      [401, 302, 503],
    );
  });

  both("OIDC callback and sign-out URLs are served even if no route rule matches their paths", async (get) => {
    const state = `state=haptic-sso.${clientId(CLIENT)}.abc`;
    assert.is((await get(`app/oauth2/callback?code=1&${state}`)).headers.location, "/callback");
    assert.is(asked.at(-1).settings[0].name, CLIENT);
    const goState = `state=haptic-sso.${clientId("Secret default/go")}.abc`;
    assert.is((await get(`go/login/done?${goState}`)).headers.location, "/callback");
    assert.equal(asked.at(-1).settings[0].claims, [{ claim: "tenant", header: "X-Tenant" }]);
    for (const path of [`authorize?${state}`, "oauth2/callback?state=own", "oauth2/callback?state=haptic-sso.0.a"]) {
      assert.is((await get(`open/${path}`)).outcome, "web", path);
    }

    const cookie = `${cookieName(CLIENT)}=a; ${cookieName(CLIENT)}-r=b; haptic-sso-0=c`;
    assert.is((await get("app/.haptic/sign-out", withCookie(cookie))).headers.location, "/sign-out");
    assert.equal([asked.at(-1).settings.length, asked.at(-1).headers.cookie], [1, cookie]);
  });

  both("a client-supplied claim header is removed if the signed-in user lacks that claim", async (get) => {
    const client = "Secret default/go";
    const key = sessionKey(client, COOKIE_SECRET, [{ claim: "tenant", header: "X-Tenant" }]);
    const { echo } = await get("go", withCookie(`${cookieName(client)}=${seal(key, "go.test")}`, { "x-tenant": "a" }));
    assert.is(echo.headers["x-tenant"], undefined);
  });

  both(
    "a route with both JWT auth and OIDC accepts either a valid bearer token or a valid session cookie",
    async (get) => {
      const forged = { "x-user": "root", "x-auth-request-user": "root" };
      const identity = ({ echo }) => [echo.headers["x-user"], echo.headers["x-auth-request-user"]];
      const authorization = policies.bearer({ sub: "bot" });
      assert.equal(identity(await get("api", { headers: { ...forged, authorization } })), ["bot", undefined]);
      assert.equal(identity(await get("api", signedIn("api", {}, forged))), [undefined, "ann"]);
      assert.is((await get("api", signedIn("api", {}, { authorization: "Bearer a.b.c" }))).outcome, 401);
      assert.is((await get("api")).headers["www-authenticate"], "Bearer");
      assert.is((await get("api", { headers: PAGE })).outcome, 302);
      assert.is((await get("twin", { headers: { authorization } })).outcome, 401);
    },
  );

  both(
    "with satisfy any, an API key or an OIDC session suffices, and a browser with neither is redirected",
    async (get) => {
      for (const [request, outcome] of [
        [{ headers: { "x-api-key": "key" } }, "web"],
        [signedIn("either"), "web"],
        [{ headers: PAGE }, 302],
        [{}, 401],
      ]) {
        assert.is((await get("either", request)).outcome, outcome);
      }
    },
  );

  both("beside JWT auth, only the Bearer scheme takes the place of an OIDC session", async (get) => {
    const basic = { authorization: "Basic YTpi" };
    assert.is((await get("api", signedIn("api", {}, basic))).echo.headers.authorization, basic.authorization);
    assert.is((await get("api", { headers: basic })).outcome, 401);
    for (const authorization of ["bearer", ["BEARER a.b.c", basic.authorization]]) {
      assert.is((await get("api", signedIn("api", {}, { authorization }))).outcome, 401);
    }
  });

  both(
    "a route that limits sessions but not tokens gets an Event, until it limits or confirms them",
    (_, { rendered, api }) => {
      const of = (kind, ...names) => names.map((name) => reasons(rendered, `${kind} default/${name}`));
      assert.equal(of(api, "staff-api", "all-tokens", "staff-tokens", "api"), [["TokensNotRestricted"], [], [], []]);
      assert.equal(of(policies.KIND, "tokens-false", "tokens-true"), [["TokensNotRestricted"], []]);
    },
  );

  test("admission warns of a route that limits sessions but not tokens", async ({ rendered }) => {
    const admitted = await build(rendered.version).render({ alias: "ingresses", id: "default/staff-api" });
    assert.equal(reasons(admitted, "Ingress default/staff-api"), ["TokensNotRestricted"]);
  });

  both("extract-claims gets an Event if the end of a claim's name is read as a header", (_, { rendered, api }) => {
    assert.equal(
      [reasons(rendered, `${api} default/cognito`), reasons(rendered, `${api} default/go`)],
      [["AmbiguousClaim"], []],
    );
  });

  test("a route's filter cannot change the cookies or the caching of a response that refreshes a session", async (context) => {
    const name = cookieName("HAProxyRoutePolicy default/platform");
    const { outcome, headers } = await policies.clientOf(context)("assets", {
      via: "platform",
      ...withCookie(`${name}-r=valid`),
    });
    assert.equal(
      [outcome, headers["cache-control"], headers["cdn-cache-control"], headers["surrogate-control"]],
      ["web", "no-store", undefined, undefined],
    );
    assert.match(headers["set-cookie"].at(-1), name);
  });

  both("a per-consumer rate limit counts each signed-in OIDC user separately", async (get, { api }) => {
    for (const [user, outcome] of [
      ["ann", "web"],
      ["ann", 429],
      ["bob", "web"],
    ]) {
      assert.is((await get("limited", signedIn("limited", { user: user + api }))).outcome, outcome);
    }
  });

  test("a request with a valid JWT for its route gets 401 if it lacks the OIDC session that the Gateway's policy requires", async (context) => {
    const get = policies.clientOf(context);
    const of = (policy, name) => sessionCookie(`HAProxyRoutePolicy default/${policy}`, `${name}.test`);
    assert.is((await get("policy", withCookie(of("policy", "policy")))).outcome, "web");
    assert.is((await get("policy", signedIn("policy"))).outcome, 401);
    const authorization = policies.bearer();
    assert.is((await get("tenant", { via: "platform", headers: { authorization } })).outcome, 401);
    const request = { via: "platform", ...withCookie(of("platform", "tenant"), { authorization }) };
    assert.is((await get("tenant", request)).outcome, "web");
    assert.is((await get("mutable")).status, 503);
    assert.match(JSON.stringify(statusOf(context.rendered, policies.KIND, "mutable")), "Set immutable: true");
  });

  both(
    "routes with an invalid OIDC client Secret answer 503, and an Event names the faulty key",
    async (get, { rendered, api }) => {
      for (const [name, [, advice]] of Object.entries(BROKEN)) {
        assert.is((await get(name, { headers: PAGE })).outcome, 503);
        assert.match(
          rendered.events.find((event) => event.includes(` ${api} default/${name}: `)),
          advice,
        );
      }
    },
  );

  test("`haptic explain` reports that an OIDC-protected route forwards a request only if the request has a session cookie", async ({
    rendered: { result, version },
  }) => {
    const sandbox = await startSandbox(result.plan, testHaproxy(version), false);
    const subject = { outcome: { result, problems: [], isolated: [] }, objects: [], renderWith() {}, locate() {} };
    const listeners = sandbox.config.binds.filter(({ port }) => port === 8080).map((bind) => ({ bind }));
    const ask = ({ headers }) => {
      const probe = { tls: false, hostname: "twin.test", method: "GET", target: "/", client: "127.0.0.1" };
      return explain(subject, sandbox, listeners, { ...probe, headers: { host: "twin.test", ...headers } });
    };
    try {
      const script = await ask({});
      const page = await ask({ headers: PAGE });
      const user = await ask(signedIn("twin"));
      assert.equal([script.cause.reason, page.cause.reason, user.outcome], ["sign_in", "sign_in", "forwarded"]);
      assert.equal([script.status, page.status], [401, 302]);
      assert.match(page.conditions.join(), "sidecar was not asked");
      assert.ok(user.steps.some(({ name }) => name === "sign_in"));
    } finally {
      await sandbox.close();
    }
  });

  test("OIDC secrets and session keys appear only in one map file marked as secret, and in no Event", ({
    rendered,
  }) => {
    const secrets = new RegExp(`the-client-secret|too-short|${COOKIE_SECRET}|${sessionKey(CLIENT).toString("hex")}`);
    const paths = [...rendered.files].filter(([, content]) => secrets.test(content)).map(([path]) => path);
    assert.equal(paths, ["maps/annotation-sign-in.map"]);
    assert.ok(rendered.result.plan.files.get(paths[0]).secret);
    assert.not.match(rendered.events.join("\n"), secrets);
  });
}
trafficSuite("sign-in", build, define, { HAPTIC_WORKER_SOCKET: join(folder, "worker") });

const app = (annotations) => ingress("app", { "app.test/": "web" }, {}, native(annotations));

podSuite("sign-in in a running worker", { extraContext: signInContext }, (test) => {
  test("enabling OIDC on a route and rotating the OIDC cookie secret both take effect without an HAProxy reload", async (pod) => {
    await pod.deploy(workload(web), app({}));
    const outcomes = () =>
      Promise.all(
        [COOKIE_SECRET, NEXT_SECRET].map((cookieSecret) => pod.outcome("app.test", signedIn("app", { cookieSecret }))),
      );
    for (const [changes, expected] of [
      [{}, ["web", 401]],
      [{ "cookie-secret": NEXT_SECRET, "previous-cookie-secret": COOKIE_SECRET }, ["web", "web"]],
      [{ "cookie-secret": NEXT_SECRET }, [401, "web"]],
    ]) {
      assert.is(await pod.deploy(opaque("client", clientEntries(changes)), app(sso)), "runtime");
      assert.equal(await outcomes(), expected);
    }
    assert.is(await pod.outcome("app.test", { headers: PAGE }), 503);
  });
});

plain(
  "without signIn.enabled, an Ingress with OIDC is routed to 503, gets an Event and is denied at admission",
  async () => {
    const live = withEdge().put(
      workload(web),
      policies.immutable("client", clientEntries()),
      app(sso),
      policies.guarded("policy", oidc("client")),
    );
    const rendered = await live.render();
    assert.match(rendered.files.get("maps/path-prefix.map"), /app.test\/ BACKEND:service_unavailable:/);
    assert.match(rendered.events.join("\n"), /Ingress default\/app: .*signIn.enabled/);
    assert.match(JSON.stringify(statusOf(rendered, policies.KIND, "policy")), "signIn.enabled");
    assert.not.match(rendered.files.get("haproxy.cfg"), /sign.in|sso/);
    assert.match(await live.render({ alias: "ingresses", id: "default/app" }).catch(String), "signIn.enabled");
  },
);

plain.run();
