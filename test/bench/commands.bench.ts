// runner: limit 900 s
/**
 * Builds the bundle, and measures the CPU time of commands, with HAProxy's. `--baseline` names another checkout, with
 * which the runs then alternate.
 *
 *     npm exec -- node test/bench/commands.bench.ts [--baseline FOLDER] [--rounds N] [COMMAND:ROUTES…]
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { Folder, root } from "../e2e/cli/harness.ts";
import { INGRESS_CLASS, ingress, listIngresses, listRoutes, toManifest } from "./commands/routes.ts";

/** The arguments, and a part of the output. */
const COMMANDS = {
  render: ["render -f class.yaml -f old.yaml --library default", "app-0.example.com"],
  explain: ["explain https://app-0.example.com/ -f old.yaml", "403"],
  test: ["test tests.yaml -f old.yaml", "1 passed"],
  diff: ["diff --requests old.yaml new.yaml", "1 lost protection, 0 unverified, 0 changed"],
  convert: ["convert -f ingresses.yaml", "showed no difference"],
};
const CASES = Object.keys(COMMANDS).flatMap((name) => [`${name}:10`, `${name}:${name === "convert" ? 100 : 1000}`]);

const { values, positionals } = parseArgs({
  options: { baseline: { type: "string" }, rounds: { type: "string", default: "1" } },
  allowPositionals: true,
});
const checkouts = values.baseline === undefined ? [root] : [root, resolve(values.baseline)];

/** The CPU seconds of all finished child processes, HAProxy included. */
function childSeconds() {
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ")[1].split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

function measure(checkout, name, length) {
  const routes = listRoutes(length);
  const folder = new Folder().write({
    "class.yaml": toManifest([INGRESS_CLASS]),
    "old.yaml": toManifest(routes),
    "new.yaml": toManifest(routes.with(0, ingress(0, {}))),
    "ingresses.yaml": toManifest(listIngresses(length)),
    "tests.yaml": "tests: [{request: {url: 'https://app-0.example.com/'}, expect: {status: 403}}]",
  });
  const [args, expected] = COMMANDS[name];
  const before = childSeconds();
  const { stdout, stderr } = spawnSync(process.execPath, [join(checkout, "bin/haptic.mjs"), ...args.split(" ")], {
    cwd: folder.path,
    env: { ...process.env, HAPTIC_BUNDLE: "1" },
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  folder.remove();
  assert.ok((stdout + stderr).includes(expected), stdout.slice(-2000) + stderr);
  return childSeconds() - before;
}

const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];

for (const cwd of checkouts) execFileSync(process.execPath, ["tools/bundle.ts"], { cwd });
for (const [name, length] of (positionals.length > 0 ? positionals : CASES).map((each) => each.split(":"))) {
  // This fills the caches of compiled code.
  for (const checkout of checkouts) measure(checkout, name, 1);
  const rounds = Array.from({ length: Number(values.rounds) }, () =>
    checkouts.map((checkout) => measure(checkout, name, Number(length))),
  );
  const seconds = checkouts.map((_, index) => `${median(rounds.map((round) => round[index])).toFixed(1)} s`);
  const ratio = checkouts.length > 1 ? ` = ${median(rounds.map(([own, other]) => own / other)).toFixed(2)}` : "";
  console.log(`${name}, ${length} routes: ${seconds.join(" / ")}${ratio}`);
}
