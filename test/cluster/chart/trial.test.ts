/** What the chart tells `haptic trial`, and what it lets the Job do. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { renderSlimChart } from "./render.ts";

async function renderTrial(values = {}) {
  const chart = await renderSlimChart({ ...values, trial: { enabled: true, ...values.trial } });
  return { ...chart, plan: JSON.parse(chart.get("ConfigMap", "haptic-trial-plan").data["trial-plan"]) };
}

const matches = (labels, selector) => Object.entries(selector).every(([key, value]) => labels[key] === value);

test("with trials off, no object mentions them", async () => {
  const { documents } = await renderSlimChart({
    networkPolicy: { enabled: true },
    cache: { varnish: { enabled: true } },
  });
  assert.deepEqual(
    documents.filter((text) => /haptic-trial|component.{1,3}trial|org\/(trial|cache-origin)/.test(text)),
    [],
  );
});

test("the trial pod is in the release's Service, but is no origin of the cache and has no token", async () => {
  const { get, plan } = await renderTrial({ cache: { varnish: { enabled: true } } });
  const origin = get("Service", "haptic-cache-origin").spec.selector;
  assert.ok(matches(plan.pod.metadata.labels, get("Service", "haptic").spec.selector));
  assert.ok(!matches(plan.pod.metadata.labels, origin));
  assert.ok(matches(get("Deployment", "haptic-haproxy").spec.template.metadata.labels, origin));
  assert.equal(plan.pod.spec.automountServiceAccountToken, false);
  assert.equal(plan.pod.spec.activeDeadlineSeconds, get("Job", "haptic-trial").spec.activeDeadlineSeconds);
  assert.deepEqual(get("PodDisruptionBudget", "haptic-haproxy").spec.selector.matchExpressions, [
    { key: "haproxy-haptic.org/trial", operator: "DoesNotExist" },
  ]);
});

test("the Job reaches the agents, and may write only its pod, its result and itself", async () => {
  const { all, get } = await renderTrial({
    networkPolicy: { enabled: true },
    controller: { watchNamespaces: ["shop"] },
  });
  const { labels } = get("Job", "haptic-trial").spec.template.metadata;
  const [agents] = get("NetworkPolicy", "haptic-haproxy").spec.ingress;
  assert.ok(agents.from.some(({ podSelector }) => matches(labels, podSelector.matchLabels)));
  const roles = [...all("Role"), ...all("ClusterRole")].filter(({ metadata }) => metadata.name.includes("-trial"));
  const writes = roles
    .flatMap(({ rules }) => rules)
    .filter(({ verbs }) => verbs.some((verb) => !/get|list|watch/.test(verb)));
  assert.deepEqual(
    writes.map(({ resources, resourceNames = [] }) => [...resources, ...resourceNames].join(" ")),
    ["pods", "events", "configmaps haptic-trial-result", "jobs haptic-trial"],
  );
  assert.ok(roles.some(({ metadata }) => metadata.namespace === "shop"));
});

test("the digest follows what a trial tests, and the needs what it cannot", async () => {
  const { get, plan } = await renderTrial();
  assert.deepEqual(JSON.parse(get("ConfigMap", "haptic-trial").data.release), plan.release);
  const compare = async (values) => {
    const { release, obstacle } = (await renderTrial(values)).plan;
    const needs = Object.keys(release.needs).filter((name) => release.needs[name] !== plan.release.needs[name]);
    return [release.digest === plan.release.digest ? "same" : "changed", ...needs, obstacle].join(" ").trim();
  };
  for (const [values, expected] of [
    [{ trial: { attempt: 2, duration: "1m" }, haproxy: { replicas: 5 } }, "same"],
    [{ image: { repository: "example.com/other" } }, "changed"],
    [{ controller: { config: { templatingSettings: { extraContext: { timeouts: { server: "2s" } } } } } }, "changed"],
    [{ haproxy: { ports: { http: 8088 } } }, "changed the pods' ports"],
    [{ haproxy: { hostPorts: { http: 80 } } }, "changed its pods use their nodes' ports"],
    [
      { haproxy: { kind: "DaemonSet" }, cache: { varnish: { enabled: true } } },
      "changed the shared cache its pods belong to a DaemonSet",
    ],
    [{ rateLimit: { shared: { enabled: true } } }, "changed the store of shared rate limits"],
  ]) {
    assert.equal(await compare(values), expected, JSON.stringify(values));
  }
});

test("the duration is written like the chart's other durations", async () => {
  const { plan } = await renderTrial({ trial: { duration: "0h1.5m0s", expect: [{ status: 0 }, { status: 403 }] } });
  assert.equal(plan.durationSeconds, 90);
  await assert.rejects(renderTrial({ trial: { duration: "0s" } }), /trial.duration is 0s, but must be at least 1s/);
});

test("an expected answer that cannot occur is refused", async () => {
  for (const [answer, message] of [
    [{ status: 40 }, /trial.expect\[1\].status is 40,/],
    [{ status: 4030 }, /trial.expect\[1\].status is 4030,/],
    [{ status: 403, reason: "" }, /expect.1.reason/],
  ]) {
    await assert.rejects(renderTrial({ trial: { expect: [{ status: 301 }, answer] } }), message);
  }
});

test("a trial without preflight is refused", () =>
  assert.rejects(
    renderTrial({ preRolloutValidation: { enabled: false } }),
    /trial.enabled needs preRolloutValidation/,
  ));

test.run();
