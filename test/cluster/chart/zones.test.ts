// runner: tier ci
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test as base } from "uvu";
import { parse } from "yaml";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { chart, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const guide = readFileSync(`${chart}/../../docs/guides/zone-aware-routing.md`, "utf8");
const [enabled, withoutNodes] = Array.from(guide.matchAll(/^```yaml\n(.*?)^```$/gms), ([, text]) => parse(text));

async function summarize(values) {
  const { pod, get } = await renderSlimChart(values);
  const variables = pod("haproxy").containers[0].env.filter(({ name }) => /^HAPTIC_(ZONE|NODE_NAME)$/.test(name));
  return {
    fields: variables.map(({ valueFrom }) => valueFrom.fieldRef.fieldPath),
    nodeVerbs: get("ClusterRole").rules.find(({ resources }) => resources.includes("nodes"))?.verbs,
    seesHints: !get("HAProxyTemplateConfig").spec.watchedResources.endpointSlices.ignoreFields.join().includes("hints"),
  };
}
const fields = ["metadata.labels['topology.kubernetes.io/zone']", "spec.nodeName"];

test("zone-aware routing is off by default", async () =>
  assert.deepEqual(await summarize({}), { fields: [], nodeVerbs: undefined, seesHints: false }));

test("zone-aware routing gives HAProxy pods their zone and node, and lets the controller read Nodes", async () =>
  assert.deepEqual(await summarize(enabled), { fields, nodeVerbs: ["get", "list", "watch"], seesHints: true }));

test("zone-aware routing that relies only on the pod's zone label gets no RBAC access to Nodes", async () => {
  const values = { controller: { ...enabled.controller, ...withoutNodes.controller } };
  assert.deepEqual(await summarize(values), { fields, nodeVerbs: undefined, seesHints: true });
});

test.run();
