// runner: tier full
// runner: needs helm kubectl
/** The pull request guide's script for Flux gives a chart the values that Flux would, or fails. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { parseAllDocuments, stringify } from "yaml";
import { kubernetesFolder, missingPrograms } from "../../parts/programs.ts";
import { missingTools, needing } from "../../support/skip.ts";
import { Folder, root } from "../cli/harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl") ?? missingTools("jq"));
const page = readFileSync(join(root, "docs/guides/pull-request-checks.md"), "utf8");
const block = (title) => [...page.matchAll(/^```\w+\n(# (.*)\n[^]*?)^```/gm)].find((each) => each[2] === title)[1];
const object = (kind, name, fields, namespace = "shop") => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace },
  ...fields,
});
const ENCRYPTED = "ENC[AES256_GCM,data:AAAA,type:str]";

/** Returns the values that the chart got, or the script's error. */
function render(spec, objects, { files = {}, secretGenerator, valuesFiles } = {}) {
  const chart = { spec: { chart: "chart", sourceRef: { kind: "GitRepository", name: "flux-system" }, valuesFiles } };
  const release = {
    ...object("HelmRelease", "shop", { spec: { chart, ...spec } }),
    apiVersion: "helm.toolkit.fluxcd.io/v2",
  };
  const folder = new Folder().write({
    kubeconfig: "",
    "ci/render.sh": block("ci/render.sh for Flux"),
    "clusters/production/apps.yaml": stringify(object("Kustomization", "apps", { spec: { path: "./apps" } })),
    "apps/kustomization.yaml": stringify({ resources: ["all.yaml"], secretGenerator }),
    "apps/all.yaml": [release, ...objects].map((each) => stringify(each)).join("---\n"),
    "chart/Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}",
    "chart/templates/values.yaml": "apiVersion: v1\nkind: Values\nmetadata: {name: got}\nspec: {{ toJson .Values }}\n",
    ...files,
  });
  const { path } = folder;
  const PATH = `${kubernetesFolder()}:${process.env["PATH"]}`;
  const env = { PATH, HOME: path, TMPDIR: path, KUBECONFIG: join(path, "kubeconfig") };
  const options = { cwd: path, env, encoding: "utf8" };
  const { status, stdout, stderr } = spawnSync("bash", ["-euo", "pipefail", join(path, "ci/render.sh")], options);
  folder.remove();
  return status === 0 ? parseAllDocuments(stdout).at(-1).toJS().spec : stderr;
}

test("values come from ConfigMaps and Secrets of the release's namespace in order, and inline values win", () => {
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
  const values = render({ valuesFrom, values: { d: "inline" } }, objects, { secretGenerator });
  assert.deepEqual(values, { a: "map", b: "data", c: "plain", d: "inline", e: long });
});

test("a targetPath sets one value with Helm's syntax, as text if it is quoted, or unchanged if it is literal", () => {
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
  const values = render({ valuesFrom, values: { annotations: { b: "c" } } }, [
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

test("a stand-in replaces an encrypted Secret, but never a readable one", () => {
  const files = { "ci/stand-ins.yaml": block("ci/stand-ins.yaml") };
  assert.deepEqual(render({ valuesFrom: [ref] }, encrypted, { files }), { database: { password: "stand-in" } });
  assert.deepEqual(render({ valuesFrom: [ref] }, readable, { files }), { a: "b" });
});

const UNREADABLE = /HelmRelease shop: Secret shop-credentials is missing or encrypted/;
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
  ["a missing key", { valuesFrom: [{ ...ref, valuesKey: "absent" }] }, readable, /lacks the key/],
  ["values after a targetPath", { valuesFrom: [targeted, ref] }, readable, /before the entries with a targetPath/],
  [
    "a targetPath with an inline value",
    { valuesFrom: [targeted], values: { a: { "b.c": false } } },
    readable,
    /set twice/,
  ],
  ["valuesFiles", {}, [], /move its valuesFiles/, { valuesFiles: ["chart/production.yaml"] }],
]) {
  test(`the script fails for ${title}`, () => assert.match(render(spec, objects, options), message));
}

test.run();
