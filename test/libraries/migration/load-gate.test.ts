// runner: tier ci
/** A controller does not load a configuration whose validation tests fail. */
import assert from "node:assert/strict";
import { test as plainTest } from "uvu";
import { runTests } from "../../../src/cli/validate/run-tests.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { config, failures, loadText, toYaml } from "../../unit/adapters/validation/suite.ts";
import { nginx, site } from "../annotations/fixtures.ts";
import { check, settings } from "./controller.ts";

const test = needing(plainTest, missingHaproxy("3.4"));

test("the annotation templates pass their self-tests with the Helm values that migrate-check suggests", async () => {
  const { helmValues } = await check([
    site("shop", nginx({ "enable-cors": true })),
    settings("main", { "proxy-body-size": "50m", "use-gzip": "true", "block-user-agents": "~*scanner" }),
  ]);
  const { templatingSettings } = helmValues.controller.config;
  const dialects = ["nginx-ingress", "haproxytech", "haproxy-ingress"];
  const result = await runTests(loadText(toYaml({ ...config(), spec: { templatingSettings } }), { bundled: dialects }));
  assert.deepEqual(failures(result), {});
  assert.ok(result.passedTests > dialects.length);
});

test.run();
