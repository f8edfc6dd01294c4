import { test } from "uvu";
import * as assert from "uvu/assert";
import type { DeployedToPod, HAProxyCfgStatus } from "../../../../src/engine/config/index.ts";
import { sameStatus, statusOf, type StatusParts } from "../../../../src/adapters/publish/status.ts";

const NOW = "2026-01-02T03:04:05.000Z";
const LATER = "2026-01-02T04:04:05.000Z";
const running = (podName: string, planId = "p1"): DeployedToPod => ({
  podName,
  appliedPlanID: planId,
  runningPlanID: planId,
  mode: "runtime",
  consecutiveErrors: 0,
});
const parts = (more: Partial<StatusParts> = {}): StatusParts => ({
  gate: { rejection: "", isPinned: false },
  problem: undefined,
  planId: "p1",
  pods: [running("a")],
  set: { auxiliaryFiles: { setID: "s1" }, metadata: { contentSize: 5, totalSize: 9, validatedAt: NOW } },
  ...more,
});
const made = (more: Partial<StatusParts> = {}, status?: HAProxyCfgStatus, now = NOW): HAProxyCfgStatus =>
  statusOf({ metadata: { name: "c", generation: 3 }, ...(status !== undefined && { status }) }, parts(more), now);
const said = (status: HAProxyCfgStatus, type: string): string => {
  const found = status.conditions?.find((condition) => condition.type === type);
  return found === undefined ? "" : `${found.status} ${found.reason} ${found.message}`;
};

test("when every pod runs a valid configuration, all HAProxyCfg conditions report success for its generation", () => {
  const status = made();
  assert.is(said(status, "ConfigValidated"), "True HAProxyAccepted HAProxy accepts the newest render");
  assert.is(said(status, "ConfigPinned"), "False NotPinned new renders are deployed");
  assert.is(said(status, "Synced"), "True Published the published configuration is deployed");
  assert.is(said(status, "Ready"), "True OnEveryPod 1 of 1 HAProxy pods run it");
  assert.ok(status.conditions?.every(({ observedGeneration }) => observedGeneration === 3));
  assert.is(status.observedGeneration, 3);
});

test("a rejected configuration sets ConfigValidated=False, and repeated rejections set ConfigPinned=True", () => {
  const status = made({ gate: { rejection: "[ALERT] unknown keyword", isPinned: true } });
  assert.match(said(status, "ConfigValidated"), /^False HAProxyRefused .*\[ALERT\] unknown keyword$/);
  assert.match(said(status, "ConfigPinned"), /^True RefusedRepeatedly /);
  const long = made({ gate: { rejection: "x".repeat(100_000), isPinned: false } });
  assert.ok(said(long, "ConfigValidated").length < 5_000, "it must fit beside the configuration");
});

test("a new leader keeps the HAProxyCfg's validation conditions until it has validated a configuration itself", () => {
  const before = made({ gate: { rejection: "no", isPinned: true } });
  const after = made({ gate: undefined }, before, LATER);
  assert.equal(
    after.conditions?.filter(({ type }) => type.startsWith("Config")),
    before.conditions?.filter(({ type }) => type.startsWith("Config")),
  );
  assert.is(said(made({ gate: undefined }), "ConfigPinned"), "");
});

test("the HAProxyCfg's Ready condition names at most five HAProxy pods that do not run the current configuration", () => {
  assert.match(said(made({ pods: [] }), "Ready"), /^False NoPods /);
  for (const other of [
    running("b", "p0"),
    { ...running("b"), runningPlanID: "p0" },
    { ...running("b"), consecutiveErrors: 1 },
  ]) {
    assert.is(
      said(made({ pods: [running("a"), other] }), "Ready"),
      "False NotOnEveryPod 1 of 2 HAProxy pods run it; not b",
    );
  }
  const many = Array.from({ length: 8 }, (_, index) => running(`b${index}`, "p0"));
  assert.match(said(made({ pods: many }), "Ready"), /not b0, b1, b2, b3, b4 and 3 more$/);
});

test("a condition's lastTransitionTime changes only with its status, and an unchanged status is not rewritten", () => {
  const before = made();
  const same = made({}, before, LATER);
  assert.ok(sameStatus(before, same));
  assert.equal(same, before);
  const changed = made({ pods: [running("a", "p0")] }, before, LATER);
  assert.not.ok(sameStatus(before, changed));
  const time = (type: string): string | undefined =>
    changed.conditions?.find((condition) => condition.type === type)?.lastTransitionTime;
  assert.is(time("Ready"), LATER);
  assert.is(time("Synced"), NOW);
});

test("the HAProxyCfg status is not rewritten if only the message of a Synced=False condition with reason Unreachable changes", () => {
  const before = made({ problem: { reason: "Unreachable", message: "no answer after 1 ms" } });
  assert.is(said(before, "Synced"), "False Unreachable no answer after 1 ms");
  assert.ok(sameStatus(before, made({ problem: { reason: "Unreachable", message: "no answer after 2 ms" } }, before)));
  const large = made({ problem: { reason: "TooLarge", message: "a" } });
  assert.is(said(made({ problem: { reason: "TooLarge", message: "b" } }, large), "Synced"), "False TooLarge b");
});

test("the HAProxyCfg status keeps its file list and metadata while a new configuration cannot be stored", () => {
  const before = made();
  const after = made({ set: undefined }, before);
  assert.equal([after.auxiliaryFiles, after.metadata], [before.auxiliaryFiles, before.metadata]);
  const { auxiliaryFiles, metadata } = made({ set: undefined });
  assert.equal([auxiliaryFiles, metadata], [undefined, undefined]);
});

test("conditions added by another controller, or reordered conditions, cause no status write", () => {
  const status = made();
  const foreign = {
    type: "example.com/Audited",
    status: "True",
    reason: "Yes",
    message: "",
    lastTransitionTime: NOW,
  } as const;
  const conditions = [foreign, ...(status.conditions ?? [])].reverse();
  assert.ok(sameStatus({ ...status, conditions }, status));
  assert.not.ok(sameStatus(undefined, status));
});

test.run();
