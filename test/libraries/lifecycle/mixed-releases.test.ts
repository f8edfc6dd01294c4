// runner: tier full
/** The deployment code and the agent of earlier releases, together with today's. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { removeScratch, scratch } from "../../e2e/agent/harness.ts";
import { ROOT } from "../../e2e/harness/configuration.ts";
import { until } from "../../support/poll.ts";
import { LAST_RELEASE, RELEASES, type Version } from "../../support/releases.ts";
import { scaled } from "../../support/time-factor.ts";
import { apps, outcomesOf, passwordChange, site, weakCertificate, withKey } from "./failover.ts";
import { agent, annotated, basicAuth } from "./pending.ts";
import { type LivePod, podSuite } from "./pod.ts";

/** The last release without `worker_record` and request outcomes. */
const LEGACY = "0.3.0";
/** Agents also open the state file and the journal of 0.6.0. */
const EARLIER = [LEGACY, "0.6.0", LAST_RELEASE];

function extract(version: Version): string {
  const commit = RELEASES[version];
  const folder = scratch("release");
  process.once("exit", () => removeScratch(folder));
  execFileSync("git", ["-C", ROOT, "archive", `--output=${folder}/all.tar`, commit, "src", "machines", "package.json"]);
  execFileSync("tar", ["-xf", "all.tar"], { cwd: folder });
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"));
  return folder;
}

async function load(root: string) {
  // These modules have moved in 0.7.0.
  const hasMoved = existsSync(join(root, "src/controller/deploy/agents"));
  const files = [
    "agent/run",
    "agent/state/state-store",
    "controller/deploy/pod-sessions",
    hasMoved ? "controller/deploy/agents/connection" : "controller/agents/connection",
    hasMoved ? "controller/report/traffic/server-states" : "controller/servers/server-states",
  ];
  return Object.assign({}, ...(await Promise.all(files.map((file) => import(`${root}/src/${file}.ts`)))));
}
const releases = {
  [LEGACY]: await load(extract(LEGACY)),
  "0.6.0": await load(extract("0.6.0")),
  [LAST_RELEASE]: await load(extract(LAST_RELEASE)),
  new: await load(ROOT),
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
  assert.is((await pod.client.state()).features.includes("worker_record"), name !== LEGACY);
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
  test("each controller gets the servers' states from each agent, and traffic is unknown with an agent of 0.3.0", async (pod) => {
    await pod.deploy(site, withKey("first", apps[0]));
    for (const name of Object.keys(releases)) {
      await replaceAgent(pod, name);
      assert.equal(await outcomesOf(pod, "first"), [apps[0].name]);
      for (const [controller, { ServerStates, connectAgents }] of Object.entries(releases)) {
        const states = new ServerStates(connectAgents(pod.transport), () => performance.now());
        const { plan } = (await pod.libraries.render()).result;
        await states.poll([`${pod.address}:5555`], () => plan, AbortSignal.timeout(scaled(60_000)));
        assert.is(states.failing?.size, 0);
        if (controller !== LEGACY) assert.is(states.requests.traffic?.isComplete, name !== LEGACY ? true : undefined);
        await states.reset();
      }
    }
  });
});

for (const old of EARLIER) {
  podSuite(`an upgrade from ${old} and a rollback`, { agent }, (test) => {
    test("each controller takes over from each other one, on each agent's files and journal, without a reload", async (pod) => {
      await replaceAgent(pod, old);
      await pod.failOver({ release: releases[old] });
      await pod.deploy(site, withKey("first", apps[0]));
      for (const [index, name] of ["new", old, "new", old, "new"].entries()) {
        isCrashing = index >= 2;
        await change(pod, "runtime");
        await pod.uploadPlan();
        if (isCrashing) assert.ok(statSync(join(pod.baseDir, ".haptic/journal")).size > 0);
        await replaceAgent(pod, name);
        for (const controller of ["new", old, "new"]) {
          await pod.failOver({ release: releases[controller] });
          await change(pod, "runtime");
          await pod.uploadPlan();
        }
      }
    });

    test("a new controller goes on when its agent is replaced by an old one and back", async (pod) => {
      for (const name of [old, "new"]) {
        await replaceAgent(pod, name);
        await change(pod, "runtime");
        await change(pod, "runtime");
        await pod.uploadPlan();
        await pod.failOver();
        await change(pod, "runtime");
      }
    });
  });
}

for (const [old, first, second] of EARLIER.flatMap((old) => [
  [old, old, "new"],
  [old, "new", old],
])) {
  podSuite(`a pending reload on the ${first} agent, followed by the ${second} one`, { agent }, (test) => {
    test(`old and new controllers take turns on the ${first} agent, and serve new routes at once`, async (pod) => {
      await replaceAgent(pod, first);
      await pod.deploy(site, withKey("first", apps[0]));
      await change(pod, "scheduled", passwordChange(2));
      for (const [index, controller] of [old, "new", old, "new"].entries()) {
        await pod.uploadPlan();
        await pod.failOver({ release: releases[controller] });
        await change(pod, "scheduled", annotated(`added-${index}`, "web", {}));
        assert.is(await pod.outcome(`added-${index}.test`), apps[changes % apps.length].name);
      }
    });

    test(`the ${second} agent finishes that reload from the state file and the journal`, async (pod) => {
      await pod.client.state({ verify: true });
      const state = JSON.parse(readFileSync(join(pod.baseDir, "current/.haptic-agent.json"), "utf8"));
      assert.equal([state.format, "worker_record" in state], [1, first !== LEGACY]);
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
