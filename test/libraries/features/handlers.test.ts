// runner: tier ci
// runner: limit 600 s
/** A step without its Lua handler fails `haptic validate` and the request. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { signInContext } from "../routes/sessions.ts";
import { onBothApis, outcomes, site, withEdge } from "../routes/site.ts";

const test = needing(base, missingHaproxy("3.4"));
const file = new URL("../../../charts/haptic/charts/libraries/base/route/step-catalog.yaml", import.meta.url);
const catalog = parse(readFileSync(file, "utf8")).templatingSettings.extraContext.routeSteps;
const web = await startBackend("web");

const hostOf = (step) => step.replaceAll("_", "-");
const siteOf = (step) => site(hostOf(step), { "response-set-header": "X-A 1" });
const loading = (script) => `{%- import "util-lua" for LoadLua -%}{{ LoadLua("own.lua", \`${script}\`) }}`;
/** Gives each route the step of its name, with 1 in every field. */
const hook = { "annotation-policy-250-own": `{{ replace(ingress.metadata.name, "-", "_") }}${",1".repeat(14)}!` };

const routeSteps = {
  staff_only: { doc: "x", guard: true },
  decorate: { doc: "x" },
  unguarded: { doc: "x" },
  note: { doc: "x", guard: true, dataOnly: true },
  by_rule: { doc: "x", guard: true, enforcedByRules: true },
  handled: { doc: "x", guard: true },
  later: { doc: "x", guard: true, feature: "absent" },
};
const snippets = {
  ...hook,
  "global-settings-900-own": loading(
    "function Routes.request.handled() return { status = 418 } end function Routes.check.unguarded() return { status = 418 } end",
  ),
  "frontend-filters-300-own": "    http-request deny if { var(txn.policy) -m sub by_rule }\n",
};

trafficSuite(
  "a user's own steps",
  (version) =>
    withEdge({ version, snippets, extraContext: { routeSteps } }).put(
      workload(web),
      ...Object.keys(routeSteps).map(siteOf),
    ),
  (suite) =>
    onBothApis(suite)(
      "a step without a handler fails the request, unless its entry says why",
      async (get, { proxy }) => {
        const expected = {
          "staff-only": 500,
          decorate: 500,
          unguarded: 500,
          note: "web",
          "by-rule": 403,
          handled: 418,
          later: 503,
        };
        assert.equal(await outcomes(get, expected), expected);
        await proxy.logLine("missing_handler");
      },
    ),
);

test("haptic validate names a step that has no handler", () => {
  const config = {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "haptic" },
    spec: { templatingSettings: { extraContext: { routeSteps: { staff_only: routeSteps.staff_only } } } },
  };
  const haptic = fileURLToPath(new URL("../../../bin/haptic.mjs", import.meta.url));
  const flags = ["-f", "-", "--library", "default", "--test", "base-step-handlers", "--haproxy", testHaproxy("3.4")];
  const { status, stdout, stderr } = spawnSync(process.execPath, [haptic, "validate", ...flags], {
    input: JSON.stringify(config),
    encoding: "utf8",
  });
  assert.match(stdout + stderr, "The route step staff_only has no handler. Define Routes.request.staff_only");
  assert.is(status, 1);
});

test("validation rejects a step with a misspelled property or type", async () => {
  for (const [own, message] of [
    [{ gaurd: true }, "unknown property gaurd"],
    [{ fields: "a:strng" }, "invalid field a:strng"],
    [{ fields: "a", looser: "a:hihger" }, "invalid entry a:hihger in looser"],
    [{ fields: "a", looser: "b:higher" }, "invalid entry b:higher in looser"],
  ]) {
    const extraContext = { verifyStepHandlers: true, routeSteps: { own } };
    assert.match(await withEdge({ extraContext }).render().catch(String), message);
  }
});

test("every bundled step has its handlers, and removing one of a guard opens no route", async () => {
  const guards = Object.keys(catalog).filter((name) => catalog[name].guard && !catalog[name].dataOnly);
  const script = `for name, entry in pairs(Routes.catalog) do assert(not Routes.awaits_feature(name), name) end
    core.register_init(function() Routes[os.getenv("PHASE")][os.getenv("STEP")] = nil end)`;
  const rendered = await withEdge({
    libraries: ["nginx-ingress"],
    extraContext: { ...signInContext, sharedCache: { enabled: true }, verifyStepHandlers: true },
    // A step that needs Lua keeps address lists from running as native rules.
    snippets: { ...hook, "annotation-policy-900-lua": "hash_key,1!", "global-settings-900-own": loading(script) },
  })
    .put(workload(web), ...guards.map((name) => siteOf(name)[0]))
    .render();
  for (const name of guards) {
    for (const phase of [catalog[name].check ? "check" : "request", ...(catalog[name].prepares ? ["prepare"] : [])]) {
      const proxy = await serve(rendered, { PHASE: phase, STEP: name });
      try {
        assert.is((await proxy.request({ host: `${hostOf(name)}.test` })).outcome, 500, `${phase}.${name}`);
        await proxy.logLine("missing_handler");
      } finally {
        await proxy.close();
      }
    }
  }
});

test.run();
