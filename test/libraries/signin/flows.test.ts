// runner: open realm
/** Sign-in through two HAProxy pods, their sidecars and real providers. A visitor's requests alternate between the pods. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { runSignIn } from "../../../src/sidecars/signin/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { podPort } from "../gateway/objects.ts";
import { send, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { guarded } from "../policies/fixtures.ts";
import { site, withEdge } from "../routes/site.ts";
import { CLIENT_SECRET, signInSecret, startProvider } from "./provider.ts";
import { createVisitor } from "./visitor.ts";

const test = needing(base, missingHaproxy("3.4"));
const origins = ["app", "other", "wrong", "thin", "policy"].map((name) => `http://${name}.test`);
const APP = "http://app.test/";
const LARGE_PAGE = "x".repeat(300_000);
const METRICS_PORT = 9_105;
let folder, provider, thin, rendered;
const proxies = [];
const sidecars = [];
let log = "";
let clockShiftMs = 0;

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), "haptic-sign-in-"));
  provider = await startProvider(origins);
  // This one has claims only in UserInfo, accepts only Basic authentication, and has a slash at the end of its issuer.
  const configuration = { conformIdTokenClaims: true, clientAuthMethods: ["client_secret_basic"] };
  thin = await startProvider(origins, { configuration, issuerPath: "/" });
  const extraContext = { ssoAuth: { enabled: true, allowedIssuers: [provider.issuer, thin.issuer] } };
  rendered = await withEdge({ extraContext })
    .put(
      workload(
        await startBackend("web", { handle: ({ url }, response) => url === "/large" && response.end(LARGE_PAGE) }),
      ),
      signInSecret("sso", provider.issuer, { "extract-claims": "name,org.unit:X-Unit" }),
      signInSecret("wrong", provider.issuer, { "client-secret": "a mistyped secret" }),
      signInSecret("thin", thin.issuer, { "pass-token": "true" }),
      ...site("app", { "sso-auth": "sso" }),
      ...site("admin", { "sso-auth": "sso", "sso-auth-allowed-groups": "admins" }, "app.test/admin"),
      signInSecret("mail", provider.issuer, { "groups-claim": "email", "extract-claims": "email:X-Mail" }),
      ...site("mail", { "sso-auth": "mail" }, "other.test/mail"),
      ...site(
        "named",
        { "sso-auth": "mail", "sso-auth-allowed-groups": "alice@example.com\nbob@example.com" },
        "other.test/named",
      ),
      ...site(
        "listed",
        { "sso-auth": "sso", "sso-auth-allowed-emails": "Guest@other.test", "sso-auth-allowed-domains": "example.com" },
        "app.test/listed",
      ),
      ...site("other", { "sso-auth": "sso" }),
      ...site("wrong", { "sso-auth": "wrong" }),
      ...site("thin", { "sso-auth": "thin" }),
      { ...signInSecret("fixed", provider.issuer), immutable: true },
      guarded("policy", { authentication: { oidc: { secretRef: { name: "fixed" }, allowedGroups: ["staff"] } } }),
    )
    .render();
  assert.equal(rendered.events, []);
  for (const pod of [0, 1]) {
    const socket = join(folder, `${pod}.sock`);
    proxies.push(await serve(rendered, { HAPTIC_WORKER_SOCKET: socket }));
    const sidecar = await runSignIn({
      socket: `${socket}.sign-in`,
      timeoutMs: 7_000,
      metricsAddress: { host: proxies[pod].address, port: METRICS_PORT },
      log: pino({ level: "trace" }, { write: (line) => (log += line) }),
      wallClock: () => Date.now() + clockShiftMs,
    });
    sidecars.push(sidecar);
  }
});
test.after.each(() => {
  [clockShiftMs, provider.fault] = [0, undefined];
  provider.refreshesIdToken = true;
});
test.after(async () => {
  await Promise.all([...proxies, ...sidecars].map((each) => each.close()));
  rmSync(folder, { recursive: true });
});

function newVisitor({ pod, port } = {}) {
  let sent = 0;
  return createVisitor((options) => proxies[pod ?? sent++ % 2].request({ ...options, port }));
}

async function signedIn(user, options, url = APP) {
  const visitor = newVisitor(options);
  const { outcome, body } = await visitor.visit(url, user);
  assert.is(outcome, "web", body);
  return visitor;
}

const suffixes = (visitor) => [...visitor.jar("app.test").keys()].map((name) => name.slice(27)).toSorted();
const metrics = async () => (await send(proxies[0].address, { port: METRICS_PORT, path: "/metrics" })).body;
const toCallback = async (visitor, url = APP) => (await visitor.visit(url, "alice", "/oauth2/callback?")).next;

for (const api of ["Ingress", "HTTPRoute"]) {
  test(`an OIDC sign-in started on one HAProxy pod finishes on another and returns to the original URL (${api})`, async () => {
    const visitor = newVisitor({ port: api === "Ingress" ? 8080 : podPort(rendered) });
    const { next } = await visitor.request(`${APP}reports?year=2026&q=a%20b`);
    const query = new URL(next).searchParams;
    assert.is(query.get("code_challenge_method"), "S256");
    assert.ok(query.get("nonce"));
    const { url, headers } = (await visitor.visit(next, "alice")).echo;
    assert.is(url, "/reports?year=2026&q=a%20b");
    assert.equal(
      ["user", "email", "groups", "name"].map((name) => Buffer.from(headers[`x-auth-request-${name}`], "latin1") + ""),
      ["alice", "alice@example.com", "staff,admins", "Alice Ångström"],
    );
    assert.equal([headers["x-unit"], headers.cookie], ["ops", undefined]);
    assert.equal(suffixes(visitor), ["", "-i", "-r"]);
  });
}

test("a route protected by an HAProxyRoutePolicy with OIDC serves only signed-in users of an allowed group", async () => {
  const url = "http://policy.test/reports?year=2026";
  const options = { port: podPort(rendered) };
  assert.is((await newVisitor(options).script(url)).status, 401);
  assert.is((await newVisitor(options).visit(url, "bob")).status, 403);

  const visitor = await signedIn("alice", options, url);
  visitor.dropSession("policy.test");
  const { headers } = (await visitor.script(url)).echo;
  assert.equal([headers["x-auth-request-user"], headers.cookie], ["alice", undefined]);

  await visitor.request("http://policy.test/.haptic/sign-out");
  assert.is((await visitor.script(url)).status, 401);
});

test("OIDC claim values cannot inject a header or a group, and an unverified email address is not forwarded", async () => {
  const visitor = await signedIn("bob");
  const { headers } = (await visitor.script(APP)).echo;
  assert.equal(
    [headers["x-admin"], headers["x-auth-request-email"], headers["x-auth-request-groups"]],
    [undefined, undefined, "guests"],
  );
  assert.is((await visitor.request(`${APP}admin`)).status, 403);
});

test("an unverified email address is neither a group nor an extracted claim", async () => {
  for (const [user, expected] of Object.entries({ alice: ["alice@example.com", "web"], bob: [undefined, 403] })) {
    const visitor = newVisitor();
    const { echo } = await visitor.visit("http://other.test/mail", user);
    assert.equal([echo.headers["x-mail"], (await visitor.script("http://other.test/named")).outcome], expected);
  }
});

test("lists of addresses and domains admit only verified addresses, also after a refresh", async () => {
  const verified = (email) => ({ email, email_verified: true });
  for (const [claims, outcome] of [
    [verified("Dan@Example.com"), "web"],
    [verified("guest@other.test"), "web"],
    [{ ...provider.users.alice, userinfo: { email_verified: "true" } }, "web"],
    [verified("dan@other.test"), 403],
    [verified("dan@sub.example.com"), 403],
    [verified("dan@other.test@example.com"), 403],
    [{ email: "dan@example.com", groups: ["email-verified", "@example.com"] }, 403],
    [{ email: "dan@example.com", userinfo: verified("dan@other.test") }, 403],
  ]) {
    provider.users["dan"] = claims;
    const visitor = newVisitor();
    assert.is((await visitor.visit(`${APP}listed`, "dan")).outcome, outcome, JSON.stringify(claims));
    visitor.dropSession("app.test");
    assert.is((await visitor.script(`${APP}listed`)).outcome, outcome, JSON.stringify(claims));
  }
});

/** The sidecar's clock is behind during the sign-in, so HAProxy finds the session expired. */
async function withExpiredSession(user) {
  const visitor = newVisitor();
  clockShiftMs = -7_200_000;
  await visitor.request((await visitor.visit(APP, user, "/oauth2/callback?")).next);
  clockShiftMs = 0;
  return visitor;
}

test("a refresh without an ID token keeps the claims that UserInfo never has", async () => {
  provider.refreshesIdToken = false;
  provider.users["eve"] = {
    name: "Eve",
    id_token: { groups: ["admins"], email: "eve@example.com", email_verified: true },
  };
  const visitor = await withExpiredSession("eve");
  provider.users["eve"].name = "Eva";
  const { headers } = (await visitor.script(`${APP}admin`)).echo;
  assert.equal([headers["x-auth-request-groups"], headers["x-auth-request-name"]], ["admins", "Eva"]);
  assert.is((await visitor.script(`${APP}listed`)).outcome, "web");
  visitor.dropSession("app.test");
  assert.is((await visitor.visit(`${APP}admin`)).outcome, "web");
});

test("a refresh without an ID token does not keep groups that UserInfo has withdrawn", async () => {
  provider.refreshesIdToken = false;
  provider.users["fay"] = { ...provider.users.alice };
  const visitor = await withExpiredSession("fay");
  delete provider.users["fay"].groups;
  assert.is((await visitor.visit(`${APP}admin`)).outcome, 403);
});

test("a session of the largest size is refreshed by a request with a large response", async () => {
  provider.users["gus"] = { name: "g".repeat(7_700) };
  const visitor = await signedIn("gus");
  for (let i = 0; i < 3; i++) {
    visitor.dropSession("app.test");
    const { body, headers } = await visitor.script(`${APP}large`);
    assert.is(body.length, LARGE_PAGE.length);
    assert.ok(headers["set-cookie"].join("").length > 11_000);
  }
});

test("claims that are missing from the OIDC ID token are fetched from the provider's UserInfo endpoint", async () => {
  const { headers } = (await newVisitor().visit("http://thin.test/", "alice")).echo;
  assert.is(headers["x-auth-request-groups"], "staff,admins");
  assert.ok(thin.secrets.includes(headers["x-auth-request-access-token"]));
});

test("the OIDC session of a user with many groups is split across cookies, and sign-in gets 403 if it is too large for that", async () => {
  for (const [user, expected] of Object.entries({ many: ["", "-r"], more: ["", "-1", "-2", "-r"] })) {
    const visitor = await signedIn(user, {}, `${APP}admin`);
    assert.equal(suffixes(visitor), expected);
    visitor.dropSession("app.test");
    assert.is((await visitor.script(`${APP}admin`)).outcome, "web");
  }
  const { status, body } = await newVisitor().visit(APP, "most");
  assert.is(status, 403);
  assert.match(body, "do not fit into cookies");
});

test("the redirect after sign-in stays on the same host, even if the path starts with // or is very long", async () => {
  const long = "a".repeat(5_000);
  const paths = { "//other.test/x": "//other.test/x", [`/find?q=${long}`]: "/find", [`/${long}`]: "/" };
  for (const [path, expected] of Object.entries(paths)) {
    const visitor = newVisitor();
    const { next } = await visitor.request(await toCallback(visitor, `http://app.test${path}`));
    assert.match(next, new RegExp(`^http://app\\.test/?${expected.replace("//", "/")}$`));
  }
});

test("unfinished OIDC sign-ins leave at most ten cookies and 5 kB in the browser, and a new sign-in succeeds", async () => {
  const visitor = newVisitor();
  for (let tab = 0; tab < 15; tab++) await visitor.request(`${APP}${tab}`);
  assert.is(suffixes(visitor).length, 10);
  for (let tab = 0; tab < 5; tab++) await visitor.request(APP + "a".repeat(2_000));
  assert.ok([...visitor.jar("app.test").values()].join("").length <= 5_000);
  assert.is((await visitor.visit(APP, "alice")).outcome, "web");
});

test("a stale OIDC callback ignores its code, and starts one new sign-in or enters the site", async () => {
  const visitor = newVisitor();
  const callback = await toCallback(visitor, `${APP}deep?x=1`);
  const calls = provider.count("/token");
  // This browser blocks the site's cookies.
  const second = await toCallback(newVisitor(), callback);
  assert.is((await newVisitor().request(second)).status, 400);
  assert.is((await visitor.request(callback.replace(/(state=haptic-sso\.\w+\.)/, "$1x"))).status, 400);
  for (const pair of visitor.jar("app.test")) visitor.jar("other.test").set(...pair);
  assert.is((await visitor.request(callback.replace("app.test", "other.test"))).status, 400);
  clockShiftMs = 601_000;
  const { next } = await visitor.request(callback);
  assert.is(new URL(next).origin, provider.issuer);
  assert.is(provider.count("/token"), calls);
  clockShiftMs = 0;
  assert.is((await visitor.visit(next)).echo.url, "/deep?x=1");
  assert.is((await visitor.request(second)).next, `${APP}deep?x=1`);
  assert.is(provider.count("/token"), calls + 1);
});

test("an authorization code issued for another nonce or PKCE challenge gets 403 and no session", async () => {
  for (const name of ["nonce", "code_challenge"]) {
    const visitor = newVisitor();
    const url = new URL((await visitor.request(APP)).next);
    url.searchParams.set(name, "x".repeat(43));
    assert.is((await visitor.visit(url.href, "alice")).status, 403);
    assert.equal(suffixes(visitor), []);
  }
});

test("a denial by the OIDC provider or a wrong client secret shows an error page instead of a redirect loop", async () => {
  assert.match((await newVisitor().visit(APP, "stranger")).body, "access_denied");
  assert.match((await newVisitor().visit("http://wrong.test/", "alice")).body, "invalid_client");
  assert.match(log, /"policy":"Secret default\/wrong".*"problem":"invalid_client"/);
});

test("parallel requests to one HAProxy pod trigger a single token refresh, which updates the user's groups", async () => {
  provider.users["carol"] = { groups: ["admins"] };
  const visitor = await signedIn("carol", { pod: 0 }, `${APP}admin`);
  provider.users["carol"] = { groups: ["staff"] };
  visitor.dropSession("app.test");
  const calls = provider.count("/token");
  const responses = await Promise.all(Array.from({ length: 20 }, () => visitor.script(APP)));
  assert.equal(new Set(responses.map(({ outcome }) => outcome)), new Set(["web"]));
  assert.is((await visitor.script(`${APP}admin`)).status, 403);
  assert.is(provider.count("/token"), calls + 1);
});

test("refreshing an OIDC session on two HAProxy pods at once causes no error, redirect loop or second login", async () => {
  const visitor = await signedIn("alice");
  const logins = provider.logins;
  for (let round = 0; round < 3; round++) {
    visitor.dropSession("app.test");
    const responses = await Promise.all([visitor.visit(APP), visitor.visit(APP)]);
    assert.equal([responses[0].outcome, responses[1].outcome], ["web", "web"]);
  }
  assert.is(provider.logins, logins);
});

test("an OIDC refresh cookie gets 401 on a hostname that it was not issued for, and after the session's lifetime", async () => {
  const visitor = await signedIn("alice");
  visitor.dropSession("app.test");
  for (const pair of visitor.jar("app.test")) visitor.jar("other.test").set(...pair);
  assert.is((await visitor.script("http://other.test/")).status, 401);
  // The refresh does not extend the lifetime.
  clockShiftMs = 23 * 3_600_000;
  assert.is((await visitor.script(APP)).outcome, "web");
  visitor.dropSession("app.test");
  clockShiftMs = 24 * 3_600_000;
  assert.is((await visitor.script(APP)).status, 401);
});

test("OIDC sign-out deletes the session cookies, and a saved copy of the refresh cookie then gets 401", async () => {
  const visitor = await signedIn("alice");
  const copy = new Map(visitor.jar("app.test"));
  const next = new URL((await visitor.request(`${APP}.haptic/sign-out?rd=/bye`)).next);
  assert.is(next.origin, provider.issuer);
  assert.is(next.searchParams.get("post_logout_redirect_uri"), `${APP}bye`);
  assert.ok(provider.secrets.includes(next.searchParams.get("id_token_hint")));
  assert.equal(suffixes(visitor), []);
  for (const pair of copy) visitor.jar("app.test").set(...pair);
  visitor.dropSession("app.test");
  assert.is((await visitor.script(APP)).status, 401);
});

test("sign-out redirects to its rd parameter only if that is a path on the same host", async () => {
  const signOut = (rd) => newVisitor().request(`${APP}.haptic/sign-out?rd=${encodeURIComponent(rd)}`);
  assert.is((await signOut("/bye?a=1\r\nb")).next, `${APP}bye?a=1b`);
  for (const rd of ["//other.test", "/\\other.test", "http://other.test/", "@other.test", ".other.test"]) {
    assert.is((await signOut(rd)).status, 200, rd);
  }
});

test("while 64 requests to an OIDC provider hang, further sign-in callbacks for that provider get 503", async () => {
  const visitors = [];
  for (let i = 0; i < 66; i++) {
    const visitor = newVisitor({ pod: 1 });
    const state = new URL((await visitor.request(APP)).next).searchParams.get("state");
    visitors.push(() => visitor.request(`${APP}oauth2/callback?code=1&state=${state}&iss=${provider.issuer}`));
  }
  const held = [];
  provider.fault = (_, response) => held.push(response);
  const waiting = visitors.slice(2).map((callBack) => callBack());
  await until("the calls have arrived", () => held.length === 64);
  for (const callBack of visitors.slice(0, 2)) assert.is((await callBack()).status, 503);
  await signedIn("alice", { pod: 1 }, "http://thin.test/");
  assert.is(held.length, 64);
  provider.fault = undefined;
  for (const response of held) response.destroy();
  assert.equal(new Set((await Promise.all(waiting)).map(({ status }) => status)), new Set([503]));
});

test("a malformed or oversized response from the OIDC token endpoint fails the sign-in and sets no cookie", async () => {
  const bodies = [
    [403, '{"access_token": token-in-broken-json}'],
    [503, `{"access_token": "${"a".repeat(2 << 20)}"}`],
  ];
  for (const [status, body] of bodies) {
    const visitor = newVisitor();
    const callback = await toCallback(visitor);
    provider.fault = (_, response) => {
      provider.fault = undefined;
      response.setHeader("content-type", "application/json").end(body);
    };
    assert.is((await visitor.request(callback)).status, status);
    assert.equal(suffixes(visitor), []);
  }
});

test("while the OIDC provider is down, sessions and sign-out work, but sign-in and refresh get 503", async () => {
  const valid = await signedIn("alice", { pod: 0 });
  const expired = await signedIn("alice", { pod: 0 });
  expired.dropSession("app.test");
  provider.fault = (_, response) => response.writeHead(502).end();
  assert.is((await expired.script(APP)).status, 503);
  assert.is((await newVisitor({ pod: 0 }).request(APP)).status, 503);
  assert.match(await metrics(), `haptic_sign_in_provider_up{issuer="${provider.issuer}"} 0`);
  assert.is((await valid.script(APP)).outcome, "web");
  await signedIn("alice", { pod: 0 }, "http://thin.test/");
  assert.is((await valid.request(`${APP}.haptic/sign-out`)).status, 200);
  assert.equal(suffixes(valid), []);
  provider.fault = undefined;
  await until("the refresh succeeds", async () => (await expired.script(APP)).outcome === "web", 30_000, 100);
  assert.match(await metrics(), `haptic_sign_in_provider_up{issuer="${provider.issuer}"} 1`);
  assert.match(await metrics(), /^haptic_sign_in_requests_total{step="refresh",result="refreshed"} \d+$/m);
});

test("sign-in gets 503 if the issuer in the OIDC discovery document differs from the configured issuer", async () => {
  const visitor = await signedIn("alice", { pod: 1 });
  visitor.dropSession("app.test");
  const endpoints = { authorization_endpoint: `${thin.issuer}auth`, token_endpoint: `${thin.issuer}token` };
  provider.fault = ({ url }, response) =>
    response.writeHead(url === "/token" ? 500 : 200).end(JSON.stringify({ issuer: thin.issuer, ...endpoints }));
  assert.is((await visitor.script(APP)).status, 503);
  assert.is((await newVisitor({ pod: 1 }).request(APP)).status, 503);
  assert.match(log, `its document names the issuer ${thin.issuer}`);
});

test("a request with an invalid Host header gets 400 instead of a sign-in redirect", async () => {
  const { status, headers } = await proxies[0].request({ host: "app.test:99999", headers: { accept: "text/html" } });
  assert.equal([status, headers.location], [400, undefined]);
});

test("the OIDC sidecar's log contains no client secret, authorization code, token or cookie", () => {
  assert.match(log, "sign_in_provider_unavailable");
  assert.not.match(log, "sign_in_error");
  const secrets = [CLIENT_SECRET, "a mistyped secret", "token-in-", "haptic-sso", ...provider.secrets, ...thin.secrets];
  for (const secret of secrets) assert.not.ok(log.includes(secret), secret);
});

test.run();
