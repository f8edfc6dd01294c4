/** Upgrades from the chart and image of release 0.1.0, on a real node and under load. */
// runner: limit 1800 s
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { buildRelease } from "../../parts/images.ts";
import { provideNode } from "../../parts/real-node.ts";
import { needing } from "../../support/skip.ts";
import { chart, Release, until } from "./release.ts";

const PREVIOUS = "0.1.0";
const test = needing(base, (await provideNode())?.reason);
const release = new Release();
const { kubectl, get, helm, upgrade, curl, withoutLoss, untilAllPodsRun } = release;
let previous;

const identity = async () => [
  await get("service/haptic", "{.metadata.uid} {.spec.clusterIP} {.spec.ports} {.status}"),
  await get("secret/haptic-agent-tls", "{.data}"),
  await get("secret/haptic-default-certificate", "{.data}"),
];

test.before(async () => {
  previous = await buildRelease(PREVIOUS);
  await release.start([previous.archive]);
  await upgrade({}, previous.chart, `--set-string=image.tag=${previous.tag}`);
  await until("the Ingress is served", async () => (await curl()).includes("hello"));
});
test.after(() => release.stop());

test("a failing validationTests entry stops helm upgrade before any Deployment, CRD or configuration changes", async () => {
  const generations = () => get("deployments,htplcfg,htpllib,crds", "{.items[*].metadata.generation}");
  const before = await generations();
  const failing = { fixtures: {}, assertions: [{ type: "contains", target: "haproxy.cfg", pattern: "absent text" }] };
  await assert.rejects(upgrade({ "controller.config.validationTests.mine": failing }), /haptic-preflight/);
  assert.match(await kubectl("logs", "job/haptic-preflight"), /mine[^]*absent text[^]* 1 failed/);
  assert.equal(await generations(), before);
});

test("upgrading only the agent sidecar's image keeps HAProxy's configuration and causes no reload", async () => {
  const [pod] = await release.podsOf("loadbalancer");
  const state = () => release.agentState(pod).catch(() => undefined);
  await release.node.kubectl("rollout", "status", "deployment/web");
  const before = await state();
  await withoutLoss(async () => {
    await kubectl("set", "image", `pod/${pod}`, "agent=localhost/haptic:test");
    await until("the new agent is attached", async () => {
      const now = await state();
      return now?.features.includes("large_sets") && now.haproxy;
    });
  });
  const after = await state();
  for (const key of ["applied_plan_id", "applied_plan_proof", "running_plan_id", "files", "haproxy"]) {
    assert.deepEqual(after[key], before[key], key);
  }
});

test("helm upgrade from 0.1.0 loses no request, and keeps the Service and the certificates", async () => {
  const before = await identity();
  await withoutLoss(async () => {
    await upgrade();
    await untilAllPodsRun("localhost/haptic:test");
    // A new controller leads and deploys only after the old leader has gone. That reload must lose no request either.
    await until("the new configuration is served", async () => /^server: haptic/im.test(await curl()));
  });
  assert.deepEqual(await identity(), before);
});

test("after an upgrade from 0.1.0, a changed serverHeader Helm value shows up in HTTP responses", async () => {
  await upgrade({ "controller.config.templatingSettings.extraContext.serverHeader": "mine" }, chart, "--no-hooks");
  await until("the header changes", async () => /^server: mine/im.test(await curl()));
});

test("helm rollback to 0.1.0 loses no request", () =>
  withoutLoss(async () => {
    await helm("rollback", "1");
    await untilAllPodsRun(previous.name);
  }));

test("helm upgrade --reuse-values from 0.1.0 loses no request", () =>
  withoutLoss(async () => {
    await upgrade({}, chart, "--reuse-values");
    await untilAllPodsRun("localhost/haptic:test");
  }));

test.run();
