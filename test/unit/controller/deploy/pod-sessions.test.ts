/** Tests how an agent's response is classified. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { LIMITS } from "../../../../src/agent/api.ts";
import { AgentClientError } from "../../../../src/common/errors.ts";
import { PodSessions } from "../../../../src/controller/deploy/pod-sessions.ts";
import { PlanCache } from "../../../../src/controller/plans/plan-cache.ts";
import { assemblePlan, cutBlocks, planFile } from "../../../../src/engine/plan/index.ts";
import { FakeAgent, planOf } from "../../../simulation/world.ts";

const plan = planOf("global", []);
const { signal } = new AbortController();

/** The sessions of a leader with this epoch, for the pod "a". */
function connect(port, epoch, plans = new PlanCache(), pauseBackground = async () => {}, onApply = () => {}) {
  const sessions = new PodSessions({
    connect: () => port,
    plans,
    epoch: () => epoch,
    seq: () => 1,
    now: () => 0,
    onApply,
    pause: async () => {},
    pauseBackground,
  });
  sessions.follow([{ id: "a", namespace: "n", name: "a", address: "a:5555", version: "" }]);
  plans.put(plan);
  return sessions;
}

/** Sends a plan to a fake agent, and lets `respond` change the result. */
function send(respond) {
  const port = new FakeAgent().port();
  const apply = async (...request) => ({ kind: "result", result: respond((await port.apply(...request)).result) });
  return connect({ ...port, apply }, 1).send("a", plan.id, 1, "delta", signal);
}
const rejecting = (message, reload) => (result) => ({
  ...result,
  ok: false,
  error: { stage: "reload", message },
  reload,
});
const throwing = (status) => () => {
  throw new AgentClientError("failed", status);
};

test("a failed reload counts as a rejected configuration, even if the worker crashed without an alert", async () => {
  const output = "[WARNING] Failed to load worker (2) exited with code 139";
  assert.is((await send(rejecting(output, { performed: true, ok: false, output }))).cause, "configRejected");
});

test("a reload whose response is lost is reported once, unless the pod never got the request", async () => {
  for (const hasArrived of [true, false]) {
    const port = new FakeAgent().port();
    const apply = async (...request) => {
      if (hasArrived) await port.apply(...request);
      throw new Error("connection reset");
    };
    const modes = [];
    const sessions = connect({ ...port, apply }, 1, undefined, undefined, ({ mode }) => modes.push(mode));
    assert.instance(await sessions.send("a", plan.id, 1, "delta", signal).catch((error) => error), Error);
    for (let read = 0; read < 2; read++) await sessions.readState("a", false, signal);
    assert.equal(modes, hasArrived ? ["reload"] : []);
  }
});

test("a file write error on a pod does not count as HAProxy rejecting the configuration, even if the error contains [ALERT]", async () => {
  assert.is((await send(rejecting("cannot write general/[ALERT]"))).cause, "other");
});

test("if a pod's agent answers a configuration update with 503, the failure is classified as HAProxy being unavailable", async () => {
  assert.is((await send(throwing(503))).cause, "unavailable");
  assert.instance(await send(throwing(500)).catch((error) => error), AgentClientError);
});

test("a configuration counts as loaded on a pod only if the agent confirms that HAProxy is running it", async () => {
  const isLoaded = async (change) => (await send((result) => ({ ...result, ...change }))).known.isLoaded;
  assert.is(await isLoaded({}), true);
  assert.is(await isLoaded({ mode: "noop", running_plan_id: "older" }), false);
  assert.is(await isLoaded({ mode: "noop", worker_ops_plan_id: "" }), false);
});

test("a new leader whose first write is a promotion does not mistake its own epoch for another leader's", async () => {
  const agent = new FakeAgent();
  const port = agent.port();
  await connect(port, 1).send("a", plan.id, 1, "delta", signal);
  // A real agent records the token of a promotion too.
  const apply = (manifest, ...rest) => {
    agent.token = manifest.token;
    return port.apply(manifest, ...rest);
  };
  const successor = connect({ ...port, apply }, 2);
  await successor.readState("a", false, signal);
  assert.is((await successor.promote("a", plan.id, signal)).kind, "applied");
  assert.is((await successor.send("a", plan.id, 1, "delta", signal)).kind, "applied");
});

test("a state that the agent reported before it reached HAProxy is read again until it is complete", async () => {
  const port = new FakeAgent().port();
  let reads = 0;
  const state = async (...request) => ({ ...(await port.state(...request)), ...(++reads <= 2 && { haproxy: null }) });
  const sessions = connect({ ...port, state }, 1);
  await sessions.readState("a", false, signal);
  for (const expected of [2, 3, 3]) {
    await sessions.send("a", plan.id, 1, "delta", signal);
    assert.is(reads, expected);
  }
});

const version = (number: number) => planOf(`version ${number}`, []);

test("a change sends a pod its delta, and a snapshot only when the deltas take a quarter of the agent's limit", async () => {
  const agent = new FakeAgent();
  const plans = new PlanCache();
  const sessions = connect(agent.port(), 1, plans);
  const uploads = [];
  for (let number = 0; number <= 1100; number++) {
    const next = version(number);
    plans.put(next);
    if ((await sessions.send("a", next.id, 1, "delta", signal)).known.needsBlob) {
      await sessions.storeBlob("a", next.id, signal);
      uploads.push(number);
    }
  }
  const period = LIMITS.planBlobBytes / 4 / LIMITS.minDeltaBytes + 1;
  assert.equal(uploads, [period, 2 * period]);

  const successor = connect(agent.port(), 2);
  assert.is(
    (await successor.readState("a", false, signal)).needsBlob,
    true,
    "it cannot tell how many deltas there are",
  );
  assert.is((await successor.send("a", plan.id, 1, "delta", signal)).mode, "file_only");
});

test("an apply that carries a snapshot does not wait for the upload of the same one", async () => {
  const files = Array.from({ length: 50 }, (_, index) =>
    planFile(`maps/${index}.map`, "map", cutBlocks(`a ${index}\n`)),
  );
  const large = assemblePlan({ ...plan, files: plan.files.update(new Map(files.map((file) => [file.path, file]))) });
  const plans = new PlanCache();
  const held = Promise.withResolvers();
  const sessions = connect(new FakeAgent().port(), 1, plans, () => (held.resolve(), new Promise(() => {})));
  plans.put(large);
  void sessions.storeBlob("a", large.id, signal);
  await held.promise;
  assert.is((await sessions.send("a", large.id, 1, "delta", signal)).known.needsBlob, false);
});

test.run();
