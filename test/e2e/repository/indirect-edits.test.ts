// runner: tier ci
// runner: needs helm kubectl
/** Edits that loosen a guard by an indirect way must not pass. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { application, chart, ingress, OFFICE, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl"));
const FAILING = { ...chart("app"), "app/templates/key.yaml": '{{ required "no key" .Values.key }}' };
const patches = [{ target: { kind: "Ingress" }, patch: JSON.stringify(ingress("shop", OFFICE)) }];

test("a chart that fails depends on the files that its templates can read", async () => {
  using repository = new Repository({
    ...FAILING,
    "app/templates/list.yaml": 'list: {{ .Files.Get "config/office.txt" }}',
    "app/config/office.txt": "10.0.0.0/8",
  });
  const { touched } = await repository.commit({ "app/config/office.txt": "0.0.0.0/0" }).render();
  assert.match(touched, /app\/config\/office\.txt/);
});

test("a chart that fails depends on the actions in its templates' comments", async () => {
  const guardIf = (condition) => ({ "app/templates/list.yaml": `# {{ if ${condition} }}\nlist: a\n# {{ end }}\n` });
  using repository = new Repository({ ...FAILING, ...guardIf(true) });
  assert.match((await repository.commit(guardIf(false)).render()).touched, /app\/templates\/list\.yaml/);
});

test("a chart that fails depends on its list of ignored files", async () => {
  using repository = new Repository(FAILING);
  const { touched } = await repository.commit({ "app/.helmignore": "templates/policy.yaml\n" }).render();
  assert.match(touched, /app\/\.helmignore/);
});

test("a base's missing chart depends on the patches of every kustomization that uses the base", async () => {
  const tenant = (namespace, fields) => ({
    [`${namespace}/kustomization.yaml`]: { namespace, resources: ["../base"], ...fields },
  });
  using repository = new Repository({
    "base/kustomization.yaml": { helmCharts: [{ name: "missing" }] },
    "all/kustomization.yaml": { resources: ["../a", "../b"] },
    ...tenant("a", { patches }),
    ...tenant("b", { patches }),
  });
  assert.match((await repository.commit(tenant("b")).render()).touched, /b: patches/);
});

test("an Application with directory options does not use the directory's kustomization", async () => {
  const deploy = (directory) => ({ "shop.yaml": application("shop", { source: { path: "app", directory } }) });
  using repository = new Repository({
    ...deploy({ recurse: false }),
    "app/shop.yaml": ingress("shop"),
    "app/kustomization.yaml": { resources: ["shop.yaml"], patches },
  });
  const { allowLists } = await repository.commit(deploy({ exclude: "kustomization.yaml" })).render();
  assert.deepEqual(allowLists.default, ["shop 10.0.0.0/8", "shop open"]);
});

test("a manifest counts however its keys are spelled", async () => {
  using repository = new Repository({ "shop.yaml": ingress("shop", OFFICE) });
  const escaped = JSON.stringify(ingress("bypass")).replace("apiVersion", "\\u0061piVersion");
  const { allowLists } = await repository.commit({ "bypass.json": escaped }).render();
  assert.equal(allowLists.default[1], "bypass open, shop 10.0.0.0/8");
});

test.run();
