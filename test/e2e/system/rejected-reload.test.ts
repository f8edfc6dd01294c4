// runner: tier full
/** HAProxy rejects a reload that had to wait, before the background check has seen the error. */
import { test as base } from "uvu";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { clusterObjects, endpoints, keySecret, tenant, tlsSecret } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System({ size: 1, reloadIntervalMs: 5_000 });
test.after(() => system.close());

test("the leader replaces the rejected plan without a further change, and a revoked key never works again", async () => {
  const pod = () => system.pods[0]!.client.state();
  const expected = { "ann.test/admin key-0": 401, "ann.test/admin key-1": "green" };
  const objects = [...(await clusterObjects()), ...(await tenant("ann")), ...(await tenant("bob"))];
  const revoked = Promise.withResolvers<void>();
  const held = system.withReloadsHeld(() => revoked.promise);
  await system.start(objects);
  const first = (await pod()).running_plan_id;
  await system.withChecksHeld(async () => {
    system.put(await tlsSecret("bob", "weak", { isWeak: true }));
    await eventually("a reload is pending", async () => (await pod()).reload_pending_at);
    system.put(keySecret("ann", "key-1"), endpoints("ann", "green"));
    await awaitAnswers(system, expected);
    revoked.resolve();
    await held;
    await whileAnswering(system, expected, () =>
      eventually("a valid plan is loaded", async () => (await pod()).running_plan_id !== first),
    );
  }, "full");
});

test.run();
