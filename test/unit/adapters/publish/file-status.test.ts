/** Tests the pod entries in the status of a published file. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { DeployedToPod } from "../../../../src/engine/config/index.ts";
import {
  assemblePlan,
  ChunkedTree,
  cutBlocks,
  emptyTrees,
  fileDigest,
  planFile,
} from "../../../../src/engine/plan/index.ts";
import type { RenderPlan } from "../../../../src/engine/plan/index.ts";
import {
  type FileStatus,
  lackingStatuses,
  statusKeyOf,
  type ReportedFile,
} from "../../../../src/adapters/publish/file-status.ts";

const NOW = "2026-01-02T03:04:05.000Z";
const LATER = "2026-01-02T04:04:05.000Z";
const OWN = "sha256:own";
const PATH = "maps/host.map";
const planOf = (content: string | undefined): RenderPlan =>
  assemblePlan({
    ...emptyTrees(),
    files: ChunkedTree.from(
      content === undefined ? [] : [[PATH, planFile(PATH, "map", cutBlocks(content))] as const],
      fileDigest,
    ),
  });
const plans: Readonly<Record<string, RenderPlan>> = {
  now: planOf("a b\n"),
  same: planOf("a b\n"),
  other: planOf("c d\n"),
  none: planOf(undefined),
};
const pod = (podName: string, appliedPlanID: string, more: Partial<DeployedToPod> = {}): DeployedToPod => ({
  podName,
  appliedPlanID,
  runningPlanID: appliedPlanID,
  consecutiveErrors: 0,
  ...more,
});
const file = (status?: FileStatus): ReportedFile => ({ path: PATH, checksum: OWN, status });
const lacking = (told: ReportedFile, pods: readonly DeployedToPod[], now = NOW): FileStatus | undefined =>
  lackingStatuses(
    [["k", { reported: { ...told, key: statusKeyOf(told) } }]],
    {
      pods,
      planId: "now",
      plan: (id) => plans[id],
      checksum: (each) => (each === plans["other"]!.files.get(PATH) ? "sha256:other" : undefined),
    },
    now,
  ).get("k");
const had = (status: FileStatus | undefined): string[] =>
  (status?.deployedToPods ?? []).map(({ podName, checksum }) => `${podName} ${checksum ?? "-"}`);
const ready = (status: FileStatus | undefined): string => {
  const [condition] = status?.conditions ?? [];
  return `${condition?.status} ${condition?.reason} ${condition?.message}`;
};

test("an HAProxyMapFile is Ready if every HAProxy pod runs with the map content that the resource holds", () => {
  const status = lacking(file(), [pod("a", "now"), pod("b", "same")]);
  assert.equal(had(status), [`a ${OWN}`, `b ${OWN}`]);
  assert.is(ready(status), "True OnEveryPod 2 of 2 HAProxy pods run it");
});

test("an HAProxyMapFile's status lists each HAProxy pod with the checksum of the map version on that pod, if known", () => {
  const status = lacking(file(), [pod("a", "other"), pod("b", "none"), pod("c", ""), pod("d", "now")]);
  assert.equal(had(status), ["a sha256:other", "b -", "c -", `d ${OWN}`]);
  assert.is(ready(status), "False NotOnEveryPod 1 of 4 HAProxy pods run it");
});

test("an HAProxyMapFile has Ready=False with reason ReloadDue while an HAProxy pod has received the map but not reloaded", () => {
  const status = lacking(file(), [pod("a", "now", { runningPlanID: "other" }), pod("b", "now")]);
  assert.is(ready(status), "False ReloadDue 1 of 2 HAProxy pods run it");
});

test("an HAProxyMapFile's status is left unchanged if the HAProxy pods report a configuration ID unknown to the controller", () => {
  const before = lacking(file(), [pod("a", "other"), pod("b", "now")]);
  assert.is(lacking(file(before), [pod("a", "forgotten"), pod("b", "forgotten")], LATER), undefined);
  const fresh = lacking(file(), [pod("a", "forgotten")]);
  assert.equal(had(fresh), ["a -"]);
});

test("an HAProxyMapFile's status shows an HAProxy pod's update error only if the pod lacks the current version of the map", () => {
  const problem = { lastError: "connection refused", consecutiveErrors: 3 };
  const status = lacking(file(), [pod("a", "other", problem), pod("b", "now", problem)]);
  assert.equal(
    status?.deployedToPods?.map(({ lastError = "", consecutiveErrors }) => `${lastError} ${consecutiveErrors}`),
    ["connection refused 3", " 0"],
  );
});

test("the lastTransitionTime of an HAProxyMapFile's Ready condition changes with the condition's status, not with its reason", () => {
  const nowhere = lacking(file(), []);
  assert.is(ready(nowhere), "False NoPods no HAProxy pod is known");
  assert.is(lacking(file(nowhere), [], LATER), undefined);
  const elsewhere = lacking(file(nowhere), [pod("a", "other")], LATER);
  assert.is(elsewhere?.conditions?.[0]?.lastTransitionTime, NOW, "it was not ready before");
  const there = lacking(file(elsewhere), [pod("a", "now")], LATER);
  assert.is(there?.conditions?.[0]?.lastTransitionTime, LATER);
  assert.is(there?.observedGeneration, 1);
});

test("no status is written to an HAProxyMapFile that holds an outdated or removed map", () => {
  const told: ReportedFile = { path: PATH, checksum: "sha256:former", status: undefined };
  const news = { pods: [pod("a", "now")], planId: "now", plan: (id: string) => plans[id], checksum: () => OWN };
  assert.is(lackingStatuses([["k", { reported: { ...told, key: "" } }]], news, NOW).size, 0);
  const unneeded: ReportedFile = { path: "maps/gone.map", checksum: OWN, status: undefined };
  assert.is(lackingStatuses([["k", { reported: { ...unneeded, key: "" } }]], news, NOW).size, 0);
});

test("an HAProxyMapFile's status stays below 250 kB even if 1,000 HAProxy pods report long errors", () => {
  const many = Array.from({ length: 1_000 }, (_, index) =>
    pod(`haproxy-${index}`, "other", { lastError: "x".repeat(1_000), consecutiveErrors: 1 }),
  );
  assert.ok(JSON.stringify(lacking(file(), many)).length < 250_000);
});

test.run();
