import { test } from "uvu";
import * as assert from "uvu/assert";
import { diffJson, diffText } from "../../../src/cli/diff/report.ts";

test("haptic diff hides the keys and values of changed entries in HAProxy maps that are marked secret", () => {
  const ops = [
    { kind: "map_add", path: "maps/tokens.map", key: "hunter1", value: "hunter2" },
    { kind: "map_del", path: "maps/hosts.map", key: "example.com" },
  ];
  const changed = ops.map(({ path }) => ({ path, secret: path === "maps/tokens.map" }));
  const result = {
    haproxy: "3.4",
    diff: { verdict: "reload", reloads: [], ops, inPlaceOps: ops, changed, removed: [] },
  };
  for (const report of [diffText([result]), JSON.stringify(diffJson(result))]) {
    assert.not.match(report, "hunter");
    assert.match(report, "example.com");
  }
});

test.run();
