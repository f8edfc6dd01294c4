// runner: open realm
/** Chromium signs in at a real provider, over HTTPS and through the two pods and sidecars that `haptic dev` starts. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../src/toolkit/devcluster/cluster.ts";
import { ingress, issue, secret, send } from "../libraries/harness/index.ts";
import { CLIENT_SECRET, signInSecret, startProvider } from "../libraries/signin/provider.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { eventually, until } from "../support/poll.ts";
import { needing } from "../support/skip.ts";
import { scaled } from "../support/time-factor.ts";
import { startBalancer } from "./balancer.ts";
import { findChromium, launch } from "./chromium.ts";

const chromium = findChromium();
const test = needing(base, chromium === undefined ? "Chromium is not installed" : missingHaproxy("3.4"));
const HOST = "portal.test";
const SITE = `https://${HOST}`;
let manifests, provider, cluster, browser, balancer;
let output = "";

const addresses = () => cluster.session.pods.map(({ spec }) => spec.address);
const writeObjects = (name, ...objects) =>
  writeFileSync(join(manifests, name), objects.map((object) => JSON.stringify(object)).join("\n---\n"));
const writeSecret = (entries) => writeObjects("sso.yaml", signInSecret("sso", provider.issuer, entries));

/** Waits until both pods respond to a page load with the status. */
async function untilStatus(status, cookie = "") {
  const request = { host: HOST, tls: true, headers: { accept: "text/html", cookie } };
  for (const address of addresses()) {
    await eventually(
      () => `${address} responds with ${status}\n${output.slice(-3_000)}`,
      async () => (await send(address, request)).status === status,
      60_000,
      100,
    );
  }
}

test.before(async () => {
  manifests = mkdtempSync(join(tmpdir(), "haptic-sign-in-"));
  const { certificate, key, ca } = await issue(["127.0.0.1", HOST]);
  provider = await startProvider([SITE], { tls: { cert: certificate, key } });
  cpSync(resolve(import.meta.dirname, "../../examples/demo"), manifests, { recursive: true });
  writeFileSync(join(manifests, "ca.crt"), ca);
  const spec = { ingressClassName: "haptic", tls: [{ hosts: [HOST], secretName: "portal-tls" }] };
  const annotations = { "haproxy-haptic.org/sso-auth": "sso", "haproxy-haptic.org/sso-auth-allowed-groups": "admins" };
  const extraContext = { ssoAuth: { enabled: true, allowedIssuers: [provider.issuer] } };
  writeObjects(
    "portal.yaml",
    {
      apiVersion: "haproxy-haptic.org/v1alpha1",
      kind: "HAProxyTemplateConfig",
      metadata: { name: "haptic", namespace: "default" },
      spec: { templatingSettings: { extraContext } },
    },
    secret("portal-tls", { certificate, key }),
    ingress("portal", { [`${HOST}/`]: "web" }, spec, annotations),
    // The browser fetches the icon when it likes, which must not refresh a session in the middle of a test.
    ingress("portal-public", { [`${HOST}/bye`]: "web", [`${HOST}/favicon.ico`]: "web" }, spec),
  );
  writeSecret();
  const environment = { ...process.env, NODE_EXTRA_CA_CERTS: join(manifests, "ca.crt") };
  const options = { manifests, pods: 2, controllers: 1, apiPort: 6443, httpPort: 8080, keep: false, environment };
  const sink = { line: (line) => (output += `${line}\n`) };
  cluster = startDevCluster({ ...options, haproxy: testHaproxy("3.4"), startupTimeoutMs: scaled(180_000) }, sink, {
    verbose: true,
  });
  await cluster.live;
  balancer = await startBalancer([HOST], addresses(), {
    origin: provider.issuer,
    port: provider.server.address().port,
  });
  [browser] = await Promise.all([launch(chromium), untilStatus(302)]);
});
test.after.each(async () => {
  [provider.tokenSeconds, provider.fault] = [3_600, undefined];
  for (const context of browser.contexts()) await context.close();
});
test.after(async () => {
  await browser?.close();
  await cluster?.stop();
  rmSync(manifests, { recursive: true });
});

async function openTab(path, context) {
  context ??= await browser.newContext({ proxy: { server: balancer.url }, ignoreHTTPSErrors: true });
  const page = await context.newPage();
  await page.goto(SITE + path);
  return page;
}

/** The user whom the application has seen. */
const userOn = async (page) => JSON.parse(await page.locator("pre").innerText()).headers["x-auth-request-user"];
const cookiesOf = (page) => page.context().cookies(SITE);
const cookieHeader = async (page) => (await cookiesOf(page)).map(({ name, value }) => `${name}=${value}`).join("; ");
const fetchStatus = (page) => page.evaluate(async () => (await fetch("/data")).status);
const dropSession = (page) => page.context().clearCookies({ name: /^__Host-haptic-sso-\w+$/ });

async function logIn(page, user) {
  await page.fill("[name=user]", user);
  await page.click("button");
  await page.waitForURL((url) => url.origin === SITE);
  return page;
}

test("an OIDC sign-in that starts on one HAProxy pod and finishes on a second gives a session that is valid until sign-out", async () => {
  balancer.switchTo(0);
  const page = await openTab("/reports?year=2026");
  balancer.switchTo(1);
  await logIn(page, "alice");
  assert.equal([page.url(), await userOn(page)], [`${SITE}/reports?year=2026`, "alice"]);
  assert.is(await page.evaluate("document.cookie"), "");
  balancer.switchTo(0);
  assert.is(await fetchStatus(page), 200);

  await page.goto(`${SITE}/.haptic/sign-out?rd=/bye`);
  await page.click("button");
  await page.waitForURL(`${SITE}/bye`);
  assert.equal(await cookiesOf(page), []);
  assert.is(await fetchStatus(page), 401);
  await page.goto(SITE);
  await page.waitForSelector("[name=user]");
});

test("parallel sign-ins in four tabs each return to their own URL and leave no temporary cookie", async () => {
  const first = await openTab("/0");
  const tabs = [first, ...(await Promise.all([1, 2, 3].map((tab) => openTab(`/${tab}`, first.context()))))];
  for (const tab of [2, 0, 3, 1]) await logIn(tabs[tab], "alice");
  for (const [index, tab] of tabs.entries()) {
    assert.equal([tab.url(), await userOn(tab)], [`${SITE}/${index}`, "alice"]);
  }
  assert.is((await cookiesOf(first)).length, 3);
});

test("an OIDC user with 200 groups is authorized by group with less than 3 kB of session cookies", async () => {
  const page = await logIn(await openTab("/"), "many");
  assert.is(await userOn(page), "many");
  assert.ok((await cookieHeader(page)).length < 3_000);
});

test("a fetch() request refreshes an expired OIDC session without a redirect to the provider", async () => {
  provider.tokenSeconds = 10;
  const page = await logIn(await openTab("/"), "alice");
  const before = await cookieHeader(page);
  const redirects = provider.count("/auth");
  const isRefreshed = async () => {
    assert.is(await fetchStatus(page), 200);
    return (await cookieHeader(page)) !== before;
  };
  await until("the session is refreshed", isRefreshed, 60_000, 500);
  assert.is(provider.count("/auth"), redirects);
});

test("a user stays signed in when two HAProxy pods refresh the user's OIDC token at the same time", async () => {
  balancer.switchTo(0);
  const page = await logIn(await openTab("/"), "alice");
  await dropSession(page);
  const logins = provider.logins;
  const redirects = provider.count("/auth");
  // The browser keeps one connection, so the other pod gets a copy of its request. Both are held until they overlap.
  const copy = { host: HOST, tls: true, headers: { cookie: await cookieHeader(page) } };
  const held = [];
  provider.fault = (...call) => held.push(call);
  const pending = Promise.all([send(addresses()[1], copy), page.reload()]);
  await until("both pods refresh", () => held.length === 2);
  assert.equal(
    held.map(([{ url }]) => url),
    ["/token", "/token"],
  );
  provider.fault = undefined;
  for (const call of held) provider.server.emit("request", ...call);
  assert.ok([200, 401].includes((await pending)[0].status));
  assert.is(await userOn(page), "alice");
  await dropSession(page);
  await page.reload();
  assert.is(await userOn(page), "alice");
  assert.is(provider.logins, logins);
  assert.ok(provider.count("/auth") <= redirects + 1);
});

test("during an OIDC provider outage, valid sessions keep working and expired ones get a 503 page", async () => {
  const page = await logIn(await openTab("/"), "alice");
  provider.fault = (request) => request.socket.destroy();
  assert.is((await page.reload()).status(), 200);
  await dropSession(page);
  assert.is((await page.reload()).status(), 503);
  // The sidecar gives up on a provider that hangs before HAProxy gives up on the sidecar, so its page is shown.
  let calls = 0;
  provider.fault = () => calls++;
  await until("the provider is tried again", async () => (await page.reload()) && calls > 0, 30_000, 250);
  assert.match(await page.content(), "The identity provider does not respond");
  const redirects = provider.count("/auth");
  provider.fault = undefined;
  await until("the site is back", async () => (await page.reload()).status() === 200, 30_000, 250);
  assert.equal([await userOn(page), provider.count("/auth")], ["alice", redirects]);
});

test("OIDC sessions survive a cookie secret rotation until the previous secret is removed", async () => {
  const page = await logIn(await openTab("/"), "alice");
  const old = await cookieHeader(page);
  const changed = { "cookie-secret": "the second cookie secret, long enough" };
  writeSecret(changed);
  await untilStatus(302, old);
  writeSecret({ ...changed, "previous-cookie-secret": "the first cookie secret, long enough" });
  await untilStatus(200, old);
  const redirects = provider.count("/auth");
  await dropSession(page);
  await page.reload();
  assert.equal([await userOn(page), provider.count("/auth")], ["alice", redirects]);

  const refreshed = await cookieHeader(page);
  writeSecret(changed);
  await untilStatus(302, old);
  await untilStatus(200, refreshed);
  writeSecret({ "cookie-secret": "the third cookie secret, long enough" });
  await untilStatus(302, refreshed);
  await page.reload();
  assert.is(await userOn(page), "alice");
});

test("no process logs a secret, authorization code or token during OIDC sign-ins", () => {
  assert.match(output, /provider.s discovery failed|sign_in_provider_unavailable/);
  for (const each of [CLIENT_SECRET, "cookie secret, long", ...provider.secrets]) {
    assert.not.ok(output.includes(each), each);
  }
});

test.run();
