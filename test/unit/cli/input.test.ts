import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadStores } from "../../../src/toolkit/input/resources.ts";
import { config, loadText, toYaml, watch } from "../adapters/validation/suite.ts";

function errorOf(text) {
  try {
    loadStores(loadText(text));
    return "";
  } catch (error) {
    return error.message;
  }
}

const watching = (more) => config({ watchedResources: { all: watch("v1", "services", more) } });

for (const [object, marker, expected] of [
  [config({ templateSettings: {} }), "templateSettings", /spec\.templateSettings: unknown field .*templatingSettings/],
  [config({ maps: { "a.map": { template: "x", orderd: true } } }), "orderd", 'did you mean "ordered"?'],
  [config({ k8sResources: { a: { template: "x", sensitive: true } } }), "sensitive", /not supported[^]*kind Secret/],
  [
    config({ validationTests: { t: { assertions: [], useDeploymentWatchScopes: true } } }),
    "useDeployment",
    /not supported[^]*out of the fixtures/,
  ],
  [config({ dataplane: { port: 99_999 } }), "99999", "spec.dataplane.port: must be <= 65535"],
  [{ ...config(), apiVersion: "haproxy-haptic.org/v1" }, "apiVersion", "must be haproxy-haptic.org/v1alpha1"],
  [watching({ indexBy: "metadata.name" }), "indexBy", "indexBy: must be a list"],
  [watching({ labelSelector: { matchLabels: { a: "b" } } }), "labelSelector", "labelSelector: must be a string"],
  [watching({ store: "lazy" }), "lazy", "must be one of full, on-demand"],
  [watching({ labelSelector: "a in (b)" }), "labelSelector", "set-based selectors"],
  [config({ maps: { "a.map": "x y" } }), "a.map", 'spec.maps["a.map"]: must be a map'],
  [config({ validationTests: { t: { assertions: [], requires: ["absent"] } } }), "absent", "t.requires[0]"],
]) {
  test(`an invalid field in a configuration file is reported with its line and the message ${expected}`, () => {
    const text = toYaml(object);
    assert.match(errorOf(text), `c.yaml:${text.split("\n").findIndex((line) => line.includes(marker)) + 1}: `);
    assert.match(errorOf(text), expected);
  });
}

test("the CLI loads an HAProxyTemplateConfig with an extra spec key for YAML anchors, but warns about using kubectl apply", () => {
  const { warnings, spec } = loadText(`${toYaml(config())}  _t: &t {template: x}\n  files: {a.txt: *t}\n`);
  assert.is(spec.files["a.txt"].template, "x");
  assert.match(warnings[0].text, /spec\._t: .*kubectl apply/);
});

test("overriding one field of a bundled watchedResources entry keeps its other fields", () => {
  const text = toYaml({ ...config(), spec: { watchedResources: { secrets: { labelSelector: "a=b" } } } });
  const { store, labelSelector } = loadText(text, { bundled: ["default"] }).spec.watchedResources.secrets;
  assert.equal([store, labelSelector], ["on-demand", "a=b"]);
});

function stored(entry, ...objects) {
  const { stores, ...rest } = loadStores(loadText(toYaml(config({ watchedResources: { all: entry } }), ...objects)));
  return { objects: stores.snapshot().alias("all").list(), ...rest };
}
const core = (kind, name, more = {}, metadata = {}) => ({
  apiVersion: "v1",
  kind,
  metadata: { name, ...metadata },
  ...more,
});

test("Services and Secrets read from manifest files get the defaults that the API server would set", () => {
  const [{ spec }] = stored(watch("v1", "services"), core("Service", "a", { spec: { ports: [{ port: 80 }] } })).objects;
  assert.equal([spec.type, spec.ports], ["ClusterIP", [{ port: 80, targetPort: 80, protocol: "TCP" }]]);
  const [secret] = stored(
    watch("v1", "secrets"),
    core("Secret", "a", { data: { a: "eA==", b: "eA==" }, stringData: { a: "hi" } }),
  ).objects;
  assert.equal([secret.type, secret.data, secret.stringData], ["Opaque", { a: "aGk=", b: "eA==" }, undefined]);
});

test("in a manifest of a watched kind, an unknown field gives a warning and a wrong type gives an error", () => {
  const { warnings } = stored(
    watch("v1", "services"),
    core("Service", "a", { spec: { ports: [{ prot: 80 }] } }),
    core("Secret", "b", { data: 1 }),
  );
  assert.match(warnings[0].text, /^c\.yaml:\d+: Service a: spec\.ports\[0\]\.prot: unknown field/);
  assert.match(
    errorOf(toYaml(config(), core("Service", "a", { spec: { ports: [{ port: "80" }] } }))),
    "spec.ports[0].port: expected int32, got string",
  );
});

test("custom resources in the CLI's input files are defaulted and validated by a CRD in the same input", () => {
  const openAPIV3Schema = { type: "object", properties: { weight: { type: "integer", default: 100 } } };
  const spec = {
    group: "example.com",
    scope: "Cluster",
    names: { kind: "Mouse", plural: "mice" },
    versions: [{ name: "v1", schema: { openAPIV3Schema } }],
  };
  const crd = core("CustomResourceDefinition", "mice.example.com", { apiVersion: "apiextensions.k8s.io/v1", spec });
  const mouse = core("Mouse", "a", { apiVersion: "example.com/v1" }, { namespace: "shop" });
  const mice = watch("example.com/v1", "mice", { indexBy: ["metadata.name"] });
  assert.equal(stored(mice, crd, mouse).objects, [{ ...mouse, metadata: { name: "a" }, weight: 100 }]);
  assert.throws(() => stored(mice, crd, { ...mouse, weight: "x" }), /weight.*must be of type integer/);
});

test("an input object with a missing, null or empty namespace is put in the default namespace", () => {
  const pods = [{}, { namespace: null }, { namespace: "", labels: null }].map((metadata, index) =>
    core("Pod", `p${index}`, {}, metadata),
  );
  const { objects } = stored(watch("v1", "pods", { indexBy: ["metadata.name"] }), ...pods);
  assert.equal(
    objects.map(({ metadata }) => metadata.namespace),
    ["default", "default", "default"],
  );
});

test("the CLI reports in one note how many objects in its input files match no selector of the HAProxyTemplateConfig", () => {
  const pods = [core("Pod", "a"), core("Pod", "b"), core("Pod", "held", {}, { labels: { app: "haproxy" } })];
  assert.equal(stored(watch("v1", "pods", { fieldSelector: "metadata.name=x" }), ...pods).notes, [
    "Pod of v1: does not match spec.watchedResources.all.fieldSelector; does not match spec.podSelector (2 objects, such as default/a)",
  ]);
});

test.run();
