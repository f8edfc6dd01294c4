// runner: tier ci
/** Files that another process in the pod reads. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { TestController } from "./controller.ts";
import { hostFiles, makeIdentities, type Pod, removeScratch, scratch, startPod } from "./harness.ts";

const root = scratch("sidecar-files");
const check = needing(test, missingHaproxy("3.4"));
const keep = { keep_removed: true };
// With this many files, checkpoints reuse the directories of earlier sets.
const others = Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`maps/${index}.map`, "a b\n"]));
const base = { ...hostFiles({ backends: { one: {} }, upstream: "127.94.61.1" }), ...others };
const withRules = (name: string) => ({ ...base, [`rules/${name}`]: name });
let skippedMs = 0;
let pod: Pod;
let controller: TestController;

/** The files on disk at a drift check after this many seconds. */
async function filesAfter(seconds: number): Promise<string[]> {
  skippedMs += seconds * 1_000;
  assert.is((await pod.client.state({ verify: true })).invariant_violation, undefined);
  const folder = join(pod.baseDir, "rules");
  return existsSync(folder) ? readdirSync(folder).toSorted() : [];
}

test.after(async () => {
  await pod?.close();
  removeScratch(root);
});

check("a new file is on disk when its apply is answered, and the one that it replaces stays for a minute", async () => {
  pod = await startPod({
    binary: testHaproxy("3.4")!,
    address: "127.94.61.2",
    identities: await makeIdentities(root),
    name: "pod",
    reloadIntervalMs: 3_600_000,
    now: () => Date.now() + skippedMs,
  });
  controller = new TestController(pod.client);
  await controller.load(withRules("a"));
  for (const [previous, name] of ["ab", "bc", "cd"]) {
    assert.is((await controller.change(withRules(name), [], keep)).mode, "file_only");
    assert.is(readFileSync(join(pod.baseDir, "rules", name), "utf8"), name);
    assert.equal(await filesAfter(0), [previous, name]);
    assert.not(`rules/${previous}` in (await pod.client.state()).files);
    assert.equal([await filesAfter(30), await filesAfter(31)], [[previous, name], [name]]);
  }
});

check("a removed file that returns has its new content, and does not expire", async () => {
  await controller.change(base, [], keep);
  assert.equal(await filesAfter(0), ["d"]);
  await controller.change({ ...base, "rules/d": "again" }, [], keep);
  assert.equal(await filesAfter(61), ["d"]);
  assert.is(readFileSync(join(pod.baseDir, "rules/d"), "utf8"), "again");
});

check("a removed file stays while a reload is pending, and across a restart of the agent", async () => {
  const { mode, plan_id: planId } = await controller.load(withRules("e"), keep);
  assert.is(mode, "scheduled");
  await filesAfter(0);
  assert.equal(await filesAfter(600), ["d", "e"]);
  await pod.agent().close();
  await pod.startAgent();
  await until("the reload", async () => (await pod.client.state()).running_plan_id === planId);
  assert.equal([await filesAfter(0), await filesAfter(61)], [["d", "e"], ["e"]]);
});

check("removed files take at most 16 MiB, and large ones do not displace a small one", async () => {
  for (const name of "wxyz") await controller.change({ ...base, [`rules/${name}`]: name.repeat(6 << 20) }, [], keep);
  assert.equal(await filesAfter(0), ["e", "x", "y", "z"]);
});

check("a file of the new set takes the place of a removed file's directory", async () => {
  await controller.change({ ...base, rules: "a file" }, [], keep);
  assert.is(readFileSync(join(pod.baseDir, "rules"), "utf8"), "a file");
});

test.run();
