// runner: tier full
/** The library traefik in a controller that starts before Traefik's CRDs exist. */
import { resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import { ingress, send, startBackend, workload } from "../../libraries/harness/index.ts";
import { using } from "../../libraries/traefik/middlewares/sites.ts";
import { middleware, traefikCrds } from "../../libraries/traefik/objects.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";

const test = needing(base, missingHaproxy("3.4"));

async function installCrds({ api: { objects }, pods: [pod] }) {
  function apply(...list) {
    for (const { metadata, ...rest } of list.flat()) {
      const { name, namespace, labels = {}, annotations = {} } = metadata;
      objects.apply({ ...rest, metadata: { name, namespace, labels, annotations } });
    }
  }
  const expect = (host, outcome) =>
    until(`${host} results in ${outcome}`, async () => (await send(pod.spec.address, { host })).outcome === outcome);

  apply(workload(await startBackend("shop")), ingress("open", { "open.test/": "shop" }));
  apply(using("admin", "default-office@kubernetescrd", "admin.test/", "shop"));
  await expect("open.test", "shop");
  await expect("admin.test", 503);

  for (const crd of traefikCrds) objects.apply(crd);
  await until("Middlewares are served", () => objects.serves("traefik.io/v1alpha1", "Middleware"));
  apply(middleware("office", { ipAllowList: { sourceRange: ["192.0.2.1"] } }));
  await expect("admin.test", 403);
  apply(middleware("office", { ipAllowList: { sourceRange: ["127.0.0.0/8"] } }));
  await expect("admin.test", "shop");
}

test("an Ingress with a Middleware is closed until the CRD and the object exist", async () => {
  const log = [];
  const cluster = startDevCluster(
    {
      manifests: resolve(import.meta.dirname, "../../../examples/demo"),
      libraries: ["traefik"],
      haproxy: testHaproxy("3.4"),
      environment: process.env,
      pods: 1,
      controllers: 1,
      apiPort: 6443,
      httpPort: 8080,
      keep: false,
    },
    { line: (text) => void log.push(text) },
  );
  await cluster.live
    .then(() => installCrds(cluster.session))
    .catch((error) => assert.unreachable(`${error.stack}\n${log.join("\n")}`))
    .finally(() => cluster.stop());
});

test.run();
