/** Upgrades from the first release that installs the bundled libraries, on a real node and under load. */
// runner: limit 1800 s
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { buildRelease } from "../../parts/images.ts";
import { provideNode } from "../../parts/real-node.ts";
import { needing } from "../../support/skip.ts";
import { Release, until } from "./release.ts";

const PREVIOUS = "0.2.0-preview";
const test = needing(base, (await provideNode())?.reason);
const release = new Release();
const { get, helm, upgrade, curl, withoutLoss, untilAllPodsRun } = release;
let previous;

const identity = async () => [
  await get("service/haptic", "{.metadata.uid} {.spec.clusterIP} {.status}"),
  await get("secret/haptic-agent-tls", "{.data}"),
  await get("secret/haptic-default-certificate", "{.data}"),
];

test.before(async () => {
  previous = await buildRelease(PREVIOUS);
  await release.start([previous.archive]);
  await upgrade({}, previous.chart, `--set-string=image.tag=${previous.tag}`);
  await release.node.kubectl("rollout", "status", "deployment/web");
  await until("the Ingress is served", async () => (await curl()).includes("hello"));
});
test.after(() => release.stop());

test(`helm upgrade from ${PREVIOUS} loses no request, and keeps the Service and the certificates`, async () => {
  const before = await identity();
  await withoutLoss(async () => {
    await upgrade();
    await untilAllPodsRun("localhost/haptic:test");
  });
  assert.deepEqual(await identity(), before);
});

test(`helm rollback to ${PREVIOUS} loses no request`, () =>
  withoutLoss(async () => {
    await helm("rollback", "1");
    await untilAllPodsRun(previous.name);
  }));

test.run();
