import { setImmediate as turn } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { KubeError } from "../../../../src/common/errors.ts";
import { Term } from "../../../../src/controller/leader/term.ts";
import { findLagging } from "../../../../src/controller/watch/lagging-watches.ts";
import { WatchReads } from "../../../../src/controller/watch/watch-reads.ts";
import { findOutdated, recordWatches } from "../../../../src/controller/watch/watch-record.ts";

const ignore = async (): Promise<void> => {};
const objectAt = (resourceVersion: string) => ({ metadata: { name: `at-${resourceVersion}`, resourceVersion } });

/** `answers` has, by namespace, the versions of its policies or the status of an error. */
function start(answers: Record<string, string[] | number>, namespaces?: string[], otherVersions?: string[]) {
  const seen = [];
  const stored = [];
  const list = async (target, options) => {
    const namespace = target.namespace ?? options.namespaces?.join() ?? "everywhere";
    seen.push(`list ${namespace}${options.fieldSelector ? ` ${options.fieldSelector}` : ""}`);
    const answer = answers[`${namespace} ${target.apiVersion}`] ?? answers[namespace] ?? [];
    if (answer instanceof Error) throw answer;
    if (typeof answer === "number") throw new KubeError("HAPTIC_E_KUBE_UNAVAILABLE", "failed", { status: answer });
    return { items: answer.map(objectAt), resourceVersion: "20" };
  };
  const clock = new SimulatedClock();
  const reads = new WatchReads({
    kube: { list },
    clock,
    registry: { add: ignore, remove: ignore },
    target: { apiVersion: "example.test/v1", resource: "policies" },
    otherVersions,
    options: { namespaces },
    isUninstalled: async () => false,
    listStored: () => stored,
    onProblem: ignore,
  });
  reads.reopens.subscribe((stream) => seen.push(`reopen ${stream}`));
  for (const stream of namespaces ?? [""]) reads.noteStatus(stream, { phase: "open", version: "9" });
  /** Each request is `NAMESPACE`, or `NAMESPACE trusting`. Returns what has happened since the last call. */
  const request = async (...names: string[]): Promise<string[]> => {
    reads.request(
      names.map((name) => ({
        namespace: name.split(" ")[0],
        trustsWatch: name.endsWith("trusting"),
        onResult: (isConfirmed) => seen.push(`${name} ${isConfirmed ? "confirmed" : "failed"}`),
      })),
    );
    await turn();
    return seen.splice(0);
  };
  const watch = {
    id: "w",
    alias: "policies",
    reads,
    health: () => "current",
    position: () => ({ size: stored.length }),
    announceProgress: () => seen.push("render"),
  };
  const watches = [{ watch: { value: watch }, requests: [{ namespaces }] }];
  return { reads, request, clock, stored, watches };
}

test("a batch lists each of its namespaces once, or the cluster if they are many", async () => {
  const { request } = start({});
  const lists = async (...names) => (await request(...names)).filter((each) => each.startsWith("list"));
  assert.equal(await lists("a", "a", "b"), ["list a", "list b"]);
  assert.equal(await lists("a", "b", "c", "d", "e"), ["list everywhere"]);
});

test("a read confirms a watch only when that has delivered the newest policy, and reopens one that does not", async () => {
  const { reads, request, clock } = start({ a: ["10", "8"] });
  assert.equal(await request("a"), ["list a"]);
  clock.increment(2_000);
  assert.equal(await request(), ["reopen "]);
  reads.noteStatus("", { phase: "open", version: "9" });
  assert.equal(await request(), []);
  reads.noteStatus("", { phase: "open", version: "10" });
  assert.equal(await request(), ["a confirmed"]);
});

test("a failing namespace does not delay another", async () => {
  const { reads, request } = start({ a: 403 }, ["a", "b"]);
  reads.noteStatus("a", { phase: "failed", version: "9" });
  assert.equal((await request("a", "b")).sort(), ["a failed", "b confirmed", "list a", "list b"]);
  assert.equal(reads.interrupted, ["a"]);
});

test("only throttling, and only while the watch is open, lets a trusting request follow the watch", async () => {
  const { reads, request } = start({ a: 429, b: 500 });
  assert.equal(await request("a", "a trusting"), ["list a", "a failed", "a trusting confirmed"]);
  assert.equal(await request("b trusting"), ["list b", "b trusting failed"]);
  reads.noteStatus("", { phase: "failed", version: "9" });
  assert.equal(await request("a trusting"), ["a trusting failed"]);
});

test("a successor is outdated only by objects of the namespace that it cannot watch", async () => {
  const watching = (namespace: string, ...ids: string[]) => ({
    config: { assembled: { spec: {} }, resolution: { empty: [] } },
    staleScopes: () => [{ alias: "policies", namespace, isFailing: true }],
    snapshot: () => ({
      alias: () => ({ list: () => ids.map((id) => ({ metadata: { namespace: id[0], name: id } })) }),
    }),
  });
  const record = await recordWatches(watching("a", "a1", "b1"), ignore);
  assert.equal(await findOutdated(watching("a", "a1", "b2"), record, ignore), []);
  assert.equal(await findOutdated(watching("a", "a2", "b1"), record, ignore), ["policies"]);
  const released = await recordWatches(watching("", "a1", "b1"), ignore);
  assert.equal(await findOutdated(watching("a", "a1", "b1"), released, ignore), []);
});

test("a list has the field selector that its stream uses", async () => {
  const { reads, request } = start({}, ["a", "b"]);
  reads.noteStatus("a", { phase: "open", version: "9", fieldSelector: "spec.size=1" });
  assert.equal((await request("a", "b")).slice(0, 2), ["list a spec.size=1", "list b"]);
});

test("an absent kind holds an edit only if it has got objects, until its watch has delivered them", async () => {
  const { reads, request } = start({ gone: 404, denied: 403, busy: 429, installed: ["12"] });
  reads.setAbsent(true);
  const results = async (...names) => (await request(...names)).filter((each) => !each.startsWith("list")).sort();
  assert.equal(await results("gone", "denied", "busy"), ["busy confirmed", "denied confirmed", "gone confirmed"]);
  assert.equal(await results("empty", "installed"), ["empty confirmed"]);
  reads.setAbsent(false);
  assert.equal(await results(), []);
  reads.noteStatus("", { phase: "open", version: "12" });
  assert.equal(await results(), ["installed confirmed"]);
});

test("a list has the field selector that its stream uses", async () => {
  const { reads, request } = start({}, ["a", "b"]);
  reads.noteStatus("a", { phase: "open", version: "9", fieldSelector: "spec.size=1" });
  assert.equal((await request("a", "b")).slice(0, 2), ["list a spec.size=1", "list b"]);
});

test("an absent kind holds an edit if it has got objects in any of its versions", async () => {
  const answers = { none: 404, old: 404, "old example.test/v1alpha1": ["12"] };
  const { reads, request } = start(answers, undefined, ["example.test/v1beta1", "example.test/v1alpha1"]);
  reads.setAbsent(true);
  assert.equal(await request("none"), ["list none", "list none", "list none", "none confirmed"]);
  assert.equal(await request("old"), ["list old", "list old", "list old"]);
});

for (const [missed, listed, versions] of [
  ["an edit", ["5", "12"], ["5"]],
  ["a deletion", ["5"], ["5", "7"]],
]) {
  test(`a new leader waits for an open watch that has missed ${missed}, and lists no more once it has arrived`, async () => {
    const { reads, request, clock, stored, watches } = start({ everywhere: listed });
    stored.push(...versions.map(objectAt));
    const term = new Term();
    const lagging = findLagging(watches, term, async () => []);
    assert.equal(await request(), ["list everywhere"]);
    clock.increment(2_000);
    clock.increment(2_000);
    assert.equal(await lagging, ["policies"]);
    reads.noteStatus("", { phase: "connecting", version: "9" });
    // The last object is newer than the list.
    stored.splice(0, Infinity, ...[...listed, "21"].map(objectAt));
    reads.noteStatus("", { phase: "open", version: "21" });
    assert.equal(await request(), ["reopen ", "list everywhere", "render"]);
    assert.equal(await findLagging(watches, term), []);
    assert.equal(await request(), []);
  });
}

test("a new leader lists only if its watch is behind the version that the previous leader has left", async () => {
  for (const [version, requests] of Object.entries({ 9: [], 10: ["list everywhere"] })) {
    const { reads, request, watches } = start({ everywhere: ["5"] });
    reads.noteStatus("", { phase: "open", version: "9" });
    const term = new Term();
    term.begin(2, new Map([["policies", version]]));
    const lagging = findLagging(watches, term);
    assert.equal([await request(), await lagging], [requests, []]);
  }
});

const atPod = (version, newestObject, size) => JSON.stringify({ policies: { version, newestObject, size } });

/** The watch is at version 9, and has no object. */
for (const [what, positions, lagging] of [
  ["is as new as every pod", [atPod("9", "9", 1), atPod("7", "7", 2)], []],
  ["has the objects of a leader that listed later", [atPod("15", "0", 0)], []],
  ["has missed a new object", [atPod("9", "9", 0), atPod("10", "10", 1)], ["policies"]],
  ["has missed a deletion", [atPod("10", "10", 0)], ["policies"]],
  ["has other objects than a leader that listed later", [atPod("15", "8", 1)], ["policies"]],
  ["cannot be compared with one pod", [atPod("9", "9", 0), undefined], ["policies"]],
  ["has no pod to compare with", [], ["policies"]],
]) {
  test(`if its list fails, a new leader ${lagging.length > 0 ? "waits for" : "trusts"} a watch that ${what}`, async () => {
    const { reads, watches } = start({ everywhere: 500 });
    assert.equal(await findLagging(watches, new Term(), async () => positions), lagging);
    assert.is(reads.interrupted.length, lagging.length);
  });
}

test("the 429 of an API server that lags confirms no watch", async () => {
  const message = "list policies: 429 TooManyRequests: Too large resource version: 12, current: 9";
  const { request } = start({ shop: new KubeError("HAPTIC_E_KUBE_UNAVAILABLE", message, { status: 429 }), busy: 429 });
  const seen = await request("shop trusting", "busy trusting");
  assert.equal(seen.slice(2), ["shop trusting failed", "busy trusting confirmed"]);
});

test("a new leader does not wait for a watch that has ended", async () => {
  const { reads, watches } = start({ everywhere: ["12"] });
  const lagging = findLagging(watches, new Term());
  reads.stop();
  assert.equal(await lagging, []);
});

test.run();
