// runner: alone
// runner: limit 1800 s
/** The leader is killed again and again while a Service rolls. `HAPTIC_KILLS` sets how often. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { Cluster, type Counters } from "../harness/cluster.ts";
import { hostObjects, served } from "../harness/hosts.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { ROUTE_KINDS } from "../harness/routes.ts";
import { startFresh } from "../plan/fresh.ts";
import { compareWorkers, readWorker } from "../plan/worker-state.ts";
import { type Candidate, FirstCandidate, SecondCandidate } from "./candidates.ts";

const KILLS = Number(process.env["HAPTIC_KILLS"] ?? 20);
const HOST = "app.example";
const network = await isolated(import.meta.filename);
const api = apiServers.embedded;
const check = needing(test, network.missing ?? api.missing ?? missingHaproxy("3.4"));

/** Replaces the oldest endpoint every 300 ms. Returns the number of changes. */
async function roll(cluster: Cluster, signal: AbortSignal): Promise<number> {
  let changes = 0;
  for (; !signal.aborted; changes++) {
    const added = await cluster.newEndpoints("app", 1);
    await cluster.setEndpoints("app", [...cluster.endpointsOf("app").slice(1), ...added]);
    await sleep(300);
  }
  return changes;
}

/** The worker's state, without the addresses of its own pod. */
async function stateIn(folder: string) {
  const state = await readWorker({ socket: join(folder, "haproxy-worker.sock"), ordered: () => false });
  // HAProxy derives a default `maxconn` from its free file descriptors, of which a reloaded worker has fewer.
  for (const [name, fields] of state) if (name.startsWith("frontend ")) delete fields["stat slim"];
  return new Map(JSON.parse(JSON.stringify([...state]).replaceAll(folder, "")));
}

async function assertEqualsFreshHaproxy(cluster: Cluster, index: number): Promise<void> {
  const { baseDir } = cluster.pods[index].pod;
  const fresh = await startFresh(testHaproxy("3.4"), baseDir, `${network.prefix}.1.${101 + index}`);
  try {
    await eventually(
      "the worker equals a fresh HAProxy",
      async () => {
        const names = { left: "the worker", right: "a fresh one" };
        const differences = compareWorkers(await stateIn(baseDir), await stateIn(fresh.folder), names);
        if (differences.length > 0) throw new Error(differences.join("\n"));
        return true;
      },
      20_000,
      500,
    );
  } finally {
    await fresh.close();
  }
}

check(
  `${KILLS} leader kills during a rollout cause no reload, and each worker ends equal to a fresh HAProxy`,
  async () => {
    const environment = { LEASE_TIMES: "4s,3s,500ms" };
    const cluster = new Cluster({ api, version: "3.4", pods: 2, prefix: network.prefix, environment });
    let leader: Candidate = new FirstCandidate(cluster);
    let standby: Candidate = new SecondCandidate(cluster);
    const appliesOfLeader = async () => (await leader.variable<Counters>("counters")).applies;
    const done = new AbortController();
    let rolling: Promise<number> | undefined;
    try {
      await cluster.start();
      await cluster.apply(
        ...(await hostObjects(cluster, "app", HOST, { tls: true, kinds: ROUTE_KINDS, endpoints: 3 })),
      );
      await served(cluster, HOST, { limitMs: 60_000 });
      const isLoaded = async () =>
        (await leader.variable("pods")).every((pod) => pod.running === pod.applied && pod.lastGood === pod.applied);
      rolling = roll(cluster, done.signal);
      await eventually(
        "no reload is pending",
        async () => (await leader.variable("pods")).every((pod) => pod.running === pod.applied),
        60_000,
      );
      const workers = await cluster.workerPids();
      for (let kill = 1; kill <= KILLS; kill++) {
        standby.start();
        await standby.ready();
        // On a busy machine, the leader may have lost its short Lease already.
        if (await standby.leads()) [leader, standby] = [standby, leader];
        leader.kill();
        await leader.stop();
        [leader, standby] = [standby, leader];
        const before = await appliesOfLeader();
        await eventually("the new leader deploys", async () => (await appliesOfLeader()) >= before + 6, 60_000, 100);
        assert.equal(await cluster.workerPids(), workers, `HAProxy reloaded after kill ${kill}\n${cluster.tail()}`);
      }
      done.abort();
      console.log(`  ${await rolling} endpoint changes`);
      await served(cluster, HOST, { by: cluster.endpointsOf("app").at(-1).pod });
      await eventually("the last plan is validated and written", isLoaded, 60_000);
      for (const index of cluster.pods.keys()) await assertEqualsFreshHaproxy(cluster, index);
      assert.equal(await cluster.workerPids(), workers);
    } finally {
      done.abort();
      await rolling?.catch(() => undefined);
      await Promise.allSettled([leader.stop(), standby.stop()]);
      await cluster.close();
    }
  },
);

test.run();
