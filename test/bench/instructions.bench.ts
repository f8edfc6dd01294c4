// runner: limit 900 s
import { test } from "uvu";
import * as assert from "uvu/assert";
import { recordRow } from "../support/report.ts";
import { needing } from "../support/skip.ts";
import { countInstructions, missingValgrind } from "./requests/instructions.ts";

/** The ratios to each route's baseline that a change must not exceed. Lower them when they improve. */
const BUDGETS = {};

needing(test, missingValgrind())("each route stays within its instruction budget", async () => {
  const overruns = [];
  for (const { name, value: p50, against, baseline: floor } of await countInstructions()) {
    const ratio = p50 / floor;
    recordRow({
      name: `${name} / ${against}, instructions`,
      objects: 1,
      p50,
      p95: p50,
      p99: p50,
      max: p50,
      floor,
      ratio,
    });
    if (ratio > BUDGETS[name]) overruns.push(`${name}: ${ratio.toFixed(2)} × ${against}, budget ${BUDGETS[name]}`);
  }
  assert.equal(overruns, []);
});

test.run();
