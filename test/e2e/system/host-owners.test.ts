// runner: tier full
// runner: alone
// runner: limit 900 s
/** 10,000 hosts on the shared address keep their owner when controllers change. */
import { createHash } from "node:crypto";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { joinBlocks } from "../../../src/engine/plan/index.ts";
import { readPublishedMap } from "../../../src/adapters/publish/index.ts";
import { rule } from "../../libraries/gateway/objects.ts";
import { handingOver, sharedGateway, sharedRoute } from "../../libraries/gateway/shared-objects.ts";
import {
  basics,
  guardedRoute,
  openIngress,
  REJECTED,
  SHARED,
  SHOP,
  TEAMS,
  WILDCARD,
  wildcardListener,
} from "../../libraries/owners/objects.ts";
import { importFrom } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { CONFIG } from "../harness/configuration.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { clusterObjects } from "./objects.ts";
import { eventually, System } from "./system.ts";

// Both controllers render in this process, which delays the Lease's renewals.
const leaseTimes = { leaseDuration: "20s", renewDeadline: "15s", retryPeriod: "1s" };
const test = needing(base, missingHaproxy("3.4"));
const system = new System({ ...SHARED, size: 1, controller: { leaseTimes } });
test.after(() => system.close());

const asManifest = ({ metadata: { uid: _uid, creationTimestamp: _time, ...metadata }, ...object }) => ({
  ...object,
  metadata,
});
/** These names compress badly. */
const hosts = Array.from(
  { length: 10_000 },
  (_, index) => `${createHash("sha1").update(`${index}`).digest("hex")}.corp.test`,
);
const routes = Array.from({ length: hosts.length / 16 }, (_, index) => {
  const route = sharedRoute(`ann/app-${index}`, "", [rule("/", "new")]);
  return { ...route, spec: { ...route.spec, hostnames: hosts.slice(index * 16, (index + 1) * 16) } };
});
const edge = (spec = {}) => asManifest(sharedGateway("infra/shared", [wildcardListener()], spec));
const served = { [`${SHOP}/admin`]: 403, [`${hosts[0]}/`]: "ann/new", [`${hosts.at(-1)}/`]: "ann/new" };
const stopped = Object.fromEntries(Object.keys(served).map((request) => [request, 404]));

async function countPublishedOwners(): Promise<number> {
  const place = { namespace: "default", configName: CONFIG.name, map: "shared-hand-overs.map" };
  const file = await readPublishedMap(system.client, place, AbortSignal.timeout(scaled(60_000)));
  return (
    joinBlocks(file?.blocks ?? [])
      .toString()
      .split("|owner Gateway/infra/shared;ann;").length - 1
  );
}

/** Shows that the current leader has deployed a render. */
async function deployIngress(name: string): Promise<void> {
  system.put(asManifest(openIngress(`bob/${name}`, `${name}.test`)));
  await awaitAnswers(system, { [`${name}.test/`]: "bob/old" });
}

test("the published record has every host", async () => {
  const namespaces = [...TEAMS, "infra"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } }));
  const objects = [...basics, openIngress("ann/shop"), handingOver(guardedRoute("ann/shop")), ...routes].map(
    asManifest,
  );
  await system.start([...(await clusterObjects()), ...namespaces, edge(), ...objects]);
  await awaitAnswers(system, served);
  await eventually("the record is published", async () => (await countPublishedOwners()) === hosts.length + 1);
});

test("0.4.0 finds the hand-over in that publication", async () => {
  const { readPublished, deployedStateFromPlan } = await importFrom(
    "0.4.0",
    "src/publish/index.ts",
    "src/render/index.ts",
  );
  const published = await eventually("the publication is complete", () =>
    readPublished(system.client, "default", CONFIG.name, AbortSignal.timeout(scaled(60_000))),
  );
  const lines = deployedStateFromPlan(published).currentFiles["shared-hand-overs.map"].split("\n");
  assert.equal(
    lines.filter((line) => line.endsWith(" Gateway/infra/shared")),
    [`${SHOP}| Gateway/infra/shared`],
  );
});

test("a later wildcard Ingress takes no host after a failover", async () => {
  await system.startReplica("b");
  await whileAnswering(system, served, async () => {
    system.put(asManifest(openIngress("ann/previews", WILDCARD)));
    await awaitAnswers(system, { "preview.corp.test/": "ann/old" });
    await system.stopReplica("a", "kill");
    await deployIngress("failover");
  });
});

test("a Gateway that breaks while no controller runs keeps its hosts", async () => {
  await system.stopReplica("b");
  system.put(edge(REJECTED));
  await system.startReplica("c");
  await deployIngress("restart");
  await awaitAnswers(system, stopped);
  system.put(edge());
  await awaitAnswers(system, served);
  assert.equal(await system.quarantined(), []);
});

test.run();
