// runner: tier full
// runner: needs haproxy, kubernetes
// runner: limit 600 s
/** ClusterTrustBundles and address routability against a real API server with the CRDs of Gateway API 1.7. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { CONFIG } from "../../e2e/harness/configuration.ts";
import { InProcessCluster, POD_LABELS, readObjects } from "../../e2e/harness/in-process.ts";
import { FaultProxy } from "../../e2e/system/api-faults/proxy.ts";
import { gateway, listener, problems, route, rule, resource } from "../../libraries/gateway/objects.ts";
import { issue, service } from "../../libraries/harness/index.ts";
import { missingGo } from "../../support/go-modules.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";

const test = needing(base, missingRealPlane() ?? missingGo());
const own = {
  ...EMPTY_CONFIG,
  metadata: { name: CONFIG.name, namespace: "default" },
  spec: { podSelector: { matchLabels: POD_LABELS } },
};
const { config, libraries } = withBundledLibraries(["cluster-trust-bundles"], own);

const caCertificateRefs = [{ group: "certificates.k8s.io", kind: "ClusterTrustBundle", name: "pods" }];
const objects = [
  gateway("edge", [listener("http", "HTTP", 80)], { addresses: [{ routability: "Cluster" }, {}] }),
  service("web", { ports: [{ port: 80 }] }),
  route("web", [rule("/", "web")]),
  resource("BackendTLSPolicy", "web", {
    targetRefs: [{ group: "", kind: "Service", name: "web" }],
    validation: { hostname: "web.test", caCertificateRefs },
  }),
].map((object) => ({ ...object, metadata: { name: object.metadata.name, namespace: "default" } }));

/** Kubernetes serves ClusterTrustBundles by default from 1.37. */
const WITHOUT_BUNDLES = { KUBE_APISERVER_ARGS: "--runtime-config=certificates.k8s.io/v1/clustertrustbundles=false" };

async function findBundleApiVersion(cluster) {
  const stable = await cluster.admin.resources("certificates.k8s.io/v1");
  return `certificates.k8s.io/${stable.some(({ kind }) => kind === "ClusterTrustBundle") ? "v1" : "v1beta1"}`;
}

async function withCluster(env, run) {
  const cluster = await new InProcessCluster().open(await startRealPlane("127.41.9.83", env));
  const proxy = await new FaultProxy(cluster.plane).start();
  const startReplica = (identity) =>
    cluster.startReplica({ identity, kube: cluster.connect(proxy.url), relativeBaseDir: true });
  const list = async (kind) => (await cluster.admin.list(await cluster.targetOf("v1", kind))).items;
  const waitForEvent = (wanted) =>
    eventually(
      `an Event ${wanted}`,
      async () => (await list("Event")).some(({ reason }) => reason === wanted),
      120_000,
    );
  try {
    await cluster.define(...crdFiles("1.7.1").flatMap((file) => readObjects(file)));
    await cluster.apply(
      ...libraries.map(({ object }) => ({ ...object, spec: { ...object.spec, validationTests: undefined } })),
      config,
      ...objects,
    );
    await run({ cluster, list, waitForEvent, proxy, startReplica, replica: await startReplica("a") });
  } finally {
    await cluster.close();
    proxy.close();
  }
}

test("without the ClusterTrustBundle API a reference is InvalidKind, and each address gets its type of Service", () =>
  withCluster(WITHOUT_BUNDLES, async ({ list, waitForEvent }) => {
    await waitForEvent("InvalidKind");
    await eventually(
      "both Services exist",
      async () => {
        const services = (await list("Service")).filter(({ metadata }) => metadata.name.startsWith("gateway-edge"));
        assert.equal(services.map(({ spec }) => spec.type).sort(), ["ClusterIP", "LoadBalancer"]);
        return true;
      },
      60_000,
    );
  }));

test("the status reports routability and a later ClusterTrustBundle, which a denied watch does not remove", () =>
  withCluster({ KUBE_TRUST_BUNDLES: "1" }, async ({ cluster, waitForEvent, proxy, startReplica, replica }) => {
    await waitForEvent("InvalidCACertificateRef");
    const { ca } = await issue(["web.test"]);
    await cluster.apply({
      apiVersion: await findBundleApiVersion(cluster),
      kind: "ClusterTrustBundle",
      metadata: { name: "pods" },
      spec: { trustBundle: ca },
    });
    await cluster.startPod("haproxy", "127.41.9.84");
    const statusOf = async (kind) =>
      (await cluster.admin.list(await cluster.targetOf("gateway.networking.k8s.io/v1", kind))).items[0].status;
    await eventually(
      "the status is written",
      async () => {
        assert.is(problems((await statusOf("BackendTLSPolicy")).ancestors[0]), "");
        const status = await statusOf("Gateway");
        assert.equal(
          status.addresses.map(({ routability }) => routability),
          ["Cluster"],
        );
        // Nothing provides load balancers here.
        assert.match(problems(status), "AddressesAssigned=False/PartiallyAssigned");
        return true;
      },
      90_000,
    );

    const waitForFault = ({ faults }, pattern) =>
      eventually(`a fault matches ${pattern}`, () => pattern.test(JSON.stringify(faults())), 120_000);
    const policyStatus = async () => (await statusOf("BackendTLSPolicy")).ancestors[0];
    proxy.fail("clustertrustbundles", 403);
    await waitForFault(replica, /WatchFailed/);
    const edited = structuredClone(objects.at(-1));
    edited.spec.validation.hostname = "other.test";
    await cluster.apply(edited);
    const hasSeenEdit = async () => (await policyStatus()).conditions[0].observedGeneration === 2;
    await eventually("the edited policy is rendered", hasSeenEdit, 90_000);
    assert.is(problems(await policyStatus()), "");

    // A new controller has no earlier bundles, so it must not deploy.
    await replica.close();
    await waitForFault(await startReplica("b"), /may not list and watch clustertrustbundles/);
    assert.is(problems(await policyStatus()), "");
  }));

base.run();
