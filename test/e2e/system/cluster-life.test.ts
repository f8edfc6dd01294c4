// runner: needs kubernetes, haproxy
// runner: limit 1200 s
// runner: seeds 2
/**
 * Ordinary trouble in the control plane of a real kube-apiserver, while teams edit their routes under traffic.
 * `HAPTIC_SCENARIOS=FIRST-LAST` selects seeds and runs them with every incident, and `HAPTIC_CASES=REGEX` selects incidents.
 *
 * Two teams edit their routes under traffic while the incidents of `api-faults/incidents.ts` happen in a seeded order:
 * throttling, slow answers, reset connections, an outage, a deleted namespace, a CRD upgrade, failovers, and restarts
 * of the API server and the controllers.
 *
 * - No request passes a guard that was stored before its route, or that the pod has enforced before.
 * - No request fails if its route serves it before and after the edit.
 * - After each incident, every edit takes effect.
 *
 * CI runs seed 1 without throttling, failovers and restarts, and the full tier two new seeds. Even seeds set
 * `controller.watchNamespaces`.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import { generator, sampleOf } from "../../support/random.ts";
import { needing } from "../../support/skip.ts";
import { scenarioSeeds } from "../../support/tier.ts";
import { backendTlsCrd, INCIDENTS, LEAVING, FULL_TIER_INCIDENTS } from "./api-faults/incidents.ts";
import { config, Installation } from "./api-faults/installation.ts";
import { Team } from "./api-faults/team.ts";
import { Traffic } from "./api-faults/traffic.ts";
import * as objects from "./objects.ts";

const isLong = process.env["HAPTIC_SCENARIOS"] !== undefined;
const selection = new RegExp(process.env["HAPTIC_CASES"] ?? "");
const incidents = Object.entries({ ...INCIDENTS, ...(isLong && FULL_TIER_INCIDENTS) }).filter(([name]) =>
  selection.test(name),
);
const TEAMS = ["ann", "bob"];

/** What the chart renders for `controller.watchNamespaces`. */
function watching(namespaces: readonly string[]): object {
  const limited = Object.entries(config.spec.watchedResources!).map(([alias, watch]) => [
    alias,
    watch.indexBy?.[0] === "metadata.namespace" ? { namespaces, ...watch } : watch,
  ]);
  return { ...config, spec: { ...config.spec, watchedResources: Object.fromEntries(limited) } };
}

async function install(cluster: Installation, limitsNamespaces: boolean): Promise<number> {
  const all = [...TEAMS, LEAVING];
  await cluster.start([
    backendTlsCrd("v1alpha3"),
    ...(limitsNamespaces ? [watching([...all, "default"].toSorted())] : []),
    ...(await objects.clusterObjects()),
    objects.gateway(all),
    ...(await Promise.all(all.map((name) => Team.initialObjects(name)))).flat(),
  ]);
  return cluster.gatewayPort();
}

const test = needing(base, missingRealPlane());

for (const seed of scenarioSeeds()) {
  // A day's two seeds are consecutive, so each variant runs.
  const limitsNamespaces = seed % 2 === 0;
  const variant = limitsNamespaces ? "watchNamespaces" : "the default installation";
  test(`seed ${seed} with ${variant}: no request passes a guard, and none that is served fails`, async () => {
    const random = generator(seed);
    const cluster = new Installation();
    const traffic = new Traffic(cluster);
    try {
      const port = await install(cluster, limitsNamespaces);
      const teams = TEAMS.map((name, index) => new Team(name, port, cluster, traffic, generator(seed * 100 + index)));
      await traffic.settle();
      const edit = () => Promise.all(teams.map((team) => team.edit()));
      for (const [name, incident] of sampleOf(random, incidents, incidents.length)) {
        await traffic.during(name, async () => {
          await incident({ cluster, edit });
          await cluster.recover();
        });
      }
    } finally {
      await cluster.close();
    }
    assert.equal(traffic.violations, []);
    assert.ok(traffic.responses > 100 * incidents.length, `only ${traffic.responses} responses`);
  });
}

test.run();
