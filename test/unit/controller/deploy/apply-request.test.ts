import { test } from "uvu";
import * as assert from "uvu/assert";
import { type AgentState, LIMITS } from "../../../../src/agent/api.ts";
import { FEATURES } from "../../../../src/agent/capabilities.ts";
import {
  deltaDelivery,
  fullDelivery,
  assertWithinLimits,
  podStateOf,
  promotion,
  reversion,
} from "../../../../src/controller/deploy/apply-request.ts";
import type { PodState } from "../../../../src/controller/deploy/apply-request.ts";
import {
  assemblePlan,
  ChunkedTree,
  cutBlocks,
  emptyTrees,
  fileDigest,
  planFile,
  planChecksum,
  rootDigest,
} from "../../../../src/engine/plan/index.ts";
import type { RenderPlan } from "../../../../src/engine/plan/types.ts";
import { plan as worldPlan } from "../../engine/plan/worlds.ts";

const token = { leader_epoch: 3, render_seq: 9 };
const planWith = (files: Readonly<Record<string, string>>): RenderPlan =>
  assemblePlan({
    ...emptyTrees(),
    files: ChunkedTree.from(
      Object.entries(files).map(
        ([path, text]) => [path, planFile(path, "general", cutBlocks(text), { reloadOnChange: false })] as const,
      ),
      fileDigest,
    ),
  });
const podAt = (plan: RenderPlan, more: Partial<PodState> = {}): PodState => ({
  applied: plan.id,
  running: plan.id,
  workerOps: plan.id,
  lastGood: "",
  token,
  pendingReload: "",
  blobStored: true,
  haproxyVersion: "3.4.7",
  agentOps: [],
  skew: undefined,
  checksums: { applied: "", workerOps: "", lastGood: "" },
  files: Object.fromEntries([...plan.files.entries()].map(([path, { digest }]) => [path, { digest }])),
  loaded: undefined,
  ...more,
});
const line = (number: number): string => `line ${number} ${"x".repeat(60)}\n`;
const long = (changed = -1): string =>
  Array.from({ length: 3_000 }, (_, i) => (i === changed ? "changed\n" : line(i))).join("");

test("an incremental update request to an HAProxy pod lists the changed and removed files instead of all files", () => {
  const before = planWith({ "general/a": long(), "general/gone": "old\n" });
  const after = planWith({ "general/a": long(1_500), "general/new": "new\n" });
  const { manifest, parts, verdict } = deltaDelivery(after, before, podAt(before), token);
  assert.is(verdict, "file_only");
  assert.is(manifest.mode, "auto");
  assert.is(manifest.files, undefined);
  assert.is(manifest.expected_prev_plan_id, before.id);
  assert.is(manifest.expected_worker_ops_plan_id, before.id);
  assert.equal(manifest.changed?.map(({ path }) => path).sort(), ["general/a", "general/new"]);
  assert.equal(manifest.removed, ["general/gone"]);
  const sent = parts.reduce((sum, part) => sum + part.bytes.reduce((bytes, piece) => bytes + piece.length, 0), 0);
  assert.ok(sent < long().length / 3, `${sent} bytes were sent for one changed line`);
});

test("applying an incremental update's patch to the old file gives the new file's digest", () => {
  const before = planWith({ "general/a": long() });
  const after = planWith({ "general/a": long(1_500) });
  const patched = deltaDelivery(after, before, podAt(before), token).manifest.changed?.[0];
  const refs = (before.files.get("general/a")?.blocks ?? []).map(({ digest, size }) => ({ digest, size }));
  for (const { index, remove, insert } of (patched?.patch?.splices ?? []).toReversed()) {
    refs.splice(index, remove, ...insert);
  }
  assert.is(rootDigest(refs), patched?.digest);
});

test("a file patch that only deletes content is uploaded with an empty body", () => {
  const before = planWith({ "general/a": long() });
  const kept = before.files.get("general/a")?.blocks.slice(0, 2) ?? [];
  const after = assemblePlan({
    ...emptyTrees(),
    files: ChunkedTree.from(
      [["general/a", planFile("general/a", "general", kept, { reloadOnChange: false })]] as const,
      fileDigest,
    ),
  });
  const { parts } = deltaDelivery(after, before, podAt(before), token);
  assert.equal(
    parts.map(({ path, bytes }) => [path, bytes.length]),
    [["general/a", 0]],
  );
});

test("a pod is reloaded if it is unknown which Runtime API changes its HAProxy worker has received", () => {
  const before = planWith({ "general/a": "1\n" });
  const after = planWith({ "general/a": "2\n" });
  const { manifest, reasons } = deltaDelivery(after, before, podAt(before, { workerOps: "" }), token);
  assert.is(manifest.mode, "reload");
  assert.equal(manifest.ops, []);
  assert.is(manifest.expected_worker_ops_plan_id, undefined);
  assert.is(reasons.length, 1);
});

test("a pod whose reload is still pending after its cause was undone gets a revocation as an in-place operation", () => {
  const before = worldPlan({ maps: { "maps/keys.map": "kept 1\nrevoked 1\n" } });
  const after = worldPlan({ maps: { "maps/keys.map": "kept 1\n" } });
  const worker = { base_plan_id: before.id, plan_id: before.id, missed_ops: [] };
  const pod = podAt(before, { worker, agentOps: ["map_del"] });
  const { manifest } = deltaDelivery(after, before, pod, token);
  assert.equal(
    [manifest.ops, manifest.in_place_ops],
    [[], [{ kind: "map_del", path: "maps/keys.map", key: "revoked" }]],
  );
});

test("a reload request to a pod carries the ID of the configuration that the controller expects HAProxy to be running", () => {
  const before = planWith({ "general/a": "1\n" });
  const after = planWith({ "general/a": "2\n" });
  const { manifest } = deltaDelivery(after, before, podAt(before, { workerOps: "waits" }), token);
  assert.is(manifest.mode, "reload");
  assert.is(manifest.expected_worker_ops_plan_id, "waits");
});

test("a full update request to an HAProxy pod lists every file, but uploads only the files whose content the pod lacks", () => {
  const held = planWith({ "general/a": "same\n", "general/b": "old\n" });
  const plan = planWith({ "general/a": "same\n", "general/b": "new\n" });
  const { manifest, parts } = fullDelivery(plan, podAt(held), token, ["why"]);
  assert.is(manifest.mode, "reload");
  assert.equal(
    manifest.files?.map(({ path, blocks }) => [path, blocks !== undefined]),
    [
      ["general/a", false],
      ["general/b", true],
    ],
  );
  assert.equal(
    parts.map(({ path }) => path),
    ["general/b"],
  );
  assert.is(fullDelivery(plan, podAt(held), token, [], true).parts.length, 2);
});

test("2,500 certificate updates through the Runtime API are sent to an HAProxy pod in batches of at most 1,000", () => {
  const agentOps: AgentState["agent_ops"] = ["cert_set", "cert_new"];
  const certs = (content: string): RenderPlan =>
    assemblePlan({
      ...emptyTrees(),
      files: ChunkedTree.from(
        Array.from({ length: 2_500 }, (_, i) => {
          const path = `ssl/${i}.pem`;
          return [path, planFile(path, "cert", cutBlocks(`${content} ${i}\n`))] as const;
        }),
        fileDigest,
      ),
    });
  const before = certs("old");
  const after = certs("new");
  const many = podAt(before, { agentOps });
  const { manifest, verdict } = deltaDelivery(after, before, many, token);
  assert.is(verdict, "runtime");
  assert.equal(
    [manifest.ops, ...(manifest.op_batches ?? [])].map((ops) => ops.length),
    [1_000, 1_000, 500],
  );
  assert.is(new Set([manifest.ops, ...(manifest.op_batches ?? [])].flat().map(({ path }) => path)).size, 2_500);
});

test("updating 9,000 certificates needs no HAProxy reload, unless the operations do not fit into one request", () => {
  const certs = (content, padding) =>
    assemblePlan({
      ...emptyTrees(),
      files: ChunkedTree.from(
        Array.from({ length: 9_000 }, (_, i) => {
          const path = `ssl/${padding}${i}.pem`;
          return [path, planFile(path, "cert", cutBlocks(`${content} ${i}\n`))];
        }),
        fileDigest,
      ),
    });
  const verdictOf = (padding) => {
    const before = certs("old", padding);
    const pod = podAt(before, { agentOps: ["cert_set", "cert_new"] });
    return deltaDelivery(certs("new", padding), before, pod, token).verdict;
  };
  assert.equal([verdictOf(""), verdictOf("x".repeat(1_000))], ["runtime", "reload"]);
});

test("an update sent to a pod carries the checksums of both the new and the previous configuration", () => {
  const before = planWith({ "general/a": "old\n" });
  const after = planWith({ "general/a": "new\n" });
  const checksums = { applied: planChecksum(before), workerOps: planChecksum(before), lastGood: "" };
  const { manifest } = deltaDelivery(after, before, podAt(before, { checksums }), token);
  assert.is(manifest.plan_proof, planChecksum(after));
  assert.is.not(planChecksum(after), planChecksum(before));
  assert.equal([manifest.expected_prev_plan_proof, manifest.expected_prev_token], [planChecksum(before), token]);
  assert.is(manifest.expected_worker_ops_plan_proof, planChecksum(before));
});

test("version skew is reported for an agent with another API version or without a required feature", () => {
  const state = {
    api_version: 1,
    features: [...FEATURES],
    agent_ops: [],
    haproxy: null,
    applied_token: token,
    files: {},
  } as unknown as AgentState;
  assert.is(podStateOf(state).skew, undefined);
  assert.match(podStateOf({ ...state, api_version: 2 }).skew!, "version 2");
  assert.match(podStateOf({ ...state, features: ["file_patch", "worker_fence"] }).skew!, "too old");
});

test("a rollback request to an HAProxy pod carries the ID of that pod's last good configuration", () => {
  const plan = planWith({});
  const promote = promotion(plan.id, podAt(plan), token);
  assert.equal([promote.mode, promote.validated_plan_id, promote.changed, promote.ops], ["auto", plan.id, [], []]);
  const revert = reversion(podAt(plan, { lastGood: "good" }), token);
  assert.equal([revert.mode, revert.plan_id, revert.expected_prev_plan_id], ["revert_lkg", "good", plan.id]);
});

test("sending more files than an agent accepts fails with advice, but a change to such a set can be sent", () => {
  const texts = Object.fromEntries(Array.from({ length: LIMITS.files }, (_, i) => [`general/${i}`, "x\n"]));
  const before = planWith(texts);
  const after = planWith({ ...texts, "general/new": "y\n" });
  const pod = podAt(before);
  assert.not.throws(() => assertWithinLimits(deltaDelivery(after, before, pod, token)));
  assert.throws(() => assertWithinLimits(fullDelivery(after, pod, token, [])), /32769 files .* 32768 files .* Split/);
});

test.run();
