import { test } from "uvu";
import * as assert from "uvu/assert";
import { cause } from "../../../../../src/adapters/observe/live/page/statecharts/traces.js";
import { describeStates } from "../../../../../src/adapters/observe/live/page/statecharts/state-labels.js";

test("the dashboard names a render after its objects, or else after the resources that triggered it", () => {
  const causeOf = (objects, unnamed = 0) => cause({ reasons: [], changes: { services: 2 }, objects, unnamed });
  assert.is(causeOf(["Ingress default/hello"]), "Ingress default/hello");
  assert.is(causeOf(["Service a/a", "Service a/b"], 7), "Service a/a, Service a/b and 7 more");
  assert.is(causeOf([]), "services ×2");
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
