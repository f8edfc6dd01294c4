// runner: tier ci
/** The handover of the listening sockets, and a reload's result when HAProxy starts the new worker despite an alert. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until, untilEqual } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { TestController } from "./controller.ts";
import { get, hostFiles, makeIdentities, type Pod, removeScratch, scratch, startPod, startServers } from "./harness.ts";

const root = scratch("handover");
const identities = await makeIdentities(root);
const upstream = "127.94.60.1";
const servers = await startServers(upstream, [9001, 9002]);
const pods: Pod[] = [];
const filesFor = (port: number, more = {}) => hostFiles({ backends: { one: { s1: port }, ...more }, upstream });
const bodyOf = async (pod: Pod) => (await get(pod.address, "one.example")).body;

/** The inodes of the sockets that listen (state 0A) on the pod's port 8080 (1F90). */
function listSockets({ address }: Pod): string[] {
  const host = Buffer.from(address.split(".").map(Number).reverse()).toString("hex").toUpperCase();
  return readFileSync("/proc/net/tcp", "utf8")
    .split("\n")
    .filter((line) => line.includes(`${host}:1F90 00000000:0000 0A`))
    .map((line) => line.trim().split(/ +/)[9]);
}

test.after(async () => {
  for (const pod of pods) await pod.close();
  await servers.close();
  removeScratch(root);
});

async function start(version: string) {
  const address = `127.94.60.${10 + pods.length}`;
  const pod = await startPod({ binary: testHaproxy(version)!, address, identities, name: address, metricsPort: 9100 });
  pods.push(pod);
  const controller = new TestController(pod.client);
  return { pod, controller, first: await controller.load(filesFor(9001)) };
}

for (const version of haproxyVersions) {
  const check = needing(test, missingHaproxy(version));

  check(`the reload after failed ones keeps the listening sockets and their queues (${version})`, async () => {
    const { pod, controller } = await start(version);
    const sockets = listSockets(pod);
    assert.is(sockets.length, 1);
    // This connection keeps an older worker alive, which has no listeners to hand over.
    const idle = connect(8080, pod.address).on("error", () => {});
    await once(idle, "connect");
    await controller.load(filesFor(9002));
    for (const port of [70_000, 70_001]) assert.is((await controller.load(filesFor(port))).mode, "rejected");
    assert.is((await controller.load(filesFor(9001))).mode, "reload");
    await untilEqual(() => bodyOf(pod), "9001");
    idle.destroy();
    assert.equal(listSockets(pod), sockets);
  });

  check(
    `a reload counts as done, with a warning, if the old worker does not hand over its sockets (${version})`,
    async () => {
      const { pod, controller, first } = await start(version);
      const log = () => readFileSync(pod.logFile, "utf8");
      const { worker_pid: oldWorker } = first.haproxy!;
      process.kill(oldWorker, "SIGSTOP");
      const reload = controller.load(filesFor(9002));
      try {
        await until("the handover fails", () => log().includes("Failed to get the sockets"));
      } finally {
        process.kill(oldWorker, "SIGCONT");
      }
      const result = await reload;
      assert.equal(
        [result.mode, result.rollback, result.running_plan_id],
        ["reload", undefined, result.plan_id],
        result.reload?.output,
      );
      await untilEqual(() => bodyOf(pod), "9002");
      const metrics = await (await fetch(`http://${pod.address}:9100/metrics`)).text();
      assert.match(metrics, "haptic_agent_reload_alerts_total 1\n");
      assert.match(metrics, 'haptic_agent_reloads_total{result="loaded"} 2\n');
      await until("the warning", () => /"level":40.*agent\.reload_alert.*Failed to get the sockets/.test(log()));
    },
  );

  check(
    `after an alert about the configuration, the previous one serves and takes runtime changes (${version})`,
    async () => {
      const { pod, controller, first } = await start(version);
      const result = await controller.load(filesFor(9002, { "a/b": {} }));
      assert.equal([result.mode, result.running_plan_id], ["rejected", first.plan_id]);
      assert.match(await pod.runtime("show servers state one"), " 9001 ");
      const move = { kind: "server_set_addr", backend: "one", server: "s1", address: upstream, port: 9002 };
      assert.is((await controller.change(filesFor(9002), [move])).mode, "runtime");
      assert.match(await pod.runtime("show servers state one"), " 9002 ");
    },
  );
}

test.run();
