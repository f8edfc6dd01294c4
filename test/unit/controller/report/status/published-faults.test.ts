import { test } from "uvu";
import * as assert from "uvu/assert";
import { createFaultSummary } from "../../../../../src/controller/report/status/published-faults.ts";
import { FaultRegistry } from "../../../../../src/adapters/observe/index.ts";

test("an HAProxyTemplateConfig's status summarizes the warnings of 1,000 Ingresses under at most 50 reasons", () => {
  const faults = new FaultRegistry(
    () => new Date(0),
    () => {},
  );
  const summary = createFaultSummary(faults);
  const names = Array.from({ length: 1_000 }, (_, i) => `Ingress a/${1_999 - i}`);
  for (const [i, object] of names.entries()) {
    faults.state(`object:${object}`, [
      { object, reason: "ServiceNotFound", message: "x".repeat(1_000) },
      { object, reason: `Reason${i % 100}`, message: "y" },
    ]);
  }
  faults.state("pod", [{ object: "Pod a/p", reason: "ApplyFailed", message: "z" }]);
  const { objects, reasons } = summary().objectWarnings;
  assert.equal([objects, reasons.length, reasons[0].reason, reasons[0].objects], [1_000, 50, "ServiceNotFound", 1_000]);
  assert.equal(reasons[0].examples[0], { object: "Ingress a/1000", message: "x".repeat(500) });
  assert.is(summary(), summary());

  for (const object of names) faults.state(`object:${object}`, []);
  const write = { object: "Service a/s", reason: "ResourceApplyFailed", message: "forbidden" };
  faults.state("resourceApplier", [write]);
  assert.equal(summary(), { failedWrites: [write] });
});

test.run();
