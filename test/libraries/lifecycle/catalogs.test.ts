// runner: tier full
// runner: needs haproxy, spop
/** A WAF's catalog is on disk for as long as a route can name it. The test agent reads it for each request. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { spopPython } from "../../parts/spop.ts";
import { until } from "../../support/poll.ts";
import { immutableMap, policy, uses } from "../policies/fixtures.ts";
import { apps, passwordChange, site, withKey } from "./failover.ts";
import { agent } from "./pending.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";

const HOST = "shop.gateway.test";
const rules = (edition: number) => [
  immutableMap(`rules-${edition}`, { "policies.yaml": `strict: {words: [attack${edition}]}` }),
  policy("waf", { waf: { policy: "strict", catalogRef: { name: `rules-${edition}` } } }),
];

/** Makes three edits while four clients send harmless requests. */
async function editUnderLoad(pod: LivePod, firstEdition: number, mode: string): Promise<void> {
  const outcomes = [];
  const done = new AbortController();
  const clients = Array.from({ length: 4 }, async () => {
    while (!done.signal.aborted) outcomes.push(await pod.outcome(HOST));
  });
  try {
    for (let edition = firstEdition; edition < firstEdition + 3; edition++) {
      assert.is(await pod.deploy(rules(edition)), mode, pod.reasons());
      assert.is(await pod.outcome(HOST, { path: `/attack${edition}` }), 403);
      const count = outcomes.length;
      await until("further requests", () => outcomes.length > count + 50);
    }
  } finally {
    done.abort();
    await Promise.all(clients);
  }
  assert.equal([...new Set(outcomes)], ["app-1"]);
}

const PORT = 19_060;
const spoaHub = { address: `127.0.0.1:${PORT}`, timeout: "5s", allowCatalogs: true };
const missing = spopPython() === undefined ? "needs Python's haproxyspoa" : undefined;

podSuite("WAF catalogs", { agent, missing, libraries: ["spoa-hub"], extraContext: { spoaHub } }, (test) => {
  test("no harmless request fails when a policy moves to a new catalog, with or without a pending reload", async (pod) => {
    const folder = join(pod.baseDir, "general");
    const args = [join(import.meta.dirname, "../spoa/agent.py"), join(folder, "words"), String(PORT)];
    const waf = spawn(spopPython(), args, { stdio: ["ignore", "pipe", "ignore"] });
    try {
      await once(waf.stdout, "data");
      await pod.deploy(site, withKey("key", apps[0]), rules(0), httpRoute("shop", "web", uses("waf")));
      await until("the route is served", async () => (await pod.outcome(HOST)) === "app-1");
      await editUnderLoad(pod, 1, "runtime");
      await pod.deploy(passwordChange(1));
      await editUnderLoad(pod, 4, "scheduled");
      assert.ok(readdirSync(folder).filter((name) => name.includes("catalog")).length >= 4, "the old catalogs stay");
    } finally {
      if (waf.kill()) await once(waf, "exit");
    }
  });
});
