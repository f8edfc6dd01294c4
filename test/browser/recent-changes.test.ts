// runner: tier full
// runner: open realm
// runner: limit 300 s
/** The Health view's recent changes, in a running cluster whose drift check runs every second. */
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import { startDevCluster } from "../../src/toolkit/devcluster/cluster.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { until } from "../support/poll.ts";
import { needing } from "../support/skip.ts";
import { scaled } from "../support/time-factor.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const pictures = process.env["HAPTIC_PICTURES"];
let cluster, browser, page, leader, standby, complaints;

const read = async ({ debugUrl }, path) => (await fetch(debugUrl + path)).json();
const patch = (apiVersion, kind, name, spec) =>
  cluster.session.api.objects.patch({ apiVersion, kind, name, namespace: "default" }, { spec });
const rows = (text) => page.locator("#changes li", { hasText: text });

/** Waits until two more drift checks have begun. */
async function awaitDriftChecks() {
  const since = Date.now();
  const isNew = ({ at, ...event }) =>
    Date.parse(at) > since &&
    JSON.stringify(event).includes('"drift_prevention"') &&
    event.type === "RECONCILE.TRIGGERED";
  await until(
    "drift checks run",
    async () => (await read(leader, "/debug/events")).events.filter(isNew).length > 1,
    60_000,
    300,
  );
}

test.before(async () => {
  const manifests = resolve(import.meta.dirname, "../../examples/ingress");
  const options = { manifests, pods: 2, controllers: 2, apiPort: 6443, httpPort: 8080, environment: process.env };
  cluster = startDevCluster(
    { ...options, haproxy: testHaproxy("3.4"), startupTimeoutMs: scaled(180_000) },
    { line() {} },
  );
  await cluster.live;
  const [first, second] = cluster.session.controllers;
  [leader, standby] = (await read(first, "/debug/vars/term")).leading ? [first, second] : [second, first];
  patch("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig", "ingress", {
    dataplane: { driftPreventionInterval: "1s" },
  });
  browser = await launch(executable);
  page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  complaints = watchPage(page, leader.debugUrl);
  await page.goto(leader.livePage);
});
test.after(async () => {
  await browser?.close();
  await cluster.stop();
});

test("Health lists a change with its time and object, and drift checks do not displace it", async () => {
  await awaitDriftChecks();
  const before = Date.now();
  // The controller does not watch Deployments, so only the EndpointSlice can start the render.
  patch("apps/v1", "Deployment", "api", { replicas: 0 });
  const row = rows("EndpointSlice default/api").filter({ hasText: "deployed" }).first();
  await row.waitFor();
  const at = Date.parse(await row.locator("time").getAttribute("datetime"));
  assert.ok(at >= before && at <= Date.now());
  assert.match(await row.locator("time").innerText(), /\d\d:\d\d:\d\d$/);

  await awaitDriftChecks();
  await page.reload();
  assert.match(await rows("").first().innerText(), /default\/api/);
  assert.equal(await rows(/^[\d:]+drift check(?!,)/).count(), 0);
  assert.deepEqual(complaints, []);
});

test("repeated changes are folded away, and the list fits a phone", async () => {
  for (let replicas = 3; !(await page.locator("#older").isVisible()); replicas = 7 - replicas) {
    const newest = async () => (await read(leader, "/live/api/health")).changes[0].id;
    const last = await newest();
    patch("apps/v1", "Deployment", "web", { replicas });
    await until("the change is listed", async () => (await newest()) !== last);
    await page.reload();
    await rows("").first().waitFor();
  }
  if (pictures) await page.screenshot({ path: join(pictures, "live-changes.png"), fullPage: true });
  await page.locator("#olderCount").click();
  await page
    .locator("#olderChanges li", { hasText: /EndpointSlice/ })
    .first()
    .waitFor();
  assert.equal(await rows("became leader").count(), 1);
  await page.setViewportSize({ width: 375, height: 800 });
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 375);
});

test("the Renders panel keeps only the last drift check that changed nothing", async () => {
  await page.goto(`${leader.livePage}statecharts`);
  await awaitDriftChecks();
  await awaitDriftChecks();
  const causes = await page.locator("#traces .cause").allTextContents();
  // One may be in progress.
  assert.ok([1, 2].includes(causes.filter((cause) => cause === "drift check").length), causes.join("\n"));
});

test("a standby says that only the leader knows the changes", async () => {
  await page.goto(standby.livePage);
  await page.locator("#noChanges", { hasText: "Only the leader knows" }).waitFor();
});

test.run();
