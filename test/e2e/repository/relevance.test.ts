// runner: tier ci
// runner: needs kubectl
/** Which files, omissions and precedents count for an environment. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { flux, ingress, object, OFFICE, release, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("kubectl"));

for (const [include, environment] of [
  ["shop.yaml", "default"],
  ["other.yaml", "unlisted files"],
]) {
  test(`a manifest that a generator reads is compared with the pattern ${include}`, async () => {
    const generators = [{ git: { files: [{ path: "apps/*/shop.yaml" }] } }];
    const template = { metadata: { name: "shop" }, spec: { source: { path: "{{path}}", directory: { include } } } };
    using repository = new Repository({
      "set.yaml": object("argoproj.io/v1alpha1", "ApplicationSet", "apps", { spec: { generators, template } }),
      "apps/shop/shop.yaml": ingress("shop", OFFICE),
    });
    const { allowLists, untouched } = await repository.commit({ "apps/shop/shop.yaml": ingress("shop") }).render();
    assert.deepEqual(allowLists, { [environment]: ["shop 10.0.0.0/8", "shop open"] });
    assert.equal(untouched, "");
  });
}

test("an unsupported expression counts only where a route may depend on it", async () => {
  const text = "${var:position}";
  const configMap = (name, key = "content.yaml") => object("v1", "ConfigMap", name, { data: { [key]: `a: ${text}` } });
  using repository = new Repository({
    "flux/apps.yaml": flux("apps", { path: "apps" }),
    "apps/all.yaml": [
      object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "a.example.com", { spec: { description: text } }),
      ...["dashboard", "headers", "values"].map((name) => configMap(name)),
      configMap("controller", "server-snippet"),
      release("cart", { chart: "absent" }, { valuesFrom: [{ kind: "ConfigMap", name: "values" }] }),
      ingress("shop", { "nginx.ingress.kubernetes.io/auth-proxy-set-headers": "default/headers" }),
      ingress("blog", { note: text }),
    ],
  });
  repository.commit({ "flux/apps.yaml": flux("apps", { path: "apps", postBuild: { substitute: { a: "b" } } }) });
  const { touched } = await repository.render();
  assert.deepEqual(touched.match(/^[^:\n]+(?=:.*is not supported)/gm).sort(), [
    "ConfigMap controller",
    "ConfigMap headers",
    "ConfigMap values",
    "Ingress blog",
  ]);
});

test("environments share the precedents of the same IngressClass only", async () => {
  using repository = new Repository({
    "envs/a/shop.yaml": ingress("a", {}, undefined, "nginx"),
    "envs/b/shop.yaml": ingress("b", {}, undefined, "nginx"),
    "envs/c/shop.yaml": ingress("c", {}, undefined, "traefik"),
  });
  const { environments } = await repository.render();
  const namesOf = ({ precedents }) => [...new Set(precedents.map((each) => each.object.metadata.name))].join();
  const deployed = environments.filter(({ name }) => name !== "unlisted files");
  assert.deepEqual(deployed.map(namesOf), ["a,b", "b,a", "c"]);
});

test.run();
