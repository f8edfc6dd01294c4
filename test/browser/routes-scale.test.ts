// runner: open realm
// runner: limit 600 s
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../src/devcluster/cluster.ts";
import { ingress } from "../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../support/parts.ts";
import { pods } from "../support/routes-server.ts";
import { needing } from "../support/skip.ts";
import { findChromium, launch, watchPage } from "./chromium.ts";

const executable = findChromium();
const test = needing(
  base,
  missingHaproxy("3.4") ?? (executable ? undefined : "needs Chromium: apt-get install chromium"),
);
const [HOSTS, PATHS] = [Number(process.env["HAPTIC_HOSTS"] ?? 1_000), 10];

function writeSite(folder: string): void {
  const sites = Array.from({ length: HOSTS }, (_, i) => {
    const paths = Array.from({ length: PATHS }, (_path, j) => [`site-${i}.test/p${j}`, `web-${i % 20}`]);
    return ingress(`site-${i}`, Object.fromEntries(paths));
  });
  const objects = [...Array.from({ length: 20 }, (_, i) => pods(`web-${i}`, 1)).flat(), ...sites];
  const documents = objects.map(({ metadata: { uid: _uid, creationTimestamp: _time, ...metadata }, ...object }) =>
    JSON.stringify({ ...object, metadata }),
  );
  writeFileSync(join(folder, "site.yaml"), documents.join("\n---\n"));
}

test("leader and standby page, search and explain 10,000 routes of the bundled libraries", async () => {
  const manifests = mkdtempSync(join(tmpdir(), "routes-scale-"));
  writeSite(manifests);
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
    const states: string[] = [];
    for (const { livePage, debugUrl } of cluster.session.controllers) {
      const page = await browser.newPage();
      page.setDefaultTimeout(120_000);
      await page.goto(livePage);
      await page.getByRole("link", { name: "Routes" }).click();
      await page.locator("#range", { hasText: `1–50 of ${total}` }).waitFor();
      const complaints = watchPage(page, debugUrl);
      await page.locator("#next").click();
      await page.locator("#range", { hasText: "51–100" }).waitFor();
      assert.is(await page.locator("#routes tbody").count(), 50);
      await page.locator("#search").fill(`site-${HOSTS - 1}.test/p7`);
      await page.locator("#count", { hasText: `1 of ${total}` }).waitFor();
      await page.locator("#routes button").click();
      await page.waitForSelector('#answer:not([data-state="running"])');
      const answer = await page.locator("#answer").innerText();
      assert.match(answer, new RegExp(`reaches a pod.*Ingress default/site-${HOSTS - 1},.*1 of 1 ready`, "s"));
      states.push(/· (deployed|as rendered)/.exec(await page.locator("#plan").innerText())![1]);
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
