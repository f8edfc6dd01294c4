// runner: alone
// runner: tier full
// runner: open realm
// runner: limit 240 s
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Browser, Page } from "playwright-core";
import { test as base } from "uvu";
import { createMachine } from "xstate";
import { WebSocket } from "ws";
import * as assert from "uvu/assert";
import { type DevCluster, startDevCluster } from "../../src/toolkit/devcluster/cluster.ts";
import { testHaproxy } from "../support/parts.ts";
import { until } from "../support/poll.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";
import { reserveRelay } from "../support/inspector-relay.ts";
import { isFullTier } from "../support/tier.ts";
import { scaled } from "../support/time-factor.ts";

type Controller = DevCluster["session"]["controllers"][number];

const root = resolve(import.meta.dirname, "../..");
const haproxy = testHaproxy("3.4");
const executable = findChromium();

function missingRequirement(): string | undefined {
  if (haproxy === undefined) return "needs HAProxy 3.4, which could not be installed here";
  if (executable === undefined) return "needs Chromium: apt-get install chromium";
  return undefined;
}

const test = needing(base, missingRequirement());
/** The folder for screenshots, which `npm run generate screenshots` sets for the docs. If unset, none are taken. */
const pictures = process.env["HAPTIC_PICTURES"];
const SECRET = "planted-5ecret-value";

const lines: string[] = [];
let cluster: DevCluster;
let browser: Browser;
let page: Page;
let inspector;
let complaints: readonly string[] = [];
/** Everything that the controllers have streamed since the tests began. */
let streamed = "";
const leave = new AbortController();

/** The controller that leads when the tests begin, and the other one. */
let leader: Controller;
let follower: Controller;

async function leads({ debugUrl }: Controller): Promise<boolean> {
  const answer = await fetch(`${debugUrl}/debug/vars/term`);
  return ((await answer.json()) as { leading: boolean }).leading;
}

async function elected(): Promise<void> {
  const [first, second] = cluster.session.controllers as unknown as [Controller, Controller];
  [leader, follower] = (await leads(first)) ? [first, second] : [second, first];
  assert.ok(await leads(leader), "one of two leads");
  assert.not.ok(await leads(follower), "the other does not");
}

/** Records the messages that Stately's inspector would receive. */
function listen(url: string): void {
  const socket = new WebSocket(url);
  socket.on("message", (data: Buffer) => {
    streamed += data.toString();
  });
  socket.on("error", () => {});
  leave.signal.addEventListener("abort", () => {
    socket.terminate();
  });
}

async function follow(url: string): Promise<void> {
  const answer = await fetch(url, { signal: leave.signal });
  const decoder = new TextDecoder();
  for await (const chunk of answer.body!) streamed += decoder.decode(chunk as Uint8Array, { stream: true });
}

/** Polls a condition. The page's Content Security Policy blocks Playwright's own waitForFunction. */
const untilPage = (what: string, expression: string, limitMs?: number) =>
  until(what, async () => (await page.evaluate(expression)) === true, limitMs, 30);

async function open(
  width: number,
  height: number,
  colorScheme: "light" | "dark",
  of: Controller = leader,
): Promise<Page> {
  const opened = await browser.newPage({ viewport: { width, height }, colorScheme });
  complaints = watchPage(opened, of.debugUrl);
  await opened.goto(of.livePage);
  await opened.getByRole("link", { name: "Statecharts" }).click();
  await opened.waitForSelector('body[data-connection="live"]');
  return opened;
}

const web = { apiVersion: "apps/v1", kind: "Deployment", name: "web", namespace: "default" };
const scale = (replicas: number): void => void cluster.session.api.objects.patch(web, { spec: { replicas } });

/** Takes a screenshot. `stay` keeps the scroll position, and `stir` first causes activity by scaling. */
async function picture(name: string, of: Page, { stay = false, stir = true } = {}): Promise<void> {
  if (pictures === undefined) return;
  mkdirSync(pictures, { recursive: true });
  if (!stay) await of.evaluate("window.scrollTo(0, 0)");
  // Move the mouse away, so that nothing is drawn as hovered.
  await of.mouse.move(0, 0);
  for (const replicas of stir ? [5, 3, 6, 2, 4] : []) {
    scale(replicas);
    await of.waitForTimeout(700);
  }
  if (stir) {
    const newest = async (): Promise<unknown> => of.evaluate("document.querySelector('#traces li')?.dataset.id");
    const before = await newest();
    scale(3);
    // Wait for the newest change, which is highlighted only briefly.
    for (let left = 50; left > 0 && (await newest()) === before; left -= 1) await of.waitForTimeout(40);
    await of.waitForTimeout(150);
  }
  await of.screenshot({ path: join(pictures, `${name}.png`) });
}

test.before(async () => {
  const relay = await reserveRelay();
  inspector = relay.start();
  cluster = startDevCluster(
    {
      manifests: join(root, "examples/ingress"),
      inspectorUrl: relay.url,
      pods: 2,
      controllers: 2,
      haproxy,
      apiPort: 6443,
      httpPort: 8080,
      keep: false,
      configName: undefined,
      environment: process.env,
    },
    { line: (text) => void lines.push(text) },
  );
  await cluster.live.catch((error: unknown) => {
    throw new Error(`${String(error)}\n${lines.join("\n")}`, { cause: error });
  });
  await elected();
  for (const controller of cluster.session.controllers) {
    follow(`${controller.livePage}stream`).catch(() => {});
    listen(`${controller.livePage}inspect`.replace("http:", "ws:"));
  }
  browser = await launch(executable!);
  page = await open(1440, 1000, "light");
});
test.after(async () => {
  leave.abort();
  inspector.stop();
  await browser?.close();
  await cluster.stop();
});

test("the dashboard shows the leader, HAProxy pods, watched resources and controller state machines", async () => {
  const text = (selector: string): Promise<string> => page.locator(selector).innerText();
  assert.match(await text("#who"), "default/ingress");
  await page.locator("#chips", { hasText: "leading" }).waitFor();
  assert.is(await page.locator("#pods li").count(), 2);
  assert.match(await text("#stores"), "endpointSlices");
  assert.match(await text("#held"), "No faults");
  const actors = await page.locator("#actors button").count();
  assert.ok(actors >= 15, `${actors} actors`);
  await page.keyboard.press("a");
  await page.locator('figure[data-actor="renderGate"] svg [data-id]').first().waitFor();
  await untilPage("every chart is drawn", `document.querySelectorAll("#chart figure svg").length === ${actors}`);
  const lit = page.locator('figure[data-actor="controller"] .on[data-id="controller.term.leading"]');
  assert.is(await lit.count(), 1, "the present state of a chart is lit");
  await page.keyboard.press("a");
  assert.is(await page.locator("#chart figure").count(), 1);
  assert.equal(complaints, []);
});

test("clicking a controller component in the dashboard's diagram reveals its links to other components, and Escape hides them", async () => {
  const sideEdges = page.locator(".flow:not(.main):visible");
  assert.is(await sideEdges.count(), 0);
  await page.locator('[data-component="isolator"]').click();
  await page.locator("#mapTitle").click({ position: { x: 5, y: 5 } });
  const shown = await sideEdges.allTextContents();
  assert.ok(shown.length > 1 && shown.every((title) => title.includes("isolator")), shown.join("\n"));
  await page.keyboard.press("Escape");
  assert.is(await sideEdges.count(), 0);
});

test("--inspect sends the XState inspector each state machine's definition before its events", () => {
  const machines = new Map();
  for (const { type, sessionId, definition } of inspector.messages) {
    if (type === "@xstate.actor") machines.set(sessionId, createMachine(JSON.parse(definition)).id);
    else assert.ok(machines.has(sessionId));
  }
  for (const id of ["controller", "watcher", "isolator"]) assert.ok([...machines.values()].includes(id), id);
  assert.match(lines.join("\n"), "Connected to the inspector relay");
});

test("selecting an EndpointSlice change on the dashboard shows its progress from watch to HAProxy pod", async () => {
  const service = { apiVersion: "v1", kind: "Service", name: "api", namespace: "default" };
  cluster.session.api.objects.patch(service, { spec: { selector: { app: "web" } } });
  await page
    .locator("#traces li", { hasText: "Service default/api" })
    .first()
    .waitFor({ timeout: scaled(10_000) });
  const inForce = page.locator('#traces li[data-state="in force"]', { hasText: "EndpointSlice default/api" }).first();
  await inForce.waitFor({ timeout: scaled(10_000) });
  await inForce.locator(".mode").nth(1).waitFor();
  const id = await inForce.getAttribute("data-id");
  // Select the entry with the keyboard only.
  await inForce.locator("button").focus();
  await page.keyboard.press("Enter");
  assert.is(await page.locator("#followed").innerText(), id);
  assert.is(await page.locator(`#events li:not([data-id="${id}"])`).count(), 0);
  const types = await page.locator("#events li b").allInnerTexts();
  for (const type of [
    "RESOURCES.CHANGED",
    "RECONCILE.TRIGGERED",
    "PLAN.RENDERED",
    "PLAN.RELEASED",
    "DEPLOYMENT.SCHEDULED",
    "DEPLOYMENT.COMPLETED",
  ]) {
    assert.ok(types.includes(type), `${type} is among ${types.join(", ")}`);
  }
  assert.is(types.filter((type) => type === "POD.APPLIED").length, 2);
  await picture("live-following", page, { stir: false });
  await page.keyboard.press("Escape");
  assert.is(await page.locator("#following").isVisible(), false);
  // A follow-up change may still be on its way to one of the pods.
  await untilPage(
    "both pods hold the same plan",
    `new Set([...document.querySelectorAll("#pods li")].map((pod) => pod.dataset.applied)).size === 1`,
  );
  assert.equal(complaints, []);
});

test("the dashboard's diagram highlights each controller component that handles an endpoint change", async () => {
  await page.keyboard.press("Escape");
  await page.locator('[data-component="coordinator"]').focus();
  await page.keyboard.press("Enter");
  await page.evaluate(`
    window.seen = new Set();
    new MutationObserver((changes) => {
      for (const { target } of changes) {
        const name = target.dataset.component ?? target.dataset.id ?? target.dataset.edge;
        // A state that is still active when the page updates gets the class "on" instead of "passed".
        if (target.classList.contains("on")) window.seen.add("passed " + name);
        for (const kind of ["lit", "passed", "taken"])
          if (target.classList.contains(kind + "-a") || target.classList.contains(kind + "-b")) window.seen.add(kind + " " + name);
      }
    }).observe(document.body, { subtree: true, attributes: true, attributeFilter: ["class"] });
  `);
  scale(4);
  for (const mark of [
    "lit watcher",
    "lit reconciler",
    "lit coordinator",
    "lit planStore",
    "lit renderGate",
    "lit scheduler",
    "lit deployer",
    "lit podApply",
    "passed coordinator.rendering",
    // The finished render leads back to idle.
    "taken coordinator.rendering#1",
  ]) {
    await untilPage(mark, `window.seen.has(${JSON.stringify(mark)})`);
  }
  assert.equal(complaints, []);
  await page.keyboard.press("Escape");
  await page.evaluate("document.activeElement.blur()");
  await picture("live-statecharts", page);
  await page.locator("#actors button", { hasText: "coordinator" }).click();
  await page.locator("#chartsTitle").scrollIntoViewIfNeeded();
  await page.evaluate('document.getElementById("chartsTitle").scrollIntoView()');
  await picture("live-charts", page, { stay: true });
});

test("Secret data never appears in the dashboard, the controllers' event streams or the inspector", async () => {
  const encoded = Buffer.from(SECRET).toString("base64");
  cluster.session.api.objects.create({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "planted", namespace: "default" },
    type: "kubernetes.io/tls",
    data: { "tls.crt": encoded, "tls.key": encoded },
  });
  await page.locator('#stores li[data-alias="secrets"][data-objects="3"]').waitFor({ timeout: scaled(10_000) });
  await page.keyboard.press("a");
  await page.waitForTimeout(500);
  const dom = await page.content();
  assert.ok(streamed.includes("secrets"), "the stream tells of the alias");
  const held = cluster.session.api.objects.get({
    apiVersion: "v1",
    kind: "Secret",
    name: "demo-tls",
    namespace: "default",
  });
  const key = (held!["data"] as { "tls.key": string })["tls.key"];
  const keyText = Buffer.from(key, "base64").toString().split("\n")[1]!;
  for (const [where, text] of [
    ["the page", dom],
    ["the stream", streamed],
    ["the inspector relay", JSON.stringify(inspector.messages)],
  ] as const) {
    for (const word of [SECRET, encoded, key, keyText, "PRIVATE KEY"]) {
      assert.not.ok(text.includes(word), `${where} holds ${word.slice(0, 24)}`);
    }
  }
  await page.keyboard.press("a");
});

test("the dashboard names an Ingress with a missing Service, and shows the raw error only on request", async () => {
  const { objects } = cluster.session.api;
  const ingress = { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name: "broken", namespace: "default" };
  objects.create({
    apiVersion: ingress.apiVersion,
    kind: ingress.kind,
    metadata: { name: ingress.name, namespace: ingress.namespace },
    spec: {
      ingressClassName: "haptic",
      rules: [
        {
          host: "broken.localhost",
          http: {
            paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "nosuch", port: { number: 80 } } } }],
          },
        },
      ],
    },
  });
  const fault = page.locator("#held li.fault", { hasText: "default/broken" }).first();
  await fault.waitFor({ timeout: scaled(10_000) });
  await page.evaluate("window.scrollTo(0, 0)");
  assert.is(await fault.locator("pre").innerText(), "");
  assert.match(await fault.locator("time").innerText(), /^since .*\d\d:\d\d:\d\d$/);
  await fault.getByRole("button", { name: "Show message" }).click();
  await fault.locator("pre", { hasText: "nosuch" }).waitFor();
  const health = await browser.newPage();
  await health.goto(leader.livePage);
  const finding = health.locator("#findings li", { hasText: "default/broken" }).first();
  assert.match(await finding.innerText(), /nosuch.*Fix /s);
  await health.getByRole("link", { name: "HAProxy pods: 2 healthy" }).click();
  await health.locator("#table tbody", { hasText: /haproxy-2.*3\.4/s }).waitFor();
  // A link to a section of the statecharts from before they had a view of their own.
  await health.goto(`${leader.livePage}#renders`);
  await health.locator("#traces li").first().waitFor();
  await health.close();
  objects.delete(ingress);
  await page.locator("#held .fine").waitFor({ timeout: scaled(10_000) });
  assert.equal(complaints, []);
});

test("the dashboards of the leader and the standby controller both list the routes that custom templates render", async () => {
  for (const [controller, state] of [
    [follower, "as rendered here"],
    [leader, "deployed"],
  ] as const) {
    const other = await open(1440, 1000, "light", controller);
    await other.getByRole("link", { name: "Routes", exact: true }).click();
    await other.locator("#who", { hasText: state }).waitFor();
    assert.ok(await other.locator("#note").isVisible());
    const row = other.locator("#table tbody", { hasText: "default_web_" }).first();
    assert.match(await row.innerText(), /localhost.*Ingress default\/.*\d of \d ready/s);
    if (controller === leader) {
      await row.getByRole("button", { name: "Explain" }).click();
      await other.waitForSelector('#answer:not([data-state="running"])');
      assert.match(await other.locator("#answer").innerText(), /Forwarded to a pod.*default_web_/s);
    }
    assert.equal(complaints, []);
    await other.close();
  }
});

test("after the leader is killed, the standby's dashboard shows it leading and deploying a change", async () => {
  const other = await open(1440, 1000, "light", follower);
  await other.locator("#chips", { hasText: `following ${leader.podName}` }).waitFor();
  assert.ok(
    await other.locator('[data-component="coordinator"].absent').count(),
    "what belongs to a term is not there",
  );
  // Take the time inside the page, to exclude the polling delay of a busy test runner.
  await other.evaluate(`
    window.litAt = 0;
    new MutationObserver(() => {
      const box = document.querySelector('[data-component="coordinator"]');
      if (window.litAt === 0 && !box.classList.contains("absent")) window.litAt = Date.now();
    }).observe(document.body, { subtree: true, attributes: true, attributeFilter: ["class"] });
  `);
  process.kill(leader.pid!, "SIGKILL");
  await page.waitForSelector('body[data-connection="reconnecting"]', { timeout: scaled(10_000) });
  await other.locator("#chips", { hasText: "leading" }).waitFor({ timeout: scaled(20_000) });
  const lease = cluster.session.api.objects.get({
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    name: "haptic-leader",
    namespace: cluster.session.config.namespace,
  });
  const { holderIdentity, acquireTime } = lease!["spec"] as { holderIdentity: string; acquireTime: string };
  assert.is(holderIdentity, follower.podName);
  const litAfterMs = Number(await other.evaluate("window.litAt")) - Date.parse(acquireTime);
  if (isFullTier) assert.ok(litAfterMs < 2_000, `lit ${litAfterMs} ms after it took the Lease`);
  await other.locator('[data-component="coordinator"]:not(.absent)').waitFor();
  scale(5);
  await other
    .locator('#traces li[data-state="in force"]', { hasText: "EndpointSlice default/web" })
    .first()
    .waitFor({ timeout: scaled(10_000) });
  assert.ok(
    lines.some((line) => line.startsWith(`${leader.name} exited`)),
    lines.slice(-10).join("\n"),
  );
  await other.close();
});

test("an open dashboard page reconnects when its killed controller restarts, and shows that controller as a standby", async () => {
  await page.waitForSelector('body[data-connection="live"]', { timeout: scaled(60_000) });
  await page.locator("#chips", { hasText: `following ${follower.podName}` }).waitFor({ timeout: scaled(20_000) });
  [leader, follower] = [follower, leader];
});

test("the dashboard fits laptop and phone screens in both themes, and is usable by keyboard", async () => {
  for (const [width, height, scheme, name] of [
    [1280, 800, "dark", "laptop"],
    [390, 844, "light", "phone"],
  ] as const) {
    const other = await open(width, height, scheme);
    await other.locator("#traces li").first().waitFor();
    const wider = await other.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth");
    assert.is(wider, 0, `${name} does not scroll sideways`);
    assert.equal(complaints, []);
    await other.close();
  }
  const fresh = await open(1440, 1000, "light");
  const reached = new Set<string>();
  for (let press = 0; press < 50; press += 1) {
    await fresh.keyboard.press("Tab");
    reached.add(String(await fresh.evaluate("document.activeElement.id || document.activeElement.dataset.component")));
  }
  for (const wanted of ["pause", "theme", "coordinator", "podApply"]) {
    assert.ok(reached.has(wanted), `Tab reaches ${wanted}`);
  }
});

test.run();
