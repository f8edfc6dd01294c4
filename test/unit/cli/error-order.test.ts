import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseObjects, PODS_ALIAS } from "../../../src/engine/config/index.ts";
import { capabilitiesOf } from "../../../src/adapters/haproxy/index.ts";
import { compile } from "../../../src/toolkit/input/compile.ts";
import { loadObjects } from "../../../src/toolkit/input/loading.ts";
import { loadStores } from "../../../src/toolkit/input/resources.ts";

function loadSnippet(name, ...lines) {
  const text = `apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: a}
spec:
  templateSnippets:
    ${name}:
      template: |
        ${lines.join("\n        ")}
`;
  return loadObjects(parseObjects(text, "own.yaml"), "own.yaml", { bundled: ["default"] });
}

const filesIn = (text) => text.match(/[\w-]+\.yaml:\d+/g);

test("an error in a user's hook names the user's file before the libraries that render the hook", async () => {
  const { problems } = await compile(loadSnippet("annotation-backend-700-a", "{% _ = nmae %}")).catch((error) => error);
  const [first, ...others] = filesIn(problems[0].text);
  assert.equal([first, others.length > 1], ["own.yaml:8", true]);
});

test("an error inside a bundled macro is shown at the user's call, and its fields still locate the macro", async () => {
  const call = '{{ Backend(map[string]any{"nmae": "a"}) }}';
  const loaded = loadSnippet("backends-900-a", '{% import "util-backend" for Backend %}', call);
  const snapshot = loadStores(loaded).stores.snapshot();
  const context = {
    snapshot,
    haproxyPods: snapshot.alias(PODS_ALIAS),
    capabilities: capabilitiesOf("3.4"),
    renderMode: "reconcile",
  };
  const service = (await compile(loaded)).createService();
  const [problem] = (await service.render(context, new AbortController().signal)).problems;
  const [header, excerpt, , origin, reporter] = problem.text.split("\n");
  assert.match(header, /^backends-900-a:2:\d+: Backend: unknown key "nmae"/);
  assert.equal([excerpt.trim(), filesIn(origin)], [call, ["own.yaml:9"]]);
  assert.match(reporter, `reported by ${problem.template}:${problem.line}:`);
  assert.match(problem.file.file, "charts/libraries/");
});

test.run();
