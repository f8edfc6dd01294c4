// runner: tier ci
// runner: needs haproxy, helm
// runner: limit 600 s
/** See "Heap budgets" in docs/development/testing.md. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms } from "../../parts/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { MeasuredInstallation } from "./installation.ts";

// These may only fall: test/unit/tools/budgets.test.ts compares them with every earlier commit.
const HEAP_BUDGET_MIB = 42;
const INGRESS_BUDGET_KIB = 39;

const FURTHER_INGRESSES = 200;

const test = needing(base, missingPrograms("helm") ?? missingHaproxy("3.4"));
const installation = new MeasuredInstallation();
let smallHeapBytes;

test.before(() => installation.prepare());
test.after(() => installation.close());

test("a leader with 30 Ingresses stays within its budget of live objects", async () => {
  await installation.install(30);
  smallHeapBytes = await installation.report("bytes");
  const mib = smallHeapBytes / 2 ** 20;
  console.log(`live objects with 30 Ingresses: ${mib.toFixed(2)} MiB`);
  assert.ok(mib <= HEAP_BUDGET_MIB, `${mib} MiB exceed the budget of ${HEAP_BUDGET_MIB}`);
});

test("after an edit, the previous configuration's templates and render state are collected", async () => {
  await installation.editConfiguration();
  if (process.env["HAPTIC_HEAP_SNAPSHOT"]) await installation.report("snapshot");
  // One configuration has a linker for its templates, and another for its bindings.
  assert.equal(await installation.report("instances"), { linkers: 2, renderStates: 1 });
});

test("each further Ingress stays within its budget of live objects", async () => {
  await installation.install(30 + FURTHER_INGRESSES);
  const kib = ((await installation.report("bytes")) - smallHeapBytes) / FURTHER_INGRESSES / 1024;
  console.log(`live objects for each further Ingress: ${kib.toFixed(2)} KiB`);
  assert.ok(kib <= INGRESS_BUDGET_KIB, `${kib} KiB exceed the budget of ${INGRESS_BUDGET_KIB}`);
});

base.run();
