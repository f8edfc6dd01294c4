// runner: tier ci
// runner: needs haproxy, helm
// runner: limit 480 s
/** Runs the YAML examples of the docs: Helm values through the chart, and configuration fragments through HAProxy. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import { parse, parseAllDocuments } from "yaml";
import { EMPTY_CONFIG } from "../../../src/engine/config/bundled.ts";
import { deepMerge } from "../../../src/engine/config/merge.ts";
import { renderChart, renderSlimChart } from "../../cluster/chart/render.ts";
import { missingPrograms } from "../../parts/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier, sampled } from "../../support/tier.ts";
import { Folder } from "../cli/harness.ts";

const root = resolve(import.meta.dirname, "../../..");
const read = (path: string) => readFileSync(join(root, path), "utf8");
const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("helm"));
const helmValues = parse(read("charts/haptic/values.yaml"));
const schema = parse(read("crds/haproxytemplateconfigs.yaml")).spec.versions[0].schema.openAPIV3Schema;
const minimal = parse(read("examples/minimal/config.yaml"));
const routes = { apiVersion: "example.com/v1", resources: "routes", indexBy: ["metadata.name"] };
const folder = new Folder();
test.after(() => folder.remove());

/** A fragment that fills an extension point needs the bundled libraries. Others extend the minimal example. */
async function checkFragment(spec) {
  const isBundled = Object.keys(spec.templateSnippets ?? {}).some((name) => /-\d{3}-/.test(name));
  const config = isBundled ? EMPTY_CONFIG : deepMerge(minimal, { spec: { watchedResources: { routes } } });
  const flags = ["--check", "--haproxy", testHaproxy("3.4"), ...(isBundled ? ["--library", "default"] : [])];
  folder.write({ "config.yaml": JSON.stringify(deepMerge(config, { spec })) });
  const { code, out, err } = await folder.call([
    "render",
    "-f",
    "config.yaml",
    "-f",
    `${root}/examples/demo`,
    ...flags,
  ]);
  assert.equal(code, 0, err);
  assert.match(out, /^frontend http/m);
}

/** Only the whole chart can exceed the size limits. */
const render = isFullTier ? renderChart : renderSlimChart;
const cases = new Map();
for (const page of globSync("docs/**/*.md", { cwd: root }).sort()) {
  for (const [index, [, text]] of [...read(page).matchAll(/^```yaml\n(.*?)^```$/gms)].entries()) {
    const documents = parseAllDocuments(text);
    assert.deepEqual(
      documents.flatMap(({ errors }) => errors),
      [],
      page,
    );
    const example = documents[0].toJS();
    const [firstKey] = Object.keys(example);
    if (firstKey in helmValues) {
      cases.set(`${page}: the chart accepts Helm values example ${index + 1}`, async () => {
        assert.ok((await render(example)).get("HAProxyTemplateConfig"));
      });
    } else if (firstKey in schema.properties.spec.properties) {
      cases.set(`${page}: HAProxy accepts example ${index + 1}`, () => checkFragment(example));
    }
  }
}
for (const [title, check] of sampled([...cases], 5)) test(title, check);

test("the README and the home page show the example's edit, and what haptic diff --requests prints for it", () => {
  const files = ["examples/request-diff/old.yaml", "examples/request-diff/new.yaml"];
  const words = ["diff", "--requests", ...files];
  const env = { ...process.env, HAPTIC_HAPROXY: testHaproxy("3.4") };
  const result = spawnSync(process.execPath, ["bin/haptic.mjs", ...words], { cwd: root, env, encoding: "utf8" });
  assert.equal(result.status, 1, result.stderr);
  const firstSections = result.stdout.split("\n\n", 2).join("\n\n");
  for (const page of ["README.md", "docs/index.md"]) {
    const [, edit, session] = /^```diff\n(.*?)^```$.*?^```console\n(.*?)\n```$/ms.exec(read(page));
    assert.equal(session, `$ npx --no -- haptic ${words.join(" ")}\n${firstSections}`);
    const before = edit.replaceAll(/^\+.*\n|^./gm, "");
    const after = edit.replaceAll(/^-.*\n|^./gm, "");
    assert.equal(read(files[0]).replace(before, after), read(files[1]));
  }
});

test.run();
