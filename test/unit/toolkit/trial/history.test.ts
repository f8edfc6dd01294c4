import assert from "node:assert/strict";
import { test } from "uvu";
import { decideWithoutTrial, noteResult, noteServing } from "../../../../src/toolkit/trial/history.ts";

/** Upgrades the release `a` to each digest in turn. A trial passes unless the digest is `bad`. */
function upgrade(...steps) {
  let installed = { digest: "a", needs: { ports: "1" } };
  let history = {};
  const results = steps.map((step) => {
    const { digest, needs = installed.needs, ...settings } = typeof step === "string" ? { digest: step } : step;
    const plan = { release: { digest, needs }, obstacle: "", attempt: 1, expect: [], ...settings };
    history = noteServing(history, installed);
    const decided = decideWithoutTrial(plan, installed, history);
    const outcome = decided ?? { result: digest === "bad" ? "Withdrawn" : "Passed", message: "counts" };
    history = noteResult(history, plan, outcome);
    if (outcome.result === "Passed" || outcome.result === "Skipped") installed = plan.release;
    return decided?.result ?? "tried";
  });
  return { results: results.join(" "), history };
}

test("an unchanged release is skipped, and keeps the result of its trial", () => {
  const { results, history } = upgrade("a", "b", "b", "b");
  assert.equal(results, "Skipped tried Skipped Skipped");
  assert.equal(history.result, "Passed");
});

test("a revert is skipped, also after a withdrawal, but the release that it leaves is tried again", () => {
  assert.equal(upgrade("b", "a", "b").results, "tried Skipped tried");
  assert.equal(upgrade("b", "b", "bad", "a").results, "tried Skipped tried Skipped");
  assert.equal(upgrade("b", "c", "a").results, "tried tried tried");
});

test("a withdrawn release fails at once, until its attempt or its expectations change", () => {
  const { results, history } = upgrade("bad", "bad", "a", "bad", "bad");
  assert.equal(results, "tried Withdrawn Skipped Withdrawn Withdrawn");
  assert.match(history.message, /^This release has been withdrawn before.*raise trial.attempt.\ncounts$/);
  assert.equal(upgrade("bad", { digest: "bad", attempt: 2 }, "b").results, "tried tried tried");
  assert.equal(upgrade("bad", { digest: "bad", expect: [{ status: 403 }] }).results, "tried tried");
});

test("a release that needs something new is inconclusive, and says what", () => {
  const { results, history } = upgrade({ digest: "b", needs: { ports: "2", "the shared cache": "1" } });
  assert.equal(results, "Inconclusive");
  assert.match(history.message, /because it changes ports and the shared cache/);
  assert.equal(upgrade({ digest: "b", obstacle: "its pods belong to a DaemonSet" }).results, "Inconclusive");
  assert.equal(upgrade({ digest: "b", needs: {} }).results, "tried");
});

test.run();
