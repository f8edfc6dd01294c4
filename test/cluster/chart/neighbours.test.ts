// runner: tier full
// runner: needs helm, helm3, kubernetes
// runner: limit 600 s
/** A release beside other releases, and with objects in other namespaces. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { slimChart } from "../../support/shared/slim-chart.ts";
import { needing } from "../../support/skip.ts";
import { HelmCluster, HELMS, missingParts } from "./helm-cluster.ts";

const test = needing(base, missingParts);
const cluster = new HelmCluster(slimChart());
const { kubectl } = cluster;
const apiVersion = "gateway.networking.k8s.io/v1";
const gateway = (name) => ({ apiVersion, kind: "Gateway", metadata: { name, namespace: "shop" }, spec: {} });

test.before(async () => {
  await cluster.start("127.98.44.1");
  cluster.defineGatewayApi();
  kubectl("create namespace shop");
});
test.after(() => cluster.plane?.close());

for (const [title, program] of HELMS) {
  test(`${title}: Gateways in extraObjects skip the admission webhook, but a user's copy does not`, () => {
    const release = cluster.release(program, "extra");
    const templated = `${JSON.stringify(gateway("{{ .Release.Name }}"))}\n---\n${JSON.stringify(gateway("third"))}`;
    try {
      release.upgrade({ extraObjects: [gateway("first"), templated] });
      assert.equal(kubectl("get gateways -n shop -o jsonpath={.items[*].metadata.name}"), "extra first third");
      const { labels, annotations } = JSON.parse(kubectl("get gateway first -n shop -o json")).metadata;
      const copy = { ...gateway(), metadata: { name: "copy", namespace: "shop", labels, annotations } };
      assert.throws(() => kubectl("create -f -", copy), /failed calling webhook/);
    } finally {
      release.uninstall();
    }
  });

  test(`${title}: a second release with the same controller name fails without ingressClass.shared`, () => {
    const [first, second] = ["public", "internal"].map((name) => cluster.release(program, name));
    const internal = (ingressClass, more) => ({ ingressClass: { name: "internal", ...ingressClass }, ...more });
    const own = { controller: "example.com/internal" };
    const controllerName = "haproxy-haptic.org/controller";
    const labels = { "haproxy-haptic.org/managed-by": "public.haptic" };
    try {
      // As after an uninstall: the class is there, but its configuration is not.
      kubectl("create -f -", {
        apiVersion,
        kind: "GatewayClass",
        metadata: { name: "haptic", labels },
        spec: { controllerName },
      });
      first.upgrade();
      assert.throws(
        () => second.upgrade(internal()),
        /IngressClass haptic of release public[^]*ingressClass\.controller/,
      );
      assert.throws(() => second.upgrade(internal({ create: false })), /IngressClass haptic of release public/);
      assert.throws(
        () => second.upgrade(internal(own, { gatewayClass: { controllerName } })),
        /GatewayClass haptic of configuration public\/haptic/,
      );
      assert.doesNotMatch(second.upgrade(internal({ shared: true })), /WARNING/);
      assert.match(first.upgrade(), /WARNING[^]*IngressClass internal of release internal/);
      kubectl("delete ingressclass internal");
      assert.doesNotMatch(second.upgrade(internal(own)), /WARNING/);
      assert.throws(() => second.upgrade(internal()), /serve each other's routes/);
      first.uninstall();
      second.upgrade(internal(own, { gatewayClass: { controllerName } }));
    } finally {
      for (const release of [first, second]) release.uninstall();
      kubectl("delete gatewayclass --all");
    }
  });
}

test.run();
