// runner: tier full
/** On a busy machine a leader can lose its Lease in any round of transitions.test.ts, which must then go on. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { clusterObjects, workload } from "./objects.ts";
import { eventually } from "./system.ts";
import { conditionObjects, CONDITIONS } from "./transitions/conditions.ts";
import { TestedSystem } from "./transitions/recording.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new TestedSystem("3.4", { reloadIntervalMs: 3_000 });
test.after(() => system.close());

test("a reload becomes pending although the leader changed while full checks were held", async () => {
  await system.start([...(await clusterObjects()), ...workload("late"), ...conditionObjects()]);
  await CONDITIONS.slowCheck({ system }, async () => {
    await CONDITIONS.pendingReload({ system }, (before) => before(0));
    await system.stopReplica((await system.leader()).name);
    await eventually("no reload is pending", async () => !(await system.hasPendingReload()));
    await eventually("the new leader waits for a check", () => system.isGateClosed());
    await CONDITIONS.pendingReload({ system }, (before) => before(0));
    assert.not(await system.isGateClosed());
  });
});

test.run();
