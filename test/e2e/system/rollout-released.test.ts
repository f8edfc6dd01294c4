// runner: tier full
// runner: limit 900 s
/** Helm replaces the libraries before the controllers. Meanwhile, either version must go on with its work. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import * as kube from "../../../src/adapters/kube/index.ts";
import { startController } from "../../../src/controller/index.ts";
import { withBundledLibraries } from "../../../src/engine/config/index.ts";
import { send } from "../../libraries/harness/index.ts";
import { importReleased } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { whileStatusesHold } from "./list-clients.ts";
import { BAD_CIPHERS, clusterObjects, endpoints, ingress, tenant } from "./objects.ts";
import { eventually, System } from "./system.ts";

const today = { ...kube, startController, withBundledLibraries };
const released = await importReleased(
  ...["adapters/kube", "controller", "engine/config"].map((part) => `src/${part}/index.ts`),
);

const test = needing(base, missingHaproxy("3.4"));
const system = new System({ size: 1 });
test.after(() => system.close());

const STATUSES = { "ann.test 192.0.2.1": 200, "keys.test 192.0.2.1": 401, "zip.test 192.0.2.1": 200 };
let changes = 0;

const awaitBackend = (host: string, color: string) =>
  eventually(`${host} reaches the ${color} backend`, async () => {
    const responses = await Promise.all(system.pods.map(({ address }) => send(address, { host })));
    return responses.every(({ outcome }) => outcome === color);
  });

async function assertChangesFlow(): Promise<void> {
  changes += 1;
  const color = changes % 2 === 0 ? "blue" : "green";
  const host = `new-${changes}.test`;
  system.put(endpoints("ann", color));
  assert.is(await system.submit(ingress("ann", `new-${changes}`, ["/"], {}, { host })), "admitted");
  assert.match(await system.submit(ingress("ann", "bad", ["/bad"], BAD_CIPHERS)), /denied/);
  await awaitBackend(host, color);
  await awaitBackend("zip.test", color);
}

async function replaceLibraries(product): Promise<void> {
  system.use(product);
  system.configure({});
  await eventually("the leader has judged the libraries", () => {
    const [{ metadata, status }] = system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig");
    return status.observedGeneration === metadata.generation && !status.validationMessage.startsWith("Holding");
  });
}

async function rollOut(product, oldReplica: string, newReplica: string): Promise<void> {
  await replaceLibraries(product);
  await assertChangesFlow();
  await system.addPod();
  await system.startReplica(newReplica);
  await system.admitOnStandby();
  await assertChangesFlow();
  await system.stopReplica(oldReplica);
  await assertChangesFlow();
  await system.settle();
}

test("the last release serves", async () => {
  system.use(released);
  await system.start([
    ...(await clusterObjects()),
    ...(await tenant("ann")),
    ingress("ann", "keys", ["/"], { "api-key-secret": "keys" }, { host: "keys.test" }),
    ingress("ann", "zip", ["/"], { "compress-enable": "true", "rate-limit-rps": "100000" }, { host: "zip.test" }),
  ]);
  await assertChangesFlow();
});

test("endpoints, admission and new pods work throughout an upgrade", () =>
  whileStatusesHold(system, STATUSES, () => rollOut(today, "a", "b")));

test("they work throughout a rollback", () => whileStatusesHold(system, STATUSES, () => rollOut(released, "b", "c")));

test.run();
