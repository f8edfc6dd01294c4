// runner: needs policy-engine
// runner: limit 1800 s
/** The trial of an upgrade with Helm, on a real node under traffic and NetworkPolicies. The tests build on one another. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { enforcePolicies, missingPolicyEngine, policyEngineImage } from "../../../parts/policy-engine/index.ts";
import { provideNode } from "../../../parts/real-node.ts";
import { needing } from "../../../support/skip.ts";
import { hapticCommand } from "../../../../src/toolkit/devcluster/host/self-command.ts";
import { containerPeer } from "../network-policies/peers.ts";
import { chart, NAMESPACE, until } from "../release.ts";
import { OFFICE_ONLY, SHORT_TIMEOUT, SLOW, TrialSite, VALUES, withHeader } from "./site.ts";

const test = needing(base, (await provideNode())?.reason ?? missingPolicyEngine());
const site = new TrialSite();
const { release } = site;
const { kubectl, get } = release;

const folder = mkdtempSync(join(tmpdir(), "haptic-trial-"));
const WEBHOOK_PORT = 9443;

const VALIDATOR = join(import.meta.dirname, "../../../../examples/validator/validator.mjs");
const socketPath = "/var/run/haptic-validators/domains.sock";
const VALIDATOR_PODS = {
  "controller.extraVolumes": [{ name: "script", configMap: { name: "domain-validator" } }],
  "controller.sidecars": [
    {
      name: "domains",
      image: "localhost/haptic:test",
      command: ["node", "/validator/validator.mjs", socketPath, "example.com"],
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
      volumeMounts: [
        { name: "validators", mountPath: "/var/run/haptic-validators" },
        { name: "script", mountPath: "/validator" },
      ],
    },
  ],
};

const valuesWith = (config, more = {}) => ({ ...VALUES, "controller.config": config, ...more });
const upgrade = (config = {}, more = {}) => release.upgrade(valuesWith(config, more));
const doctor = () => release.node.exec(hapticCommand(["doctor", "-n", NAMESPACE])).catch(String);
const untilTrialPodIsGone = () =>
  until("the trial pod is gone", async () => (await site.trialPods()).length === 0, 120);

const assertWithdrawn = (config, status) =>
  site.assertWithdrawn(() => assert.rejects(upgrade(config), /haptic-trial/), status);

test.before(async () => {
  await site.start([(await policyEngineImage(folder)).archive]);
  await enforcePolicies(release.node, WEBHOOK_PORT);
});
test.after(async () => {
  await release.stop();
  rmSync(folder, { recursive: true, force: true });
});

test("a first installation is not tried", async () => {
  await upgrade();
  await site.untilServed();
  assert.equal(await site.countTrials(), 0);
});

test("the policies keep other pods from the agents, which each trial's Job must reach", async () => {
  const [{ status }] = await site.haproxyPods();
  const stranger = containerPeer(release.node, "default", "deployment/web", "web");
  assert.deepEqual(await stranger.connect([{ name: "agent", host: status.podIP, port: 5555 }]), { agent: "dropped" });
});

test("a bad timeout fails the upgrade, leaves the release untouched, and is explained everywhere", async () => {
  const message = await assertWithdrawn(SHORT_TIMEOUT, 504);
  console.log(message);
  assert.match(
    message,
    /^ingress\/default\/slow\S*: 504 from HAProxy.* on the trial pod, and 0 of \d+ on the others$/m,
  );
  assert.match(message, /add \{status: 504.*\} to trial.expect/);
  assert.ok((await kubectl("logs", "job/haptic-trial")).includes(`Withdrawn: ${message}`));
  assert.equal((await site.events("TrialWithdrawn"))[0].message, message);
  assert.match(await doctor(), /warning TrialWithdrawn: .*\n.*answers differently/);
});

test("the same upgrade fails again without a trial", async () => {
  await assert.rejects(upgrade(SHORT_TIMEOUT), /haptic-trial/);
  assert.match((await site.result()).message, /withdrawn before/);
  assert.equal(await site.countTrials(), 1);
});

test("a blocking snippet fails the upgrade", async () => {
  assert.match(await assertWithdrawn(OFFICE_ONLY, 403), /add \{status: 403, reason: office_only\} to trial.expect/);
});

test("the same snippet passes once its 403 is announced, and its revert is not tried", async () => {
  const announced = { "trial.expect": [{ status: 403, reason: "office_only" }] };
  assert.match(await site.assertPasses(() => upgrade(OFFICE_ONLY, announced), [200, 403]), /matched trial.expect/);
  const address = await release.address();
  await until("the guard is active", async () => (await site.request(address, SLOW)).endsWith(" 403"));
  const trials = await site.countTrials();
  await upgrade();
  assert.match((await site.result()).message, /returns to the previous release/);
  assert.equal(await site.countTrials(), trials);
  await site.untilServed();
});

test("a harmless header and a validator sidecar pass, and fail no request", async () => {
  await kubectl("create", "configmap", "domain-validator", `--from-file=${VALIDATOR}`);
  const config = { ...withHeader("harmless"), validators: [{ name: "domains", socketPath, files: ["maps/host.map"] }] };
  await site.assertPasses(async () => {
    await upgrade(config, VALIDATOR_PODS);
    await site.untilHeaderIs("harmless");
  });
});

test("a new image passes, and fails no request, also on a Gateway's port", async () => {
  await release.node.exec(["ctr", "-n", "k8s.io", "images", "tag", "localhost/haptic:test", "localhost/haptic:next"]);
  const upgradeImage = () => release.upgrade(valuesWith(withHeader("next")), chart, "--set=image.tag=next");
  const message = await site.assertPasses(async () => {
    const upgrading = upgradeImage();
    await Promise.race([upgrading, site.untilTrialServes()]);
    const [{ spec, status }] = await site.trialPods();
    assert.equal(spec.containers[0].image, "localhost/haptic:next");
    const slices = ["endpointslices", "--selector=gateway.networking.k8s.io/gateway-name=edge", "--output=json"];
    await until("the Gateway has the trial pod", async () =>
      (await release.node.kubectl("get", ...slices)).includes(`"${status.podIP}"`),
    );
    await upgrading;
  });
  console.log(message);
  assert.match(await doctor(), /note TrialPassed/);
});

test("during a trial, revocations reach every pod, and after the Job is killed its pod drains", async () => {
  const failures = await site.failuresDuring(async () => {
    const upgrading = upgrade(withHeader("killed"), { "trial.duration": "10m" }).catch((error) => error);
    await site.untilTrialServes();
    const addresses = (await site.haproxyPods()).map(({ status }) => `${status.podIP}:8080`);
    assert.equal(addresses.length, 3);
    const askAll = (...args) => Promise.all(addresses.map((address) => site.request(address, ...args)));
    const allAnswer = async (status) =>
      (await askAll("staff.example.com", "-u", "alice:first")).every((answer) => answer.endsWith(status));
    assert.ok(await allAnswer("200"));
    await site.setPassword("second");
    await until("every pod rejects the old password", () => allAnswer("401"), 20);

    const names = await release.node.kubectl(
      "get",
      "pods",
      "-l",
      "app=slow",
      "-o",
      "jsonpath={.items[*].metadata.name}",
    );
    const [removed, kept] = names.split(" ");
    await release.node.kubectl("label", "pod", removed, "listed-");
    const usesOnlyKept = async () =>
      (await Promise.all([1, 2, 3, 4].map(() => askAll(SLOW)))).flat().every((answer) => answer === `${kept} 200`);
    await until("no pod uses the removed endpoint", usesOnlyKept, 20);

    // Without a chance to delete the pod, as when the Job runs out of memory.
    await kubectl("exec", "job/haptic-trial", "--", "sh", "-c", "kill -9 $(cat /proc/1/task/1/children)").catch(String);
    assert.match(String(await upgrading), /haptic-trial/);
    assert.equal(await get("job/haptic-trial", "{.metadata.ownerReferences[*].name}"), "haptic-trial");
    await until("the trial pod has ended", async () => (await site.trialPods())[0].status.phase === "Succeeded", 150);
  });
  assert.deepEqual(failures, []);
});

test("after Helm is interrupted and the Job deleted, the pod drains and goes", async () => {
  const failures = await site.failuresDuring(async () => {
    const values = valuesWith(withHeader("interrupted"), {
      "trial.duration": "10m",
      "image.repository": "localhost/haptic",
      "image.tag": "next",
    });
    const flags = Object.entries(values).map(([key, value]) => `--set-json=${key}=${JSON.stringify(value)}`);
    const command = ["helm", "upgrade", "haptic", chart, "-n", NAMESPACE, ...flags];
    const helm = release.node.spawn(["sh", "-c", '"$@" & read -r _; kill $!; wait', "sh", ...command]);
    await site.untilTrialServes();
    helm.stdin.end("\n");
    await until("Helm has ended", () => helm.exitCode !== null);
    await kubectl("delete", "job/haptic-trial");
    await untilTrialPodIsGone();
  });
  assert.deepEqual(failures, []);
  assert.match((await site.result()).message, /The Job was stopped/);
});

test("changed ports are inconclusive, and an uninstall leaves nothing", async () => {
  await assert.rejects(upgrade({}, { "haproxy.ports.http": 8088 }), /haptic-trial/);
  assert.match((await site.result()).message, /cannot be tried, because it changes the pods' ports/);
  await release.helm("uninstall");
  const kinds = "pods,jobs,configmaps,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings";
  let left;
  await until(
    () => `nothing is left: ${left}`,
    async () => (left = (await kubectl("get", kinds, "--output=name")).match(/.*haptic.*/g)) === null,
  );
});

test.run();
