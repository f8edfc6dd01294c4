// runner: tier full
// runner: alone
// runner: needs node
// runner: limit 1800 s
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { nodeObstacle } from "../parts/real-node.ts";
import { needing } from "../support/skip.ts";
import { runSuite } from "./run-suite.ts";

const test = needing(base, nodeObstacle());

function profiles(folder: string) {
  const report = parse(readFileSync(join(folder, "report.yaml"), "utf8")) as { profiles: { name: string }[] };
  return Object.fromEntries(report.profiles.map((profile) => [profile.name, profile]));
}

test("the Gateway API conformance suite's results match those recorded in report.yaml", async () => {
  const output = mkdtempSync(join(tmpdir(), "haptic-conformance-"));
  assert.ok(await runSuite({ output }), `the suite failed; its logs are in ${output}`);
  assert.equal(profiles(output), profiles(import.meta.dirname));
  rmSync(output, { recursive: true });
});

test.run();
