/** Tests, for either API server, that the cluster recovers from crashes while unaffected pods keep serving traffic. */
import { watch } from "node:fs";
import { join } from "node:path";
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../support/poll.ts";
import { Cluster } from "../harness/cluster.ts";
import { served } from "../harness/hosts.ts";
import type { Network } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { HOST, NAME, OTHER, OTHER_HOST, Site } from "../harness/site.ts";
import { needing } from "../../support/skip.ts";
import { missingHaproxy } from "../../support/parts.ts";

/** How often the agent is killed, each time at a different moment of an apply. */
const KILLS = 6;
const HEALED_MS = 30_000;

export function healingProof(base: Test, network: Network, api: ApiChoice): void {
  const missing = network.missing ?? api.missing ?? missingHaproxy("3.4");
  const test = needing(base, missing);
  let cluster: Cluster;
  let site: Site;
  test.before(async () => {
    cluster = new Cluster({ api, version: "3.4", pods: 2, prefix: network.prefix });
    await cluster.start();
    site = new Site(cluster);
    await site.create();
  });
  test.after(() => cluster.close());

  /** Waits for full recovery: every pod is ready, up to date and serves every host, and no fault remains. */
  const healed = async (...moreHosts: readonly string[]): Promise<void> => {
    for (const host of [HOST, ...moreHosts]) await served(cluster, host, { tls: true, limitMs: HEALED_MS });
    await served(cluster, OTHER_HOST, { by: cluster.endpointsOf(OTHER)[0]!.pod, limitMs: HEALED_MS });
    await eventually("every container is ready", () => cluster.pods.every((pod) => pod.ready()), HEALED_MS);
    await cluster.settled();
    await eventually("no fault is left", async () => (await cluster.faults()).length === 0, HEALED_MS);
  };

  test(`${api.name}: killing the agent during HAProxy updates fails no request, and its pod catches up`, async () => {
    const [wounded] = cluster.pods;
    const before = wounded!.restarts("agent");
    const report = await underLoad(cluster, { host: HOST }, async () => {
      for (let kill = 0; kill < KILLS; kill++) {
        const pid = wounded!.pod.pid("agent")!;
        // The agent writes its journal after accepting an apply and before executing it. Watch the directory, because
        // the journal file is sometimes replaced.
        const journal = watch(join(wounded!.pod.baseDir, ".haptic"));
        const struck = new Promise<void>((done) => {
          journal.on("change", (what, name) => {
            if (what !== "change" || name !== "journal") return;
            journal.close();
            setTimeout(() => {
              process.kill(pid, "SIGKILL");
              done();
            }, kill);
          });
        });
        const host = site.newHost();
        // Add a server, so that another apply follows the one for the new host.
        const more = await cluster.newEndpoints(NAME, 1);
        await cluster.setEndpoints(NAME, [...cluster.endpointsOf(NAME), ...more]);
        await struck;
        await served(cluster, await host, { deadlineMs: 5_000, pods: [1] });
        await site.moveOther();
        await healed(await host);
      }
    });
    site.unharmed(report);
    assert.is(wounded!.restarts("agent"), before + KILLS);
  });

  test(`${api.name}: a killed HAProxy recovers, while the other pod keeps serving and gets changes`, async () => {
    const [wounded] = cluster.pods;
    const before = wounded!.restarts("haproxy");
    let host = "";
    const report = await underLoad(cluster, { host: HOST, pods: [1] }, async () => {
      process.kill(wounded!.pod.pid("haproxy")!, "SIGKILL");
      host = await site.newHost();
      await site.moveOther();
      await served(cluster, host, { deadlineMs: 5_000, pods: [1] });
      await served(cluster, HOST, { limitMs: HEALED_MS, pods: [0] });
      await healed(host);
    });
    site.unharmed(report);
    assert.is(wounded!.restarts("haproxy"), before + 1);
    // Now kill only the worker. The master starts no new one, so the container exits and is restarted.
    const worker = await cluster.workerPid(0);
    site.unharmed(
      await underLoad(cluster, { host: HOST, pods: [1] }, async () => {
        process.kill(worker, "SIGKILL");
        await site.moveOther();
        await sleep(200);
        await healed(host);
      }),
    );
  });

  test(`${api.name}: a restart of the API server disturbs no traffic, and what changes afterwards is served`, async () => {
    // A reload caused by the earlier kills may still be waiting for the 5 s reload interval.
    let pids = await cluster.workerPids();
    for (let quiet = 0; quiet < 6; quiet++) {
      await sleep(1_000);
      const now = await cluster.workerPids();
      if (String(now) !== String(pids)) [pids, quiet] = [now, -1];
    }
    const { reloads } = await cluster.counters();
    let host = "";
    const report = await underLoad(cluster, { host: HOST }, async () => {
      await cluster.api.restart();
      host = await site.newHost();
      await site.moveOther();
      await served(cluster, host, { limitMs: 15_000 });
      await healed(host);
    });
    site.unharmed(report);
    const logged = cluster.lines.filter((line) => /reload/i.test(line)).slice(-10);
    assert.equal(await cluster.workerPids(), pids, `a pod reloaded:\n${logged.join("\n")}`);
    assert.is((await cluster.counters()).reloads, reloads);
  });
}
