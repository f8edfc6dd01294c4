// runner: limit 900 s
import { test } from "uvu";
import * as assert from "uvu/assert";
import { recordRow } from "../support/report.ts";
import { needing } from "../support/skip.ts";
import { countInstructions, missingValgrind } from "./requests/instructions.ts";

/** Every request pays for the plain route's rules, so this may only fall. To add a rule, save as much elsewhere. */
const PLAIN_BUDGET = 1.95;

/** The ratios to each route's baseline that a change must not exceed. Runs differ by about 1 %. Lower them when they improve. */
const BUDGETS = {
  Plain: PLAIN_BUDGET,
  "Allow list and a header": 1.4,
  "Regex rewrite with TLS": 1.8,
  CORS: 1.5,
  "Basic auth": 1.7,
  "Known JWT": 1.75,
  "CORS and JWT": 2.05,
  "Rewrite, CORS and basic auth": 2.6,
  "New JWT": 8.6,
  "OIDC login session": 2.85,
  "Rate limit": 2.1,
  "External auth": 3.7,
  "External auth with an identity": 4.75,
  "External auth with a 3 kB cookie": 5.2,
  "Weights and a header match": 1.5,
  "10 regex paths": 1.15,
  "300 regex paths": 1.22,
  "10 with a common start": 2.5,
  "300 with a common start": 2.2,
  "10 header rules": 1.35,
  "300 header rules": 1.05,
};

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
    if (!(ratio <= BUDGETS[name])) overruns.push(`${name}: ${ratio.toFixed(2)} × ${against}, budget ${BUDGETS[name]}`);
    if (name === "Plain" && ratio < 0.97 * PLAIN_BUDGET) overruns.push(`Plain: ${ratio.toFixed(2)}, lower its budget`);
  }
  assert.equal(overruns, []);
});

test.run();
