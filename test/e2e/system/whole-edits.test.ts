// runner: tier full
// runner: needs kubernetes, haproxy
// runner: limit 1200 s
// runner: seeds 2
/**
 * Teams rename, split, merge and move their objects while a real kube-apiserver answers slowly. Every response must be
 * one that a state of the cluster gives. `HAPTIC_SCENARIOS=FIRST-LAST` selects seeds and runs their long form.
 *
 * The edits arrive in the orders of Helm and kubectl, while a proxy answers after 0, 400 or 5,000 ms. Each response
 * must be one that a fresh render gives before the edit or after one of its writes. At 5,000 ms, the moved requests may
 * also get an error. The full tier and `HAPTIC_SCENARIOS=1-4` run every edit of `whole-edits/edits.ts` at each delay,
 * every series of `series.ts`, and edits after failing reads. Named without seeds, the file runs seven edits and one
 * series.
 */
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import { generator, sampleOf } from "../../support/random.ts";
import { needing } from "../../support/skip.ts";
import { scenarioSeeds } from "../../support/tier.ts";
import { eventually } from "./system.ts";
import { UpgradedCluster } from "./whole-edits/cluster.ts";
import { EDITS } from "./whole-edits/edits.ts";
import { type Choice, describeScenario, FIXED_SCENARIOS, OVERDUE_MS } from "./whole-edits/scenarios.ts";

const isLong = process.env["HAPTIC_SCENARIOS"] !== undefined;
const helm = (edit: string, path: string): Choice => ({ edit, path, tool: "helm" });
const RENAMES = [
  helm("renameRoute", "/admin"),
  helm("renameListener", "/"),
  helm("renameRoute", "/"),
  helm("renameService", "/"),
  helm("addRouteWithBodyLimit", "/upload"),
];

for (const seed of scenarioSeeds()) {
  const test = needing(suite(`seed ${seed}`), missingRealPlane());
  const random = generator(seed);
  const cluster = new UpgradedCluster(random);
  test.after(() => cluster.close());

  const pick = (items) => sampleOf(random, items, 1)[0];
  const assertUpgrades = async (latencyMs: number, choices: readonly Choice[]) =>
    assert.equal(await cluster.upgradeAll(latencyMs, choices), []);
  const assertRandomUpgrades = async (latencyMs: number) => {
    const edits = sampleOf(random, Object.keys(EDITS), Infinity);
    while (edits.length > 0) {
      const choices = edits.splice(0, cluster.releases.length).map((edit, index) => {
        const path = pick(Object.keys(cluster.releases[index]!.rules));
        return { edit, path, tool: pick(["helm", "kubectl"]) };
      });
      await assertUpgrades(latencyMs, choices);
    }
  };
  const mayHold = async () => (await cluster.leaderStates())["changeHold"].enabled !== undefined;

  test("at 400 ms, a renamed block, listener, route or Service and a new body limit change no response", async () => {
    await cluster.install();
    await assertUpgrades(400, RENAMES);
  });

  for (const latencyMs of isLong ? [0, 400] : []) {
    test(`at ${latencyMs} ms, random edits are served as a whole`, () => assertRandomUpgrades(latencyMs));
  }

  test("at 5 s, only the moved requests may fail, and none passes a block or reaches another pod", async () => {
    const renames = RENAMES.slice(0, isLong ? 4 : 1);
    await assertUpgrades(OVERDUE_MS, [...renames, helm("mergeRoutes", "/admin")]);
    if (isLong) await assertRandomUpgrades(OVERDUE_MS);
  });

  const troubles = isLong ? { "get 429": { throttled: /policies/ }, "take 5 s": { latencyMs: OVERDUE_MS } } : {};
  for (const [trouble, congestion] of Object.entries(troubles)) {
    test(`while reads ${trouble}, route edits hold no endpoint back, and later a rename is whole again`, async () => {
      cluster.congest(congestion);
      for (let revision = 0; revision < 20; revision++) {
        await cluster.editBusyRoute();
        await cluster.moveEndpoint();
        // The first read has to outlast its hold.
        if (revision === 0) await eventually("holds are suspended", async () => !(await mayHold()));
        assert.not.ok(await mayHold());
      }
      await cluster.recover();
      await eventually("holds have resumed", mayHold);
      await assertUpgrades(400, RENAMES);
    });
  }

  for (const scenario of FIXED_SCENARIOS.slice(0, isLong ? undefined : 1)) {
    test(`${describeScenario(scenario)} gets only the expected responses`, async () => {
      assert.equal(await cluster.play(scenario), []);
    });
  }

  test.run();
}
