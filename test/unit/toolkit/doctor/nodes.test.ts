import assert from "node:assert/strict";
import { test } from "uvu";
import { KubeError } from "../../../../src/common/errors.ts";
import { checkFleet } from "../../../../src/toolkit/doctor/checks/fleet.ts";
import { checkNodes, listNodeNotes } from "../../../../src/toolkit/doctor/checks/nodes.ts";
import { checkController } from "../../../../src/toolkit/doctor/checks/pods.ts";
import { Release } from "../../../../src/toolkit/doctor/release.ts";

const node = (name, { status = "True", labels = {}, ...spec } = {}) => ({
  metadata: { name, labels },
  spec,
  status: { conditions: [{ type: "Ready", status }] },
});
const pod = (name, nodeName, { ready = { status: "True" }, deletionTimestamp, labels, ...spec } = {}) => ({
  metadata: { name, namespace: "edge", deletionTimestamp, labels },
  spec: { nodeName, containers: [], ...spec },
  status: {
    phase: "Running",
    conditions: [
      { type: "ContainersReady", status: "True" },
      { type: "Ready", ...ready },
    ],
  },
});
const LOST = { ready: { status: "False" } };
const TERMINATING = { deletionTimestamp: "2026-01-01T00:00:00Z" };
const ONE_DEAD = [node("a"), node("b", { status: "Unknown" })];

/** Adds a healthy controller on node a. A pod's name starts with its workload. Without `nodes`, they are forbidden. */
async function examine(pods, nodes, errorsOnB = 0) {
  const list = async ({ resource }, { labelSelector }) => {
    if (resource === "pods") {
      const workload = labelSelector.split("=")[1];
      return {
        items: [pod("controller-1", "a"), ...pods].filter(({ metadata }) => metadata.name.startsWith(workload)),
      };
    }
    if (nodes === undefined) throw Object.assign(Object.create(KubeError.prototype), { status: 403 });
    if (nodes instanceof Error) throw nodes;
    return { items: nodes };
  };
  const deployedToPods = pods.map(({ metadata, spec }) => ({
    podName: metadata.name,
    consecutiveErrors: spec.nodeName === "b" ? errorsOnB : 0,
  }));
  const release = Object.assign(new Release({ kube: { list }, namespace: "edge" }, {}, undefined), {
    config: async () => ({ metadata: { name: "haptic" } }),
    controller: async () => ({ spec: { selector: { matchLabels: { app: "controller" } } } }),
    resolved: async () => ({ assembled: { spec: { podSelector: { matchLabels: { app: "haproxy" } } } } }),
    published: async () => ({ metadata: { name: "haptic" }, status: { deployedToPods } }),
  });
  const findings = await Promise.all(
    [checkNodes, listNodeNotes, checkController, checkFleet].map(async (check) =>
      Array.fromAsync(await check(release)),
    ),
  );
  return findings.flat().map(({ severity = "note", code, object, cause }) => `${severity} ${code} ${object}: ${cause}`);
}

for (const [permission, nodes] of [
  ["with", ONE_DEAD],
  ["without", undefined],
]) {
  test(`one finding names a dead node and its pods, ${permission} permission to read Nodes`, async () => {
    const replaced = pod("controller-2", "b", { ...LOST, ...TERMINATING });
    assert.deepEqual(await examine([replaced, pod("haproxy-1", "a"), pod("haproxy-2", "b", LOST)], nodes), [
      "warning NodeNotReady Node b: It is not ready, which affects the pods controller-2 (terminating), haproxy-2.",
    ]);
  });

  test(`a dead node is an error while a pod that misses updates is not replaced, ${permission} that permission`, async () => {
    const examineWith = async (state) =>
      (await examine([pod("haproxy-1", "a"), pod("haproxy-2", "b", state)], nodes, 3)).join("\n");
    assert.match(await examineWith(LOST), /^error NodeNotReady Node b.*$/);
    assert.match(await examineWith({ ...LOST, ...TERMINATING }), /^warning NodeNotReady Node b.*$/);
  });

  test(`a pod that waits for a readiness gate is not blamed on its node, ${permission} that permission`, async () => {
    const gated = pod("haproxy-1", "a", { ready: { status: "False", reason: "ReadinessGatesNotReady" } });
    assert.match((await examine([gated], nodes)).join("\n"), /^error HAProxyNotReady Pod edge\/haproxy-1.*$/);
  });
}

test("a dead node is an error if it has all HAProxy pods", async () => {
  const findings = await examine([pod("haproxy-1", "b", LOST), pod("haproxy-2", "b", LOST)], ONE_DEAD);
  assert.match(findings.join("\n"), /^error NodeNotReady Node b.*$/);
});

test("a dead node is an error if the only ready HAProxy pod is terminating", async () => {
  const findings = await examine([pod("haproxy-1", "a", TERMINATING), pod("haproxy-2", "b", LOST)], ONE_DEAD);
  assert.match(findings.join("\n"), /^error NodeNotReady Node b.*$/);
});

const together = (spec) => [pod("haproxy-1", "a", spec), pod("haproxy-2", "a", spec)];
const taints = [{ key: "pool", value: "edge", effect: "NoSchedule" }];
const requiring = (operator, ...values) => {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: "rack", operator, values }] }];
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
};
const overRacks = (whenUnsatisfiable) => ({ topologySpreadConstraints: [{ topologyKey: "rack", whenUnsatisfiable }] });
const inRack = { labels: { rack: "2" } };

test("replicas on one node get a note exactly if another node is eligible", async () => {
  const finding = "note ReplicasShareNode Node a: All 2 HAProxy pods run on it, although node c is eligible too.";
  for (const [other, spec, isEligible] of [
    [{}, {}, true],
    [{ status: "Unknown" }, {}, false],
    [{ unschedulable: true }, {}, false],
    [{ taints }, {}, false],
    [{ taints }, { tolerations: [{ operator: "Exists" }] }, true],
    [{ taints }, { tolerations: [{ key: "pool", value: "edge" }] }, true],
    [{ taints }, { tolerations: [{ key: "pool", value: "batch" }] }, false],
    [{ taints }, { tolerations: [{ operator: "Exists", effect: "NoExecute" }] }, false],
    [inRack, { nodeSelector: { rack: "1" } }, false],
    [inRack, { nodeSelector: { rack: "2" } }, true],
    [inRack, requiring("In", "1", "2"), true],
    [inRack, requiring("NotIn", "2"), false],
    [inRack, requiring("Gt", "1"), true],
    [{}, requiring("Exists"), false],
    [{ labels: { "kubernetes.io/os": "windows" } }, {}, false],
    [{}, overRacks("DoNotSchedule"), false],
    [{}, overRacks("ScheduleAnyway"), true],
    [inRack, overRacks("DoNotSchedule"), true],
    [{}, { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } } }, false],
    [{}, { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } } }, false],
  ]) {
    const findings = await examine(together(spec), [node("a"), node("c", other)]);
    assert.deepEqual(findings, isEligible ? [finding] : [], JSON.stringify([other, spec]));
  }
});

test("spread replicas, a single node and unreadable Nodes give no finding", async () => {
  assert.deepEqual(await examine([pod("haproxy-1", "a"), pod("haproxy-2", "c")], [node("a"), node("c")]), []);
  assert.deepEqual(await examine(together(), [node("a")]), []);
  assert.deepEqual(await examine(together(), undefined), []);
});

test("a new pod beside the one that it replaces gives no finding", async () => {
  const pods = ["old", "new"].map((hash) => pod(`haproxy-${hash}`, "a", { labels: { "pod-template-hash": hash } }));
  assert.deepEqual(await examine(pods, [node("a"), node("c")]), []);
});

test("a healthy release does not depend on the list of Nodes", async () => {
  assert.deepEqual(await examine([pod("haproxy-1", "a"), pod("haproxy-2", "c")], new Error("timed out")), []);
});

test.run();
