/** What the commands assume around a user's files. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { parseObjects } from "../../../src/engine/config/index.ts";
import { type Loaded, loadObjects } from "../../../src/toolkit/input/loading.ts";
import {
  type ClusterModel,
  describeModel,
  modelCluster,
  modelVersions,
} from "../../../src/toolkit/input/model/cluster-model.ts";
import { gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { endpointSlice, ingress, service } from "../../libraries/harness/objects.ts";

const parse = (objects: object[]) => parseObjects(objects.map((each) => JSON.stringify(each)).join("\n"), "app.json");
const platform = loadObjects(parse([]), "app.json", { bundled: ["default"] });
const files = (...objects: object[]): Loaded => ({ ...platform, resources: parse(objects).objects });
const model = (...objects: object[]) => modelCluster(files(...objects), { standIns: true });
const ofKind = ({ loaded }: ClusterModel, kind: string) =>
  loaded.resources.map(({ object }) => object).filter((each) => each.kind === kind);
const portsOf = (each: ClusterModel) =>
  ofKind(each, "EndpointSlice").flatMap(({ ports }) => ports.map(({ port }) => port));
const notesOf = (each: ClusterModel) => describeModel(each).join("\n");

const shop = ingress("shop", { "shop.test/": "web" }, { ingressClassName: "haptic", tls: [{ secretName: "shop" }] });
const web = service("web", { selector: { app: "web" }, ports: [{ port: 80, targetPort: "http" }] });
const pod = (app = "web", name = "http") => ({
  metadata: { name: "web", labels: { app } },
  spec: { containers: [{ name: "app", ports: [{ name, containerPort: 3000 }] }] },
});
const workload = (kind: string, spec: object = { template: pod() }) => ({
  apiVersion: "apps/v1",
  kind,
  metadata: { name: "web" },
  spec,
});
const ingressClass = (name: string, controller = "haproxy-haptic.org/ingress") => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name },
  spec: { controller },
});

test("every kind of workload gives its Service a pod on the container's port", async () => {
  for (const each of [
    ...["Deployment", "StatefulSet", "DaemonSet", "Job", "Rollout"].map((kind) => workload(kind)),
    workload("CronJob", { jobTemplate: { spec: { template: pod() } } }),
    { apiVersion: "v1", kind: "Pod", ...pod() },
  ]) {
    const result = await model(shop, web, each);
    assert.deepEqual([portsOf(result), result.unused], [[3000], []], each.kind);
  }
});

test("a Service can select pods by the labels that Kubernetes adds", async () => {
  const POD_NAME = "statefulset.kubernetes.io/pod-name";
  for (const [kind, selector, ports, start = 0] of [
    ["StatefulSet", { [POD_NAME]: "web-1" }, [3000]],
    ["StatefulSet", { [POD_NAME]: "web-2" }, []],
    ["StatefulSet", { [POD_NAME]: "web-2" }, [3000], 1],
    ["StatefulSet", { [POD_NAME]: "other-0" }, []],
    ["StatefulSet", { app: "web", "apps.kubernetes.io/pod-index": "0" }, [3000]],
    ["Deployment", { [POD_NAME]: "web-0" }, []],
    ["Job", { "job-name": "web" }, [3000]],
  ]) {
    const owner = workload(kind, { template: pod(), replicas: 2, ordinals: { start } });
    const result = await model(shop, service("web", { ...web.spec, selector }), owner);
    assert.deepEqual(portsOf(result), ports, JSON.stringify([kind, selector]));
  }
});

test("a Service that would have no pod in a cluster gets none, and the reason is given", async () => {
  for (const [spec, reason] of [
    [{ template: pod("wbe") }, /selector matches no workload/],
    [{ template: pod(), replicas: 0 }, /0 replicas/],
    [{ template: pod("web", "htp") }, /no container has a port named http/],
  ]) {
    const result = await model(shop, web, workload("Deployment", spec));
    assert.deepEqual(portsOf(result), []);
    assert.match(notesOf(result), reason);
  }
});

test("given EndpointSlices are kept as they are, even without endpoints", async () => {
  const slice = endpointSlice("web", { endpoints: [] });
  assert.deepEqual(ofKind(await model(shop, web, workload("Deployment"), slice), "EndpointSlice"), [slice]);
});

test("a missing Service or Gateway is assumed only if its namespace has no other", async () => {
  const api = route("api", [rule("/", "web")]);
  assert.match(
    notesOf(await model(api)),
    /Gateway default\/edge, with HTTP on \*:80, HTTPS on \*:443[^]*the Service default\/web, which/,
  );
  const result = await model(api, service("wbe"), gateway("egde", [listener("http", "HTTP", 80)]));
  assert.doesNotMatch(result.assumed.join(), /default\/(web|edge)/);
  assert.match(notesOf(result), /left out: HTTPRoute default\/api: the Gateway default\/edge is unknown/);
});

test("without stand-ins, an Ingress gets only its class", async () => {
  const { assumed } = await modelCluster(files(shop, web, workload("Deployment")), { standIns: false });
  assert.deepEqual(assumed, ["the IngressClass haptic, which the files do not contain"]);
});

test("an unknown class is undecided, and another controller's is only unserved", async () => {
  const other = ingress("other", { "other.test/": "web" }, { ingressClassName: "nginx" });
  const count = ({ unserved, undecided }: ClusterModel) => [unserved.length, undecided.length];
  assert.deepEqual(count(await model(shop, other)), [1, 1]);
  assert.deepEqual(count(await model(shop, other, ingressClass("nginx", "example.com/other"))), [1, 0]);
});

test("two versions get equal stand-ins, but none for what the new one deletes", async () => {
  const [before, after] = await modelVersions(files(shop), files(ingress("a", { "a.test/": "api" }), shop), {
    standIns: true,
  });
  for (const kind of ["IngressClass", "Secret", "EndpointSlice"]) {
    assert.notDeepEqual(ofKind(before, kind), []);
    assert.deepEqual(ofKind(after, kind), ofKind(before, kind));
  }
  const complete = files(shop, web, workload("Deployment"), ingressClass("haptic"));
  const [, reduced] = await modelVersions(complete, files(shop, web), { standIns: true });
  assert.deepEqual([ofKind(reduced, "IngressClass"), portsOf(reduced)], [[], []]);
});

test("only a request diff assumes an auth Service, and the Secret of a source", async () => {
  const annotations = {
    "haproxy-haptic.org/auth-url": "http://login.auth.svc/check",
    "haproxy.org/auth-secret": "users",
  };
  const source = {
    ...service("users", { encryptedData: { auth: "a" } }),
    apiVersion: "bitnami.com/v1alpha1",
    kind: "SealedSecret",
  };
  const given = files(ingress("a", { "a.test/": "web" }, {}, annotations), source);
  assert.doesNotMatch((await modelCluster(given, { standIns: true })).assumed.join(), /login|users/);
  const { assumed } = await modelCluster(given, { standIns: true, guardInputs: true });
  assert.match(
    assumed.join(),
    /Service auth\/login exists.*Secret default\/users, which the SealedSecret users provides/,
  );
});

test("an object that is defined twice is reported", async () => {
  assert.match(notesOf(await model(shop, shop)), /app.json:1: Ingress default\/shop .* is defined again in app.json:2/);
});

test("null fields are dropped on loading, except in kinds that may keep them", () => {
  const custom = { ...service("own", { value: null }), apiVersion: "example.com/v1" };
  const { objects } = parse([
    ingress("a", {}, { tls: null }),
    route("b", [{ filters: null }], { parentRefs: null }),
    custom,
  ]);
  assert.deepEqual(
    objects.map(({ object }) => object.spec),
    [{ rules: [] }, { rules: [{}] }, { value: null }],
  );
});

test.run();
