// runner: tier ci
/** A starting controller lets empty pods load its first plan while HAProxy checks it. The tests hold that check. */
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { get as getTls } from "node:https";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually, until } from "../../support/poll.ts";
import { writeScript } from "../../support/scripts.ts";
import { route, spec } from "../../unit/controller/isolation/config.ts";
import { get } from "../agent/harness.ts";
import { CONFIG } from "../harness/configuration.ts";
import { InProcessCluster } from "../harness/in-process.ts";

const answering = (name, comment = "") => route(name, { line: `http-request return status 200 # ${comment}` });
const statusOf = async (pod, host) => (await get(pod.address, host)).status;
const stateOf = (pod) => pod.client.state();

async function isReady({ address }) {
  const [response] = await once(getTls(`https://${address}:5555/readyz`, { rejectUnauthorized: false }), "response");
  return response.resume().statusCode === 200;
}

/** The controller's HAProxy waits for `release`, and rejects the word "unwanted", which the pods' HAProxy loads. */
function testStart(title, run) {
  test(title, async () => {
    const block = await takeAddresses();
    const cluster = await new InProcessCluster().open(block.pod(9));
    const [started, released] = ["started", "released"].map((name) => join(cluster.root, name));
    const script = `#!/bin/sh
case " $* " in *" -c "*)
  touch ${started}
  until [ -e ${released} ]; do sleep 0.05; done
  if grep -Rqs unwanted .; then echo "[ALERT] (1) : unwanted" >&2; exit 1; fi
esac
exec ${testHaproxy("3.4")} "$@"
`;
    const haproxyBinary = writeScript("haproxy", script);
    const release = () => writeFileSync(released, "");
    const startPod = (index, options) =>
      cluster.startPod(`pod-${index}`, block.pod(index), { allowsPreload: true, ...options });
    const startController = async (...objects) => {
      await cluster.apply(
        { apiVersion: CONFIG.target.apiVersion, kind: "HAProxyTemplateConfig", metadata: { name: CONFIG.name }, spec },
        ...objects,
      );
      await cluster.startReplica({ haproxyBinary });
      await until("the check starts", () => existsSync(started));
    };
    try {
      await run({ startPod, startController, release, cluster });
    } finally {
      release();
      await cluster.close();
      block.release();
    }
  });
}

async function restartAgent(pod) {
  await pod.agent().close();
  await pod.startAgent();
}

const untilReloadIsPending = (pod) =>
  until("a reload is pending", async () => (await stateOf(pod)).reload_pending_at !== undefined);

const untilPreloaded = (pod) => until("the pod is preloaded", async () => (await stateOf(pod)).running_plan_id !== "");

testStart(
  "a new HAProxy pod loads its first configuration during validation, but becomes ready only after validation passes",
  async (stage) => {
    const pod = await stage.startPod(0);
    assert.is(await isReady(pod), false);
    await stage.startController(answering("shop"));
    await untilPreloaded(pod);
    assert.equal([await statusOf(pod, "shop"), await isReady(pod)], [200, false]);
    const { haproxy } = await stateOf(pod);
    stage.release();
    await until("the pod is ready", () => isReady(pod));
    assert.equal((await stateOf(pod)).haproxy, haproxy);
  },
);

testStart(
  "after an agent restart, an HAProxy pod is ready only if its first configuration has passed validation",
  async (stage) => {
    const pod = await stage.startPod(0);
    await stage.startController(answering("shop"));
    await untilPreloaded(pod);
    await restartAgent(pod);
    assert.is(await isReady(pod), false);
    stage.release();
    await until("the pod is ready", () => isReady(pod));
    await restartAgent(pod);
    assert.is(await isReady(pod), true);
  },
);

testStart(
  "a pod whose first configuration fails validation stays unready until it reloads a valid one",
  async (stage) => {
    let now = 0;
    const pod = await stage.startPod(0, { reloadIntervalMs: 500, monotonic: () => now });
    await stage.startController(answering("shop"), answering("bad", "unwanted"));
    await untilPreloaded(pod);
    stage.release();
    await untilReloadIsPending(pod);
    assert.is(await isReady(pod), false);
    now = 3_600_000;
    await until("the pod is ready", () => isReady(pod));
    assert.is(await statusOf(pod, "shop"), 200);
    await eventually("the old worker has stopped", async () => (await statusOf(pod, "bad")) === 503);
  },
);

testStart(
  "an HAProxy pod running an invalid configuration is unready until it loads a new one, even if its agent sidecar restarts",
  async (stage) => {
    const pod = await stage.startPod(0, { reloadIntervalMs: 60_000 });
    await stage.startController(answering("shop"), answering("bad", "unwanted"));
    await untilPreloaded(pod);
    const preloaded = (await stateOf(pod)).running_plan_id;
    stage.release();
    await untilReloadIsPending(pod);
    await restartAgent(pod);
    await until("the pod is ready", () => isReady(pod));
    assert.is.not((await stateOf(pod)).running_plan_id, preloaded);
  },
);

testStart(
  "an HAProxy pod with a valid configuration stays ready if its agent sidecar restarts while a reload is pending",
  async (stage) => {
    const pod = await stage.startPod(0, { reloadIntervalMs: 60_000 });
    await stage.startController(answering("shop"));
    await untilPreloaded(pod);
    stage.release();
    await until("the pod is ready", () => isReady(pod));
    await stage.cluster.apply(answering("blog"));
    await untilReloadIsPending(pod);
    await restartAgent(pod);
    assert.is(await isReady(pod), true);
  },
);

testStart(
  "an HAProxy pod that cannot load its first configuration becomes ready once the controller sends a valid one",
  async (stage) => {
    const pod = await stage.startPod(0);
    await stage.startController(answering("shop"), route("bad", { line: "no-such-keyword" }));
    await until("the pod rejects the plan", async () => (await stateOf(pod)).last_apply?.ok === false);
    assert.is(await isReady(pod), false);
    stage.release();
    await until("the pod is ready", () => isReady(pod));
    assert.is(await statusOf(pod, "shop"), 200);
  },
);

testStart(
  "an HAProxy pod whose agent sidecar runs without --allow-preload gets its first configuration only after validation",
  async (stage) => {
    const other = await stage.startPod(0, { allowsPreload: false });
    const pod = await stage.startPod(1);
    await stage.startController(answering("shop"));
    await untilPreloaded(pod);
    assert.is((await stateOf(other)).applied_plan_id, "");
    stage.release();
    await eventually("it serves", async () => (await statusOf(other, "shop")) === 200);
  },
);

test.run();
