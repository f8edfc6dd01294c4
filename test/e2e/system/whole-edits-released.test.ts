// runner: tier full
// runner: needs kubernetes, haproxy
// runner: limit 1200 s
// runner: seeds 1
/**
 * Plays the same edits and delays to this version and to the last release. An edit that the release serves must not
 * fail requests now. `HAPTIC_COMPARE=NEW,OLD` compares two releases instead, and `HAPTIC_CASES=REGEX` selects tests.
 *
 * It fails if, in three rounds, only this version gives a wrong response.
 */
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import { generator } from "../../support/random.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { scenarioSeeds } from "../../support/tier.ts";
import { UpgradedCluster } from "./whole-edits/cluster.ts";
import { describeScenario, FIXED_SCENARIOS, randomScenarios, type Scenario } from "./whole-edits/scenarios.ts";

/** The edits that may be worse than in the last release, with the reasons. Empty it when LAST_RELEASE moves. */
const ACCEPTED_DIFFERENCES: Record<string, string> = {};

/** A busy machine can fail requests once, in either version. */
const ROUNDS = 3;
const RANDOM_SCENARIOS = 8;
const [newVersion, oldVersion = LAST_RELEASE] = process.env["HAPTIC_COMPARE"]?.split(",") ?? [];
const selection = new RegExp(process.env["HAPTIC_CASES"] ?? "");

for (const seed of scenarioSeeds()) {
  const test = needing(suite(`seed ${seed}`), missingRealPlane());
  const clusters = [newVersion, oldVersion].map((version) => new UpgradedCluster(generator(seed), version));
  test.after(() => Promise.all(clusters.map((cluster) => cluster.close())));

  /** The new version's failures, if it has some in each round, and the old one never has. */
  async function findRegression(scenario: Scenario): Promise<string[]> {
    const failures: string[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const ofNew = await clusters[0]!.play(scenario, { allowsErrors: false });
      const ofOld = await clusters[1]!.play(scenario, { allowsErrors: false });
      if (ofNew.length === 0 || ofOld.length > 0) return [];
      failures.push(...ofNew);
    }
    return failures;
  }

  test("both versions serve the releases", async () => {
    for (const cluster of clusters) {
      await cluster.install();
      assert.equal(await cluster.play({ edit: "renamePolicies", path: "/", tool: "helm", latencyMs: 0 }), []);
    }
  });

  for (const scenario of [...FIXED_SCENARIOS, ...randomScenarios(seed, RANDOM_SCENARIOS)]) {
    const title = `${describeScenario(scenario)} is no worse than in ${oldVersion}`;
    if (scenario.edit in ACCEPTED_DIFFERENCES || !selection.test(title)) continue;
    test(title, async () => assert.equal(await findRegression(scenario), []));
  }

  test.run();
}
