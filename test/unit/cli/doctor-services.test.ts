import { test } from "uvu";
import * as assert from "uvu/assert";
import { findBreak } from "../../../src/toolkit/doctor/checks/services.ts";

const pod = {
  metadata: { namespace: "new", name: "haproxy", labels: { release: "new" } },
  spec: { containers: [] },
  status: { conditions: [{ type: "Ready", status: "True" }] },
};
const serviceIn = (namespace) => ({ metadata: { namespace, name: "edge" }, spec: { selector: { release: "old" } } });
const slices = [{ endpoints: [{ addresses: ["10.0.0.1"], conditions: { ready: true } }] }];

test("doctor checks the endpoints, not the selector, of a Service adopted from a release in another namespace", () => {
  assert.is(findBreak(serviceIn("old"), slices, [pod]), undefined);
  assert.match(findBreak(serviceIn("old"), [], [pod]).fix, "the HAPTIC controller");
  assert.is(findBreak(serviceIn("new"), slices, [pod]).code, "ServiceSelectsNoPod");
});

test.run();
