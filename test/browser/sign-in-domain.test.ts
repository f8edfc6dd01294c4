// runner: open realm
/** Chromium uses eight applications of one cookie domain, whose sessions together exceed HAProxy's buffer. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { issue, startBackend, workload } from "../libraries/harness/index.ts";
import { site, withEdge } from "../libraries/routes/site.ts";
import { startPods } from "../libraries/signin/pods.ts";
import { signInSecret, startProvider } from "../libraries/signin/provider.ts";
import { missingHaproxy } from "../support/parts.ts";
import { needing } from "../support/skip.ts";
import { startBalancer } from "./balancer.ts";
import { findChromium, launch } from "./chromium.ts";

const chromium = findChromium();
const test = needing(base, chromium === undefined ? "Chromium is not installed" : missingHaproxy("3.4"));
const APPS = Array.from({ length: 8 }, (_, i) => `app${i}`);
const host = (app: string) => `${app}.shop.test`;
const origin = (app: string) => `https://${host(app)}`;
const failures: string[] = [];
let provider, pods, balancer, browser;

test("two pods serve eight applications with a client each", async () => {
  const { certificate, key, ca } = await issue(["127.0.0.1"]);
  provider = await startProvider(APPS.map(origin), { tls: { cert: certificate, key }, clientIds: APPS });
  provider.editResponse = ({ path, body }) => path === "/token" && (body.access_token = "t".repeat(1_400));
  const extraContext = {
    ssoAuth: { enabled: true, cookieDomains: ["shop.test"] },
    identityProviders: { corp: { issuer: provider.issuer, ca, namespaces: ["default"] } },
  };
  const objects = APPS.flatMap((app) => [
    signInSecret(app, "", { provider: "corp", "client-id": app, "cookie-domain": "shop.test", "pass-token": "true" }),
    site(app, { "sso-auth": app }, `${host(app)}/app`),
    site(`${app}-public`, {}, `${host(app)}/`),
  ]);
  const libraries = withEdge({ extraContext }).put(workload(await startBackend("web")), ...objects);
  pods = await startPods(await libraries.render(), [{}, {}]);
  const addresses = pods.proxies.map(({ address }) => address);
  const { port } = provider.server.address();
  balancer = await startBalancer(APPS.map(host), addresses, { origin: provider.issuer, port });
  browser = await launch(chromium);
});
test.after(async () => {
  await browser?.close();
  await pods?.close();
});

async function signedInPage() {
  const context = await browser.newContext({ proxy: { server: balancer.url }, ignoreHTTPSErrors: true });
  context.on("response", (response) => response.status() === 431 && failures.push(response.url()));
  const page = await context.newPage();
  await enter(page, APPS[0]);
  return page;
}

async function enter(page, app: string): Promise<void> {
  await page.goto(`${origin(app)}/app`);
  if (page.url().startsWith(provider.issuer)) {
    await page.fill("[name=user]", "alice");
    await page.click("button");
    await page.waitForURL(`${origin(app)}/app`);
  }
  assert.is(JSON.parse(await page.locator("pre").innerText()).headers["x-auth-request-user"], "alice");
}

async function cookieBytes(page): Promise<number> {
  const cookies = await page.context().cookies(origin("other"));
  return cookies.map(({ name, value }) => `${name}=${value}`).join("; ").length;
}

test("a user signs in to eight applications and out of each, and never gets 431", async () => {
  const page = await signedInPage();
  assert.ok((await cookieBytes(page)) * APPS.length > 24_576);
  for (const app of APPS) await enter(page, app);
  balancer.switchTo(1);
  for (const app of APPS) {
    const sent = page.waitForRequest(/\/session\/end\?/);
    await page.goto(`${origin(app)}/.haptic/sign-out?rd=/bye`, { waitUntil: "commit" });
    assert.is(new URL((await sent).url()).searchParams.get("client_id"), app);
    // The provider asks only while it has a session.
    if (app === APPS[0]) await page.click("button");
    await page.waitForURL(`${origin(app)}/bye`);
    assert.is(await page.evaluate(async () => (await fetch("/app")).status), 401);
  }
  assert.equal([failures, await cookieBytes(page)], [[], 0]);
});

test("eight tabs whose callbacks arrive together stay within the budget", async () => {
  const page = await signedInPage();
  // Consent comes first. Each consent gives the provider's session a new ID, which fails one that runs in another tab.
  for (const app of APPS) await enter(page, app);
  await page.context().clearCookies({ name: /haptic-sso/ });
  const tabs = await Promise.all(APPS.map(() => page.context().newPage()));
  // The provider holds its redirects back until it has one for every tab.
  const { editResponse } = provider;
  const release = Promise.withResolvers<void>();
  let held;
  provider.editResponse = async (context) => {
    editResponse(context);
    if (!context.response.get("location")?.includes("/oauth2/callback")) return;
    held.resolve();
    await release.promise;
  };
  const visits: Promise<void>[] = [];
  for (const [index, app] of APPS.entries()) {
    held = Promise.withResolvers();
    visits.push(enter(tabs[index], app));
    // Chromium opens at most six connections to the provider.
    if (index < 6) await held.promise;
  }
  release.resolve();
  await Promise.all(visits);
  assert.ok((await cookieBytes(page)) <= 11_500);
  assert.equal(failures, []);
});

test.run();
