// runner: tier full
// Tests the messages that the commands give to the author of a snippet.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { config, HEAD, toYaml, watch } from "../../unit/adapters/validation/suite.ts";
import { Folder } from "./harness.ts";

const folder = new Folder();
test.after(() => folder.remove());

const overrides = (name, line, extraContext = "{region: eu}") => `apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: mine}
spec:
  templatingSettings: {extraContext: ${extraContext}}
  templateSnippets:
    ${name}:
      template: |
        # The region
        ${line}
`;
const FILTER = "frontend-filters-300-region";
const haptic = (command) => folder.call(command.split(" "));

test("haptic render traces an HAProxy error and each output line to its snippet, file and line", async () => {
  folder.write({ "bad.yaml": overrides(FILTER, "http-response set-heder X-Region {{ extraContext.region }}") });
  const { code, out, err } = await haptic("render -f bad.yaml --library default --check --explain-lines");
  assert.is(code, 1);
  assert.match(
    err,
    /haproxy\.cfg:\d+ comes from line 2 of frontend-filters-300-region in HAProxyTemplateConfig default\/mine \(bad\.yaml:10\)/,
  );
  assert.match(out, /^frontend-filters-300-region:2:1 +bad\.yaml:10 +\| http-response set-heder/m);
  assert.match(out, /^\S+ +libraries\/base\/\S+\.yaml:\d+ +\| +use_backend/m);
  assert.ok(out.startsWith("==> haproxy.cfg <=="));
});

test("`haptic diff` names the template snippet and the Kubernetes object that cause a reload", async () => {
  folder.write({
    "a.yaml": overrides("global-settings-500-mine", "tune.bufsize 32768"),
    "b.yaml": overrides(
      FILTER,
      "http-response set-header X-Region {{ extraContext.region }}",
      "{region: eu, timeouts: {httpKeepAlive: 77s}}",
    ),
  });
  const { out } = await haptic("diff a.yaml b.yaml --library default --haproxy-version 3.4 -o json");
  const { reasons } = JSON.parse(out).versions[0];
  const cause = (section) => {
    const { object, field } = reasons.find((reason) => reason.section.startsWith(section));
    return `${object}: ${field}`;
  };
  const mine = "HAProxyTemplateConfig default/mine: templateSnippets";
  assert.is(cause("frontend http"), `${mine}.${FILTER}.template line 2 at b.yaml:10`);
  assert.is(cause("global"), `${mine}.global-settings-500-mine.template line 2 at a.yaml:10`);
  assert.match(
    cause("defaults haptic-base"),
    new RegExp(`^${mine}.defaults-settings-300-timeouts.* in HAProxyTemplateLibrary default/haptic-base$`),
  );
});

test("`haptic validate` fails on warnings only with --strict", async () => {
  const template = `${HEAD}{% %}\n# {{ extraContext.regoin }}\n`;
  const validationTests = { renders: { fixtures: {}, assertions: [{ type: "contains", pattern: "web" }] } };
  const text = toYaml(
    config({ haproxyConfig: { template }, templatingSettings: { extraContext: { region: "eu" } }, validationTests }),
  );
  folder.write({ "warn.yaml": text });
  const lenient = await haptic("validate -f warn.yaml");
  const strict = await haptic("validate -f warn.yaml --strict -o json");
  assert.equal([lenient.code, strict.code], [0, 1]);
  const line = text.split("\n").findIndex((each) => each.includes("regoin")) + 1;
  assert.match(lenient.err, new RegExp(`warn.yaml:${line}: .*did you mean "region"`));
  assert.equal(
    JSON.parse(strict.out).warnings.map(({ fileLine }) => fileLine),
    [line, line - 1],
  );
});

test("`haptic render` reports an invalid timeoutClient value at its line in the user's file, not in a bundled template", async () => {
  folder.write({ "value.yaml": overrides(FILTER, "# a", "{timeoutClient: soon}") });
  const render = await haptic("render -f value.yaml --library default");
  assert.match(
    render.err,
    /^\S*value.yaml:5: spec.templatingSettings.extraContext.timeouts.client is "soon".*\n.*extraContext.timeoutClient\n/,
  );
  assert.not.match(render.err, "libraries/");
  const validate = await haptic("validate -f value.yaml --library default --test *ingress* -o json");
  const failed = JSON.parse(validate.out).tests[0].assertions.find(({ passed }) => !passed);
  assert.match(`${failed.position.file}:${failed.position.line}`, /value.yaml:5$/);
});

test("a template that imports a macro of the former Go controller fails with a hint at its replacement", async () => {
  const line =
    '{% import "util-macros" for CalculateShardCount, HeaderModifierRules, ValidateCidrList, ValidateConfigValue %}';
  folder.write({ "go.yaml": overrides(FILTER, line) });
  const { code, err } = await haptic("render -f go.yaml --library default");
  assert.is(code, 1);
  assert.match(err, /go.yaml:10[^]*hint: .*has no shards.*util-route-filters.*IsCIDR.*Quote/);
});

test("`haptic schemas json` exits with 2 if --output-dir is a file", async () => {
  folder.write({ taken: "" });
  const { code, err } = await folder.haptic(["schemas", "json", "--output-dir", "taken"]);
  assert.is(code, 2);
  assert.match(err, "--output-dir: taken is a file");
});

test("haptic render prints generated objects without Secret data, and --only selects one output", async () => {
  const k8sResources = {
    front: { template: "apiVersion: v1\nkind: Service\nmetadata: {name: front, namespace: default}\n" },
    key: {
      template: "apiVersion: v1\nkind: Secret\nmetadata: {name: key, namespace: default}\nstringData: {a: hunter2}\n",
    },
  };
  folder.write({ "objects.yaml": toYaml(config({ k8sResources })) });
  const text = await haptic("render -f objects.yaml");
  const json = await haptic("render -f objects.yaml -o json");
  const only = await haptic("render -f objects.yaml --only haproxy.cfg");
  const unknown = await haptic("render -f objects.yaml --only nothing");
  assert.match(text.out, /==> k8s\/front.yaml <==\napiVersion: v1\nkind: Service/);
  assert.equal(
    JSON.parse(json.out).objects.map(({ template, object }) => `${template} ${object.kind}`),
    ["front Service", "key Secret"],
  );
  assert.not.match(text.out + json.out, "hunter2");
  assert.is(only.out, HEAD);
  assert.equal([unknown.code, unknown.err.includes("k8s/front.yaml")], [2, true]);
  await haptic("render -f objects.yaml --output-dir out");
  assert.match(readFileSync(join(folder.path, "out/k8s/key.yaml"), "utf8"), "hunter2");
});

test("if a watched resource lists two apiVersions, `haptic render` without schemas uses the version that the input manifests have", async () => {
  const { apiVersion: _, ...routes } = watch("", "routes", { apiVersions: ["g.test/v1", "g.test/v1alpha2"] });
  const template = "{{ resources.routes.APIVersion() }} {{ len(resources.routes.List()) }}\n";
  const route = { apiVersion: "g.test/v1alpha2", kind: "Route", metadata: { name: "a" } };
  folder.write({
    "versions.yaml": toYaml(config({ watchedResources: { routes }, haproxyConfig: { template } }), route),
  });
  assert.is((await haptic("render -f versions.yaml --only haproxy.cfg")).out, "g.test/v1alpha2 1\n");
});

test.run();
