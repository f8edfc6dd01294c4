// runner: open realm
// runner: needs keycloak valkey helm
// runner: limit 600 s
/** Chromium signs in at a real Keycloak through two pods. The client, the Helm values and the routes are the guide's. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { decodeProtectedHeader } from "jose";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { startDevCluster } from "../../src/toolkit/devcluster/cluster.ts";
import { renderChart } from "../cluster/chart/render.ts";
import { ingress, issue, secret, send } from "../libraries/harness/index.ts";
import { missingKeycloak, startKeycloak } from "../parts/keycloak.ts";
import { kubernetesFolder, missingPrograms } from "../parts/programs.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { eventually, until } from "../support/poll.ts";
import { needing } from "../support/skip.ts";
import { scaled } from "../support/time-factor.ts";
import { startBalancer } from "./balancer.ts";
import { findChromium, launch } from "./chromium.ts";

const chromium = findChromium();
const missing = missingKeycloak() ?? missingPrograms("helm", "valkey-server") ?? missingHaproxy("3.4");
const test = needing(base, chromium === undefined ? "Chromium is not installed" : missing);
const ROOT = resolve(import.meta.dirname, "../..");
const HOST = "intranet.example.com";
const SITE = `https://${HOST}`;
const HTTP_PORT = 18_080;
const HTTPS_PORT = 18_443;
const SECRET = "5f0c2a7e9b1d48c3a6e0f4b8d2c7193e";
const ROLES = { alice: ["staff", "admins"], bob: ["staff"], eve: [] };

const guide = /^## Keycloak$(.*?)^## /ms
  .exec(readFileSync(join(ROOT, "docs/guides/provider-setup.md"), "utf8"))[1]
  .replaceAll("keycloak.auth.svc:8080", `127.0.0.1:${HTTP_PORT}`)
  .replaceAll("replace-me", SECRET);
const [client, values, routes] = Array.from(guide.matchAll(/^```\w+\n(.*?)^```/gms), ([, text]) => text);
const [hostnameFlag, providerOrigin] = /--hostname=([^`]+)/.exec(guide);

let folder, keycloak, cluster, browser, balancer, addresses;
let output = "";

function write(name, text) {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

async function startRealm({ certificate, key }) {
  keycloak = await startKeycloak(HTTP_PORT, [
    hostnameFlag,
    `--https-port=${HTTPS_PORT}`,
    `--https-certificate-file=${write("tls.crt", certificate)}`,
    `--https-certificate-key-file=${write("tls.key", key)}`,
  ]);
  await keycloak.create("realms", {
    realm: "corp",
    enabled: true,
    revokeRefreshToken: true,
    roles: { realm: ROLES.alice.map((name) => ({ name })) },
    users: Object.entries(ROLES).map(([username, realmRoles]) => ({
      username,
      realmRoles,
      enabled: true,
      email: `${username}@example.com`,
      firstName: username,
      lastName: "Example",
      credentials: [{ type: "password", value: username }],
    })),
  });
  await keycloak.create("realms/corp/clients", JSON.parse(client));
}

async function startCluster({ certificate, key }) {
  const { spec } = (await renderChart(parse(values))).get("HAProxyTemplateConfig");
  const { ssoAuth, sharedRateLimit, identityProviders } = spec.templatingSettings.extraContext;
  const objects = [
    {
      apiVersion: "haproxy-haptic.org/v1alpha1",
      kind: "HAProxyTemplateConfig",
      metadata: { name: "haptic", namespace: "default" },
      spec: { templatingSettings: { extraContext: { ssoAuth, sharedRateLimit, identityProviders } } },
    },
    secret("intranet-tls", { certificate, key }),
    // The browser fetches the icon when it likes, which must not refresh a session in the middle of a test.
    ingress("public", { [`${HOST}/bye`]: "web", [`${HOST}/favicon.ico`]: "web" }, { ingressClassName: "haptic" }),
  ];
  cpSync(join(ROOT, "examples/demo"), folder, { recursive: true });
  write("intranet.yaml", [routes, ...objects.map((object) => JSON.stringify(object))].join("\n---\n"));
  const environment = { ...process.env, PATH: kubernetesFolder() + delimiter + process.env["PATH"] };
  const options = {
    manifests: folder,
    pods: 2,
    controllers: 1,
    apiPort: 6443,
    httpPort: 8080,
    keep: false,
    environment,
  };
  const sink = { line: (line) => (output += `${line}\n`) };
  cluster = startDevCluster({ ...options, haproxy: testHaproxy("3.4"), startupTimeoutMs: scaled(240_000) }, sink, {
    verbose: true,
  });
  await cluster.live;
  addresses = cluster.session.pods.map((pod) => pod.spec.address);
}

const callApi = async (pod, headers) =>
  (await send(addresses[pod], { host: HOST, path: "/api", tls: true, headers })).status;

/** The limit is far below the five minutes between periodic downloads of the keys. */
async function untilStatus(status, headers) {
  const describe = () => `both pods respond with ${status}\n${output.slice(-3_000)}`;
  for (const pod of [0, 1]) {
    await eventually(describe, async () => (await callApi(pod, headers)) === status, { deadlineMs: 60_000 }, 100);
  }
}

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), "haptic-keycloak-"));
  const identity = await issue([HOST, new URL(providerOrigin).host]);
  await startRealm(identity);
  await startCluster(identity);
  balancer = await startBalancer([HOST], addresses, { origin: providerOrigin, port: HTTPS_PORT });
  [browser] = await Promise.all([launch(chromium), untilStatus(302, { accept: "text/html" })]);
});
test.after.each(async () => {
  for (const context of browser.contexts()) await context.close();
});
test.after(async () => {
  await Promise.all([browser?.close(), cluster?.stop(), keycloak?.stop()]);
  rmSync(folder, { recursive: true });
});

/** Starts on one pod and finishes on the other. */
async function signIn(user, path = "/", onLoginPage = async (_context) => {}) {
  const context = await browser.newContext({ proxy: { server: balancer.url }, ignoreHTTPSErrors: true });
  const page = await context.newPage();
  balancer.switchTo(0);
  await page.goto(SITE + path);
  balancer.switchTo(1);
  await onLoginPage(context);
  await page.fill("#username", user);
  await page.fill("#password", user);
  await page.click("#kc-login");
  await page.waitForURL((url) => url.origin === SITE);
  return page;
}

const headerOn = async (page, name) =>
  JSON.parse(await page.locator("pre").innerText()).headers[`x-auth-request-${name}`];
const fetchApi = (page) => page.evaluate(async () => (await fetch("/api")).status);
const dropSession = (page) => page.context().clearCookies({ name: /^__Host-haptic-sso-\w+(-\d)?$/ });
const cookieOf = async (page) =>
  (await page.context().cookies(SITE)).map(({ name, value }) => `${name}=${value}`).join("; ");

test("realm roles decide about a page and about its API on another route", async () => {
  for (const [user, status] of Object.entries({ alice: 200, bob: 403 })) {
    const page = await signIn(user);
    assert.equal([await headerOn(page, "preferred-username"), await fetchApi(page)], [user, status]);
  }
});

test("a user without a role sees the account and can sign out, and the log names the claim", async () => {
  const page = await signIn("eve");
  assert.match(await page.innerText("body"), "You are signed in as eve");
  await until("the denial is logged", () => output.includes("the claim realm_access.roles is absent"));
  await page.click("text=Sign out");
  await page.waitForSelector("text=You are logged out");
});

test("Back after a sign-in returns to the application", async () => {
  const page = await signIn("alice", "/deep?x=1");
  await page.goBack();
  await page.waitForURL(`${SITE}/deep?x=1`);
  assert.is(await headerOn(page, "preferred-username"), "alice");
});

test("a sign-in that outlasts its cookie still ends at the requested URL", async () => {
  const page = await signIn("alice", "/deep?x=1", (context) => context.clearCookies({ domain: HOST }));
  assert.equal([page.url(), await headerOn(page, "preferred-username")], [`${SITE}/deep?x=1`, "alice"]);
});

test("single-use refresh tokens survive two pods that refresh at once, although the browser misses their responses", async () => {
  const page = await signIn("alice");
  for (let round = 0; round < 4; round++) {
    await dropSession(page);
    const cookie = await cookieOf(page);
    assert.equal(await Promise.all([0, 1, 0, 1].map((pod) => callApi(pod, { cookie }))), [200, 200, 200, 200]);
    assert.is(await fetchApi(page), 200);
  }
  assert.not.match(keycloak.output(), "REFRESH_TOKEN_ERROR");
});

test("sign-out ends the session at the site and at Keycloak", async () => {
  const page = await signIn("alice");
  await page.goto(`${SITE}/.haptic/sign-out?rd=/bye`);
  assert.equal([page.url(), await cookieOf(page), await fetchApi(page)], [`${SITE}/bye`, "", 401]);
  await page.goto(SITE);
  await page.waitForSelector("#username");
});

test("after a key rotation, sessions keep their roles, and new bearer tokens pass before the periodic download", async () => {
  const page = await signIn("alice");
  const old = await headerOn(page, "access-token");
  await untilStatus(200, { authorization: `Bearer ${old}` });
  await keycloak.create("realms/corp/components", {
    name: "next",
    providerId: "rsa-generated",
    providerType: "org.keycloak.keys.KeyProvider",
    config: { priority: ["200"] },
  });
  await dropSession(page);
  assert.is((await page.reload()).status(), 200);
  const token = await headerOn(page, "access-token");
  assert.is.not(decodeProtectedHeader(token).kid, decodeProtectedHeader(old).kid);
  const start = performance.now();
  await untilStatus(200, { authorization: `Bearer ${token}` });
  console.log(`\n  note: both pods accepted the new key after ${Math.round(performance.now() - start)} ms`);
  assert.is(await callApi(0, { authorization: `Bearer ${old}` }), 200);
});

test("no process logs the secret or a token", () => {
  assert.not.match(output, new RegExp(`${SECRET}|eyJhbGci`));
});

test.run();
