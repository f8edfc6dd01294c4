// runner: needs flux
// runner: limit 1200 s
/** Trials under the real Flux, with the HelmRelease of the GitOps guide. The tests build on one another. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingGoProgram } from "../../../parts/go-programs.ts";
import { provideNode } from "../../../parts/real-node.ts";
import { needing } from "../../../support/skip.ts";
import { conditionOf, Flux } from "../../neighbours/flux.ts";
import { chart } from "../release.ts";
import { gitOpsValues, SHORT_TIMEOUT, TrialSite, withHeader } from "./site.ts";

const missingFlux = missingGoProgram("source-controller") ?? missingGoProgram("helm-controller");
const test = needing(base, (await provideNode())?.reason ?? missingFlux);
const site = new TrialSite();
const flux = new Flux();
let commit;

/** Resolves with the newest revision of the release. */
async function untilFailed(what, holds = (_revision) => true) {
  const { history, conditions } = await flux.until(
    what,
    ({ history: [last] }) => last.status === "failed" && holds(last),
  );
  assert.match(conditionOf({ conditions }, "Released").message, /haptic-trial/);
  return history[0];
}

test.before(async () => {
  await site.start();
  await flux.start(site.release.node);
});
test.after(() => site.release.stop());

test("a first installation is not tried", async () => {
  commit = flux.commitChart(chart, "test");
  await flux.createDocumented(gitOpsValues());
  assert.equal((await flux.untilReady(commit)).history[0].version, 1);
  await site.untilServed();
  assert.equal(await site.countTrials(), 0);
});

test("a withdrawn trial is repeated neither by a retry nor by an unrelated commit", async () => {
  await site.assertWithdrawn(async () => {
    await flux.replaceValues(gitOpsValues(SHORT_TIMEOUT));
    await untilFailed("has failed");
  }, 504);

  // This edit starts the second attempt. Nothing but the interval starts the third.
  await flux.editRelease({ upgrade: { strategy: { retryInterval: "10s" } } });
  await untilFailed("has been retried", ({ version }) => version >= 4);
  commit = flux.commit();
  await flux.fetch();
  await untilFailed("has failed at the next commit", ({ chartVersion }) => chartVersion.endsWith(commit));
  assert.match((await site.result()).message, /withdrawn before/);
  assert.equal(await site.countTrials(), 1);
});

test("the next change is tried, and passes", async () => {
  await site.assertPasses(async () => {
    await flux.replaceValues(gitOpsValues(withHeader("next")));
    await flux.untilReady(commit);
    await site.untilHeaderIs("next");
  });
  assert.equal(await site.countTrials(), 2);
});

test("its revert is not tried", async () => {
  await flux.replaceValues(gitOpsValues());
  await flux.untilReady(commit);
  await site.untilHeaderIs(undefined);
  assert.match((await site.result()).message, /returns to the previous release/);
  assert.equal(await site.countTrials(), 2);
});

test.run();
