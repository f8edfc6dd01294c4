/** Documented values pass the checks of `haptic preflight`. test/e2e/install/documented-values.test.ts serves them. */
// runner: tier ci
// runner: needs helm, haproxy
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { loadObjects } from "../../../src/toolkit/input/loading.ts";
import { runTests } from "../../../src/cli/validate/run-tests.ts";
import { formatSummary } from "../../../src/cli/validate/summary.ts";
import { CONFIG_KIND, parseObjects } from "../../../src/engine/config/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { cache } from "../../support/shared/libraries.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier, sampled } from "../../support/tier.ts";
import {
  combinations,
  examples,
  productionExamples,
  rareCombinations,
  switched,
  switches,
} from "./documented-values.ts";
import { chart, helm, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm") ?? missingHaproxy("3.4"));
const render = (values) => helm(["template", "haptic", chart, "--namespace=edge", "--no-hooks"], values);
const passed = new Set();

async function preflight(values) {
  const release = parseObjects(await render(values), "helm template");
  const config = release.objects.find(({ object }) => object.kind === CONFIG_KIND)?.object.spec;
  if (config === undefined) return assert.equal(values.config.create, false);
  // The spec has the revisions of its libraries, so equal specs give equal results.
  if (passed.has(JSON.stringify(config))) return;
  const loaded = loadObjects(release, "the release", { namespace: "edge" });
  const result = await runTests(loaded, { haproxy: testHaproxy("3.4"), workers: 2, instrumentation: { cache } });
  assert.equal(result.failedTests, 0, formatSummary(result, false));
  assert.ok(result.passedTests > 0);
  passed.add(JSON.stringify(config));
}

test("the guides contain example Helm values for using cert-manager and for disabling Gateway API", () => {
  assert.ok(examples.some(({ values }) => values.controller?.templateLibraries?.gateway?.enabled === false));
  assert.ok(examples.some(({ values }) => values.tls?.source === "certManager"));
});

for (const { name, values } of [
  ...sampled([...examples, ...switches, ...combinations], 10),
  ...(isFullTier ? [...rareCombinations, ...productionExamples] : []),
]) {
  test(`the Helm values (${name}) pass preflight validation`, () => preflight(values));
}

for (const { valuesKey, dependents } of switches.filter((each) => each.dependents.length > 0)) {
  test(`the chart refuses to disable the ${valuesKey} template library and names those that need it`, async () => {
    const { stderr } = await renderSlimChart(switched({ [valuesKey]: false }).values).catch((error) => error);
    for (const key of dependents) assert.match(stderr, new RegExp(`Disable .*\\b${key}\\b`));
  });
}

test.run();
