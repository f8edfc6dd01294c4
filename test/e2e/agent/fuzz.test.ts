import { test } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { fuzz } from "./fuzz/campaign.ts";
import { testSeed } from "../../support/tier.ts";

const check = needing(test, missingHaproxy("3.4"));

// The seed changes daily. Reproduce a failure with `npm run stress fuzz-agent -- --seed N`.
const seed = testSeed(1);

check(`the agent rejects fuzzed API requests without a crash or a configuration change (seed ${seed})`, async () => {
  const report = await fuzz({ binary: testHaproxy("3.4")!, count: 500, seed, network: "127.121.2" });
  assert.equal(report.violations, []);
  assert.is(report.requests, 500);
  assert.is(report.goodApplies, 20);
  assert.ok((report.answers["400"] ?? 0) > 250, JSON.stringify(report.answers));
});

test.run();
