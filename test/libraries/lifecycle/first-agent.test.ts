// runner: tier full
/** The agent of 0.1.0 under today's controller, and its stored files under today's agent. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import * as assert from "uvu/assert";
import { importFrom } from "../../support/last-release.ts";
import { ingress } from "../harness/index.ts";
import { podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const first = await importFrom("0.1.0", "src/agent/index.ts", "src/agent/holding.ts");
/** The last controller that changes such an agent without a reload, and so fills its journal. */
const lastController = await importFrom(
  "0.7.0",
  "src/controller/deploy/pod-sessions.ts",
  "src/controller/deploy/agents/connection.ts",
);
const [one, two, three] = await startApps("app", 3);

podSuite("an agent of 0.1.0", {}, (test) => {
  test("gets each change by a reload, whose reason is its version", async (pod) => {
    await pod.agent().close();
    await pod.startAgent(first.runAgent);
    for (const app of [one, two]) {
      assert.is(await pod.deploy(ingress("shop", { "shop.test/": "web" }), ...serving("web", [app])), "reload");
      assert.match(pod.reasons(), /the agent is too old/);
      assert.is(await pod.outcome("shop.test"), app.name);
    }
  });

  test("leaves a state file, a journal and a plan from which today's agent continues without a reload", async (pod) => {
    await pod.failOver({ release: lastController, hasPlans: true });
    assert.is(await pod.deploy(...serving("web", [three])), "runtime", pod.reasons());
    await pod.uploadPlan();
    // Without a checkpoint, the agent leaves its journal behind as after a crash.
    const fold = mock.method(first.Holding.prototype, "fold", () => Promise.resolve());
    await pod.agent().close();
    fold.mock.restore();
    assert.ok(statSync(join(pod.baseDir, ".haptic/journal")).size > 0);

    const pid = await pod.workerPid();
    await pod.startAgent();
    await pod.failOver();
    assert.is(await pod.deploy(...serving("web", [one])), "runtime", pod.reasons());
    assert.equal([await pod.outcome("shop.test"), await pod.workerPid()], [one.name, pid]);
  });
});
