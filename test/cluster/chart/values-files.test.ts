/** The values files in the chart. test/e2e/docs/production.test.ts sends them traffic, and test/e2e/install/cloud rolls them. */
// runner: tier ci
// runner: needs helm
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { chart, everything, helm, notesOf, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const fileOf = (name) => `--values=${chart}/values-${name}.yaml`;
const ENFORCER = "admissions.enforcer/disabled";

/** The seconds for which a deleted HAProxy pod serves as before, and those that it then has left. */
function stoppingOf(release) {
  const { containers, terminationGracePeriodSeconds } = release.pod("haproxy");
  const command = containers[0].lifecycle.preStop.exec.command.join(" ");
  assert.match(command, /haptic agent drain/);
  const sleep = Number(/ sleep (\d+)$/.exec(command)?.[1] ?? 0);
  return { sleep, left: terminationGracePeriodSeconds - sleep };
}

test("the chart and its subcharts pass strict linting", () => helm(["lint", "--strict", "--with-subcharts", chart]));

for (const [name, sleep] of Object.entries({ eks: 150, gke: 20, aks: 20, metallb: 0 })) {
  test(`with the values for ${name}, a deleted pod serves for ${sleep} s, and keeps the default time to drain`, async () => {
    assert.deepEqual(stoppingOf(await renderSlimChart({}, fileOf(name))), { sleep, left: 120 });
  });
}

test("a stopping controller drains its webhook, unless it has validators or a short grace period", async () => {
  const drainWith = async (controller) => {
    const [{ env }] = (await renderSlimChart({ controller })).pod("controller").containers;
    return env.find(({ name }) => name === "WEBHOOK_DRAIN_MAX_WAIT")?.value;
  };
  const validators = [{ name: "domains", socketPath: "/var/run/haptic-validators/a.sock", files: ["maps/host.map"] }];
  assert.equal(await drainWith({}), "3s");
  assert.equal(await drainWith({ config: { validators } }), undefined);
  assert.equal(await drainWith({ terminationGracePeriodSeconds: 7 }), undefined);
});

test("the notes warn if the grace period does not cover the preStop sleep and the drain", async () => {
  const notes = (gracePeriodSeconds) =>
    notesOf({ haproxy: { gracePeriodSeconds, lifecycle: { preStop: { exec: { command: ["sleep", "150"] } } } } });
  assert.match(await notes(194), /WARNING: A stopping HAProxy pod may be killed.* take 195 s/);
  assert.doesNotMatch(await notes(195), /WARNING/);
});

test("the values for AKS keep its enforcer from a webhook's selector, and exclude AKS's namespaces in its place", async () => {
  const own = { key: "istio-injection", operator: "DoesNotExist" };
  const values = { controller: { webhook: { namespaceSelector: { matchExpressions: [own] } } } };
  const read = async (...args) => {
    const { metadata, webhooks } = (await renderSlimChart(...args)).get("ValidatingWebhookConfiguration");
    const keys = webhooks.map(({ namespaceSelector }) =>
      namespaceSelector?.matchExpressions.map(({ key }) => key).join(),
    );
    return [metadata.annotations?.[ENFORCER], ...new Set(keys)];
  };
  assert.deepEqual(await read(values, fileOf("aks")), [
    "true",
    "istio-injection,control-plane,kubernetes.azure.com/managedby",
  ]);
  assert.deepEqual(await read({}, fileOf("aks")), [undefined, undefined]);
  assert.deepEqual(await read(values), [undefined, "istio-injection"]);
});

test("with the production values and every feature, no volume keeps Cluster Autoscaler from removing a node", async () => {
  const release = await renderSlimChart(everything, fileOf("production"), "--api-versions=monitoring.coreos.com/v1");
  const workloads = ["Deployment", "StatefulSet"].flatMap(release.all);
  assert.ok(workloads.length > 2);
  for (const { metadata, spec } of workloads.map((each) => each.spec.template)) {
    const listed = metadata.annotations?.["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"]?.split(",");
    const local = spec.volumes.filter(
      ({ hostPath, emptyDir }) => hostPath ?? (emptyDir && emptyDir.medium !== "Memory"),
    );
    assert.deepEqual(
      listed ?? [],
      local.map(({ name }) => name),
    );
  }
});

test("with the production values, controllers are admitted to an agent by labels alone, which a stopping pod keeps", async () => {
  const release = await renderSlimChart({}, fileOf("production"), "--api-versions=monitoring.coreos.com/v1");
  const labelsOf = (name) => release.get("Deployment", `haptic-${name}`).spec.template.metadata.labels;
  const { podSelector, ingress } = release.get("NetworkPolicy", "haptic-haproxy").spec;
  const { from } = ingress.find(({ ports }) => ports.some(({ port }) => port === 5555));
  assert.partialDeepStrictEqual(labelsOf("haproxy"), podSelector.matchLabels);
  assert.partialDeepStrictEqual(labelsOf("controller"), from[0].podSelector.matchLabels);
});

test.run();
