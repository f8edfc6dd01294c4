// runner: tier ci
// runner: open realm
// runner: limit 300 s
// The live page's health view, tables and route view, on a render of the bundled libraries.
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { RequestOutcomes } from "../../src/controller/report/traffic/request-outcomes.ts";
import { backendRef, certificates, gateway, listener, route, rule } from "../libraries/gateway/objects.ts";
import { ingress, issue, Libraries, secret } from "../libraries/harness/index.ts";
import { missingHaproxy } from "../support/parts.ts";
import { annotated, demoSite, healthyTraffic, pods, SECRET, startRoutesServer } from "../support/routes-server.ts";
import { needing } from "../support/skip.ts";
import { scaled } from "../support/time-factor.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const pictures = process.env["HAPTIC_PICTURES"];
const site = (await demoSite()).put(
  secret("blog", await issue(["blog.example.com"], new Date(Date.now() - 32 * 86_400_000))),
  ingress("blog", { "blog.example.com/": "web" }, { tls: [{ hosts: ["blog.example.com"], secretName: "blog" }] }),
  ingress("wiki", { "wiki.example.com/": "web" }, { ingressClassName: "hatpic" }),
);
// Give the Gateway its Service and an address, as the controller and a cloud would.
for (const { object } of (await site.render()).result.effects.resources.values()) {
  if (object.kind === "Service") site.put({ ...object, status: { loadBalancer: { ingress: [{ ip: "192.0.2.10" }] } } });
}
const refusing = {
  name: "default_api_80",
  object: "Service default/api",
  reason: "ServersFailing",
  message: "1 of 2 ready pods refuses connections (port 8080).",
  usable: 1,
  reportingPods: 2,
  servers: [{ name: "127.94.0.2_8080", address: "127.94.0.2:8080", state: "refusing", pods: 2 }],
};
const began = Date.now();
const server = await startRoutesServer({ now: () => began });
let browser: Browser;
let page: Page;
let complaints: readonly string[];

test.before(async () => {
  browser = await launch(executable!);
  page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
  complaints = watchPage(page, server.origin);
});
test.after(async () => {
  await browser?.close();
  await server.close();
});

const settled = () => page.waitForSelector('main[aria-busy="false"]');
const squeeze = (words: string) => words.replaceAll(/\s+/g, " ").trim();
const text = async (selector: string) => squeeze(await page.locator(selector).innerText());
const names = async () => (await page.locator("#table td.object").allInnerTexts()).map((name) => name.split("/")[1]);

async function visit(view: string) {
  await page.goto(`${server.origin}/live/${view}`);
  await settled();
}

async function open(view: string, libraries, faults?) {
  await server.show(libraries, faults, libraries === site ? [refusing] : []);
  await visit(view);
}

/** Activates a control with the keyboard. */
async function press(selector: string) {
  const control = page.locator(selector).first();
  const href = await control.evaluate((element) => element["href"]);
  await control.press("Enter");
  if (href !== undefined) await page.waitForURL((url) => url.href.startsWith(href));
  await settled();
}

async function search(words: string) {
  await page.locator("#search").fill(words);
  await settled();
  return names();
}

async function saveForDocs(name: string) {
  if (pictures === undefined) return;
  await page.evaluate("document.activeElement.blur(); scrollTo(0, 0)");
  await page.mouse.move(0, 0);
  await page.screenshot({ path: join(pictures, `live-${name}.png`) });
}

async function answer() {
  await page.waitForSelector('#answer:not([data-state="running"])', { timeout: scaled(60_000) });
  return text("#answer");
}

async function explain(url: string) {
  await page.locator("#url").fill(url);
  await page.keyboard.press("Enter");
  return answer();
}

test("the dashboard's start page lists errors before warnings, each with the affected Kubernetes object and a fix", async () => {
  await open("", site);
  assert.is(await text("#verdict"), "4 of 12 routes are failing");
  assert.is(await text("#routesCard"), "Routes 12 4 Failing 3 Warning 5 Healthy");
  assert.is(await text("#certificatesCard"), "Certificates 4 1 Failing 1 Warning 2 Healthy");
  assert.is(await text("#podsCard"), "HAProxy pods 2 0 Failing 0 Warning 2 Healthy");
  const findings = (await page.locator("#findings li").allInnerTexts()).map(squeeze);
  assert.equal(
    findings.map((finding) => /^(\w+) (\w+ \S+) .* Fix \w/.exec(finding)?.slice(1).join(" ")),
    [
      "Error Service default/reports",
      "Error Secret default/blog",
      "Error Ingress default/cart",
      "Error Ingress default/wiki",
      "Warning Service default/api",
      "Warning Secret default/admin",
    ],
  );
  assert.match(findings[0], "*.reports.example.com/ Port 80 has no ready endpoint");
  assert.not.match(findings.join(), /ServiceNotFound|default_/);
});

test("clicking a count on the dashboard, such as the number of failing routes, lists exactly the items counted", async () => {
  for (const [view, health, expected] of [
    ["routes", "failing", ["reports", "blog", "cart", "wiki"]],
    ["routes", "warning", ["admin", "api", "api-v2"]],
    ["certificates", "failing", ["blog"]],
    ["certificates", "healthy", ["shop", "store"]],
    ["pods", "healthy", ["haproxy-1", "haproxy-2"]],
  ]) {
    await visit("");
    await press(`#${view}Card a.${health}`);
    assert.equal(await names(), expected);
    assert.is(await page.locator(`#filter-${health}`).getAttribute("aria-pressed"), "true");
  }
  await visit("certificates?search=shop");
  await press("#table td.routes a");
  assert.equal(await names(), ["cart", "shop", "shop"]);
  await press(".removable");
  assert.ok((await names()).length >= 12);
});

test("the routes table shows each route's host, object, policies, certificate, Services and problems", async () => {
  await visit("routes");
  const row = (object: string) => text(`#table tbody:has(td.object:has-text("${object}"))`);
  assert.match(await row("default/admin"), /^Warning admin.example.com\/ .* basic auth 5 days left 3 of 3 ready/);
  assert.match(await row("default/api-v2"), "rate limit JWT 1 of 2 up default/api:80");
  assert.match(await row("default/blog"), /^Failing .* expired .*Secret default\/blog/);
  assert.match(await row("default/cart"), /HAProxy answers 503 .*Service "cart" does not exist.* Fix Create/);
  const greenChips = (health: string) => page.locator(`#table tbody:has(.status.${health}) .chip.good`).count();
  assert.equal([await greenChips("failing"), (await greenChips("healthy")) > 0], [0, true]);
  assert.not.match(await page.content(), SECRET);
});

test("the routes table keeps its search, filter and sort order across a page reload and Back", async () => {
  assert.equal(await search("https://shop.example.com/cart"), ["cart", "shop"]);
  assert.equal(await search("API.example jwt"), ["api-v2"]);
  assert.equal(await search("ServiceNotFound"), ["cart"]);
  assert.equal(await search("wiki.example.com"), ["wiki"]);
  assert.equal(await search("default/api:80"), ["api", "api-v2"]);
  assert.equal(await search(".*"), []);
  assert.is(await text("#noRows"), "No route matches the search.");
  await search("example");
  await press("#filter-failing");
  await press("#sort-object");
  assert.equal(await names(), ["blog", "cart", "reports", "wiki"]);
  // The redrawn heading keeps the focus.
  await page.keyboard.press("Enter");
  await settled();
  await page.reload();
  await settled();
  assert.equal(await names(), ["wiki", "reports", "cart", "blog"]);
  assert.is(await text('th[aria-sort="descending"]'), "Object");
  await page.goBack();
  await page.locator('th[aria-sort="ascending"]').waitFor();
  assert.equal(await names(), ["blog", "cart", "reports", "wiki"]);
  await visit("routes?sort=expiry");
  assert.equal((await names()).slice(0, 3), ["blog", "admin", "store"]);
  await visit("routes?search=shop.example.com&problems=true");
  assert.equal(await names(), ["cart"]);
});

test("a route's dashboard page shows its certificate, rule, servers and problems, but no Secret data", async () => {
  await visit("");
  await page.keyboard.press("/");
  await page.keyboard.type("admin.example.com\n");
  await press("#table td.host a");
  assert.is(await text("#routeHealth"), "Warning");
  assert.match(await text("#findings"), /Secret default\/admin: .* Fix Renew/);
  assert.match(await text("#certificate"), "5 days left Secret default/admin Names admin.example.com");
  assert.is(await text("#rule"), "Rule Host admin.example.com Path / Match path prefix Open no Checks basic auth");
  assert.match(await text("#steps"), /^Steps basic auth \w+/);
  assert.match(await text("#servers"), "default/web:80 3 of 3 ready");
  assert.is(await page.locator("#servers li").count(), 3);
  await page.locator("#ask").press("Enter");
  assert.match(await answer(), "401");
  await visit(`route?id=${(await server.list("search=api-v2")).rows[0].id}`);
  assert.match(await text("#servers"), /up 127.94.0.2_8080 refusing .*2 of 2 HAProxy pods 127.94.0.1_8080 up /);
  for (const { id } of (await server.list()).rows) {
    assert.not.match(JSON.stringify(await server.get(`route?id=${id}`)), SECRET);
  }
});

test("the dashboard shows a split's weights, a route's statuses, and its backends' response times", async () => {
  await visit("routes?search=store");
  assert.match(await text("#table"), /default\/web:80 weight 90 %.* default\/canary:80 weight 10 %/);
  assert.is(await page.locator("#table .weight").count(), 2);
  await press("#table td.host a");
  assert.match(await text("#graphs"), /2xx or 3xx × [\d,]+ 404 × 120 413 \(body_size\) × 240$/);
  assert.match(
    await text("#times"),
    /^default\/web:80: 1.4 s on average, slowest 4.1 s .* 3xx × 375 4xx × 210 .*Includes the requests of \d other route/,
  );
  assert.is(await text("#routeHealth"), "Healthy");
  await picture("split");
});

test("the dashboard shows how a URL is routed, whether it is typed in or picked from the routes table", async () => {
  await visit("routes");
  await page.locator("#table tbody", { hasText: "traffic split" }).locator("button").click();
  assert.match(await answer(), /Gateway default\/edge.* store.example.com, expiry .*HTTPRoute default\/store/);
  assert.match(
    await explain("https://shop.example.com/cart?id=1"),
    /503 .*query was left out.* Rule Ingress default\/cart.* a longer prefix wins .*Service "cart" does not exist/,
  );
  assert.match(await explain("https://blog.example.com/"), /Clients reject the certificate .*Secret default\/blog/);
  assert.match(await explain("http://wiki.example.com/"), /404 .*Ingress default\/wiki: .*"hatpic"/);
  assert.equal(complaints, []);
});

test("no dashboard page overflows a laptop or phone screen in the light or dark theme", async () => {
  await server.show(site, [], [refusing]);
  const [{ id }] = (await server.list("search=api.example.com/v2")).rows;
  const views = { health: "", routes: "routes", route: `route?id=${id}`, certificates: "certificates", pods: "pods" };
  const shown = new Set(["health", "health-dark", "health-phone", "routes", "routes-phone-dark", "certificates"]);
  for (const [view, path] of Object.entries(views)) {
    await visit(path);
    for (const [name, width, height, colorScheme] of [
      [`${view}-phone`, 390, 1300, "light"],
      [`${view}-phone-dark`, 390, 1300, "dark"],
      [`${view}-dark`, 1024, 800, "dark"],
      [view, 1280, view === "certificates" ? 480 : 750, "light"],
    ] as const) {
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme });
      const overflow = await page.evaluate(
        "document.documentElement.scrollWidth - document.documentElement.clientWidth",
      );
      assert.is(overflow, 0, name);
      const isOverfull = (cells) => cells.some((cell) => cell.scrollWidth > cell.clientWidth);
      assert.not.ok(await page.locator("th, td").evaluateAll(isOverfull), `${name} has an overfull cell`);
      if (shown.has(name)) await saveForDocs(name);
    }
  }
});

test("the page of a route whose only fault is one pod names that pod and the fix", async () => {
  const libraries = new Libraries().put(
    pods("api", 2),
    secret("api", await issue(["api.example.com"], new Date(began - 86_400_000))),
    annotated(
      "api",
      { "api.example.com/": "api" },
      { "rate-limit-rps": "50" },
      { tls: [{ hosts: ["api.example.com"], secretName: "api" }] },
    ),
  );
  // Retries keep the requests succeeding. For the last four minutes, one pod has had all the load.
  const minutes = (name: string) =>
    Array.from({ length: 15 }, (_, minute) => {
      const requests = 300 + ((minute * 37) % 60);
      if (name.includes("/")) return { requests, errors: 0, statuses: { "2xx or 3xx": requests } };
      const averageMs = (minute > 10 ? 85 : 40) + (minute % 3);
      return { requests, errors: 0, statuses: { "2xx": requests }, averageMs, longestMs: 310 };
    });
  await server.show(libraries, [], [refusing], { traffic: healthyTraffic(minutes) });
  const [{ id }] = (await server.list()).rows;
  await page.setViewportSize({ width: 1280, height: 820 });
  await visit(`route?id=${id}`);
  assert.match(await text("main"), /1 of 2 ready pods refuses connections .* Fix Read the logs .*_8080 refusing/);
  await saveForDocs("route");
});

const slowShop = {
  name: "default_web_80",
  object: "Service default/web",
  reason: "ResponseTimeout",
  severity: "error",
  message: "412 of 412 recent requests got 504 from HAProxy: the pod took longer than the server timeout.",
};
const shopMinutes = Array.from({ length: 15 }, (_, at) => {
  if (at < 2) return { requests: 0, errors: 0 };
  if (at < 13) return { requests: 150 + 10 * at, errors: 0 };
  return { requests: 206, errors: 206 };
});
const smallSite = () =>
  new Libraries().put(
    ["web", "api", "docs"].flatMap((name) => pods(name, 2)),
    ...["web", "api", "docs"].map((name) => ingress(name, { [`${name}.example.com/`]: name })),
  );

async function picture(name: string) {
  for (const [suffix, width, colorScheme] of [
    ["-phone-dark", 390, "dark"],
    ["", 1280, "light"],
  ] as const) {
    await page.setViewportSize({ width, height: 750 });
    await page.emulateMedia({ colorScheme });
    assert.is(await page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth"), 0);
    const folder = process.env["HAPTIC_EXTRA_PICTURES"];
    if (folder !== undefined) {
      await page.screenshot({ path: join(folder, `outcomes-${name}${suffix}.png`), fullPage: true });
    }
  }
}

test("the dashboard tells failing requests from no traffic, and draws a route's recent requests", async () => {
  const active = new Set(["default_web_80", "default_api_80"]);
  const minutes = (name: string) =>
    shopMinutes.map((minute) => (active.has(name) ? minute : { requests: 0, errors: 0 }));
  const traffic = {
    backends: new Map([...active].map((name) => [name, true])),
    isComplete: true,
    minutes,
    failedServers: () => new Set(),
    warnedRoutes: new Map(),
  };
  await server.show(smallSite(), [], [], { requestFindings: new Map([[slowShop.name, slowShop]]), traffic });
  await visit("");
  assert.is(await text("#routesCard"), "Routes 3 1 Failing 0 Warning 1 Healthy 1 No traffic");
  assert.match(await text("#findings"), `${slowShop.message} Fix Find out why`);
  await picture("health");
  await press("#findings .reach a");
  assert.match(await text("#graphs"), "default/web:80: 2,832 requests 412 failed");
  assert.equal([await page.locator(".bars > div").count(), await page.locator(".bars .failing").count()], [15, 2]);
  assert.match(await text("#servers"), "2 of 2 ready, failing");
  await picture("route");
  assert.match(await explain("http://web.example.com/"), `Recent requests Service default/web: ${slowShop.message}`);
  await visit("");
  await press("#routesCard a.idle");
  assert.equal(await names(), ["docs"]);
  await picture("routes");
  await press("#table td.host a");
  assert.equal([await text("#routeHealth"), await page.locator(".bars").count()], ["No traffic", 0]);
  assert.equal(complaints, []);
});

test("the dashboard shows a guard's failures, a route that only rejects, and the pod that fails", async () => {
  const { plan } = await server.show(smallSite());
  const idOf = async (name: string) => (await server.list(`search=${name}.example`)).rows[0].routeId;
  const ending = { backend: "default_web_80", state: "LR", client_group: 0, count: 184 };
  const pod = { ...ending, state: "--", status: 500, server: plan.backends.get(ending.backend).record.servers[0].name };
  const routes = [
    { route: await idOf("api"), successes: 0, endings: [{ ...ending, status: 401, reason: "jwt" }] },
    {
      route: await idOf("docs"),
      successes: 0,
      endings: [{ ...ending, status: 500, reason: "auth_service_unavailable" }],
    },
    { route: await idOf("web"), successes: 736, endings: [pod, { ...pod, client_group: 1 }] },
  ];
  const requests = new RequestOutcomes(() => began);
  requests.add([{ has_routes: true, readings: [{ age_ms: 0, backends: [], routes }] }]);
  requests.judge(plan, new Map(), [true]);
  await server.show(smallSite(), [], [], { requestFindings: requests.findings, traffic: requests.traffic });
  await visit("");
  assert.match(await text("#findings"), "184 of 184 recent requests got 500 (auth_service_unavailable)");
  await picture("guards");
  await visit("routes");
  assert.match(await text("#table"), /Rejecting api\.example\.com/);
  await picture("rejects");
  await visit("routes?search=web.example");
  await press("#table td.host a");
  assert.match(await text("#servers"), `${pod.server} fails requests`);
  assert.match(await text("#graphs"), "This route: 1,104 requests 368 failed");
  await picture("pod");
  assert.equal(complaints, []);
});

test("a standby's dashboard shows the published failures, and never calls a route healthy", async () => {
  server.status.isLeader = false;
  const show = (published: object) =>
    server.show(smallSite(), [], [], { failing: undefined, traffic: undefined, loadPublished: async () => published });
  await show({});
  await visit("");
  assert.is(await text("#verdict.unknown"), "No failure is known, but 3 routes cannot be checked");
  await picture("standby");
  await show({ failing: new Map(), requestFindings: new Map([[slowShop.name, slowShop]]) });
  await visit("");
  assert.is(await text("#verdict"), "1 of 3 routes is failing");
  assert.is(await text("#routesCard"), "Routes 3 1 Failing 0 Warning 0 Healthy 2 Unknown");
  await press("#findings .reach a");
  assert.match(await text("#graphs"), "unknown");
  server.status.isLeader = true;
});

test("the dashboard lists a broken Gateway or HTTPRoute once, not once per listener or rule", async () => {
  const libraries = (await demoSite()).put(
    gateway("broken", [listener("https", "HTTPS", 8443, { tls: certificates("absent") })]),
    gateway("plain", [listener("a", "HTTP", 81), listener("b", "HTTP", 82)]),
    route("orders", [rule("/a", "gone"), rule("/b", "gone")], {
      parentRefs: [{ name: "plain" }],
      hostnames: ["o.test"],
    }),
    route("lost", [{ backendRefs: [backendRef("web")] }], { parentRefs: [{ name: "edge", sectionName: "absent" }] }),
  );
  await open("", libraries);
  for (const object of ["Gateway default/broken", "HTTPRoute default/orders", "HTTPRoute default/lost"]) {
    await visit("");
    assert.is(await page.locator("#findings .subject", { hasText: object }).count(), 1, object);
    await visit(`routes?object=${object}`);
    assert.is(await page.locator("#table .finding").count(), 1, object);
  }
});

test("the dashboard lists a template rendering failure above the problems of individual HAProxy pods", async () => {
  const faults = [
    { object: "HAProxyTemplateConfig haptic/main", reason: "RenderFailed", message: SECRET },
    { object: "Pod haptic/haproxy-2", reason: "ApplyFailed", message: SECRET },
    { object: "Pod haptic/haproxy-3", reason: "AgentUnreachable", message: SECRET },
  ];
  await open("", new Libraries().put(pods("web", 1), ingress("a", { "a.test/": "web" })), faults);
  assert.is(await text("#verdict"), "2 of 3 HAProxy pods are failing");
  assert.match(await text("#findings li:first-child"), /haptic\/main The templates fail to render.* Fix /);
  assert.is(await text("#findings li:first-child .fix code"), "haptic validate");
  assert.not.match(JSON.stringify([await server.get("health"), await server.get("pods")]), SECRET);
  await press("#podsCard a.failing");
  assert.equal(await names(), ["haproxy-2", "haproxy-3"]);
  await open("", undefined, faults.slice(0, 1));
  assert.is(await text("#verdict"), "No configuration has been rendered yet");
  assert.match(await text("#findings li:first-child"), "The templates fail to render");
});

test("the dashboard escapes HTML in object names, paths, problem messages and the page URL", async () => {
  const name = "<u>name";
  const path = "/<u>path</u>";
  const message = '<img src="x" onerror="document.title=1"><u>message</u>';
  const libraries = new Libraries().put(pods("web", 1), ingress(name, { [`a.test${path}`]: "web" }));
  const expectText = async (selector: string) => {
    const shown = decodeURI(await text(selector));
    for (const part of [name, message, "path"]) assert.ok(shown.includes(part), `${part}: ${shown}`);
    assert.is(await page.locator("main u, main img").count(), 0);
  };
  await open("", libraries, [{ object: `Ingress default/${name}`, reason: "<u>Reason</u>", message }]);
  await expectText("#findings");
  await visit(`routes?search=<u>&object=Ingress default/${name}`);
  await expectText("#table");
  await press("#table td.host a");
  await expectText("main");
  await page.locator("#ask").click();
  await answer();
  await expectText("#answer");
  assert.equal(complaints, []);
});

test("the Certificates view notes a certificate without its issuer, and calls it healthy", async () => {
  const tls = [{ hosts: ["leaf.example.com"], secretName: "leaf" }];
  const leaf = [secret("leaf", await issue(tls[0].hosts)), ingress("leaf", { "leaf.example.com/": "web" }, { tls })];
  await page.setViewportSize({ width: 1440, height: 600 });
  await open("certificates", (await demoSite()).put(...leaf));
  assert.is(await page.locator("#table .note").count(), 1);
  assert.match(
    await text("#table tr:has(.note)"),
    /Healthy .*default\/leaf .*issuer not sent .*Append the intermediate/,
  );
});

test("the dashboard shows a message for no routes, invalid input or an unreachable controller", async () => {
  await open("", new Libraries());
  assert.is(await text("#verdict"), "No routes yet");
  await visit("route?id=0");
  assert.match(await text("#failure"), "This route no longer exists");
  await visit("routes?sort=constructor");
  assert.match(await text("#failure"), "sort must be one of health, host");
  await visit("routes");
  assert.match(await text("#noRows"), "No routes yet");
  assert.match(await explain("ftp://a.test"), "The URL is invalid. Use a URL such as");
  await open("routes", undefined);
  assert.match(await text("#failure"), "has not rendered a configuration yet");
  assert.match(await explain("a.test"), "has not rendered a configuration yet");
  // The page recovers by itself.
  await server.show(site);
  await page.locator("#table tbody").first().waitFor();
  assert.not.ok(await page.locator("#failure").isVisible());
  await server.close();
  await search("shop");
  assert.match(await text("#failure"), "The controller does not respond");
  assert.is(await page.locator("main.outdated").count(), 1);
});

test.run();
