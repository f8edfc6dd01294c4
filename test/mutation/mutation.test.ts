// runner: tier full
// runner: limit 3600 s
import { spawnSync } from "node:child_process";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { testSeed } from "../support/tier.ts";

function mutate(script: string, ...flags: string[]) {
  const { status, stdout, stderr } = spawnSync("npm", ["run", "-s", "stress", script, "--", ...flags], {
    encoding: "utf8",
  });
  assert.is(status, 0, `${stdout}${stderr}`);
  console.log(`\n  note: ${stdout.trim().split("\n").at(-1)}`);
}

test("the state machine tests detect a random sample of mutations injected into the machines", () =>
  mutate("mutate-machines", "--bounded=500", `--seed=${testSeed(1)}`));

test("the template tests detect a sample of mutations injected into the template engine", () =>
  mutate("mutate-templates", "--programs", "2000", "--faults", "50", "--seed", "1"));

test.run();
