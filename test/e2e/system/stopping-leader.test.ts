// runner: shared process
/** A leader that gets SIGTERM publishes the owners of shared hosts before it stops. */
import { test as base } from "uvu";
import { rule } from "../../libraries/gateway/objects.ts";
import { sharedGateway, sharedRoute } from "../../libraries/gateway/shared-objects.ts";
import { basics, openIngress, SHARED, SHOP, TEAMS } from "../../libraries/owners/objects.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers, readAnswers } from "./answers.ts";
import { clusterObjects } from "./objects.ts";
import { System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const leaseTimes = { leaseDuration: "20s", renewDeadline: "15s", retryPeriod: "1s" };
/** Each write is a second later than the last, so that creation times differ. */
let seconds = 0;
const now = () => Date.now() + 1_000 * seconds;
const system = new System({ ...SHARED, size: 1, controller: { leaseTimes }, now });
test.after(() => system.close());

const asManifest = ({ metadata: { uid: _uid, creationTimestamp: _time, ...metadata }, ...object }) => ({
  ...object,
  metadata,
});

/** A later Ingress shows that the edit has been deployed. */
async function deploy(...objects): Promise<void> {
  const host = `marker-${++seconds}.test`;
  system.put(...[...objects, openIngress("cy/marker", host)].map(asManifest));
  await awaitAnswers(system, { [`${host}/`]: "cy/old" });
}

test("a renamed Ingress keeps its new host from a waiting route across a restart", async () => {
  const namespaces = [...TEAMS, "infra"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } }));
  await system.start([...(await clusterObjects()), ...namespaces, ...[...basics, sharedGateway()].map(asManifest)]);
  const first = openIngress("ann/first");
  await deploy(first);
  await deploy(sharedRoute("bob/shop", SHOP, [rule("/", "new")]));
  await deploy(openIngress("ann/second"));
  system.remove(first);
  await deploy();
  await system.stopReplica("a");
  await system.startReplica("b");
  await deploy();
  await readAnswers(system, { [`${SHOP}/`]: "ann/old" });
});

test.run();
