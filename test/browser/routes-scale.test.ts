// runner: open realm
// runner: limit 600 s
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../src/toolkit/devcluster/cluster.ts";
import { ingress, issue, secret } from "../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { pods } from "../support/routes-server.ts";
import { needing } from "../support/skip.ts";
import { scaled } from "../support/time-factor.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const HOSTS = Number(process.env["HAPTIC_HOSTS"] ?? 1_000);
const PATHS = 10;

/** One Service in 20 has no pods, and the last host has an expired certificate. */
async function writeSite(folder: string): Promise<void> {
  const last = `site-${HOSTS - 1}.test`;
  const expired = secret("expired", await issue([last], new Date(Date.now() - 40 * 86_400_000)));
  const sites = Array.from({ length: HOSTS }, (_, i) => {
    const paths = Array.from({ length: PATHS }, (_path, j) => [`site-${i}.test/p${j}`, `web-${i % 20}`]);
    const spec = i === HOSTS - 1 ? { tls: [{ hosts: [last], secretName: "expired" }] } : {};
    return ingress(`site-${i}`, Object.fromEntries(paths), spec);
  });
  const objects = [...Array.from({ length: 20 }, (_, i) => pods(`web-${i}`, Math.min(i, 1))).flat(), expired, ...sites];
  const documents = objects.map(({ metadata: { uid: _uid, creationTimestamp: _time, ...metadata }, ...object }) =>
    JSON.stringify({ ...object, metadata }),
  );
  writeFileSync(join(folder, "site.yaml"), documents.join("\n---\n"));
}

test("the dashboard sorts, paginates and searches 10,000 routes on both the leader and the standby", async () => {
  const manifests = mkdtempSync(join(tmpdir(), "routes-scale-"));
  await writeSite(manifests);
  const lines: string[] = [];
  const cluster = startDevCluster(
    {
      manifests,
      pods: 1,
      controllers: 2,
      webhook: true,
      haproxy: testHaproxy("3.4"),
      apiPort: 6443,
      httpPort: 8080,
      keep: false,
      configName: undefined,
      environment: process.env,
    },
    { line: (text) => void lines.push(text) },
  );
  const browser = await launch(executable!);
  try {
    await cluster.live.catch((error) => assert.unreachable(`${error}\n${lines.join("\n")}`));
    const total = (HOSTS * PATHS).toLocaleString("en");
    const failing = ((HOSTS / 20 + 1) * PATHS).toLocaleString("en");
    const states: string[] = [];
    for (const { livePage, debugUrl } of cluster.session.controllers) {
      const page = await browser.newPage();
      page.setDefaultTimeout(scaled(120_000));
      const complaints = watchPage(page, debugUrl);
      const shows = (selector: string, hasText: string | RegExp) =>
        page.locator(selector, { hasText }).first().waitFor();
      await page.goto(livePage);
      await shows("#verdict", `${failing} of ${total} routes are failing`);
      await shows("#findings li:first-child", /Service default\/web-0.*more routes.*no ready endpoint/s);
      await page.locator("#routesCard a.failing").click();
      await shows("#range", `1–50 of ${failing}`);
      assert.is(await page.locator("#table .finding").count(), 1, "the rows share one finding");

      await page.locator("#filter-all").click();
      await shows("#range", `1–50 of ${total}`);
      await page.locator("#sort-expiry").click();
      await shows("#table tbody:nth-of-type(1)", /expired/);
      await page.locator("#next").click();
      await shows("#range", "51–100");
      await page.reload();
      await shows("#range", "51–100");
      assert.is(await page.locator("#table tbody").count(), 50);

      await page.locator("#search").fill(`site-${HOSTS - 2}.test/p7`);
      await shows("#count", /^1 match$/);
      await page.locator("#table td.host a").click();
      await shows("#servers", "1 of 1 ready");
      await page.locator("#ask").click();
      await page.waitForSelector('#answer:not([data-state="running"])');
      const answer = await page.locator("#answer").innerText();
      assert.match(answer, new RegExp(`Forwarded to a pod.*Ingress default/site-${HOSTS - 2},.*1 of 1 ready`, "s"));

      await page.getByRole("link", { name: "Certificates" }).click();
      await shows("#table tbody", /Failing.*default\/expired.*10 routes/s);
      states.push(/· (deployed|as rendered)/.exec(await page.locator("#who").innerText())![1]);
      assert.equal(complaints, []);
      await page.close();
    }
    assert.equal(states.sort(), ["as rendered", "deployed"]);
  } finally {
    await browser.close();
    await cluster.stop();
    rmSync(manifests, { recursive: true });
  }
});

test.run();
