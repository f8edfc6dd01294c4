/** `k8sResources` and `statusPatch` from template to API server. The tests build on one another. */
import { setTimeout as delay } from "node:timers/promises";
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import { ignoreNotFound } from "../../../src/adapters/kube/index.ts";
import { isFullTier } from "../../support/tier.ts";
import { type Cluster, respondWith, targetOf, watch } from "./harness.ts";

const INGRESSES = Number(process.env["HAPTIC_TEST_INGRESSES"] ?? (isFullTier ? 1_000 : 20));
const ANY = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
const FOREIGN = { controllerName: "other", parentRef: { name: "theirs" } };

const statusSnippet = (source: string, template: string) => ({
  requires: [source],
  incremental: { source, effects: ["statusPatch"] },
  template,
});
const ready = (status: string, reason: string) =>
  `map[string]any{"parents": []any{map[string]any{"controllerName": "haptic", "parentRef": map[string]any{"name": "edge"}, "conditions": []any{condition("Ready", "${status}", "${reason}", "", toint(dig(item, "metadata", "generation")), "")}}}}`;
const ignoreFields = ["status", "metadata.managedFields"];
const SPEC = {
  watchedResources: {
    routes: watch("Route", { fieldSelector: "spec.class=ours", ignoreFields }),
    ingresses: watch("Ingress", { fieldSelector: "spec.ingressClassName=ours", ignoreFields }),
  },
  dataplane: { driftPreventionInterval: "1s", configPublishInterval: "100ms" },
  haproxyConfig: respondWith("{{ len(resources.routes.List()) }}", '{{ render_glob "status-*" }}'),
  templateSnippets: {
    "status-routes": statusSnippet(
      "routes",
      `{{ statusPatch(item, map[string]any{"rendered": ${ready("False", "Pending")}, "deployed": ${ready("True", "Deployed")}}, map[string]any{"parents": map[string]any{"controllerName": "haptic"}}) }}`,
    ),
    "status-ingresses": statusSnippet(
      "ingresses",
      '{{ statusPatch(item, map[string]any{"deployed": map[string]any{"loadBalancer": map[string]any{"ingress": []any{map[string]any{"ip": "192.0.2.1"}}}}}) }}',
    ),
  },
};
const services = {
  template: `{% for _, route := range resources.routes.List() %}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ route.metadata.name }}
  namespace: default
spec:
  ports:
    - port: {{ dig(route, "spec", "port") }}
{% end %}`,
};
const manifest = (apiVersion: string, kind: string, metadata: object, body: object) => ({
  template: JSON.stringify(
    { apiVersion, kind, metadata: { namespace: "default", ...metadata }, ...body },
    undefined,
    1,
  ),
});
const cache = (image: string) => ({
  createOnlyFields: ["spec.replicas"],
  ...manifest(
    "apps/v1",
    "Deployment",
    { name: "cache" },
    {
      spec: {
        replicas: 2,
        selector: { matchLabels: { app: "cache" } },
        template: { metadata: { labels: { app: "cache" } }, spec: { containers: [{ name: "cache", image }] } },
      },
    },
  ),
});
const shared = (annotations = {}) =>
  manifest("v1", "ConfigMap", { name: "shared", annotations }, { data: { ours: "1" } });

export function writeBackContract(test: Test, start: () => Promise<Cluster>): void {
  let cluster: Cluster;
  let replica: Awaited<ReturnType<Cluster["startReplica"]>>;
  const configure = (more = {}) => cluster.configure({ ...SPEC, k8sResources: { services, ...more } });
  const putRoute = (name: string, port: number, routeClass = "ours") =>
    cluster.put("Route", name, { spec: { class: routeClass, port } });
  const putIngress = (name: string, ingressClassName = "ours") =>
    cluster.put("Ingress", name, {
      spec: { ingressClassName, defaultBackend: { service: { name, port: { number: 80 } } } },
    });
  const hasPorts = (name: string, ports?: string) =>
    cluster.until(
      `Service ${name} has ports ${ports}`,
      async () => (await cluster.get("Service", name))?.spec.ports.map(({ port }) => port).join() === ports,
    );
  const hasAddress = (name: string, ip?: string) =>
    cluster.until(
      `Ingress ${name} has address ${ip}`,
      async () => (await cluster.get("Ingress", name)).status?.loadBalancer?.ingress?.[0].ip === ip,
    );
  const parents = async (name: string) => (await cluster.get("Route", name)).status?.parents ?? [];
  const isDeployed = (name: string) =>
    cluster.until(`Route ${name} is deployed`, async () =>
      (await parents(name)).some((parent) => parent.conditions?.[0].reason === "Deployed"),
    );
  const settled = () =>
    cluster.until("the queues are empty", () => {
      const writers = Object.values(replica.variables["writeBack"]());
      // Only two of the three write-back queues hold objects. The third is for EndpointSlices of the HAProxy pods, and
      // this configuration renders none.
      return writers.filter(({ objects }) => objects > 0).length === 2 && writers.every(({ queued }) => queued === 0);
    });

  test.before(async () => {
    cluster = await start();
    await cluster.define("Route", ["v1"], {
      spec: ANY,
      status: { type: "object", required: ["parents"], properties: { parents: { type: "array", items: ANY } } },
    });
    await configure();
    replica = await cluster.startReplica("one");
  });
  test.after(() => cluster.close());

  test("a Service rendered from a template is created, updated, recreated if deleted, and pruned", async () => {
    await putRoute("a", 80);
    await hasPorts("a", "80");
    const {
      labels,
      ownerReferences: [owner],
    } = (await cluster.get("Service", "a")).metadata;
    assert.equal(
      [labels["haproxy-haptic.org/managed-by"], owner.name, owner.controller],
      ["default.main", "main", true],
    );
    await putRoute("a", 81);
    await hasPorts("a", "81");
    await cluster.remove("Service", "a");
    await hasPorts("a", "81");
    await cluster.remove("Route", "a");
    await hasPorts("a", undefined);
  });

  test("a deleted object is restored only while the garbage collector would keep it", async () => {
    // Objects in the configuration's namespace have the configuration as a further owner.
    const namespace = "kube-system";
    const finalizers = {
      kept: [],
      finalizing: ["example.com/wait"],
      foreground: ["foregroundDeletion"],
      gone: [],
      replaced: [],
    };
    const names = Object.keys(finalizers);
    const owners = { ...targetOf("Secret"), namespace };
    const createOwner = (name) =>
      cluster.admin.create(owners, {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name, finalizers: finalizers[name] },
      });
    const listDependents = async () =>
      (await Promise.all(names.map((name) => cluster.get("ConfigMap", name, namespace)))).flatMap(
        (each) => each?.metadata.name ?? [],
      );
    const templates = {};
    for (const name of names) {
      const { uid } = (await createOwner(name)).metadata;
      const ownerReferences = [{ apiVersion: "v1", kind: "Secret", name, uid }];
      templates[name] = manifest("v1", "ConfigMap", { name, namespace, ownerReferences }, {});
    }
    await configure(templates);
    await cluster.until("all are created", async () => (await listDependents()).length === names.length);
    const writer = () => replica.variables["writeBack"]().resourceApplier;
    await cluster.until("the queue is empty", () => writer().queued === 0);
    const appliedBefore = writer().applied;

    for (const name of ["finalizing", "foreground", "gone", "replaced"]) await cluster.admin.delete(owners, name);
    await createOwner("replaced");
    // "kept" goes last, so that its return shows that the controller has seen all deletions.
    for (const name of names.toReversed()) {
      await ignoreNotFound(cluster.admin.delete({ ...targetOf("ConfigMap"), namespace }, name));
    }
    await cluster.until("one is restored", async () => (await listDependents()).includes("kept"));
    await cluster.until("the queue is empty", () => writer().queued === 0);
    assert.equal(await listDependents(), ["kept", "finalizing"]);
    assert.is(writer().applied - appliedBefore, 2);
    await configure();
    await cluster.until("all are pruned", async () => (await listDependents()).length === 0);
  });

  test("a rendered Service that the API server rejects is reported, and other Services are still applied", async () => {
    await putRoute("bad", 99_999);
    await putRoute("good", 80);
    await hasPorts("good", "80");
    await cluster.until("it is reported", () =>
      replica
        .faults()
        .some(({ object, reason }) => object === "Service default/bad" && reason === "ResourceApplyFailed"),
    );
    await cluster.remove("Route", "bad");
    await cluster.until("the fault is cleared", () => replica.faults().length === 0);
  });

  test("the controller writes to a ConfigMap that it did not create only if the template sets the annotation ownership: partial", async () => {
    await cluster.put("ConfigMap", "shared", { data: { theirs: "1" } });
    await configure({ shared: shared() });
    await cluster.until("it is reported", () =>
      replica.faults().some(({ message }) => message.includes("not managed by this configuration")),
    );
    await configure({ shared: shared({ "haproxy-haptic.org/ownership": "partial" }) });
    await cluster.until("it is applied", async () => "ours" in (await cluster.get("ConfigMap", "shared")).data);
    await configure();
    await settled();
    const { data, metadata } = await cluster.get("ConfigMap", "shared");
    assert.equal(
      [data, metadata.labels, metadata.annotations, metadata.ownerReferences],
      [{ ours: "1", theirs: "1" }, undefined, undefined, undefined],
    );
  });

  test("the controller recreates an object to change an immutable field only if it created the object", async () => {
    const annotations = { "haproxy-haptic.org/immutable-field": "data.owner" };
    const frozen = (name, owner) =>
      manifest("v1", "ConfigMap", { name, annotations }, { immutable: true, data: { owner } });
    const ownerOf = async (name) => (await cluster.get("ConfigMap", name))?.data.owner;
    await cluster.put("ConfigMap", "foreign", { data: { owner: "them" } });
    for (const owner of ["a", "b"]) {
      await configure({ frozen: frozen("frozen", owner), foreign: frozen("foreign", owner) });
      await cluster.until(`the owner is ${owner}`, async () => (await ownerOf("frozen")) === owner);
    }
    await cluster.until("the other is reported", () =>
      replica.faults().some(({ object }) => object === "ConfigMap default/foreign"),
    );
    assert.is(await ownerOf("foreign"), "them");
    await configure();
    await settled();
  });

  test("with createOnlyFields, a manually scaled Deployment keeps its replicas when its template changes", async () => {
    const spec = async () => (await cluster.get("Deployment", "cache"))?.spec;
    await configure({ cache: cache("v1") });
    await cluster.until("it is created", async () => (await spec())?.replicas === 2);
    await cluster.patch("Deployment", "cache", { spec: { replicas: 5 } }, "scale");
    await configure({ cache: cache("v2") });
    await cluster.until("it is updated", async () => (await spec()).template.spec.containers[0].image === "v2");
    assert.is((await spec()).replicas, 5);
  });

  test("status.parents keeps other controllers' entries when this controller adds or removes its own", async () => {
    await putRoute("b", 80);
    await isDeployed("b");
    await cluster.patch("Route", "b", { status: { parents: [FOREIGN] } }, "status");
    await isDeployed("b");
    const [foreign, ours] = await parents("b");
    assert.equal(foreign, FOREIGN);
    ours.conditions[0].lastTransitionTime = "2020-01-01T00:00:00Z";
    await cluster.patch("Route", "b", { status: { parents: [ours, FOREIGN] } }, "status");
    await putRoute("b", 81);
    await cluster.until(
      "the generation is observed",
      async () => (await parents("b"))[0].conditions[0].observedGeneration === 2,
    );
    assert.is((await parents("b"))[0].conditions[0].lastTransitionTime, "2020-01-01T00:00:00Z");
    await putRoute("b", 81, "theirs");
    await cluster.until("our entry is removed", async () => (await parents("b")).length === 1);
    assert.equal(await parents("b"), [FOREIGN]);
  });

  test("the controller removes its own status conditions from a resource and keeps other controllers'", async () => {
    const items = { ...ANY, required: ["type"], properties: { type: { type: "string" } } };
    const conditions = {
      type: "array",
      items,
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["type"],
    };
    await cluster.define("Gadget", ["v1"], { status: { type: "object", properties: { conditions } } });
    await cluster.put("Gadget", "alone");
    await cluster.put("Gadget", "shared");
    await cluster.patch("Gadget", "shared", { status: { conditions: [{ type: "Foreign" }] } }, "status");
    const hasConditions = (name: string, types: string) =>
      cluster.until(
        `Gadget ${name} has conditions "${types}"`,
        async () =>
          ((await cluster.get("Gadget", name)).status?.conditions ?? []).map(({ type }) => type).join() === types,
      );
    const snippet = statusSnippet(
      "gadgets",
      '{{ statusPatch(item, map[string]any{"rendered": map[string]any{"conditions": []any{condition("Ready", "True", "Ready", "", 1, "")}}}) }}',
    );
    await cluster.configure({
      ...SPEC,
      watchedResources: { ...SPEC.watchedResources, gadgets: watch("Gadget") },
      templateSnippets: { ...SPEC.templateSnippets, "status-gadgets": snippet },
      k8sResources: { services, cache: cache("v2") },
    });
    await hasConditions("alone", "Ready");
    await hasConditions("shared", "Foreign,Ready");
    await configure({ cache: cache("v2") });
    await hasConditions("alone", "");
    await hasConditions("shared", "Foreign");
  });

  test("an Ingress gets its status address in one write, and loses it when its IngressClass changes", async () => {
    for (let index = 0; index < INGRESSES; index++) await putIngress(`web-${index}`);
    await hasAddress(`web-${INGRESSES - 1}`, "192.0.2.1");
    await settled();
    assert.is(replica.kube.counters.writes["ingresses/status"], INGRESSES);
    await putIngress("web-0", "theirs");
    await hasAddress("web-0", undefined);
  });

  test("an Ingress moved to another class loses its status address, unless a second HAPTIC installation also wrote that address", async () => {
    await cluster.put("HAProxyTemplateConfig", "other", {
      spec: { ...SPEC, podSelector: { matchLabels: { a: "b" } } },
    });
    const status = { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } };
    for (const [name, remaining] of [
      ["gone", undefined],
      ["other", "192.0.2.1"],
    ]) {
      const isShared = async () =>
        (await cluster.get("Ingress", name)).metadata.managedFields.some((each) => each.manager.endsWith(".main"));
      await putIngress(name, "theirs");
      await cluster.admin.apply(
        targetOf("Ingress"),
        { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { name }, status },
        { subresource: "status", fieldManager: `haptic/default.${name}` },
      );
      await putIngress(name);
      await cluster.until("the status is shared", isShared);
      await putIngress(name, "theirs");
      await cluster.until("the status is released", async () => !(await isShared()));
      await hasAddress(name, remaining);
    }
  });

  test("a new leader neither deletes nor rewrites up-to-date rendered objects and status", async () => {
    const { uid } = (await cluster.get("Service", "good")).metadata;
    const former = replica;
    replica = await cluster.startReplica("two");
    await former.close();
    await settled();
    assert.equal(
      Object.keys(replica.kube.counters.writes).filter((resource) =>
        /^(services|deployments|routes|ingresses)/.test(resource),
      ),
      [],
    );
    assert.is((await cluster.get("Service", "good")).metadata.uid, uid);
    await hasAddress("web-1", "192.0.2.1");
  });

  test("an idle controller writes only its Lease, even if the API server normalizes a rendered object", async () => {
    const applied = () => replica.variables["writeBack"]().resourceApplier.applied;
    const appliedBefore = applied();
    await configure({
      cache: cache("v2"),
      secret: manifest("v1", "Secret", { name: "copy", namespace: "kube-system" }, { stringData: { a: "b" } }),
    });
    await cluster.until(
      "it is created",
      async () => (await cluster.get("Secret", "copy", "kube-system")) !== undefined,
    );
    assert.is((await cluster.get("Secret", "copy", "kube-system")).metadata.ownerReferences, undefined);
    await settled();
    const { writes } = replica.kube.counters;
    const before = { ...writes };
    await delay(2_500);
    assert.equal(
      Object.keys(writes).filter((resource) => writes[resource] !== before[resource]),
      ["leases"],
    );
    assert.is(applied() - appliedBefore, 1);
  });

  test("a starting controller removes generated objects and status that became stale while it was down", async () => {
    await replica.close();
    await configure();
    await putRoute("good", 80, "theirs");
    await putIngress("web-1", "theirs");
    await cluster.put("Service", "derived", {
      metadata: { labels: { "haproxy-haptic.org/managed-by": "default.main" } },
      spec: { ports: [{ port: 1 }] },
    });
    replica = await cluster.startReplica("three");
    await hasPorts("good", undefined);
    await hasAddress("web-1", undefined);
    await cluster.until(
      "the inventory is empty",
      async () => (await cluster.get("HAProxyTemplateConfig", "main")).status.writeBack.resources.length === 0,
    );
    assert.equal(
      [
        await cluster.get("Deployment", "cache"),
        await cluster.get("Secret", "copy", "kube-system"),
        await parents("good"),
      ],
      [undefined, undefined, []],
    );
    await hasPorts("derived", "1");
    await hasAddress("web-2", "192.0.2.1");
  });

  test("after a leader change, the Service generated for a deleted route is removed, but a quarantined route keeps its Service", async () => {
    const failing =
      '{% for _, route := range resources.routes.List() %}{% if dig(route, "spec", "port") == 13 %}{{ fail("bad port") }}{% end %}{% end %}';
    await configure({ services: { template: failing + services.template }, cache: cache("cache:1") });
    await cluster.until("the configuration is active", () => cluster.get("Deployment", "cache"));
    await Promise.all([putRoute("edited", 80), putRoute("removed", 80)]);
    await Promise.all([hasPorts("edited", "80"), hasPorts("removed", "80")]);
    const stored = async () => (await cluster.get("Secret", "main-quarantine"))?.metadata.resourceVersion;
    const before = await stored();
    await putRoute("edited", 13);
    await cluster.until(
      "the quarantine is stored",
      async () => replica.variables["inputRejections"]().length === 1 && (await stored()) !== before,
    );
    await replica.close();
    await cluster.remove("Route", "removed");
    replica = await cluster.startReplica("four");
    await hasPorts("removed", undefined);
    await hasPorts("edited", "80");
  });

  test("a quarantined route without an earlier revision delays only the cleanup of what it may own", async () => {
    const template = `{% for _, route := range resources.routes.List() %}
{% if dig(route, "spec", "port") == 13 %}{{ fail("bad port") }}{% end %}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ route.metadata.name }}
  namespace: default
{% if route.metadata.name != "unowned" %}
  ownerReferences:
    - {apiVersion: {{ route.apiVersion }}, kind: Route, name: {{ route.metadata.name }}, uid: "{{ route.metadata.uid }}"}
{% end %}
spec:
  ports:
    - port: 81
{% end %}`;
    await cluster.remove("Route", "edited");
    await configure({ services: { template } });
    for (const name of ["broken", "moved", "unowned"]) {
      await putRoute(name, 81);
      await Promise.all([hasPorts(name, "81"), isDeployed(name)]);
    }
    await replica.close();
    await Promise.all([putRoute("broken", 13), putRoute("moved", 81, "theirs"), putRoute("unowned", 81, "theirs")]);
    await Promise.all([putRoute("healthy", 81), putIngress("web-2", "theirs")]);
    replica = await cluster.startReplica("five");
    await Promise.all([hasAddress("web-2", undefined), hasPorts("moved", undefined)]);
    await cluster.until("the moved route has no status", async () => (await parents("moved")).length === 0);
    assert.not.equal(replica.variables["inputRejections"]()[0].serving, "last accepted revision");
    await Promise.all([hasPorts("broken", "81"), hasPorts("unowned", "81"), isDeployed("broken")]);

    await putRoute("broken", 13, "theirs");
    await Promise.all([hasPorts("broken", undefined), hasPorts("unowned", undefined)]);
    await cluster.until("the released route has no status", async () => (await parents("broken")).length === 0);
  });
}
