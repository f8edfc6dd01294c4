import { test } from "uvu";
import * as assert from "uvu/assert";
import { assemble, resolveConfig } from "../../../../src/engine/config/index.ts";
import { readSchemas } from "../../../../src/engine/templating/index.ts";

const assembled = assemble({
  kind: "HAProxyTemplateConfig",
  metadata: { name: "main" },
  spec: {
    watchedResources: {
      routes: { apiVersions: ["example.com/v2", "example.com/v1"], resources: "routes" },
      gadgets: { apiVersion: "example.com/v1", resources: "gadgets", optional: true },
    },
    templateSnippets: { plain: { requires: ["routes"] }, gadget: { requires: ["routes", "gadgets"] } },
    validationTests: {
      _global: { fixtures: { routes: [], gadgets: [] } },
      present: { requiresFields: ["routes.spec.rules.retry"] },
      absent: { requiresFields: ["routes.spec.rules.cors"] },
      dropped: { requiresFields: ["gadgets.spec"] },
    },
  },
});
const schema = {
  openAPIV3Schema: { properties: { spec: { properties: { rules: { items: { properties: { retry: {} } } } } } } },
};
const crd = {
  kind: "CustomResourceDefinition",
  spec: {
    group: "example.com",
    names: { kind: "Route", plural: "routes" },
    versions: [
      { name: "v2", served: false, schema },
      { name: "v1", served: true, schema },
    ],
  },
};

test("a template snippet is dropped if it requires an optional watched resource that the cluster does not serve", () => {
  const {
    assembled: { spec, strippedSnippets },
    resolution,
  } = resolveConfig(assembled, readSchemas([crd]));
  assert.equal(spec.watchedResources, { routes: { apiVersion: "example.com/v1", resources: "routes" } });
  assert.equal([Object.keys(spec.templateSnippets), Object.keys(strippedSnippets)], [["plain"], ["gadget"]]);
  assert.equal(Object.keys(resolution.strippedTests), ["absent", "dropped"]);
  assert.equal(spec.validationTests["_global"], { fixtures: { routes: [] } });
});

test("a required watched resource is reported as missing if the cluster serves none of its API versions", () => {
  assert.equal(resolveConfig(assembled, readSchemas([])).resolution.missing, ["routes"]);
});

test("without API discovery data, each watch uses its first listed API version and no test is dropped", () => {
  const { resolvedVersions, strippedTests } = resolveConfig(assembled).resolution;
  assert.equal([resolvedVersions, strippedTests], [{ routes: "example.com/v2", gadgets: "example.com/v1" }, {}]);
});

test.run();
