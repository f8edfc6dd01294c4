// runner: open realm
// runner: tier ci
// runner: needs valkey
/** Who shares a sign-in session, and how it survives failed refreshes and an upgrade. */
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms, programPath } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { RELEASES } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { gateway, listener, podPort } from "../gateway/objects.ts";
import { reasons, startBackend, workload } from "../harness/index.ts";
import * as policies from "../policies/fixtures.ts";
import { site, withEdge } from "../routes/site.ts";
import { startPods } from "./pods.ts";
import { signInSecret, startProvider } from "./provider.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("valkey-server", "valkey-cli"));
const ROOT = resolve(import.meta.dirname, "../../..");
const APP = "http://app.test/";
/** Pod 0 has no Valkey. */
const SHARING = 1;
const ALSO_SHARING = 2;
const RELEASED = 3;
const DIFFERENCES = {
  "cookie-secret": "another cookie secret, which is long enough",
  "client-id": "other",
  scopes: "openid email",
  "groups-claim": "roles",
  "extract-claims": "name,org.units",
  "keep-comma-items": "true",
  "pass-token": "true",
  "session-lifetime": "1h",
};
let folder, provider, rendered, pods, valkey;

const secretOf = (name, entries, namespace = "default") => ({
  ...signInSecret(name, provider.issuer, entries),
  metadata: { name, namespace },
  immutable: true,
});
const oidc = (name, more) => ({ authentication: { oidc: { secretRef: { name }, ...more } } });

function withPolicy(name, more) {
  const [, route] = site(name, {}, `app.test/${name}`);
  Object.assign(route.spec.rules[0], policies.uses(name));
  return [route, policies.policy(name, oidc("sso", more))];
}

function below(parent, name, annotations) {
  const [, route] = site(name, annotations, `app.test/${name}`);
  route.spec.parentRefs = [{ name: parent }];
  return route;
}

async function loadRelease() {
  execFileSync("git", [
    "-C",
    ROOT,
    "archive",
    `--output=${folder}/all.tar`,
    RELEASES["0.3.0"],
    "src",
    "machines",
    "package.json",
  ]);
  execFileSync("tar", ["-xf", "all.tar"], { cwd: folder });
  // The release has the metrics library under its former name.
  execFileSync("cp", [join(ROOT, "src/sidecars/signin/metrics.ts"), join(folder, "src/signin")]);
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"));
  return (await import(join(folder, "src/signin/index.ts"))).runSignIn;
}

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), "haptic-sessions-"));
  const path = join(folder, "valkey");
  valkey = spawn(programPath("valkey-server"), ["--port", "0", "--unixsocket", path, "--save", ""], {
    stdio: "ignore",
  });
  provider = await startProvider(["http://app.test", "https://app.shop.test", "https://myshop.test"]);
  const web = await startBackend("web");
  const wide = { "cookie-domain": "shop.test" };
  const admins = { "sso-auth-allowed-groups": "admins" };
  const ssoAuth = { enabled: true, allowedIssuers: [provider.issuer], cookieDomains: ["shop.test"] };
  rendered = await withEdge({ extraContext: { ssoAuth } })
    .put(
      workload(web),
      secretOf("sso"),
      site("app", { "sso-auth": "sso" }),
      withPolicy("page", {}),
      withPolicy("api", { allowedGroups: ["admins"] }),
      ...Object.entries({ ...DIFFERENCES, "callback-path": "/other" }).flatMap(([name, value]) => [
        secretOf(name, { [name]: value }),
        site(name, { "sso-auth": name }, `app.test/${name}`),
      ]),
      site(
        "units",
        { "sso-auth": "extract-claims", "sso-auth-claim-values": "name=Dan\norg.units=a\norg.units=b" },
        "app.test/units",
      ),
      secretOf("directory", { "extract-claims": "org.units", "keep-comma-items": "true" }),
      site(
        "directory",
        { "sso-auth": "directory", "sso-auth-claim-values": "org.units=a\norg.units=cn=ops,dc=corp" },
        "app.test/directory",
      ),
      secretOf("unclear", { "keep-comma-items": "yes" }),
      site("unclear", { "sso-auth": "unclear" }),
      secretOf("address", { "extract-claims": "email:X-Address" }),
      site("address", { "sso-auth": "address", "sso-auth-claim-values": "email=dan@shop.test" }, "app.test/address"),
      site("unextracted", { "sso-auth": "sso", "sso-auth-claim-values": "name=Dan" }),
      site("commas", { "sso-auth": "sso", "sso-auth-allowed-groups": "staff, admins" }),
      secretOf("wide", wide),
      secretOf("wide", wide, "rival"),
      secretOf("too-wide", { "cookie-domain": "other.test" }),
      ...["app.shop", "api.shop", "myshop"].map((name) => site(name, { "sso-auth": "wide" })),
      site("rival/rival.shop", { "sso-auth": "wide" }),
      site("too-wide", { "sso-auth": "too-wide" }),
      ...["platform", "tokens"].map((name) => gateway(name, [listener("http", "HTTP", 80)])),
      policies.policy("platform", { ...policies.target("platform"), ...oidc("sso", { allowedGroups: ["staff"] }) }),
      policies.issuer,
      policies.policy("tokens", {
        ...policies.target("tokens"),
        authentication: { jwt: { secretRef: { name: "issuer" }, algorithm: "ES256" } },
      }),
      below("platform", "narrow", admins),
      below("tokens", "lone", admins),
    )
    .render();
  const sharing = { valkey: { connection: { path } } };
  pods = await startPods(rendered, [{}, sharing, sharing, { run: await loadRelease() }]);
  await until("both pods use Valkey", () => pods.log.match(/sign_in_store_ready/g)?.length === 2);
});
test.after.each(() => {
  pods.clockShiftMs = 0;
  provider.editResponse = undefined;
});
test.after(async () => {
  valkey?.kill("SIGKILL");
  await pods?.close();
  rmSync(folder, { recursive: true });
});

async function signedIn(user, url = APP, pod = 0) {
  const visitor = pods.newVisitor(url.startsWith("https:") ? { tls: true } : { port: podPort(rendered) });
  visitor.pod = pod;
  assert.is((await visitor.visit(url, user)).outcome, "web");
  return visitor;
}

async function refresh(visitor, pod = 0, url = APP) {
  visitor.pod = pod;
  visitor.dropSession("app.test");
  return (await visitor.script(url)).outcome;
}

function copyOf(visitor) {
  const copy = pods.newVisitor();
  for (const pair of visitor.jar("app.test")) copy.jar("app.test").set(...pair);
  return copy;
}

test("policies and annotations with equal clients share one session, and each applies its own groups", async () => {
  for (const [user, outcome] of Object.entries({ alice: "web", bob: 403 })) {
    const visitor = await signedIn(user, `${APP}page`);
    assert.is((await visitor.script(`${APP}api`)).outcome, outcome);
    assert.is(await refresh(visitor, 0, `${APP}callback-path`), "web");
    assert.is((await visitor.script(APP)).outcome, "web");
    assert.is(visitor.jar("app.test").size, 3);
  }
});

test("a client with another setting has its own session", async () => {
  const visitor = await signedIn("alice");
  for (const name of Object.keys(DIFFERENCES)) assert.is((await visitor.script(APP + name)).status, 401, name);
  assert.is((await visitor.visit(`${APP}cookie-secret`)).outcome, "web");
  assert.is((await visitor.script(APP)).outcome, "web");
});

test("a sign-in deletes the cookies of a client that no longer exists", async () => {
  const visitor = pods.newVisitor();
  visitor.jar("app.test").set("haptic-sso-0123456789abcdef-r", "old");
  await visitor.visit(APP, "alice");
  assert.is(visitor.jar("app.test").size, 3);
});

test("a route narrows its Gateway's groups, and is closed if the Gateway has no sign-in", async () => {
  const visit = (parent, path, user) =>
    pods.newVisitor({ port: podPort(rendered, 80, parent) }).visit(APP + path, user);
  for (const [groups, outcome] of Object.entries({ "staff admins": "web", staff: 403, admins: 403 })) {
    provider.users["dan"] = { groups: groups.split(" ") };
    assert.is((await visit("platform", "narrow", "dan")).outcome, outcome, groups);
  }
  assert.equal(reasons(rendered, "HTTPRoute default/narrow"), []);
  assert.is((await visit("tokens", "lone")).status, 503);
});

test("a route requires one value of each claim", async () => {
  for (const [name, units, outcome] of [
    ["Dan", ["c", "b"], "web"],
    ["Dan", "a", "web"],
    ["Dan", "c,a", 403],
    ["Dan", ["c,a"], 403],
    ["Dan", undefined, 403],
    ["Daniel", "a", 403],
  ]) {
    provider.users["dan"] = { name, org: { units } };
    assert.is((await pods.newVisitor().visit(`${APP}units`, "dan")).outcome, outcome, JSON.stringify(units));
  }
  assert.match(pods.log, "user dan: the claim org.units is absent");
  assert.is((await pods.newVisitor().request("http://unextracted.test/")).status, 503);
});

test("only keep-comma-items forwards an item with a comma, and no part of it passes as a required value", async () => {
  for (const port of [8080, podPort(rendered)]) {
    for (const [path, units, expected] of [
      ["extract-claims", ["cn=ops,dc=corp", "b"], "b"],
      ["directory", ["cn=ops,dc=corp"], "cn=ops,dc=corp"],
      ["directory", ["c,,d", "", "a"], "c,,d,,a"],
      ["directory", ["c", "a"], "c,a"],
      ["directory", ["c,a"], 403],
      ["directory", ["x,y", "cn=ops", "dc=corp"], 403],
    ]) {
      provider.users["dan"] = { org: { units } };
      const { echo, status } = await pods.newVisitor({ port }).visit(APP + path, "dan");
      assert.is(echo?.headers["x-auth-request-org-units"] ?? status, expected, JSON.stringify(units));
    }
    assert.is((await pods.newVisitor({ port }).request("http://unclear.test/")).status, 503);
  }
  assert.match(rendered.events.join("\n"), "has an invalid keep-comma-items. Use true or false");
});

test("a required value of email needs a verified address", async () => {
  for (const [flag, outcome] of [
    [true, "web"],
    [undefined, 403],
  ]) {
    provider.users["dan"] = { email: "dan@shop.test", email_verified: flag };
    assert.is((await pods.newVisitor().visit(`${APP}address`, "dan")).outcome, outcome);
  }
});

test("a denial names the account on the page and the group in the log", async () => {
  provider.users["dan"] = { email: "<b>@example.com", groups: ["guests"] };
  const { status, body } = await (await signedIn("dan")).request(`${APP}api`);
  assert.is(status, 403);
  assert.match(body, /signed in as &#60;b&#62;@example.com.*href="http:\/\/app.test\/.haptic\/sign-out"/s);
  assert.not.match(body, "admins");
  assert.match(pods.log, "user dan: the claim groups has none of: admins");
  assert.equal(reasons(rendered, "Ingress default/commas"), ["AmbiguousGroup"]);
});

test("an allowed cookie domain shares a session among its hosts, but not with another namespace", async () => {
  const visitor = await signedIn("alice", "https://app.shop.test/");
  const cookies = new Map(visitor.jar("app.shop.test"));
  for (const [host, outcome] of Object.entries({
    "api.shop.test": "web",
    "rival.shop.test": 401,
    "myshop.test": 401,
  })) {
    for (const [name, value] of cookies) {
      visitor.jar(host).set(host === "myshop.test" ? name.replace("Secure", "Host") : name, value);
    }
    assert.is((await visitor.script(`https://${host}/`)).outcome, outcome, host);
  }
  visitor.dropSession("api.shop.test");
  const { echo, headers } = await visitor.script("https://api.shop.test/");
  assert.is(echo.headers.cookie, undefined);
  for (const line of headers["set-cookie"]) assert.match(line, /^__Secure-.*; Secure; Domain=shop.test$/);
  const deleted = (await visitor.request("https://api.shop.test/.haptic/sign-out")).headers["set-cookie"];
  assert.is(deleted.filter((line) => /Max-Age=0.*Domain=shop.test$/.test(line)).length, cookies.size);
  await signedIn("alice", "https://myshop.test/");
  assert.is((await pods.newVisitor().request("http://too-wide.test/")).status, 503);
});

test("the cookies of 0.3.0 stay valid, and a refresh replaces them by the shared session", async () => {
  for (const url of [APP, `${APP}api`]) {
    const visitor = await signedIn("alice", url, RELEASED);
    const released = [...visitor.jar("app.test").keys()];
    const calls = provider.count("/token");
    visitor.pod = 0;
    assert.equal([(await visitor.script(url)).outcome, provider.count("/token")], ["web", calls]);
    assert.is(await refresh(visitor, 0, url), "web");
    assert.not.ok(released.some((name) => visitor.jar("app.test").has(name)));
    assert.is((await visitor.script(`${APP}page`)).outcome, "web");
  }
});

test("a sign-in can start on one release and finish on the other, and today's signs it out", async () => {
  for (const [first, second] of [
    [RELEASED, 0],
    [0, RELEASED],
  ]) {
    const visitor = Object.assign(pods.newVisitor(), { pod: first });
    const { next } = await visitor.request(APP);
    visitor.pod = second;
    assert.is((await visitor.visit(next, "alice")).outcome, "web");
    visitor.pod = 0;
    assert.match((await visitor.request(`${APP}.haptic/sign-out`)).next, "id_token_hint=");
  }
});

test("a new refresh token reaches the browser although UserInfo fails", async () => {
  provider.users["dan"] = { userinfo: { groups: ["staff"] } };
  const visitor = await signedIn("dan");
  provider.editResponse = (context) => context.path === "/me" && (context.status = 429);
  assert.is(await refresh(visitor), 503);
  provider.editResponse = undefined;
  assert.is(await refresh(visitor, SHARING), "web");
});

test("a refresh does not call UserInfo if that added nothing at the sign-in", async () => {
  provider.users["dan"] = { email: "dan@example.com" };
  const visitor = await signedIn("dan");
  const calls = provider.count("/me");
  assert.equal([await refresh(visitor), await refresh(visitor), provider.count("/me")], ["web", "web", calls]);
});

test("a refresh token whose response was lost is used later, until the browser has sent a newer one", async () => {
  for (const [first, second] of [
    [0, 0],
    [SHARING, ALSO_SHARING],
  ]) {
    const visitor = await signedIn("alice");
    const stale = copyOf(visitor);
    assert.is(await refresh(copyOf(visitor), first), "web");
    pods.clockShiftMs += 7_200_000;
    assert.equal([await refresh(visitor, second), await refresh(visitor, first)], ["web", "web"]);
    pods.clockShiftMs += 7_200_000;
    assert.is(await refresh(stale, second), 401);
  }
});

test("after sign-out, an older cookie gets no stored result", async () => {
  const visitor = await signedIn("alice");
  const copy = copyOf(visitor);
  assert.is(await refresh(visitor, SHARING), "web");
  await visitor.request(`${APP}.haptic/sign-out`);
  assert.is(await refresh(copy, ALSO_SHARING), 401);
});

test("with Valkey, two pods share one refresh and store no readable token", async () => {
  const visitor = await signedIn("alice");
  for (let round = 0; round < 3; round++) {
    const calls = provider.count("/token");
    const outcomes = await Promise.all([SHARING, ALSO_SHARING, SHARING].map((pod) => refresh(visitor, pod)));
    assert.equal([...outcomes, provider.count("/token")], ["web", "web", "web", calls + 1]);
  }
  const run = (...args) =>
    String(execFileSync(programPath("valkey-cli"), ["-s", join(folder, "valkey"), ...args]))
      .trim()
      .split("\n");
  const keys = run("KEYS", "*");
  assert.ok(keys.some((key) => key.endsWith(":token")));
  const stored = [...keys, ...run("MGET", ...keys)].map((each) => each + String(Buffer.from(each, "base64url"))).join();
  for (const token of provider.secrets) assert.not.ok(stored.includes(token) || pods.log.includes(token));
});

test("refreshes continue while Valkey hangs or is down", async () => {
  const visitor = await signedIn("alice");
  for (const signal of ["SIGSTOP", "SIGKILL"]) {
    valkey.kill(signal);
    assert.is(await refresh(visitor, SHARING), "web");
  }
  assert.match(pods.log, "sign_in_store_unavailable");
});

test.run();
