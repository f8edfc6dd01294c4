// runner: tier full
// runner: needs helm kubectl
/** Finds and renders the parts of a repository, and groups them into environments. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { ALLOW, application, chart, flux, ingress, object, OFFICE, release, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl"));
const OPENED = ["shop 10.0.0.0/8", "shop open"];
const GUARD = { target: { kind: "Ingress" }, patch: JSON.stringify(ingress("shop", OFFICE)) };
const BASE = { "base/kustomization.yaml": { resources: ["shop.yaml"] }, "base/shop.yaml": ingress("shop") };
const repoURL = "https://git.example.com/team/config";

async function render(before, after, options) {
  using repository = new Repository(before);
  return await repository.commit(after).render(options);
}

const applicationSet = (spec) => object("argoproj.io/v1alpha1", "ApplicationSet", "all", { spec });
const helmSource = (helm) => ({
  ...chart("chart"),
  "app.yaml": application("shop", { source: { repoURL, path: "chart", helm } }),
});

/** Each gives the files with and without an allow list. */
const LAYOUTS = {
  "a patch outside its kustomization's directory": (on) => ({
    ...BASE,
    "patch.yaml": ingress("shop", on ? OFFICE : {}),
    "live/kustomization.yml": { Bases: ["../base/"], patchesStrategicMerge: ["../patch.yaml"] },
  }),
  "a built-in transformer": (on) => ({
    ...BASE,
    "live/patch.yaml": ingress("shop", on ? OFFICE : {}),
    "live/plugin.yaml": object("builtin", "PatchTransformer", "guard", { path: "patch.yaml" }),
    "live/kustomization.yaml": { resources: ["../base"], transformers: ["plugin.yaml"] },
  }),
  "a kustomization's chart": (on) => ({
    ...chart("charts/shop"),
    "kustomization.yaml": { helmCharts: [{ name: "shop", valuesInline: on ? { annotations: OFFICE } : {} }] },
  }),
  "a chart's local dependency": (on) => ({
    ...chart("shop"),
    "all/Chart.yaml": {
      apiVersion: "v2",
      name: "all",
      version: "1.0.0",
      dependencies: [{ name: "shop", version: "1.x", repository: "file://../shop" }],
    },
    "all/values.yaml": { shop: { annotations: on ? OFFICE : {} } },
  }),
  "a component that one Flux Kustomization gives to another": (on) => ({
    ...BASE,
    "guard/kustomization.yaml": { kind: "Component", patches: [GUARD] },
    "apps/shop.yaml": flux("shop", { path: "base" }),
    "flux/root.yaml": flux("root", {
      path: "apps",
      patches: [{ patch: JSON.stringify(flux("shop", { components: on ? ["../guard"] : [] })) }],
    }),
  }),
  "commonMetadata in a cluster that deploys itself": (on) => ({
    ...BASE,
    "flux/system/kustomization.yaml": { resources: ["sync.yaml"] },
    "flux/system/sync.yaml": flux("flux-system", { path: "./flux" }),
    "flux/shop.yaml": flux("shop", { path: "base", commonMetadata: on ? { annotations: OFFICE } : {} }),
  }),
  "a variable that another Flux Kustomization deploys": (on) => ({
    "settings/map.yaml": object("v1", "ConfigMap", "map", { data: { ANNOTATIONS: JSON.stringify(on ? OFFICE : {}) } }),
    "flux/all.yaml": [
      flux("shop", { path: "apps", postBuild: { substituteFrom: [{ kind: "ConfigMap", name: "my-map" }] } }),
      flux("settings", { path: "settings", namePrefix: "my-" }),
    ],
    ...chart("chart"),
    "apps/shop.yaml": release("shop", { chart: "chart" }, { values: { annotations: "${ANNOTATIONS}" } }),
  }),
  "a post-renderer": (on) => ({
    ...chart("chart"),
    "shop.yaml": release(
      "shop",
      { chart: "./chart" },
      { postRenderers: [{ kustomize: { patches: on ? [GUARD] : [] } }] },
    ),
  }),
  "an Application's patch": (on) => ({
    ...BASE,
    "app.yaml": application("shop", { source: { repoURL, path: "base", kustomize: { patches: on ? [GUARD] : [] } } }),
  }),
  "an Application's parameter": (on) =>
    helmSource({ parameters: on ? [{ name: `annotations.${ALLOW.replace(".", "\\.")}`, value: "10.0.0.0/8" }] : [] }),
  "values from an Application's other source": (on) => ({
    ...chart("chart"),
    "config/shop.yaml": { annotations: on ? OFFICE : {} },
    "app.yaml": application("shop", {
      sources: [
        { repoURL, path: "chart", helm: { valueFiles: ["$config/config/shop.yaml"] } },
        { repoURL, ref: "config" },
      ],
    }),
  }),
  "an ApplicationSet's directory": (on) => ({
    "apps/shop/ingress.yaml": ingress("shop", on ? OFFICE : {}),
    "set.yaml": applicationSet({
      generators: [{ git: { repoURL, directories: [{ path: "apps/*" }] } }],
      template: { metadata: { name: "{{ path.basename }}" }, spec: { source: { repoURL, path: "{{path}}" } } },
    }),
  }),
  "an ApplicationSet's matrix and Go template": (on) => ({
    ...chart("chart"),
    "config/shop/app.json": JSON.stringify({ annotations: on ? OFFICE : {} }),
    "set.yaml": applicationSet({
      goTemplate: true,
      generators: [
        {
          matrix: {
            generators: [
              { list: { elements: [{ chart: "chart" }] } },
              { git: { files: [{ path: "config/**/app.json" }] } },
            ],
          },
        },
      ],
      template: {
        metadata: { name: "{{ index .path.segments 1 }}" },
        spec: { source: { repoURL, path: "{{ .chart }}", helm: { values: "annotations: {{ toJson .annotations }}" } } },
      },
    }),
  }),
};
for (const [title, layout] of Object.entries(LAYOUTS)) {
  test(`${title} is applied`, async () => {
    const { allowLists, touched, untouched } = await render(layout(true), layout(false));
    assert.deepEqual([touched + untouched, allowLists], ["", { default: OPENED }]);
  });
}

const overlay = (name, patches) => ({
  [`overlays/${name}/kustomization.yaml`]: { resources: ["../../base"], patches },
});

test("each overlay is an environment, also after a rename, and a path selects among them", async () => {
  using repository = new Repository({ ...BASE, ...overlay("a", []), ...overlay("b", [GUARD]) });
  repository.commit({ "overlays/b": null, ...overlay("c", []) });
  const a = ["shop open", "shop open"];
  assert.deepEqual((await repository.render()).allowLists, { a, c: OPENED });
  assert.deepEqual((await repository.render({ paths: ["overlays/a"] })).allowLists, { a });
});

test("files that define the same route are separate environments, which the settings can name", async () => {
  using repository = new Repository({ "a.yaml": ingress("shop", OFFICE), "b.yaml": ingress("shop", OFFICE) });
  repository.commit({ "b.yaml": ingress("shop") });
  assert.deepEqual((await repository.render()).allowLists["b.yaml"], OPENED);
  assert.deepEqual((await repository.render({ environments: { west: ["b.yaml"] }, exclude: ["a.*"] })).allowLists, {
    west: OPENED,
  });
});

test("a chart is rendered with each values file, and once if it is unchanged", async () => {
  const random = {
    ...chart("other", "blog"),
    "other/templates/ingress.yaml": JSON.stringify(ingress("blog", { [ALLOW]: "{{ randAlpha 20 }}" })),
  };
  const { allowLists, objects } = await render(
    { ...chart("chart"), ...random, "chart/values-prod.yaml": { annotations: OFFICE } },
    { "chart/values-prod.yaml": "" },
  );
  assert.match(allowLists.prod.join(" | "), /^(blog \w{20}), shop 10\S+ \| \1, shop open$/);
  assert.deepEqual(objects[0].position, { file: "chart/templates/ingress.yaml", line: 2 });
});

test("a file that a kustomization no longer lists leaves its environment", async () => {
  const before = {
    ...BASE,
    "base/admin.yaml": ingress("admin", OFFICE),
    "base/kustomization.yaml": { resources: ["shop.yaml", "admin.yaml"] },
  };
  assert.deepEqual((await render(before, BASE)).allowLists.default, ["admin 10.0.0.0/8, shop open", "shop open"]);
});

test("a route that changes while it moves to another environment is unverified", async () => {
  const before = { "dev/a.yaml": ingress("a"), "prod/b.yaml": ingress("b"), "dev/shop.yaml": ingress("shop", OFFICE) };
  assert.match(
    (await render(before, { "dev/shop.yaml": null, "prod/shop.yaml": ingress("shop") })).touched,
    /moves from dev to prod/,
  );
});

test("an edit below an Argo CD plugin is unverified, unless the settings say that it only calls Kustomize", async () => {
  using repository = new Repository({
    ...BASE,
    "a.yaml": application("a", { source: { repoURL, path: "base", plugin: { name: "wrap" } } }),
  });
  repository.commit({ "base/shop.yaml": ingress("shop", OFFICE) });
  assert.match((await repository.render()).touched, /plugin wrap is not run/);
  assert.partialDeepStrictEqual(await repository.render({ plainPlugins: ["wrap"] }), {
    touched: "",
    allowLists: { default: OPENED.toReversed() },
  });
});

test("variables support defaults, string operations and escapes", async () => {
  const text = "${a^^} ${b:=${a}} ${a%%.*} ${a#*.} ${a/./-} ${a:2:1} $${a} $a <${b}>";
  const { allowLists } = await render(
    {},
    {
      "apps/a.yaml": ingress("a", { [ALLOW]: text }),
      "flux/a.yaml": flux("a", { path: "apps", postBuild: { substitute: { a: "x.y.z" } } }),
    },
  );
  assert.equal(allowLists.default[1], "a X.Y.Z x.y.z x y.z x-y.z y ${a} $a <>");
});

/** Each gives files that depend on a text, and the message. */
const OMISSIONS = {
  "an unknown field": [
    (text) => ({ ...BASE, "flux/a.yaml": flux("a", { path: "base", future: text }) }),
    /spec\.future is not applied/,
  ],
  "another repository": [
    (text) => ({ "a.yaml": application("a", { source: { repoURL, path: "deploy", targetRevision: text } }) }),
    /another repository/,
  ],
  "a generator that needs a service": [
    (text) => ({ "a.yaml": applicationSet({ generators: [{ pullRequest: { text } }] }) }),
    /pullRequest/,
  ],
  "a broken kustomization": [
    (text) => ({ "kustomization.yaml": { resources: ["absent.yaml", "a.yaml"] }, "a.yaml": ingress(text) }),
    /absent\.yaml/,
  ],
  "a values file without its chart": [
    (text) => ({ "values.yaml": { ingress: { enabled: true, host: text } } }),
    /may configure routes/,
  ],
  "an encrypted variable in a route": [
    (text) => ({
      "apps/a.yaml": [
        ingress("a", { [ALLOW]: "${OFFICE_CIDR}" }),
        object("v1", "Secret", "s", { stringData: { OFFICE_CIDR: `ENC[${text}]` } }),
      ],
      "flux/a.yaml": flux("a", { path: "apps", postBuild: { substituteFrom: [{ kind: "Secret", name: "s" }] } }),
    }),
    /variable OFFICE_CIDR/,
  ],
};
for (const [title, [layout, message]] of Object.entries(OMISSIONS)) {
  test(`${title} is named, and unverified only if it is touched`, async () => {
    using repository = new Repository(layout("one"));
    const { touched, untouched } = await repository.render();
    assert.equal(touched, "");
    assert.match(untouched, message);
    assert.match((await repository.commit(layout("two")).render()).touched, message);
  });
}

test.run();
