/** Two releases on a real node, one of Helm 4 and one of Helm 3: hooks, `--wait`, autoscaling and their classes. */
// runner: needs helm3
// runner: limit 1500 s
import assert from "node:assert/strict";
import { join } from "node:path";
import { test as base } from "uvu";
import { crdFiles } from "../../conformance/cluster.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { provideNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { chart, NAMESPACE, Release, until } from "./release.ts";

const test = needing(base, (await provideNode())?.reason ?? missingPrograms("helm3"));
const release = new Release();
const { kubectl, get, helm, upgrade, curl } = release;

const gateway = {
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "Gateway",
  metadata: { name: "shop", namespace: "default" },
  spec: { gatewayClassName: "haptic", listeners: [{ name: "http", protocol: "HTTP", port: 80 }] },
};
const values = { "controller.replicas": 1, extraObjects: [gateway] };
const autoscaled = { ...values, "haproxy.autoscaling": { enabled: true, minReplicas: 2 } };
const invalid = { "controller.config.templateSnippets.global-settings-900.template": "{{ typo }}" };
const trueConditions = () => get("htplcfg/haptic", '{.status.conditions[?(@.status=="True")].type}');

const upgradeInternal = (settings) =>
  release.node.exec([
    programPath("helm3"),
    ..."upgrade --install internal --namespace=internal --create-namespace".split(" "),
    timeoutFlag(300),
    chart,
    "--set=image.repository=localhost/haptic,image.tag=test,controller.replicas=1,haproxy.replicas=1",
    "--set=ingressClass.name=internal,crds.upgradeJob.enabled=false",
    ...Object.entries(settings).map(([key, value]) => `--set-json=${key}=${JSON.stringify(value)}`),
  ]);

async function classFindings(namespace) {
  const doctor = [process.execPath, join(chart, "../../bin/haptic.mjs"), "doctor", "-n", namespace, "-o", "json"];
  const { findings } = JSON.parse(await release.node.exec(["sh", "-c", '"$@" || true', "sh", ...doctor]));
  return findings.filter(({ code }) => code.startsWith("Class")).map(({ code, object }) => `${code} ${object}`);
}

test.before(async () => {
  await release.start();
  await release.node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
});
test.after(() => release.stop());

test("after a Helm 4 install, a Gateway is Programmed and HTTPS serves the default certificate", async () => {
  await upgrade(values);
  const programmed = ["wait", "gateway/shop", "--for=condition=Programmed", timeoutFlag(120)];
  await release.node.kubectl(...programmed);
  await until("the Ingress is served", async () => (await curl()).includes("hello"));
  const url = `https://${await release.address()}/`;
  assert.match(await release.node.exec(["curl", "-sk", `-m${scaled(10)}`, "-w", "%{certs}", url]), /default\.invalid/);
});

test("a Helm upgrade with autoscaling enabled keeps the existing HAProxy pods", async () => {
  const pods = await release.podsOf("loadbalancer");
  for (const revision of [2, 3]) {
    await upgrade(autoscaled, chart, "--no-hooks");
    assert.deepEqual(await release.podsOf("loadbalancer"), pods, `revision ${revision}`);
  }
});

test("Helm 4's upgrade --wait fails on an invalid configuration, and rollback restores the valid one", async () => {
  await assert.rejects(upgrade({ ...autoscaled, ...invalid }, chart, "--no-hooks"), /HAProxyTemplateConfig.*Failed/);
  assert.equal(await trueConditions(), "Stalled");
  assert.match(await curl(), /hello/);
  await helm("rollback");
  assert.match(await trueConditions(), /^Validated/);
  await until("it is deployed", async () => (await trueConditions()) === "Validated Deployed");
});

test("Helm 3 refuses a second release with the same controller name, or with an invalid configuration", async () => {
  await assert.rejects(upgradeInternal({}), /serve each other's routes/);
  await assert.rejects(
    upgradeInternal({ "ingressClass.shared": true, ...invalid }),
    /job internal-haptic-preflight failed/,
  );
  assert.match(await release.node.kubectl("-n", "internal", "logs", "job/internal-haptic-preflight"), /typo/);
  await release.node.exec([programPath("helm3"), "uninstall", "internal", "--namespace=internal"]);
});

test("Events and `haptic doctor` report an IngressClass or GatewayClass served by two Helm releases", async () => {
  await upgradeInternal({ "ingressClass.shared": true, "preRolloutValidation.enabled": false });
  const events = ["get", "events", "--field-selector=reason=ClassOfAnotherRelease", "--output=json"];
  const subjects = async () =>
    JSON.parse(await release.node.kubectl(...events)).items.map(
      ({ involvedObject: { kind, name } }) => `${kind} ${name}`,
    );
  await until("both classes have an Event", async () => new Set(await subjects()).size >= 2, 300);
  const classes = ["IngressClass internal", "GatewayClass internal"];
  assert.deepEqual(new Set(await subjects()), new Set(classes));
  assert.deepEqual(
    await classFindings(NAMESPACE),
    classes.map((name) => `ClassOfAnotherRelease ${name}`),
  );
});

test("changing a Helm release's controller name recreates its GatewayClass with the new controllerName", async () => {
  await kubectl("delete", "ingressclass", "internal");
  await upgradeInternal({ "ingressClass.controller": "example.com/internal", "preRolloutValidation.enabled": false });
  const controllerName = () => get("gatewayclass/internal", "{.spec.controllerName}").catch(String);
  await until("the class is recreated", async () => (await controllerName()) === "example.com/internal", 300);
  assert.deepEqual([await classFindings(NAMESPACE), await classFindings("internal")], [[], []]);
});

test.run();
