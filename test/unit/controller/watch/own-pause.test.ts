// runner: tier ci
// runner: own process
/** The controller's process stops for longer than a read may take. The API server runs in another thread. */
import { once } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { excludePauses } from "../../../../src/adapters/kube/clock.ts";
import { createKubeClient, directConnection, systemClock } from "../../../../src/adapters/kube/index.ts";
import { RunningActors } from "../../../../src/controller/actors/actor-registry.ts";
import { ObjectReader } from "../../../../src/controller/watch/object-reader.ts";
import { WatchReads } from "../../../../src/controller/watch/watch-reads.ts";

const SECRET = { apiVersion: "v1", kind: "Secret", metadata: { name: "a", namespace: "n", resourceVersion: "1" } };
/** Announces each request, answers once the gate is open, and then closes the gate. Lists in `silent` hang. */
const SERVER = `
  const { parentPort, workerData: { gate, secret } } = require("node:worker_threads");
  const server = require("node:http").createServer(({ url }, response) => {
    parentPort.postMessage("request");
    Atomics.wait(gate, 0, 0);
    const close = () => (Atomics.store(gate, 0, 0), Atomics.notify(gate, 0));
    if (url.includes("silent")) return close();
    const body = url.includes("secrets") ? secret : { metadata: { resourceVersion: "1" }, items: [] };
    response.setHeader("content-type", "application/json").end(JSON.stringify(body), close);
  });
  server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));`;

const gate = new Int32Array(new SharedArrayBuffer(4));
const server = new Worker(SERVER, { eval: true, workerData: { gate, secret: SECRET } });
const [port] = await once(server, "message");
const kube = createKubeClient(directConnection({ server: `http://127.0.0.1:${port}` }));
const registry = new RunningActors(() => {});
const ignore = () => {};
test.after(() => Promise.all([kube.close(), server.terminate()]));

/** Blocks this thread, so that the timers are due and the response is unread when the event loop goes on. */
async function pauseAfterRequest(ms: number): Promise<void> {
  await once(server, "message");
  await turn();
  Atomics.store(gate, 0, 1);
  Atomics.notify(gate, 0);
  Atomics.wait(gate, 0, 1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

for (const [resource, expected] of Object.entries({ policies: [true, []], silent: [false, [true]] })) {
  test(`after a pause, a list that was ${expected[0] ? "answered confirms" : "not answered fails"}`, async () => {
    const problems = [];
    const reads = new WatchReads({
      kube,
      clock: systemClock,
      registry,
      target: { apiVersion: "example.test/v1", resource },
      options: {},
      onProblem: (problem) => problems.push(problem?.includes("has not answered in time")),
    });
    const result = new Promise((onResult) => reads.request([{ namespace: "n", trustsWatch: false, onResult }]));
    await pauseAfterRequest(2_100);
    const isConfirmed = await result;
    reads.stop();
    assert.equal([isConfirmed, problems], expected);
  });
}

test("a Secret that has arrived during a pause is not reported as unreadable", async () => {
  const problems = [];
  const reader = new ObjectReader(
    { indexBy: ["metadata.name"], ignoreFields: [], fieldSelector: "" },
    {
      kube,
      clock: systemClock,
      registry,
      collection: { target: { apiVersion: "v1", resource: "secrets" }, labelSelector: "" },
      onChange: ignore,
      onUnreadable: (_, problem) => problems.push(problem),
    },
  );
  reader.store.upsert(SECRET);
  const loading = reader.store.loader.load([reader.store.version().get("n/a")], new AbortController().signal);
  await pauseAfterRequest(4_100);
  const [{ state }] = await loading;
  reader.stop();
  assert.equal([state, problems], ["current", []]);
});

/** When a limit of two seconds ends, if the process stops from `from` until `to`. */
function endOfLimit(from: number, to: number): number {
  const clock = new SimulatedClock();
  let end;
  excludePauses(clock).setTimeout(() => (end = clock.now()), 2_000);
  while (end === undefined) clock.increment(clock.now() === from ? to - from : 1);
  return end;
}

test("a limit is extended only by a pause before the request has left, and by the time to read the response", () => {
  assert.is(endOfLimit(-1, -1), 2_000);
  assert.is(endOfLimit(500, 1_500), 2_000);
  assert.is(endOfLimit(500, 5_000), 5_010);
  assert.is(endOfLimit(0, 5_000), 6_998);
});

test.run();
