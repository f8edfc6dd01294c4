// runner: tier full
/** The deployment code and the agent of the last release, together with today's. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { importReleased } from "../../support/last-release.ts";
import { until } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { apps, outcomesOf, passwordChange, site, weakCertificate, withKey } from "./failover.ts";
import { agent, annotated, basicAuth } from "./pending.ts";
import { type LivePod, podSuite } from "./pod.ts";

const MODULES = [
  "src/agent/run.ts",
  "src/agent/state/state-store.ts",
  "src/controller/deploy/pod-sessions.ts",
  "src/controller/deploy/agents/connection.ts",
  "src/controller/report/traffic/server-states.ts",
];
const releases = {
  old: await importReleased(...MODULES),
  new: Object.assign({}, ...(await Promise.all(MODULES.map((path) => import(`../../../${path}`))))),
};

// These agents write no checkpoint while they stop, so they leave their journal behind as after a crash.
let isCrashing = false;
for (const { StateStore } of Object.values(releases)) {
  const { checkpoint } = StateStore.prototype;
  StateStore.prototype.checkpoint = function () {
    return isCrashing ? Promise.resolve() : checkpoint.call(this);
  };
}

async function replaceAgent(pod: LivePod, name: string): Promise<void> {
  await pod.agent().close();
  isCrashing = false;
  await pod.startAgent(releases[name].runAgent);
}

let changes = 0;

/** Replaces the key and the endpoint, and asserts that both take effect on the same worker. */
async function change(pod: LivePod, mode: string, ...more: object[]): Promise<void> {
  changes += 1;
  const app = apps[changes % apps.length];
  const pid = await pod.workerPid();
  assert.is(await pod.deploy(withKey(`key-${changes}`, app), ...more), mode, pod.reasons());
  assert.equal(await outcomesOf(pod, `key-${changes}`, `key-${changes - 1}`), [app.name, 401]);
  assert.is(await pod.workerPid(), pid);
}

podSuite("request outcomes in mixed releases", { agent }, (test) => {
  test("each controller gets the servers' states and the traffic from each agent", async (pod) => {
    await pod.deploy(site, withKey("first", apps[0]));
    for (const name of Object.keys(releases)) {
      await replaceAgent(pod, name);
      assert.equal(await outcomesOf(pod, "first"), [apps[0].name]);
      for (const { ServerStates, connectAgents } of Object.values(releases)) {
        const states = new ServerStates(connectAgents(pod.transport), () => performance.now());
        const { plan } = (await pod.libraries.render()).result;
        await states.poll([`${pod.address}:5555`], () => plan, AbortSignal.timeout(scaled(60_000)));
        assert.is(states.failing?.size, 0);
        assert.is(states.requests.traffic?.isComplete, true);
        await states.reset();
      }
    }
  });
});

podSuite("an upgrade from the last release and a rollback", { agent }, (test) => {
  test("each controller takes over from each other one, on each agent's files and journal, without a reload", async (pod) => {
    await replaceAgent(pod, "old");
    await pod.failOver({ release: releases.old });
    await pod.deploy(site, withKey("first", apps[0]));
    for (const [index, name] of ["new", "old", "new", "old", "new"].entries()) {
      isCrashing = index >= 2;
      await change(pod, "runtime");
      await pod.uploadPlan();
      if (isCrashing) assert.ok(statSync(join(pod.baseDir, ".haptic/journal")).size > 0);
      await replaceAgent(pod, name);
      for (const controller of ["new", "old", "new"]) {
        await pod.failOver({ release: releases[controller] });
        await change(pod, "runtime");
        await pod.uploadPlan();
      }
    }
  });

  test("a new controller goes on when its agent is replaced by an old one and back", async (pod) => {
    for (const name of ["old", "new"]) {
      await replaceAgent(pod, name);
      await change(pod, "runtime");
      await change(pod, "runtime");
      await pod.uploadPlan();
      await pod.failOver();
      await change(pod, "runtime");
    }
  });
});

for (const [first, second] of [
  ["old", "new"],
  ["new", "old"],
]) {
  podSuite(`a pending reload on the ${first} agent, followed by the ${second} one`, { agent }, (test) => {
    test(`old and new controllers take turns on the ${first} agent, and serve new routes at once`, async (pod) => {
      await replaceAgent(pod, first);
      await pod.deploy(site, withKey("first", apps[0]));
      await change(pod, "scheduled", passwordChange(2));
      for (const [index, controller] of ["old", "new", "old", "new"].entries()) {
        await pod.uploadPlan();
        await pod.failOver({ release: releases[controller] });
        await change(pod, "scheduled", annotated(`added-${index}`, "web", {}));
        assert.is(await pod.outcome(`added-${index}.test`), apps[changes % apps.length].name);
      }
    });

    test(`the ${second} agent finishes that reload from the state file and the journal`, async (pod) => {
      await pod.client.state({ verify: true });
      const state = JSON.parse(readFileSync(join(pod.baseDir, "current/.haptic-agent.json"), "utf8"));
      assert.equal([state.format, "worker_record" in state], [1, true]);
      isCrashing = true;
      await change(pod, "scheduled");
      const { applied_plan_id: applied } = await pod.client.state();
      await replaceAgent(pod, second);
      await until("the reload", async () => (await pod.client.state()).running_plan_id === applied);
      await until("the new password", async () => (await pod.get("login.test", basicAuth)).status === 200);
      await change(pod, "runtime");
    });

    test(`a new controller repeats what the ${second} agent skipped after a rejected certificate`, async (pod) => {
      assert.is(await pod.deploy(weakCertificate, withKey("last", apps[0])), "scheduled");
      await pod.deploy(annotated("unrelated", "web", {}));
      assert.equal(await outcomesOf(pod, "last", `key-${changes}`), ["app-1", 401]);
    });
  });
}
