import { test } from "uvu";
import * as assert from "uvu/assert";
import { RenderTraces } from "../../../../../src/adapters/observe/index.ts";
import { cause } from "../../../../../src/adapters/observe/live/page/statecharts/traces.js";
import { describeStates } from "../../../../../src/adapters/observe/live/page/statecharts/state-labels.js";

function causeOf(...changes) {
  const traces = new RenderTraces({ now: () => 0, wallClock: () => 0 });
  const ids = changes.map((_, index) => `c${index}`);
  for (const [index, change] of changes.entries()) traces.note({ type: "RESOURCES.CHANGED", ...change }, ids[index]);
  traces.renderStarted(ids[0], ids.slice(1));
  return cause(traces.list()[0]);
}

test("the dashboard shows the cause of a render as the first three changed objects and a count of the rest", () => {
  const hello = { alias: "ingresses", count: 1, objects: ["Ingress default/hello"] };
  assert.is(causeOf(hello), "Ingress default/hello");
  assert.is(
    causeOf(hello, { alias: "services", count: 9, objects: ["Service a/a", "Service a/b", "Service a/c"] }),
    "Ingress default/hello, Service a/a, Service a/b and 7 more changes",
  );
  assert.is(causeOf({ alias: "services", count: 2, objects: [] }), "services ×2");
});

test("the dashboard shows the controller's internal states as short labels such as 'serving' or 'leader'", () => {
  const serving = ["features.running", "serving.iteration", "term.leading"];
  for (const [machine, actors, label] of [
    ["controller", [[...serving, "configuration.accepted"]], "serving"],
    ["controller", [["configuration.rejected", ...serving]], "edit rejected, serving"],
    ["admission", [["serving.queue.idle", "serving.isolation.idle"]], "idle"],
    ["admission", [["serving.queue.reviewing", "serving.isolation.idle"]], "reviewing"],
    [
      "watcher",
      [
        ["health.current", "stream.live.quiet"],
        ["health.current", "stream.live.refractory.dirty"],
        ["health.stale.failing", "stream.broken"],
      ],
      "2 watching, 1 stale",
    ],
    ["leaderElection", [["electing.leading.held.resting"]], "leader"],
    ["renderGate", [["open.resting"]], "idle"],
    ["planStore", [["checkFirst"]], "holding renders"],
    ["warmer", [], "not running"],
  ]) {
    assert.is(describeStates(machine, actors), label);
  }
});

test.run();
