/**
 * Tests on HAProxy 3.4, for either API server: under load, endpoint changes and new hosts cause no failure or reload.
 */
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../support/poll.ts";
import { Cluster } from "../harness/cluster.ts";
import { hostObjects, served } from "../harness/hosts.ts";
import type { Network } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { ROUTE_KINDS } from "../harness/routes.ts";
import { needing } from "../../support/skip.ts";
import { missingHaproxy } from "../../support/parts.ts";

const HOST = "app.example";
const NAME = "app";
/**
 * A removed pod responds for only 100 ms more, and the clients, backends and API server share the CPUs with HAPTIC.
 * This load leaves half of two slow CPUs idle. On saturated CPUs, HAProxy needs all of those 100 ms to execute six
 * runtime API commands.
 */
const LOAD = {
  host: HOST,
  pauseMs: 150,
  giveWay: true,
  bulk: { rate: 900, seconds: 110 },
} as const;

export function scalingProof(base: Test, network: Network, api: ApiChoice): void {
  const missing = network.missing ?? api.missing ?? missingHaproxy("3.4");
  const test = needing(base, missing);
  let cluster: Cluster;
  test.before(async () => {
    cluster = new Cluster({ api, version: "3.4", pods: 2, prefix: network.prefix });
    await cluster.start();
  });
  test.after(() => cluster.close());

  test(`${api.name}: an Ingress, a Secret, a Service and an EndpointSlice made with kubectl are served over HTTP and HTTPS`, async () => {
    await cluster.apply(...(await hostObjects(cluster, NAME, HOST, { tls: true, kinds: ROUTE_KINDS })));
    await served(cluster, HOST, { limitMs: 40_000 });
    await served(cluster, HOST, { tls: true });
    await cluster.settled();
    // An API server may briefly refuse to list the objects of newly installed CRDs.
    await eventually("no fault is left", async () => (await cluster.faults()).length === 0);
  });

  test(`${api.name}: scaling a backend, moving its pods and adding hosts under load cause no failure and no reload`, async () => {
    const steps: string[] = [];
    const before = { pids: await cluster.workerPids(), reloads: (await cluster.counters()).reloads };
    steps.push(`${Date.now()} load begins`);
    let hosts = 0;
    let rounds = 0;
    const noted = (what: string): void => void steps.push(`${Date.now()} ${what}`);
    const report = await underLoad(cluster, LOAD, async (load) => {
      let running = true;
      void load.bulkDone.then(() => (running = false));
      while (running) {
        rounds += 1;
        const [one] = cluster.endpointsOf(NAME);
        await cluster.setEndpoints(NAME, [one!]);
        noted("scaled to 1");
        await sleep(1_000);
        await cluster.setEndpoints(NAME, [one!, ...(await cluster.newEndpoints(NAME, 4))]);
        noted("scaled to 5");
        await sleep(1_500);
        await cluster.setEndpoints(NAME, cluster.endpointsOf(NAME).slice(3));
        noted("scaled to 2");
        await sleep(1_500);
        await cluster.setEndpoints(NAME, await cluster.newEndpoints(NAME, 2));
        noted("moved to other pods");
        await sleep(1_500);
        const names = cluster.endpointsOf(NAME).map(({ pod }) => pod);
        await cluster.setEndpoints(NAME, await cluster.newEndpoints(NAME, 2, names));
        noted("moved, the pods' names stay");
        await sleep(1_000);
        hosts += 1;
        const host = `host-${hosts}.example`;
        const kinds = [ROUTE_KINDS[hosts % ROUTE_KINDS.length]!];
        await cluster.apply(...(await hostObjects(cluster, `host-${hosts}`, host, { tls: true, kinds })));
        await served(cluster, host, { deadlineMs: 5_000 });
        await served(cluster, host, { tls: true, deadlineMs: 5_000 });
        noted(`${host} is served`);
      }
    });
    // Leave time for late requests to the most recently removed addresses.
    await sleep(1_000);
    const { late } = await cluster.backends.report();
    const story = [...report.failures, ...late, ...report.parts, ...steps, ...cluster.lines].join("\n");
    assert.is(report.failed, 0, story);
    assert.ok(report.requests >= 100_000, `only ${report.requests} requests\n${story}`);
    assert.ok(rounds >= 2, story);
    assert.equal(late, [], "requests reached addresses more than 500 ms after their removal");
    assert.equal(await cluster.workerPids(), before.pids);
    assert.is((await cluster.counters()).reloads, before.reloads);
    assert.equal(await cluster.faults(), []);
    process.stdout.write(`${report.requests} requests, ${rounds} rounds, ${hosts} new hosts\n`);
  });
}
