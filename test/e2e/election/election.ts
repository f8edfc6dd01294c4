/**
 * Leader election tests with real processes, for either API server. However the leader goes away, another controller
 * takes over and no request fails.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import { createAgentClient } from "../../../src/agent/client.ts";
import { podStateOf, promotion } from "../../../src/controller/deploy/apply-request.ts";
import { eventually, type Limit } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { Cluster } from "../harness/cluster.ts";
import { hostObjects, served } from "../harness/hosts.ts";
import type { Network } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { ROUTE_KINDS } from "../harness/routes.ts";
import { type Candidate, deleteLease, FirstCandidate, LEASE_TIMES, leaseOf, SecondCandidate } from "./candidates.ts";

const HOST = "app.example";
const NAME = "app";
/** A handover must be faster than the Lease's expiry, which takes at least 12 s. */
const HAND_OVER_MS = 10_000;

export function electionProof(base: Test, network: Network, api: ApiChoice): void {
  const missing = network.missing ?? api.missing ?? missingHaproxy("3.4");
  const test = needing(base, missing);
  let cluster: Cluster;
  let leader: Candidate;
  let follower: Candidate;
  test.before(async () => {
    cluster = new Cluster({ api, version: "3.4", pods: 2, prefix: network.prefix, environment: { LEASE_TIMES } });
    await cluster.start();
    await cluster.apply(...(await hostObjects(cluster, NAME, HOST, { tls: true, kinds: ROUTE_KINDS })));
    leader = new FirstCandidate(cluster);
    follower = new SecondCandidate(cluster);
    await served(cluster, HOST, { limitMs: 40_000 });
    await served(cluster, HOST, { tls: true });
    await cluster.settled();
    follower.start();
    await follower.ready();
  });
  test.after(async () => {
    await Promise.all([leader, follower].map((one) => one.stop().catch(() => undefined)));
    await cluster.close();
  });

  /** Waits until the follower leads, then swaps `leader` and `follower`. */
  const followed = async (limit: Limit): Promise<void> => {
    await eventually(`${follower.name} leads`, () => follower.leads(), limit).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${cluster.tail()}`, { cause: error });
    });
    [leader, follower] = [follower, leader];
  };

  /** Adds an endpoint to the Service and returns its pod's name. */
  const move = async (): Promise<string> => {
    const [moved] = await cluster.newEndpoints(NAME, 1);
    await cluster.setEndpoints(NAME, [...cluster.endpointsOf(NAME), moved!]);
    return moved!.pod;
  };
  const reloads = (): Promise<number[]> => Promise.all(cluster.pods.map((_, pod) => cluster.reloadsOf(pod)));

  /** Runs `change` under load, and asserts that no request fails and HAProxy does not reload. */
  const unnoticed = async (change: () => Promise<void>): Promise<void> => {
    const before = await reloads();
    const report = await underLoad(cluster, { host: HOST }, async (load) => {
      await change();
      await eventually("the load was one", () => load.answers() > 200);
    });
    assert.is(report.failed, 0, report.failures.join("\n"));
    assert.equal(await reloads(), before, "no reload");
  };

  test(`${api.name}: the standby controller renders changes, but writes nothing to the API server or the pods`, async () => {
    assert.ok(await leader.leads());
    assert.not(await follower.leads());
    await unnoticed(async () => {
      await served(cluster, HOST, { by: await move() });
    });
    await eventually("it rendered what the leader rendered", async () => {
      const { events } = (await (await fetch(`http://127.0.0.1:${follower.port}/debug/events?limit=200`)).json()) as {
        events: { event: { type: string } }[];
      };
      return JSON.stringify(events).includes("GRAPH.WARMED");
    });
    const { apiWrites, applies } = await follower.variable<{ apiWrites: object; applies: number }>("counters");
    assert.equal(apiWrites, {});
    assert.is(applies, 0);
  });

  test(`${api.name}: a leader that shuts down under load hands its Lease to the standby at once`, async () => {
    await unnoticed(async () => {
      const { epoch } = await leaseOf(cluster);
      const stopped = performance.now();
      const ended = leader.stop();
      const former = leader;
      await followed({ deadlineMs: HAND_OVER_MS });
      const tookMs = Math.round(performance.now() - stopped);
      await ended;
      assert.equal(await leaseOf(cluster), { holder: leader.name, epoch: epoch + 1 });
      console.log(`  ${api.name}: ${leader.name} led ${tookMs} ms after ${former.name} had been asked to stop`);
      await served(cluster, HOST, { by: await move() });
    });
    follower.start();
    await follower.ready();
  });

  test(`${api.name}: the leader recreates a deleted Lease and stays the leader`, async () => {
    await unnoticed(async () => {
      const before = await leaseOf(cluster);
      await deleteLease(cluster);
      await eventually("the Lease is there again", async () => (await leaseOf(cluster)).holder !== "");
      assert.equal(await leaseOf(cluster), before);
      assert.ok(await leader.leads());
      assert.not(await follower.leads());
      await served(cluster, HOST, { by: await move() });
    });
  });

  test(`${api.name}: when the leader is killed under load, the new leader deploys the changes made meanwhile`, async () => {
    await unnoticed(async () => {
      leader.kill();
      const pod = await move();
      await followed(40_000);
      await served(cluster, HOST, { by: pod, limitMs: 20_000 });
    });
    follower.start();
    await follower.ready();
    assert.not(await follower.leads());
  });

  test(`${api.name}: a killed leader that restarts hands its Lease to the standby`, async () => {
    await unnoticed(async () => {
      const { epoch } = await leaseOf(cluster);
      leader.kill();
      await leader.stop();
      leader.start();
      const pod = await move();
      await followed(40_000);
      await served(cluster, HOST, { by: pod, limitMs: 20_000 });
      await follower.ready();
      assert.equal(await leaseOf(cluster), { holder: leader.name, epoch: epoch + 1 });
      assert.not(await follower.leads());
    });
  });

  test(`${api.name}: a leader paused until its Lease expires is replaced, and every agent rejects its updates`, async () => {
    const old = (await leaseOf(cluster)).epoch;
    const frozen = leader;
    await unnoticed(async () => {
      frozen.freeze();
      try {
        await followed(40_000);
        await served(cluster, HOST, { by: await move(), limitMs: 20_000 });
        const tls = {
          dir: join(cluster.folder, "controller-tls"),
          serverName: "haptic-agent.default.svc",
        };
        for (const [index] of cluster.pods.entries()) {
          const client = createAgentClient({ url: `https://${cluster.address(index)}:5555`, tls });
          const state = podStateOf(await client.state({ verify: false, plan: false }));
          const late = promotion(state.applied, state, { leader_epoch: old, render_seq: 1_000_000 });
          const answer = await client.apply(late, new Map());
          assert.is(answer.kind, "conflict");
          assert.is(answer.kind === "conflict" && answer.conflict.reason, "stale_epoch");
          await client.close();
        }
      } finally {
        frozen.wake();
      }
      await eventually("the frozen one follows", async () => !(await frozen.leads()));
      await served(cluster, HOST, { by: await move() });
    });
    assert.ok(await leader.leads());
    assert.is((await leaseOf(cluster)).holder, leader.name);
    assert.ok((await leaseOf(cluster)).epoch > old);
  });

  test(`${api.name}: the only controller leads and deploys again after pauses beyond its Lease's duration`, async () => {
    await follower.stop();
    // The delays spread the pauses over a change's render, deployment and check.
    for (const delayMs of [0, 15, 250]) {
      const { epoch } = await leaseOf(cluster);
      await move();
      await sleep(delayMs);
      leader.freeze();
      const [pod] = await Promise.all([move(), sleep(13_000)]).finally(() => leader.wake());
      await eventually("a new term has begun", async () => (await leaseOf(cluster)).epoch > epoch);
      await served(cluster, HOST, { by: pod, limitMs: 20_000 });
      await served(cluster, HOST, { by: await move() });
    }
  });
}
