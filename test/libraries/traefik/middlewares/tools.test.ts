/** What a Middleware's edit costs, and what the request diff and `explain` make of Middlewares. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { test as base } from "uvu";
import { listRules } from "../../../../src/toolkit/comparison/rules/rules.ts";
import { compareSettings, worstOf } from "../../../../src/toolkit/comparison/rules/setting-changes.ts";
import { missingHaproxy, testHaproxy } from "../../../support/parts.ts";
import { needing } from "../../../support/skip.ts";
import { versionOf } from "../../comparison/versions.ts";
import { settle } from "../../growth/shared-cluster.ts";
import { Libraries, refusingBackend, workload } from "../../harness/index.ts";
import { withTraefik } from "../differential.ts";
import { middleware } from "../objects.ts";
import { sites, using } from "./sites.ts";

const test = needing(base, missingHaproxy("3.4"));
const web = workload(refusingBackend("web"));
const allow = (range, more) => ({ ipAllowList: { sourceRange: [range], ...more } });
const prefix = (text) => ({ addPrefix: { prefix: text } });

test("an edit reruns only the routes that use the Middleware, and an edit of addresses or labels none", async () => {
  const live = withTraefik().put(web, sites({ own: prefix("/a") }), middleware("office", allow("10.0.0.1")));
  async function countRuns(size) {
    await settle(live.put(Array.from({ length: size }, (_, i) => using(`r${i}`, "default-office@kubernetescrd"))));
    const office = middleware("office", allow(`10.0.0.${size}`));
    const labelled = { ...office, metadata: { ...office.metadata, labels: { a: "b" } } };
    const runs = [];
    for (const object of [middleware("own-0", prefix(`/${size}`)), office, labelled]) {
      runs.push((await settle(live.put(object))).runs);
    }
    return runs;
  }
  assert.deepEqual(await countRuns(2), await countRuns(20));
});

test("without the library, nothing of it is watched or loaded", async () => {
  const plain = new Libraries();
  assert.throws(() => plain.put(middleware("a", {})), /no library watches/);
  const { files } = await plain.put(web, using("shop", "default-a@kubernetescrd")).render();
  assert.doesNotMatch([...files].join(), /traefik|middleware|strip_prefix/i);
});

test("the request diff rates edits of a route's and an entry point's Middlewares", async () => {
  const hop = { ipStrategy: { depth: 1 } };
  const edits = {
    narrower: [allow("10.0.0.0/8"), allow("10.0.0.0/9"), "kept"],
    wider: [allow("10.0.0.0/9", hop), allow("10.0.0.0/8", hop), "lost"],
    auth: [{ forwardAuth: { address: "http://web" } }, prefix("/a"), "lost"],
    https: [{ redirectScheme: { scheme: "https" } }, prefix("/a"), "lost"],
    rewrite: [prefix("/a"), prefix("/b"), "kept"],
  };
  const entryPoints = { websecure: { middlewares: ["default-edge@kubernetescrd"] } };
  async function rulesOf(side, range) {
    const table = Object.fromEntries(Object.entries(edits).map(([name, specs]) => [name, specs[side]]));
    const objects = [web, sites(table), middleware("edge", allow(range))];
    const version = await versionOf(objects, { libraries: ["traefik"], extraContext: { traefik: { entryPoints } } });
    const rules = listRules(version, new Map());
    return (name) => rules.find(({ host }) => host === `${name}.test`).settings;
  }
  const before = await rulesOf(0, "10.0.0.0/8");
  const rate = (after, name) => worstOf(compareSettings(before(name), after(name)));
  const after = await rulesOf(1, "10.0.0.0/8");
  for (const [name, [, , rating]] of Object.entries(edits)) assert.equal(rate(after, name), rating, name);
  assert.equal(rate(await rulesOf(0, "10.0.0.0/7"), "rewrite"), "lost");
});

test("haptic explain follows Middlewares of both API groups, from files without CRDs", () => {
  const [strip, ...others] = sites({
    shop: [
      { stripPrefix: { prefixes: ["/api"] } },
      { forwardAuth: { address: "http://login.example.test/?key=hunter2" } },
    ],
  });
  const items = [...web, { ...strip, apiVersion: "traefik.containo.us/v1alpha1" }, ...others];
  const haptic = fileURLToPath(new URL("../../../../bin/haptic.mjs", import.meta.url));
  const flags = ["-f", "-", "--library", "traefik", "--haproxy", testHaproxy("3.4")];
  const { stdout, stderr } = spawnSync(process.execPath, [haptic, "explain", "http://shop.test/api/orders", ...flags], {
    input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    encoding: "utf8",
  });
  assert.match(stdout + stderr, /Removes the first prefix[^]*Asks an auth service/);
  assert.doesNotMatch(stdout, /hunter2|auth_service_unavailable/);
});

test.run();
