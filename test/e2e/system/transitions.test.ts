// runner: shared process
// runner: limit 1800 s
// runner: seeds 3
/**
 * Tenants make ordinary edits while a reload is pending, a search or slow check runs, the leader changes or is killed, or
 * a pod lags. Every response must fit the cluster's states since the pods last settled.
 * `HAPTIC_SCENARIOS=FIRST-LAST` selects seeds.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, scenarioSeeds } from "../../support/tier.ts";
import { runTransitions } from "./transitions/run.ts";

/** True for one of a day's three consecutive seeds. */
const runsOnOlderHaproxy = (seed: number): boolean => seed % 3 === 0;

for (const seed of scenarioSeeds()) {
  for (const version of haproxyVersions.slice(0, runsOnOlderHaproxy(seed) ? 2 : 1)) {
    const test = needing(base, missingHaproxy(version));
    test(`seed ${seed} on HAProxy ${version}: no random edit exposes a protected URL or interrupts a served one`, async () => {
      const { violations, writes, responses } = await runTransitions(seed, version);
      assert.ok(writes >= 25 && responses > 2_000, `only ${writes} writes and ${responses} responses`);
      if (violations.length > 0) throw new Error(violations.join("\n"));
    });
  }
}

base.run();
