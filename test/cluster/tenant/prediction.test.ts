// runner: limit 300 s
// runner: needs haproxy, helm, helm3, kubernetes
/** `explain`, `doctor` and `routes` for a user who may read one namespace of a real API server. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { needing } from "../../support/skip.ts";
import { missing, TenantCluster } from "./harness.ts";

const test = needing(base, missing);
const cluster = new TenantCluster();
/** The names and addresses of the other team's objects. */
const OTHER_TEAM = /payroll|salaries|wages|absent|10\.2\.0\.1/;
let haptic;

test.before(async () => {
  await cluster.start("127.98.164.1", { rbac: { configReaderGroups: ["system:serviceaccounts:dev"] } });
  haptic = cluster.addUser("developer", ["*"]);
});
test.after(() => cluster.close());

async function run(command) {
  const ran = await haptic(`${command} -n dev`);
  assert.doesNotMatch(ran.out + ran.err, OTHER_TEAM);
  return ran;
}

test("the groups may read the configuration, but neither the published files nor another namespace", () => {
  const may = (what) =>
    cluster.helm.plane.kubectl(["create", "-f", "-", "-o", "jsonpath={.status.allowed}"], {
      apiVersion: "authorization.k8s.io/v1",
      kind: "SubjectAccessReview",
      spec: { user: "someone", groups: ["system:serviceaccounts:dev"], resourceAttributes: { verb: "list", ...what } },
    }) === "true";
  const ofRelease = (resource) => may({ group: "haproxy-haptic.org", resource, namespace: "edge" });
  assert.deepEqual(["haproxytemplateconfigs", "haproxytemplatelibraries"].map(ofRelease), [true, true]);
  assert.deepEqual(["haproxycfgs", "haproxymapfiles", "haproxygeneralfiles"].map(ofRelease), [false, false, false]);
  assert.equal(may({ resource: "secrets", namespace: "edge" }), false);
  assert.equal(may({ group: "networking.k8s.io", resource: "ingresses", namespace: "payroll" }), false);
});

test("explain gives the reason for a 403, and says that it is a prediction and what it assumed", async () => {
  const { code, out, err } = await run("explain http://office.test/app");
  assert.equal(code, 0);
  assert.match(out, /^Result: +HAProxy answers 403\nCause: +The route's allow list rejects the address 192.0.2.1/);
  assert.match(out, /from haproxy-haptic.org\/allowlist-source-range of Ingress dev\/office/);
  assert.match(out, /Based on: +a prediction .* namespace dev, with HAProxyTemplateConfig edge\/haptic\n/);
  assert.match(out, /Not checked: Routes of other namespaces/);
  assert.match(err, /assuming a valid certificate in the Secret edge\/haptic-default-certificate/);
});

test("explain gives the reason for a 404, without the other team's rule for that path", async () => {
  const { json } = await run("explain http://shop.test/bonus -o json");
  assert.deepEqual([json.status, json.cause.reason, json.basis.source], [404, "no_path", "prediction"]);
  assert.deepEqual(
    json.lostRules.map(({ object }) => object),
    ["Ingress dev/shop"],
  );
});

test("explain gives the reason for a 503", async () => {
  const { json } = await run("explain http://crash.test/app -o json");
  assert.deepEqual([json.status, json.cause.message], [503, "Service dev/crashing has endpoints, but none is ready."]);
  assert.deepEqual(json.conditions, []);
});

test("doctor finds the namespace's failing routes", async () => {
  const { code, json } = await run("doctor -o json");
  assert.deepEqual([code, json.complete, json.prediction.basis.source], [1, true, "prediction"]);
  assert.deepEqual(
    json.findings.map((finding) => `${finding.code} ${finding.object}`),
    ["NoEndpoints Service dev/crashing", "ServiceNotFound Ingress dev/typo"],
  );
});

test("routes lists the namespace's routes with their access", async () => {
  const { json } = await run("routes -o json");
  assert.deepEqual([json.namespace, json.basis.source], ["dev", "prediction"]);
  assert.deepEqual(
    json.routes.map(({ object, open }) => `${object} ${open}`),
    ["Ingress dev/crash yes", "Ingress dev/office no", "Ingress dev/shop yes", "Ingress dev/typo no"],
  );
});

test.run();
