// runner: tier ci
/** Injects crashes and disk errors into the agent's file writes. `npm run stress disk-faults` runs 10,000 of them. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { cuts, errors } from "./cuts/campaign.ts";
import { testSeed } from "../../support/tier.ts";

const SEED = testSeed(20_261_130);

test("if the agent crashes at any point of an update, HAProxy's configuration files are either all old or all new", async () => {
  const report = await cuts(200, SEED);
  assert.equal(report.violations, []);
  assert.ok(report.claimed.old > 20 && report.claimed.new > 20, JSON.stringify(report));
});

test("a briefly full, failing or read-only disk leaves no partial configuration, and the agent recovers", async () => {
  const report = await errors(200, SEED);
  assert.equal(report.violations, []);
  assert.ok(Object.keys(report.struck).length > 8, JSON.stringify(report));
});

test.run();
