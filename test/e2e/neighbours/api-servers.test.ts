// runner: needs kubernetes, haproxy
// runner: limit 900 s
/**
 * The default installation on three API servers and three etcd members behind one address. Members restart, lose etcd
 * and lag, while routes and policies are edited under traffic. `HAPTIC_CASES=REGEX` selects tests by title.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import type { Member } from "../../cluster/kube/replicated-plane.ts";
import { generator } from "../../support/random.ts";
import { needing } from "../../support/skip.ts";
import { testSeed } from "../../support/tier.ts";
import { isolated } from "../harness/isolation.ts";
import { Team } from "../system/api-faults/team.ts";
import { Traffic } from "../system/api-faults/traffic.ts";
import * as objects from "../system/objects.ts";
import { eventually } from "../system/system.ts";
import { Closings, NAMESPACE } from "./api-servers/closings.ts";
import { awaitEpochAfter, newestEpoch, whileEpochsRise } from "./api-servers/epochs.ts";
import { ReplicatedInstallation } from "./api-servers/installation.ts";

const network = await isolated(import.meta.filename);

const ROUTES = "httproutes";
const POLICIES = "haproxyroutepolicies";
const selection = new RegExp(process.env["HAPTIC_CASES"] ?? "");

const test = needing(base, network.missing ?? missingRealPlane());
const cluster = new ReplicatedInstallation();
const traffic = new Traffic(cluster);
let team: Team;
let closings: Closings;
let isInstalled = false;
test.after(() => cluster.close());

/** Runs `work` under checked traffic, until every edit has taken effect on every pod. */
async function underTraffic(step: string, work: () => Promise<unknown>): Promise<void> {
  await whileEpochsRise(cluster.pods, () =>
    traffic.during(step, async () => {
      await work();
      await awaitResponses();
    }),
  );
  assert.equal(
    traffic.violations.filter((text) => text.startsWith(step)),
    [],
  );
}

/** Lets the present situation last until every request has been checked several times. */
async function awaitResponses(): Promise<void> {
  const before = traffic.responses;
  await eventually("requests flow", () => traffic.responses > before + 300);
}

/** `work` closes the two routes of `closings`. Afterwards, the control plane recovers, and new edits must arrive. */
function scenario(title: string, work: () => Promise<void>): void {
  if (!selection.test(title)) return;
  test(title, async () => {
    assert.ok(isInstalled, "the installation has not started");
    await underTraffic(`before "${title}"`, () => closings.open());
    await work().finally(recover);
    await underTraffic(`after "${title}"`, async () => {
      await team.edit();
      await closings.awaitDeployment();
    });
  });
}

async function recover(): Promise<void> {
  for (const member of cluster.plane.members) if (!member.isInRotation) await member.reconnect();
  await cluster.recover();
}

/** The pods follow the edits, but the member misses them. `moveWatches` runs before the edits. */
async function closeBehind(member: Member, moveWatches = async (): Promise<unknown> => {}): Promise<void> {
  await underTraffic(`edits that port ${member.port} misses`, async () => {
    cluster.lag(member);
    await moveWatches();
    await closings.close();
  });
  await closings.assertMissedBy(member);
}

test("the installation starts, and each API server asks the webhook", async () => {
  const tenants = [...(await Team.initialObjects("ann")), ...Closings.initialObjects()];
  await cluster.start([...(await objects.clusterObjects()), objects.gateway(["ann", NAMESPACE]), ...tenants]);
  const port = await cluster.gatewayPort();
  team = new Team("ann", port, cluster, traffic, generator(testSeed(1)));
  closings = new Closings(port, cluster, traffic);
  await traffic.settle();
  const bad = objects.ingress("ann", "bad", ["/bad"], objects.BAD_CIPHERS);
  for (const member of cluster.plane.members) {
    await eventually("the webhook denies a bad Ingress", async () => /denied/.test(await cluster.tryAt(member, bad)));
  }
  isInstalled = true;
});

for (const part of ["apiserver", "etcd"] as const) {
  scenario(`each ${part} restarts in turn`, async () => {
    for (const [index, member] of cluster.plane.members.entries()) {
      const pid = member.pidOf(part);
      await underTraffic(`the restart of ${part} ${index}`, async () => {
        await cluster.moveWatches(await cluster.leader(), member, [ROUTES, POLICIES]);
        for (const { proxy } of cluster.controllers) proxy.heal();
        await Promise.all([member.restart(part), team.edit(), index === 0 && closings.close()]);
      });
      assert.is.not(member.pidOf(part), pid);
    }
  });
}

scenario("the leader's API server is cut off from etcd, and the standby takes over", async () => {
  const [member] = cluster.plane.members;
  await underTraffic("the cut", async () => {
    const { leader, standby } = await cluster.roles();
    const epoch = await newestEpoch(cluster.pods);
    const detour = cluster.steer(leader, member, /./);
    // The standby's connections are spread over all members, and stay there.
    for (const { proxy } of cluster.controllers) proxy.resetConnections();
    await cluster.awaitWatches(detour, [ROUTES, POLICIES]);
    await member.cutOff();
    await cluster.reconnectAdmin();
    await Promise.all([closings.close(), team.edit()]);
    await closings.assertMissedBy(member);
    await eventually("only the standby leads", () => standby.replica!.leads() && !leader.replica!.leads());
    await awaitResponses();
    await recover();
    await awaitEpochAfter(cluster.pods, epoch);
  });
});

scenario("the leader's watches reconnect to a member that lags", async () => {
  const [, member] = cluster.plane.members;
  await closeBehind(member);
  await underTraffic("the reconnection", async () => {
    await cluster.moveWatches(await cluster.leader(), member, [ROUTES, POLICIES]);
    await closings.awaitDeployment();
    await team.edit();
    await awaitResponses();
    await recover();
  });
});

scenario("only the watch of policies lags, and a new route waits for its guard", async () => {
  const [, , member] = cluster.plane.members;
  await closeBehind(member);
  await underTraffic("the lag of policies", async () => {
    await cluster.moveWatches(await cluster.leader(), member, [POLICIES]);
    await team.edit();
    await cluster.awaitFault(await cluster.leader(), "WatchFailed");
    await closings.awaitDeployment();
    await awaitResponses();
    await recover();
  });
});

scenario("restarted controllers list and watch at a member that lags", async () => {
  const [member] = cluster.plane.members;
  await closeBehind(member);
  await underTraffic("the controllers' restart", async () => {
    const epoch = await newestEpoch(cluster.pods);
    const reads = new RegExp(`/(${ROUTES}|${POLICIES})\\?`);
    const detours = cluster.controllers.map((controller) => cluster.steer(controller, member, reads));
    await cluster.restart();
    for (const detour of detours) await cluster.awaitEndOfList(detour);
    // Further lists reach the other members.
    const watches = cluster.controllers.map((each) => cluster.steerWatches(each, member, [ROUTES, POLICIES]));
    for (const detour of watches) await cluster.awaitWatches(detour, [ROUTES, POLICIES]);
    await closings.awaitDeployment();
    await awaitEpochAfter(cluster.pods, epoch);
    await awaitResponses();
    await recover();
  });
});

for (const resource of [ROUTES, POLICIES]) {
  scenario(`a standby whose watch of ${resource} lags takes over`, async () => {
    const [, member] = cluster.plane.members;
    const { leader, standby } = await cluster.roles();
    await closeBehind(member, () => cluster.moveWatches(standby, member, [resource]));
    await underTraffic(`the takeover without ${resource}`, async () => {
      const epoch = await newestEpoch(cluster.pods);
      await cluster.failOver();
      assert.is.not(await cluster.leader(), leader);
      await cluster.awaitFault(standby, "DeploymentsPaused");
      await awaitResponses();
      // The watch may now reconnect to another member, while this one still lags.
      standby.proxy.heal();
      await closings.awaitDeployment();
      await awaitEpochAfter(cluster.pods, epoch);
    });
  });
}

scenario("the pods reject a former leader that a lagging member has not told of its successor", async () => {
  const [, , member] = cluster.plane.members;
  const { leader, standby } = await cluster.roles();
  const endings: string[] = [];
  leader.replica!.bus.subscribe("test", ["TERM.ENDED"], ({ reason }) => endings.push(reason));
  await underTraffic("the former leader", async () => {
    const epoch = await newestEpoch(cluster.pods);
    cluster.lag(member);
    const detour = await cluster.moveWatches(leader, member, [ROUTES, POLICIES, "leases"]);
    cluster.steer(leader, member, new RegExp(`/leases/|${detour.pattern.source}`));
    await cluster.freeLease();
    await closings.close();
    await traffic.settle();
    await awaitEpochAfter(cluster.pods, epoch);
    await closings.assertMissedBy(member);
    // The former leader still sees endpoints, and sends their change together with its old routes.
    await closings.awaitDeployment();
    await eventually("the former leader's term ends", () => endings.length > 0);
    assert.equal(endings, ["deposed"]);
    assert.is(await cluster.leader(), standby);
  });
});

for (const policy of ["deleted", "retargeted"] as const) {
  scenario(`a deleted route keeps its guard while its watch lags and its policy is ${policy}`, async () => {
    const [member] = cluster.plane.members;
    await closeBehind(member);
    await underTraffic(`the ${policy} policy`, async () => {
      await recover();
      cluster.lag(member);
      await cluster.moveWatches(await cluster.leader(), member, [ROUTES]);
      await closings.deleteGuarded(policy);
      await closings.awaitDeployment();
      await awaitResponses();
      await recover();
    });
  });
}

test.run();
