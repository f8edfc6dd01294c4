import { spawn } from "node:child_process";
import { on, once } from "node:events";
import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseYaml } from "../../../src/engine/manifest/index.ts";
import { config, HEAD, toYaml } from "../../unit/adapters/validation/suite.ts";
import { Folder, root } from "./harness.ts";

const guide = readFileSync(join(root, "docs/guides/validation-tests.md"), "utf8");
const block = (language) => guide.split(`\`\`\`${language}\n`)[1].split("```")[0];
const withoutTimes = (text) => text.replaceAll(/\(\d+\.\d+s\)/g, "");
const passing = block("yaml");
const failing = passing.replace("}}:80", "}}:81");
const folder = new Folder();
test.after(() => folder.remove());

test("`haptic validate` reports a failing template test with the output shown in the documentation", async () => {
  const { code, out } = await folder.write({ "config.yaml": failing }).haptic(["validate", "-f", "config.yaml"]);
  assert.is(code, 1);
  assert.is(withoutTimes(out), `${withoutTimes(block("text"))}\nTests: 0 passed, 1 failed, 1 total \n`);
});

test("`haptic validate --watch` reruns after each save, survives invalid input and stops on SIGINT", async () => {
  folder.write({ "config.yaml": passing });
  const child = spawn(
    process.execPath,
    [join(root, "bin/haptic.mjs"), "validate", "-f", "config.yaml", "--watch", "-o", "json"],
    { cwd: folder.path },
  );
  const reports = on(child.stdout, "data", { close: ["end"] });
  const next = async () => JSON.parse((await reports.next()).value[0]);
  const save = (text) => renameSync(join(folder.write({ swap: text }).path, "swap"), join(folder.path, "config.yaml"));
  try {
    assert.is((await next()).passedTests, 1);
    save(passing.replace("spec.clusterIP", "spec.clustrIP"));
    assert.match((await next()).problems[0].hint, "clusterIP");
    save(toYaml(config()));
    assert.match((await next()).problems[0].message, "no validation tests");
    save(failing);
    assert.is((await next()).failedTests, 1);
  } finally {
    child.kill("SIGINT");
  }
  assert.equal(await once(child, "exit"), [0, null]);
});

test("`haptic validate --test` runs only matching tests, and --coverage counts the snippets they ran", async () => {
  const snippets = {
    plain: "# plain",
    inherited: "# inherited",
    called: "{% macro A() %}# a{% end %}",
    values: "{% var V = 1 %}",
    uncalled: "{% macro B() %}# b{% end %}",
    branch: "# b",
  };
  const valid = { assertions: [{ type: "haproxy_valid" }] };
  const input = config({
    templateSnippets: Object.fromEntries(Object.entries(snippets).map(([name, template]) => [name, { template }])),
    haproxyConfig: {
      template: `{% import "called" for A %}{% import "uncalled" for B %}{% import "values" for V %}${HEAD}
{{ render "plain" }}{{ render "inherited" inherit_context }}{{ A() }}{{ V }}
{% if extraContext["b"] == true %}{{ B() }}{{ render "branch" inherit_context }}{% end %}\n`,
    },
    validationTests: { "a-1": valid, "b-1": { ...valid, extraContext: { b: true } } },
  });
  const { code, out, err } = await folder.haptic(
    "validate -f - --test a-* --coverage --dump-rendered -o yaml".split(" "),
    toYaml(input),
  );
  assert.is(code, 0, out + err);
  const [{ tests, coverage }] = parseYaml(out);
  assert.equal(
    [tests.length, coverage.covered, coverage.uncovered.map(({ name }) => name)],
    [1, 4, ["branch", "uncalled"]],
  );
  assert.match(tests[0].rendered["haproxy.cfg"], "# plain");
});

test.run();
