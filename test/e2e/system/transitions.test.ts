// runner: shared process
// runner: limit 1800 s
// runner: seeds 3
/**
 * Tenants make ordinary edits while a reload is pending, a search or slow check runs, the leader changes or is killed, or
 * a pod lags. Every response must fit the cluster's states since the pods last settled.
 * `HAPTIC_SCENARIOS=FIRST-LAST` selects seeds.
 *
 * Tenants make ordinary edits to Ingresses, routes, policies, listeners, credentials, client CAs and endpoints, also on
 * hosts that two namespaces share. One moves its host to the shared address and back. Each pod gets requests in every
 * state, in the full tier without pause. Meanwhile a reload is pending, a search or slow check runs, a pod lags, or the
 * leader stops or is killed during a deployment. A second controller then replays the writes one by one to find each
 * state's answers. Each response is compared with the states since the pods last settled:
 *
 * - A request that all of them refuse reaches no backend.
 * - The pod that answers is an endpoint of a Service to which one of them sends the request.
 * - After a revocation or a pod's replacement, the test waits until another tenant's later endpoint change has arrived.
 *   From then on, older states justify no admission and no pod. It skips this wait while a pod lags or the leader
 *   changes.
 * - A request that all of them serve is served. It may get 503 only if its route has gained a guard or moved to another
 *   Service. The one request in flight during a reload may also get `worker_replaced`.
 *
 * CI runs seed 1. The full tier runs three new seeds on HAProxy 3.4, and each multiple of 3 on 3.2 too.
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
