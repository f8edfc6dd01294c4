/**
 * Tests for HAProxy versions that cannot add a backend at run time: a new host costs one reload and no failed request.
 */
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../support/poll.ts";
import { Cluster } from "../harness/cluster.ts";
import { hostObjects, served } from "../harness/hosts.ts";
import type { Network } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import { apiServers } from "../harness/planes.ts";
import { ROUTE_KINDS } from "../harness/routes.ts";
import { Site } from "../harness/site.ts";
import { needing } from "../../support/skip.ts";
import { type HaproxyVersion, testHaproxy } from "../../support/parts.ts";

const HOST = "app.example";
const NAME = "app";
const REQUESTS = 20_000;
const HOSTS = 3;
/** Slightly longer than the minimum interval between two reloads of a pod. */
const PACE_MS = 5_500;

export function reloadProof(base: Test, network: Network, version: HaproxyVersion): void {
  const missing =
    network.missing ??
    (testHaproxy(version) === undefined ? `needs HAProxy ${version}, which could not be installed here` : undefined);
  const test = needing(base, missing);
  let cluster: Cluster;
  test.before(async () => {
    cluster = new Cluster({ api: apiServers.embedded, version, pods: 2, prefix: network.prefix });
    await cluster.start();
    await cluster.apply(...(await hostObjects(cluster, NAME, HOST, { tls: true, kinds: ROUTE_KINDS })));
    await served(cluster, HOST, { limitMs: 40_000 });
    await served(cluster, HOST, { tls: true });
    await cluster.settled();
  });
  test.after(() => cluster.close());

  test(`HAProxy ${version} reloads once per new host and loses no request if HTTP/2 clients retry`, async () => {
    const { reloads } = await cluster.counters();
    const seen = (): Promise<number[]> => Promise.all(cluster.pods.map((_, pod) => cluster.reloadsOf(pod)));
    const first = await seen();
    const pids = [await cluster.workerPids()];
    const report = await underLoad(cluster, { host: HOST, pauseMs: 8 }, async (load) => {
      await sleep(1_000);
      for (let number = 1; number <= HOSTS; number++) {
        const host = `host-${number}.example`;
        const kinds = [ROUTE_KINDS[number % ROUTE_KINDS.length]!];
        await cluster.apply(...(await hostObjects(cluster, `host-${number}`, host, { tls: true, kinds })));
        await served(cluster, host, { limitMs: 15_000 });
        await served(cluster, host, { tls: true });
        await cluster.settled();
        // Wait long enough for an unnecessary second reload to show up.
        await sleep(PACE_MS);
        assert.equal(
          await seen(),
          first.map((count) => count + number),
          `host ${number}: not one reload of each pod\n${cluster.tail()}`,
        );
        pids.push(await cluster.workerPids());
      }
      await eventually("enough requests", () => load.answers() >= REQUESTS, 60_000);
    });
    const story = [...report.failures, ...report.parts, cluster.tail()].join("\n");
    assert.is(report.failed, 0, story);
    assert.ok(report.requests >= REQUESTS, story);
    assert.is((await cluster.counters()).reloads, reloads + HOSTS * cluster.pods.length);
    for (const pod of cluster.pods.keys()) {
      assert.is(new Set(pids.map((workers) => workers[pod])).size, HOSTS + 1, "each reload is another worker");
    }
    assert.equal(await cluster.faults(), []);
    process.stdout.write(`${report.requests} requests, ${HOSTS} new hosts, ${report.repeated} h2 streams repeated\n`);
  });

  test(`HAProxy ${version}: scaling and replacing backend pods causes no reload and no failed request`, async () => {
    const { reloads } = await cluster.counters();
    const pids = await cluster.workerPids();
    const report = await underLoad(cluster, { host: HOST, pauseMs: 8, giveWay: true }, async () => {
      await sleep(500);
      const [one] = cluster.endpointsOf(NAME);
      await cluster.setEndpoints(NAME, [one!, ...(await cluster.newEndpoints(NAME, 4))]);
      await sleep(1_500);
      await cluster.setEndpoints(NAME, cluster.endpointsOf(NAME).slice(3));
      await sleep(1_500);
      await cluster.setEndpoints(NAME, await cluster.newEndpoints(NAME, 2));
      await sleep(1_500);
    });
    await sleep(500);
    new Site(cluster).unharmed(report);
    assert.equal((await cluster.backends.report()).late, []);
    assert.equal(await cluster.workerPids(), pids);
    assert.is((await cluster.counters()).reloads, reloads);
  });

  test(`HAProxy ${version}: endpoint changes apply at once while a rate-limited reload is pending`, async () => {
    const seen = (): Promise<number[]> => Promise.all(cluster.pods.map((_, pod) => cluster.reloadsOf(pod)));
    const scheduled = async (): Promise<number> => (await cluster.counters()).appliesByMode["scheduled"] ?? 0;
    const report = await underLoad(cluster, { host: HOST, pauseMs: 8, giveWay: true }, async () => {
      await cluster.apply(...(await hostObjects(cluster, "loads", "loads.example")));
      await served(cluster, "loads.example", { limitMs: 15_000 });
      const before = await scheduled();
      await cluster.apply(...(await hostObjects(cluster, "waits", "waits.example")));
      await eventually("its reload waits", async () => (await scheduled()) >= before + cluster.pods.length);
      const reloads = await seen();
      // An old worker cannot change its servers, and the clients may not have had the CPU to leave it yet.
      // test/libraries/lifecycle/last-requests.test.ts covers those that stay.
      await eventually("the old workers have exited", async () => !(await cluster.hasOldWorkers()));
      const [moved] = await cluster.newEndpoints(NAME, 1);
      await cluster.setEndpoints(NAME, [moved!]);
      await served(cluster, HOST, { by: moved!.pod, deadlineMs: 4_000 });
      assert.equal(await seen(), reloads, "nothing was reloaded for it");
      await served(cluster, "waits.example", { limitMs: 15_000 });
      await cluster.settled();
      await served(cluster, HOST, { by: moved!.pod });
    });
    new Site(cluster).unharmed(report);
    assert.equal(await cluster.faults(), []);
  });
}
