// runner: tier full
// runner: open realm
// runner: limit 900 s
/** Recent changes, Statecharts, Pods and the console of `haptic dev` agree with each other and with HAProxy's workers. */
import assert from "node:assert/strict";
import { pino } from "pino";
import { test as base } from "uvu";
import { LiveRoutes } from "../../src/diagnosis/routes/index.ts";
import { ConsoleReporter } from "../../src/toolkit/devcluster/console/reporter.ts";
import { awaitAnswers } from "../e2e/system/answers.ts";
import { clusterObjects, endpoints, ingress, service, tlsSecret, workload } from "../e2e/system/objects.ts";
import { eventually, System } from "../e2e/system/system.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { generator, whole } from "../support/random.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const printed = [];
const sink = { line: (text, fields) => printed.push({ text, ...fields }) };
const reporter = new ConsoleReporter({ controllers: 1, sink, now: () => 0, verbose: false });
const system = new System({
  size: 1,
  reloadIntervalMs: 1_500,
  extraContext: { annotations: { allowSnippets: true } },
  controller: {
    debugPort: 0,
    routes: (current, status) => new LiveRoutes({ current, status, haproxy: testHaproxy("3.4")! }),
    log: pino({}, { write: (line) => reporter.output("controller", line) }),
    leaseTimes: { leaseDuration: "60s", renewDeadline: "50s", retryPeriod: "2s" },
  },
});
const TENANTS = ["a", "b", "c", "d"];
const BATCH = "due to this or another change in its batch";
const REJECTED = "rejected by HAProxy";
const snippets = new Map<string, string>();
let edits = 0;
let origin, browser, page, statecharts;

const nameOf = ({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`;
const read = async (path: string) => (await fetch(origin + path)).json();
const readWorkers = () =>
  Promise.all(system.pods.map(async (pod) => /^Pid: (\d+)/m.exec(await pod.runtime("show info"))![1]));

/**
 * An edit of a tenant's Ingress, and the objects that arrive with it. It adds a path, so that a response shows whether it
 * is served. A `plain` one keeps the last valid snippet.
 */
async function makeEdit(tenant: string, kind: "plain" | "reloading" | "rejected", companion = "none") {
  edits += 1;
  if (kind === "reloading") snippets.set(tenant, `http-response set-header x-edit ${edits}`);
  const snippet = kind === "rejected" ? `no-such-keyword ${edits}` : snippets.get(tenant);
  const name = `new-${edits}`;
  const more = { secret: { tls: [{ secretName: name }] }, service: { service: name } }[companion];
  const companions = [];
  if (companion === "secret") companions.push(await tlsSecret(tenant, name, { name }));
  if (companion === "service") companions.push(service(tenant, name), endpoints(tenant, "blue", name));
  const site = ingress(tenant, "site", [`/edit-${edits}`], snippet ? { "config-backend": snippet } : {}, more);
  const answers = { [`${tenant}.test/edit-${edits}`]: kind === "rejected" ? 404 : "blue" };
  return { kind, site, companions, answers };
}

/** Marks the start of a batch. */
async function begin() {
  await system.settle();
  await eventually("no change is on its way", async () =>
    (await read("/live/api/health")).changes.every(({ state }) => !/deploy|waiting|some pods/.test(state)),
  );
  printed.length = 0;
  const [{ key }] = await read("/debug/vars/renders");
  return { key, at: Date.now(), workers: await readWorkers() };
}

/** The lines of Recent changes since `start`, newest first, as the page shows them. */
async function readRecent(start) {
  const count = (await read("/live/api/health")).changes.filter(({ key }) => key > start.key).length;
  await page.goto(`${origin}/live/`);
  await page.locator("#changes li").first().waitFor();
  const lines = await page.$$eval(".changes > li", (items) =>
    items.map(({ children: [time, cause, outcome] }) => ({
      at: time.dateTime,
      cause: cause.textContent,
      note: outcome.firstChild.textContent,
      label: outcome.lastChild.textContent,
    })),
  );
  return lines.toSorted((a, b) => b.at.localeCompare(a.at)).slice(0, count);
}

/** The rows of Statecharts since `start`. That page stays open, so it has only what the updates have told it. */
async function readRenders(start) {
  const rows = await statecharts.$$eval("#traces > li", (items) =>
    items.map((item) => ({
      key: Number(item.querySelector("button").id.replace("trace-", "")),
      cause: item.querySelector(".cause").textContent,
      label: item.querySelector(".state").textContent,
      isBad: item.querySelector(".state").classList.contains("bad"),
      pods: [...item.querySelectorAll(".mode")].map((pod) =>
        pod.lastChild.textContent.replace(/ [\d.]+ m?s$/, "").trim(),
      ),
    })),
  );
  return rows.filter(({ key }) => key > start.key);
}

async function readPods(): Promise<string[]> {
  await page.goto(`${origin}/live/pods`);
  await page.locator("#table td.change .chip").first().waitFor();
  return page.locator("#table td.change .chip").allTextContents();
}

const isAbout = (object) => (line) => line.cause.split(", ").includes(nameOf(object));
const awaitRender = (start, object, label: string) =>
  eventually(`Statecharts says ${label}`, async () => {
    const rows = await readRenders(start);
    assert.equal(rows.find(isAbout(object))?.label, label, JSON.stringify(rows));
    return rows.find(isAbout(object));
  });

/** Compares the views with the edits that were written since `start`, with each other and with the workers. */
async function compareViews(start, written) {
  const rows = await readRenders(start);
  const lines = await readRecent(start);
  const pods = await readPods();
  const workers = await readWorkers();
  const report = JSON.stringify({ rows, lines, pods, printed, workers: [start.workers, workers] }, undefined, 1);
  const check = (condition, claim: string) => assert.ok(condition, `${claim}: ${report}`);
  const objects = written.flatMap(({ site, companions }) => [site, ...companions]);
  const rejected = written.filter(({ kind }) => kind === "rejected").map(({ site }) => site);

  for (const object of objects) {
    const label = rejected.includes(object) ? REJECTED : "deployed";
    const line = lines.find(isAbout(object));
    const row = rows.find(isAbout(object));
    // An object that no route uses yet changes nothing by itself.
    if (line === undefined && object.kind !== "Ingress" && row?.label === "unchanged") continue;
    check(line?.label === label && row?.label === label, `${nameOf(object)} is ${label}`);
    if (label === REJECTED) {
      check(line.note === "" && row.pods.every((mode) => mode === "failed"), "no pod has a rejected edit");
      continue;
    }
    const hasReloaded = line.note.includes("reloaded");
    check(row.cause === line.cause && row.pods.includes("reloaded") === hasReloaded, "Statecharts agrees");
    const said = printed.findLast((each) => each.type === "inForce" && each.objects.includes(nameOf(object)));
    check(said !== undefined && (said.mode === "reload") === hasReloaded, "haptic dev agrees");
  }
  const named = lines.flatMap(({ cause }) => cause.split(", ")).filter((name) => name.includes("/"));
  check(new Set(named).isSubsetOf(new Set(objects.map(nameOf))), "only written objects are named");
  const ends = new Set(["deployed", REJECTED, "unchanged", "joined a later change"]);
  check(
    [...rows, ...lines].every(({ label }) => ends.has(label)),
    "every change has ended",
  );
  check(![...rows.flatMap((row) => row.pods), ...pods].includes("reload pending"), "no reload is pending");

  const reloaded = workers.map((worker, index) => worker !== start.workers[index]);
  const isReloadShown = rows.some((row) => row.pods.includes("reloaded"));
  if (rejected.length === 0) {
    check(
      reloaded.every((each) => each === isReloadShown),
      "the workers agree",
    );
  } else {
    check(!isReloadShown || reloaded.includes(true), "a reported reload has happened");
  }
  for (const [index, { last, applied }] of (await read("/live/api/pods")).rows.entries()) {
    check(last.at < start.at || pods[index] !== "reloaded" || reloaded[index], "Pods agrees with the worker");
    check(applied === (await system.pods[index]!.client.state()).applied_plan_id, "Pods agrees with the agent");
  }
  return lines;
}

async function awaitAgreement(start, written) {
  await awaitAnswers(system, Object.assign({}, ...written.map(({ answers }) => answers)));
  for (const { kind, site } of written) await awaitRender(start, site, kind === "rejected" ? REJECTED : "deployed");
  await system.settle();
  return eventually("the views agree", () => compareViews(start, written));
}

test.before(async () => {
  const sites = TENANTS.flatMap((name) => [...workload(name), ingress(name, "site", ["/edit-0"])]);
  await system.start([...(await clusterObjects()), ...sites]);
  await system.addPod();
  await system.settle();
  reporter.markLive();
  origin = `http://127.0.0.1:${(await system.leader()).handle.debugPort}`;
  browser = await launch(executable!);
  [page, statecharts] = [await browser.newPage(), await browser.newPage()];
  await statecharts.emulateMedia({ reducedMotion: "reduce" });
  await statecharts.goto(`${origin}/live/statecharts`);
});
test.after(async () => {
  await browser?.close();
  await system.close();
});

for (const companion of ["secret", "service"]) {
  test(`an Ingress that reloads is listed with its ${companion}, which is not blamed`, async () => {
    const start = await begin();
    const edit = await makeEdit("a", "reloading", companion);
    system.put(...edit.companions, edit.site);
    const lines = await awaitAgreement(start, [edit]);
    assert.match(lines.find(isAbout(edit.site)).note, /^reloaded/);
    for (const line of lines.filter(isAbout(edit.companions[0]))) assert.notEqual(line.note, "reloaded");
  });
}

test("a slow reload is deploying in every view, and then reloaded", async () => {
  const start = await begin();
  const edit = await makeEdit("a", "reloading");
  const masters = system.pods.map((pod) => pod.haproxy());
  await eventually("the next reload is due", async () => Date.now() - start.at > 1_500);
  for (const master of masters) master.kill("SIGSTOP");
  try {
    system.put(edit.site);
    await eventually("the deployment has stopped waiting", async () =>
      (await read("/debug/vars/renders")).some(({ key, completedMs }) => key > start.key && completedMs !== undefined),
    );
    assert.equal((await awaitRender(start, edit.site, "deploying")).isBad, false);
    assert.equal((await readRecent(start)).find(isAbout(edit.site)).label, "deploying");
  } finally {
    for (const master of masters) master.kill("SIGCONT");
  }
  assert.equal((await awaitAgreement(start, [edit]))[0].note, "reloaded");
});

test("a pod fails while its reload is overdue, and recovers when the reload ends", async () => {
  const start = await begin();
  const edit = await makeEdit("a", "reloading");
  const master = system.pods[0]!.haproxy();
  const readHealth = async () => (await read("/live/api/pods")).rows.map(({ health }) => health).join();
  await eventually("the next reload is due", async () => Date.now() - start.at > 1_500);
  master.kill("SIGSTOP");
  try {
    system.put(edit.site);
    await eventually("the pod fails", async () => (await readHealth()) === "failing,healthy");
    await awaitRender(start, edit.site, "partly deployed");
  } finally {
    master.kill("SIGCONT");
  }
  assert.equal((await awaitAgreement(start, [edit]))[0].note, "reloaded");
  await eventually("the pod recovers", async () => (await readHealth()) === "healthy,healthy");
});

test("two reloads in one interval are pending in every view, and then reloaded", async () => {
  const start = await begin();
  const written = [await makeEdit("a", "reloading"), await makeEdit("b", "reloading")];
  await system.withReloadsHeld(async () => {
    system.put(written[0].site);
    await eventually("the pods have the first", async () => (await readRenders(start)).at(-1)?.pods.length === 2);
    system.put(written[1].site);
    await eventually("the second waits", async () => {
      const { pods } = await awaitRender(start, written[1].site, "deploying");
      return pods.join() === "reload pending,reload pending";
    });
    assert.deepEqual(await readPods(), ["reload pending", "reload pending"]);
    assert.ok(printed.some(({ text }) => text === "Ingress b/site: deploying, reload pending"));
  });
  const lines = await awaitAgreement(start, written);
  assert.deepEqual(
    lines.map(({ note }) => note),
    ["reloaded", "reloaded"],
  );
  assert.deepEqual(await readPods(), ["reloaded", "reloaded"]);
});

test("an edit that HAProxy rejects is rejected in every view, and its repair is deployed", async () => {
  for (const kind of ["rejected", "plain"] as const) {
    const start = await begin();
    const edit = await makeEdit("c", kind);
    system.put(edit.site);
    assert.equal((await awaitAgreement(start, [edit])).length, 1);
  }
});

for (const seed of [1, 2, 3, 4, 5, 6]) {
  for (const hasWebhook of [false, true]) {
    test(`all views agree after a batch ${hasWebhook ? "with" : "without"} the webhook (seed ${seed})`, async () => {
      const random = generator(seed * 2 + Number(hasWebhook));
      const pick = (list) => list[whole(random, list.length)];
      const spared = pick(TENANTS);
      const batch = [];
      for (const tenant of TENANTS.filter((each) => each !== spared)) {
        // A line names five objects, so only one edit has companions.
        const companion = batch.length === 0 ? pick(["none", "secret", "service"]) : "none";
        batch.push(await makeEdit(tenant, pick(["plain", "plain", "reloading", "rejected"]), companion));
      }
      const start = await begin();
      system.put(...batch[0].companions);
      let written = batch;
      if (hasWebhook) {
        const verdicts = await Promise.all(batch.map(({ site }) => system.submit(site)));
        written = batch.filter((_, index) => verdicts[index] === "admitted");
        assert.deepEqual(
          written,
          batch.filter(({ kind }) => kind !== "rejected"),
          verdicts.join("\n"),
        );
      } else {
        system.put(...batch.map(({ site }) => site));
      }
      const lines = await awaitAgreement(start, written);
      // A plain edit can reload too, if it moves a snippet to another Service or follows a rejected edit.
      const blamed = lines.filter(({ note }) => note === "reloaded");
      for (const { cause } of blamed) assert.ok(!cause.includes(", ") && !cause.startsWith("Secret"), cause);
      for (const { site } of written.filter(({ kind }) => kind === "reloading")) {
        assert.match(lines.find(isAbout(site)).note, new RegExp(`reloaded(, ${BATCH})?$`));
      }
    });
  }
}

test("after an invalid configuration is undone, the newest line is deployed", async () => {
  const start = await begin();
  const newest = async () => (await readRecent(start)).map(({ cause, label }) => `${cause}: ${label}`)[0];
  const awaitNewest = async (label: string) => {
    await eventually(`Statecharts says ${label}`, async () => {
      const row = (await readRenders(start)).find(({ cause }) => cause === "new configuration");
      return row?.label === label;
    });
    assert.equal(await newest(), `new configuration: ${label}`);
  };
  system.configure({ "global-settings-900-typo": { template: "{{ noSuchName }}" } });
  await awaitNewest("failed");
  system.configure({});
  await awaitNewest("deployed");
});

test.run();
