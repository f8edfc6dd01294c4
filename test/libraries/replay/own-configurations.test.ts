// runner: tier ci
// runner: limit 1800 s
/**
 * Configurations that users wrote for the last release still pass the load gate, and give the same results today: the
 * examples of its manual, and copies of its snippets. CI takes them together, and the full tier also each one alone.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { importReleased } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { assertNoBreaks } from "./compare.ts";
import { listCopies, listExamples } from "./own-configurations.ts";
import { PRODUCT_FILES, recordSite, runLoadGate } from "./own-site.ts";

const test = needing(base, missingHaproxy("3.4"));
const today = Object.assign({}, ...(await Promise.all(PRODUCT_FILES.map((path) => import(`../../../${path}`)))));

/** It denies every client of the tests, and so would hide the other examples. */
const DENIES_ALL = "backend-directives-100-office";
/** These guards also close fixtures of the embedded tests, so no release loads them with those tests. */
const GUARDS_OF_ALL_ROUTES = [DENIES_ALL, "ingress-route-900-badge", "annotation-policy-250-require-team"];

const hasOneOf = ({ templateSnippets }, names) => names.some((name) => name in templateSnippets);

const released = await importReleased(...PRODUCT_FILES);
const configurations = [...(await listExamples(LAST_RELEASE)), ...(await listCopies(LAST_RELEASE))];
const mergeWithout = (names) => mergeAll(configurations.flatMap(([, spec]) => (hasOneOf(spec, names) ? [] : spec)));

async function replay(spec) {
  const before = await recordSite(released, spec);
  assertNoBreaks(before, await recordSite(today, spec));
  return before;
}

test(`${configurations.length} configurations for ${LAST_RELEASE} load together, and give the same results`, async () => {
  assert.equal(await runLoadGate(today, mergeWithout(GUARDS_OF_ALL_ROUTES)), {});
  const before = await replay(mergeWithout([DENIES_ALL]));
  const seen = (name) => before.get(`Ingress, ${name}`);
  assert.equal(seen("a plain request").headers["x-region"], "eu-west");
  assert.equal(
    ["a plain request", "no badge", "maintenance", "an outside client", "a token", "no token"].map(
      (name) => seen(name).status,
    ),
    [200, 400, 503, 403, 200, 401],
  );
});

if (isFullTier) {
  for (const [name, spec] of configurations) {
    test(`${name} of ${LAST_RELEASE} loads as it did, and gives the same results`, async () => {
      const failures = await runLoadGate(today, spec);
      if (!hasOneOf(spec, GUARDS_OF_ALL_ROUTES)) assert.equal(failures, {});
      else assert.equal(Object.keys(failures), Object.keys(await runLoadGate(released, spec)));
      await replay(spec);
    });
  }
}

test.run();
