// runner: shared process
// runner: limit 1200 s
// runner: seeds 4
/**
 * Seeded scenarios of the whole system. `HAPTIC_SCENARIOS=FIRST-LAST` selects seeds, and `HAPTIC_STEPS` replays a printed sequence.
 * See docs/development/testing.md.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { scenarioSeeds } from "../../support/tier.ts";
import { generate, runScenario } from "./scenario.ts";
import { shrink } from "./shrink.ts";

const test = needing(base, missingHaproxy("3.4"));
const { HAPTIC_STEPS, HAPTIC_SHRINK } = process.env;

if (HAPTIC_STEPS !== undefined) {
  test("replaying the cluster changes in the HAPTIC_STEPS environment variable exposes no protected route and breaks no valid one", async () =>
    assert.equal(await runScenario(HAPTIC_STEPS.split(" ")), undefined));
} else {
  for (const seed of scenarioSeeds()) {
    test(`random cluster changes (seed ${seed}) bypass no access rule and break no valid route`, async () => {
      const violation = await runScenario(generate(seed));
      if (violation !== undefined) {
        const { steps, message } = HAPTIC_SHRINK === "0" ? violation : await shrink(violation, runScenario);
        const replay = `HAPTIC_STEPS='${steps.join(" ")}' npm test -- test/e2e/system/scenarios.test.ts`;
        assert.unreachable(`seed ${seed}: ${message}\nReplay: ${replay}`);
      }
    });
  }
}

test("the fuzzer shrinks a failing sequence of cluster changes to the steps that cause the failure", async () => {
  const steps = [..."abcdefghijkl"];
  let replays = 0;
  const replay = async (some) => {
    replays += 1;
    return some.includes("c") && some.includes("j") ? { steps: some, message: "" } : undefined;
  };
  assert.equal((await shrink({ steps, message: "" }, replay)).steps, ["c", "j"]);
  replays = 0;
  await shrink({ steps, message: "" }, replay, () => replays * 100_000);
  assert.is(replays, 3);
});

test.run();
