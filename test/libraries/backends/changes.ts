import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";

/** What a running HAProxy needs to get from one render to the next. */
export const diff = (before, after) =>
  diffPlans(after.result.plan, before.result.plan, {
    haproxyVersion: after.version,
    agentOps: new Set(agentOpsForVersion(after.version)),
  });

/** Puts the objects of each step, and asserts that runtime operations apply it. */
export async function assertNoReload(live, steps) {
  let before = await live.render();
  for (const [index, objects] of steps.entries()) {
    const after = await live.put(objects).render();
    const { verdict, reasons } = diff(before, after);
    assert.equal([index, verdict, reasons], [index, "runtime", []]);
    before = after;
  }
}
