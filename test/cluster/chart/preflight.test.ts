// runner: tier full
// runner: needs helm, haproxy
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test as base } from "uvu";
import { kubernetesFolder, missingPrograms } from "../../parts/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { chart } from "./render.ts";

const test = needing(base, missingPrograms("helm") ?? missingHaproxy("3.4"));

function expectPreflight(values, code, pattern, ...args) {
  const { status, output } = spawnSync(
    process.execPath,
    [
      join(chart, "../../bin/haptic.mjs"),
      "preflight",
      "--offline",
      "-f",
      "-",
      "--set=image.repository=x",
      `--haproxy=${testHaproxy("3.4")}`,
      ...args,
    ],
    { input: JSON.stringify(values), env: { ...process.env, PATH: `${kubernetesFolder()}:${process.env.PATH}` } },
  );
  assert.equal(status, code, output.join(""));
  assert.match(output.join(""), pattern);
}

const contains = (pattern, target = "haproxy.cfg") => ({ type: "contains", target, pattern });

test("`haptic preflight` accepts Helm values that set a custom HTTP port, controller name and SSL redirect", () => {
  const config = { templatingSettings: { extraContext: { sslRedirect: { enabled: true } } } };
  expectPreflight(
    { haproxy: { ports: { http: 8000 } }, ingressClass: { controller: "example.com/b" }, controller: { config } },
    0,
    /\d+ passed/,
  );
});

test("preflight exits 1 if a configuration replaces or renders a removed snippet, and names its successor", () => {
  const withSnippet = (name, template) => ({ controller: { config: { templateSnippets: { [name]: { template } } } } });
  expectPreflight(
    withSnippet("annotation-rate-limits", "{# own limits #}"),
    1,
    /templateSnippets.annotation-rate-limits: .* successor is route-guard-limit-500-rates/,
  );
  expectPreflight(
    withSnippet("annotation-policy-300-rate-limits", '{{ render "annotation-rate-limits" inherit_context }}'),
    1,
    /the snippet annotation-rate-limits, whose successor is route-guard-limit-500-rates/,
  );
});

test("preflight exits 1 on a failing validation test, template error, unknown value or wrong chart version", () => {
  const validationTests = { mine: { fixtures: {}, assertions: [contains("absent text")] } };
  expectPreflight({ controller: { config: { validationTests } } }, 1, /mine[^]*absent text/);
  expectPreflight(
    { controller: { config: { templateSnippets: { "global-settings-900": { template: "{{ typo }}" } } } } },
    1,
    /global-settings-900/,
  );
  expectPreflight({ haproxy: { replica: 1 } }, 1, /replica/);
  expectPreflight({}, 1, /not version 99\.0\.0/, "--expect-chart-version=99.0.0");
});

test("preflight exits 1 for the removed value config.spec, and names the step of the upgrade guide", () => {
  expectPreflight({ config: { spec: { dataplane: { port: 5555 } } } }, 1, /config\.spec is no longer[^]*upgrade\.md/);
});

test.run();
