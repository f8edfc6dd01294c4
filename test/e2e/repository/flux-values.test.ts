// runner: tier full
// runner: needs helm kubectl
/** A HelmRelease's chart gets the values that Flux would give it, and unknown ones are named. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { flux, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl"));
const object = (kind, name, fields, namespace = "shop") => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace },
  ...fields,
});
const ENCRYPTED = "ENC[AES256_GCM,data:AAAA,type:str]";

/** Returns the values that the chart got, and what was left out. */
async function render(spec, objects, { files = {}, standIns = [], secretGenerator, valuesFiles } = {}) {
  const chart = { spec: { chart: "chart", sourceRef: { kind: "GitRepository", name: "flux-system" }, valuesFiles } };
  const release = {
    ...object("HelmRelease", "shop", { spec: { chart, ...spec } }),
    apiVersion: "helm.toolkit.fluxcd.io/v2",
  };
  using repository = new Repository({
    "clusters/production/apps.yaml": flux("apps", { path: "./apps" }),
    "apps/kustomization.yaml": { resources: ["all.yaml"], secretGenerator },
    "apps/all.yaml": [release, ...objects],
    "chart/Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}",
    "chart/templates/values.yaml": "apiVersion: v1\nkind: Values\nmetadata: {name: got}\nspec: {{ toJson .Values }}\n",
    ...files,
  });
  const { objects: output, untouched } = await repository.render({ standIns });
  return { values: output.find((each) => each.object.kind === "Values")?.object.spec, untouched };
}

test("values come from ConfigMaps and Secrets of the release's namespace in order, and inline values win", async () => {
  const long = "x".repeat(200);
  const valuesFrom = [
    { kind: "ConfigMap", name: "a" },
    { kind: "Secret", name: "a", valuesKey: "more.yaml" },
    { kind: "Secret", name: "plain" },
    { kind: "Secret", name: "generated" },
    { kind: "Secret", name: "plain", valuesKey: "absent", optional: true },
  ];
  const objects = [
    object("ConfigMap", "a", { data: { "values.yaml": "other: true" } }, "blog"),
    object("ConfigMap", "a", { data: { "values.yaml": "{a: map, b: map, c: map, d: map}" } }),
    object("Secret", "a", { data: { "more.yaml": btoa("{b: data, c: data}") } }),
    object("Secret", "plain", { stringData: { "values.yaml": "{c: plain, d: plain}" } }),
    object("Secret", "unrelated", { data: { password: "${PASSWORD}" } }),
  ];
  const secretGenerator = [
    {
      name: "generated",
      namespace: "shop",
      literals: [`values.yaml=e: ${long}`],
      options: { disableNameSuffixHash: true },
    },
  ];
  const { values } = await render({ valuesFrom, values: { d: "inline" } }, objects, { secretGenerator });
  assert.deepEqual(values, { a: "map", b: "data", c: "plain", d: "inline", e: long });
});

test("a targetPath sets one value with Helm's syntax, as text if it is quoted, or unchanged if it is literal", async () => {
  const data = {
    flag: "true",
    single: "'true'",
    double: '"a\\,b"',
    list: "{a,b}",
    line: "a b\n",
    raw: '{"a": [1,2]}\\',
  };
  const from = (valuesKey, targetPath = valuesKey) => ({ kind: "Secret", name: "a", valuesKey, targetPath });
  const valuesFrom = [
    ...["single", "double", "list", "line"].map((key) => from(key)),
    from("flag", "annotations.example\\.org/guard"),
    from("flag", "rules[0].open"),
    { ...from("raw"), literal: true },
  ];
  const { values } = await render({ valuesFrom, values: { annotations: { b: "c" } } }, [
    object("Secret", "a", { stringData: data }),
  ]);
  assert.deepEqual(values, {
    single: "true",
    double: "a,b",
    list: ["a", "b"],
    line: data.line,
    raw: data.raw,
    annotations: { b: "c", "example.org/guard": true },
    rules: [{ open: true }],
  });
});

const ref = { kind: "Secret", name: "shop-credentials" };
const secret = (fields) => [object("Secret", ref.name, fields)];
const readable = secret({ stringData: { "values.yaml": "a: b" } });
const encrypted = secret({ stringData: { "values.yaml": ENCRYPTED }, sops: { mac: ENCRYPTED } });

test("a stand-in replaces an encrypted Secret, but never a readable one", async () => {
  const standIns = [{ object: secret({ stringData: { "values.yaml": "a: stand-in" } })[0] }];
  assert.deepEqual((await render({ valuesFrom: [ref] }, encrypted, { standIns })).values, { a: "stand-in" });
  assert.deepEqual((await render({ valuesFrom: [ref] }, readable, { standIns })).values, { a: "b" });
});

test("valuesFiles replace the chart's defaults", async () => {
  const files = { "chart/values.yaml": "a: default", "chart/production.yaml": "b: file" };
  assert.deepEqual((await render({}, [], { files, valuesFiles: ["./chart/production.yaml"] })).values, { b: "file" });
});

const UNREADABLE = /HelmRelease shop\/shop: values.yaml of the Secret shop-credentials is missing or encrypted/;
const targeted = { ...ref, targetPath: "a.b\\.c" };
for (const [title, spec, objects, message, options] of [
  ["an absent optional Secret", { valuesFrom: [{ ...ref, optional: true }] }, [], UNREADABLE],
  ["encrypted stringData", { valuesFrom: [ref] }, encrypted, UNREADABLE],
  ["encrypted data", { valuesFrom: [ref] }, secret({ data: { "values.yaml": ENCRYPTED } }), UNREADABLE],
  [
    "an encrypted file",
    { valuesFrom: [ref] },
    secret({ data: { "values.yaml": btoa(`a: ${ENCRYPTED}`) } }),
    UNREADABLE,
  ],
  ["a missing key", { valuesFrom: [{ ...ref, valuesKey: "absent" }] }, readable, /absent of the Secret/],
  ["values after a targetPath", { valuesFrom: [{ ...ref, targetPath: "a" }, ref] }, readable, /set twice/],
  [
    "a targetPath with an inline value",
    { valuesFrom: [targeted], values: { a: { "b.c": false } } },
    readable,
    /set twice/,
  ],
  ["a missing values file", {}, [], /production.yaml is missing/, { valuesFiles: ["chart/production.yaml"] }],
]) {
  test(`a note names ${title}`, async () => assert.match((await render(spec, objects, options)).untouched, message));
}

test.run();
