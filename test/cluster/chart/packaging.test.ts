// runner: tier full
// runner: needs helm
/** The chart as an archive, and as a part of another chart. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { chart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const crds = readdirSync(join(chart, "../../crds"));
let folder;
const run = (program, ...args) => execFileSync(program, args, { cwd: folder, encoding: "utf8" });

test.before.each(() => (folder = mkdtempSync(join(tmpdir(), "haptic-packaging-"))));
test.after.each(() => rmSync(folder, { recursive: true }));

test("the packaged chart has the folder crds, for kubectl", () => {
  run(programPath("helm"), "package", chart);
  run("tar", "-xf", readdirSync(folder)[0]);
  assert.deepEqual(readdirSync(join(folder, "haptic/crds")), crds);
});

test("an umbrella chart with a copy of the chart's folder has each CRD once", () => {
  cpSync(chart, join(folder, "charts/haptic"), { recursive: true });
  writeFileSync(join(folder, "Chart.yaml"), "apiVersion: v2\nname: umbrella\nversion: 1.0.0\n");
  const printed = run(programPath("helm"), "show", "crds", ".");
  assert.equal(printed.match(/"kind":"CustomResourceDefinition"/g).length, crds.length);
});

test.run();
