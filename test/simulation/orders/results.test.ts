// runner: tier full
// runner: own process
// runner: limit 900 s
/**
 * No cell of results.md may get worse. `UPDATE_GOLDEN=1` rewrites this version's column, or with `HAPTIC_COMPARE=0.8.0`
 * that release's. `HAPTIC_CASES=REGEX` selects edits.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadProduct } from "./product.ts";
import { judge } from "./promises.ts";
import { play } from "./story.ts";

const EDITS = {
  "Add a route": { edit: "addRoute" },
  "Rename a route": { edit: "renameRoute" },
  "Rename a listener": { edit: "renameListener" },
  "Rename a Service": { edit: "renameService" },
  "Add a guard": { edit: "addKeysToRoute" },
  "Remove a guard": { edit: "removeKeys" },
  "Rename a guard": { edit: "renameKeys" },
  "Remove a route and its TLS": { edit: "removeRouteAndItsTlsTarget", tool: "kubectl" },
};
const FAULTS = {
  None: { fault: { type: "none" } },
  "400 ms": { fault: { type: "slow", latencyMs: 400 } },
  "Lists take 5 s": { fault: { type: "slow lists", latencyMs: 5000 } },
  "Routes cannot be listed": { fault: { type: "lists get 500", resource: "httproutes" } },
  "Policies cannot be listed": { fault: { type: "lists get 500", resource: "haproxyroutepolicies" } },
  "Routes lag": { fault: { type: "watch lags", resource: "httproutes" } },
  Unreachable: { fault: { type: "unreachable" }, faultStart: "during" },
  "Crash, and an unused kind cannot be listed": {
    fault: { type: "lists get 500", resource: "grpcroutes" },
    incident: "crash",
  },
};
const PLAIN = { seed: 1, path: "/api", tool: "argo", faultStart: "before", onlyStandby: false, incident: "steady" };
const COLUMNS = ["0.7.0", "0.8.0", undefined];

const FILE = new URL("results.md", import.meta.url);
const { HAPTIC_CASES: selection = "", HAPTIC_COMPARE: version, UPDATE_GOLDEN: isUpdating } = process.env;
const column = COLUMNS.indexOf(version);
if (column === -1) {
  throw new Error(`HAPTIC_COMPARE is "${version}". results.md has columns for ${COLUMNS.filter(Boolean).join(", ")}.`);
}
const edits = Object.entries(EDITS).filter(([name]) => new RegExp(selection).test(name));
if (edits.length === 0) {
  throw new Error(`HAPTIC_CASES is "${selection}", which matches none of: ${Object.keys(EDITS).join(", ")}.`);
}
const product = await loadProduct(version);

function readCells(start: string): string[] {
  const row = readFileSync(FILE, "utf8")
    .split("\n")
    .find((line) => line.startsWith(start));
  return row?.slice(start.length, -2).split(" | ") ?? COLUMNS.map(() => "?");
}

function writeCell(start: string, cell: string): void {
  const lines = readFileSync(FILE, "utf8").trimEnd().split("\n");
  const row = `${start}${readCells(start).with(column, cell).join(" | ")} |`;
  const index = lines.findIndex((line) => line.startsWith(start));
  writeFileSync(FILE, `${(index === -1 ? [...lines, row] : lines.with(index, row)).join("\n")}\n`);
}

/** Another order of random numbers moves each backoff a little. */
const isWorse = (now: number, before: number, slack: number): boolean => !(now <= before * 1.25 + slack);

for (const [editName, edit] of edits) {
  for (const [faultName, fault] of Object.entries(FAULTS)) {
    test(`${editName}: ${faultName}`, async () => {
      const story = { ...PLAIN, ...edit, ...fault };
      const { violations, failedRequests, bystanderDelayMs } = judge(story, await play(product, story));
      const opensGuard = violations.some(({ promise }) => promise === "no guard opens");
      const start = `| ${editName} | ${faultName} | `;
      const cell = `${failedRequests}, ${bystanderDelayMs} ms${opensGuard ? ", opens" : ""}`;
      if (isUpdating) return writeCell(start, cell);
      const [failedBefore, delayBefore] = readCells(start)[column]!.split(", ").map(Number.parseFloat);
      assert.equal(violations, []);
      assert.not.ok(isWorse(failedRequests, failedBefore!, 0), `${failedRequests} requests fail`);
      assert.not.ok(isWorse(bystanderDelayMs, delayBefore!, 100), `a bystander waits ${bystanderDelayMs} ms`);
    });
  }
}

test.run();
