// runner: tier ci
// runner: needs kubectl helm
/** The rendering follows Helm, Kustomize, Flux and Argo CD, or says where it cannot. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { stringify } from "yaml";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { ALLOW, application, chart, flux, ingress, object, OFFICE, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("kubectl", "helm"));

async function render(files, edits) {
  using repository = new Repository(files);
  return await repository.commit(edits).render();
}

const TEMPLATE = "shop/templates/ingress.yaml";
const optional = (annotations) =>
  `{{- if .Values.ingress.enabled }}\n${stringify(ingress("shop", annotations))}{{- end }}`;
const switchedOff = {
  ...chart("shop"),
  "shop/values.yaml": { ingress: { enabled: false, allow: "10.0.0.0/8" }, image: "a" },
  "shop/templates/_helpers.tpl": '{{ define "allow" }}10.0.0.0/8{{ end }}{{ define "other" }}a{{ end }}',
  [TEMPLATE]: optional({ [ALLOW]: "{{ include `allow` . }}" }).replaceAll("`", '"'),
};
const helpers = (from, to) => ({
  "shop/templates/_helpers.tpl": switchedOff["shop/templates/_helpers.tpl"].replace(from, to),
});

for (const [title, edits, isUnverified] of [
  ["its template", { [TEMPLATE]: optional({}) }, true],
  ["a named template that it uses", helpers("10.0.0.0/8", "0.0.0.0/0"), true],
  ["its default values", { "shop/values.yaml": { ingress: { enabled: false }, image: "a" } }, true],
  ["another named template", helpers("}}a{{", "}}b{{"), false],
  ["an image", { "shop/values.yaml": { ...switchedOff["shop/values.yaml"], image: "b" } }, false],
]) {
  test(`for a route that no values turn on, an edit of ${title} is ${isUnverified ? "unverified" : "harmless"}`, async () => {
    const { touched } = await render(switchedOff, edits);
    assert.match(touched, isUnverified ? /^shop\/templates\/ingress.yaml: .*no values here make it render/ : /^$/);
  });
}

test("a template that a values file or a parent chart turns on is compared by its routes", async () => {
  const parent = {
    "all/Chart.yaml": {
      apiVersion: "v2",
      name: "all",
      version: "1.0.0",
      dependencies: [{ name: "shop", version: "1.0.0", repository: "file://../shop" }],
    },
    "all/values.yaml": { shop: { ingress: { enabled: true } } },
  };
  for (const user of [{ "shop/values-prod.yaml": { ingress: { enabled: true } } }, parent]) {
    const { touched, allowLists } = await render({ ...switchedOff, ...user }, { [TEMPLATE]: optional({}) });
    assert.equal(touched, "");
    assert.deepEqual(Object.values(allowLists), [["shop 10.0.0.0/8", "shop open"]]);
  }
});

test("each object of a template has its own line", async () => {
  const text = [ingress("NAME"), ingress("NAME-admin")].map((each) => stringify(each)).join("---\n");
  const { objects } = await render(
    { ...chart("shop"), [TEMPLATE]: text.replaceAll("NAME", "{{ .Release.Name }}") },
    {},
  );
  const lines = Object.fromEntries(objects.map((each) => [each.object.metadata.name, each.position.line]));
  assert.deepEqual(lines, { shop: 2, "shop-admin": 2 + stringify(ingress("a")).split("\n").length });
});

const withValueFiles = (valueFiles) => ({
  ...chart("shop"),
  "app.yaml": application("shop", { source: { path: "shop", helm: { valueFiles, ignoreMissingValueFiles: true } } }),
});

test("Argo CD's variables select a values file, and an unknown one is unverified", async () => {
  const guarded = { "cfg/shop.yaml": { annotations: OFFICE } };
  const opened = { "cfg/shop.yaml": { annotations: {} } };
  const known = await render({ ...withValueFiles(["/cfg/$ARGOCD_APP_NAME.yaml"]), ...guarded }, opened);
  assert.deepEqual(known.allowLists, { default: ["shop 10.0.0.0/8", "shop open"] });
  const unknown = await render({ ...withValueFiles(["/cfg/${ARGOCD_ENV_TEAM}.yaml"]), ...guarded }, opened);
  assert.match(unknown.touched, /^Application shop: .*cfg\/shop.yaml.*its variable is unknown/);
});

test("a pattern does not apply a listed values file again", async () => {
  const files = {
    ...withValueFiles(["/cfg/defaults.yaml", "/cfg/*.yaml"]),
    "cfg/defaults.yaml": { annotations: OFFICE },
    "cfg/admin.yaml": {},
  };
  const { allowLists } = await render(files, { "cfg/admin.yaml": { annotations: { [ALLOW]: "0.0.0.0/0" } } });
  assert.deepEqual(allowLists, { default: ["shop 10.0.0.0/8", "shop 0.0.0.0/0"] });
});

for (const [pattern, first, last] of [
  ["**/*.yaml", "values.yaml", "prod/shop.yaml"],
  ["**/prod/*.yaml", "prod/shop.yaml", "eu/prod/shop.yaml"],
  ["*/*.yaml", "prod/shop.yaml", "prod-eu/shop.yaml"],
]) {
  test(`the pattern ${pattern} applies ${first} before ${last}`, async () => {
    const files = { ...withValueFiles([`/envs/${pattern}`]), [`envs/${first}`]: { annotations: OFFICE } };
    const { allowLists } = await render(files, { [`envs/${last}`]: { annotations: { [ALLOW]: "0.0.0.0/0" } } });
    assert.deepEqual(allowLists.default, ["shop 10.0.0.0/8", "shop 0.0.0.0/0"]);
  });
}

test("an ApplicationSet can call normalize and slugify", async () => {
  const names = [
    "{{ normalize .name }}",
    "{{ .name | slugify }}",
    "{{ slugify 9 .name }}",
    "{{ .name | slugify 9 false | upper }}",
    "{{ .normalize }}{{ lower `X` }}",
  ];
  const elements = [{ name: "_Team/Shop.Front_End", normalize: "a" }];
  const source = { path: "shop", helm: { valuesObject: { annotations: { names: names.join(" ") } } } };
  const spec = { goTemplate: true, generators: [{ list: { elements } }] };
  const set = object("argoproj.io/v1alpha1", "ApplicationSet", "apps", {
    spec: { ...spec, template: { metadata: { name: "shop" }, spec: { source } } },
  });
  const { objects, untouched } = await render({ ...chart("shop"), "set.yaml": set }, {});
  assert.equal(untouched, "");
  const expected = "team-shop.front-end team-shop-front-end team-shop TEAM-SHOP ax";
  assert.equal(objects[0].object.metadata.annotations.names, expected);
});

test("a chart's own namespace below a kustomization's is unverified", async () => {
  const kustomization = (namespace) => ({
    "app/kustomization.yaml": { namespace: "shop", helmCharts: [{ name: "shop", namespace }] },
  });
  const files = { ...chart("app/charts/shop"), ...kustomization("shop") };
  assert.match((await render(files, kustomization("other"))).touched, /^chart shop of app: .*Kustomize 5\.8/);
  assert.equal((await render(files, kustomization(undefined))).touched, "");
});

const variables = {
  "flux/apps.yaml": flux("apps", {
    path: "apps",
    postBuild: { substituteFrom: [{ kind: "ConfigMap", name: "settings" }] },
  }),
  "flux/settings.yaml": object("v1", "ConfigMap", "settings", { data: { DOMAIN: "example.com" } }),
};
const noted = (note) => ({ "apps/shop.yaml": ingress("shop", { note }) });

test("Flux empties the group of a regular expression unless it is escaped", async () => {
  const { environments, touched } = await render({ ...variables, ...noted("/a/$${1}") }, noted("/a/${1}"));
  const noteOf = ({ objects }) =>
    objects.find((each) => each.object.kind === "Ingress").object.metadata.annotations.note;
  assert.deepEqual([environments[0].before, environments[0].after].map(noteOf), ["/a/${1}", "/a/"]);
  assert.match(touched, /^variable 1 of Kustomization apps: .*write \$\$\{1\}/);
});

test("a variable that no source sets is named when it comes, and not when it goes or has a default", async () => {
  const touchedBy = async (old, edited) => (await render({ ...variables, ...noted(old) }, noted(edited))).touched;
  assert.match(await touchedBy("a", "a${TEAM}"), /^variable TEAM of Kustomization apps: .*apply nothing/);
  assert.equal(await touchedBy("a${TEAM}", "a"), "");
  assert.equal(await touchedBy("a", "${TEAM:=a}${DOMAIN}"), "");
});

test("a chart's defaults need not have a host, and the report tells no effect from no comparison", async () => {
  const template = (timeout) =>
    stringify(ingress("shop", { "haproxy-haptic.org/timeout-server": timeout }, "HOST", "nginx")).replace(
      "HOST",
      '{{ printf "shop.%s" .Values.domain | quote }}',
    );
  const files = { ...chart("shop"), [TEMPLATE]: template("9s"), "shop/values-prod.yaml": { domain: "example.com" } };
  using repository = new Repository(files);
  const idle = await repository.commit({ "README.md": "Shop" }).diff(["--untrusted", "-o", "markdown"]);
  assert.match(idle.log, /Nothing to decide.* No effect on routes: the change leaves 1 rendered route object/);
  const edited = await repository.commit({ [TEMPLATE]: template("5s") }).diff(["--untrusted", "-o", "markdown"]);
  assert.equal(edited.code, 0, edited.log);
  assert.match(edited.log, /^## .*\n\n.*Compared 1 route.*\nAssuming that HAPTIC serves the class `nginx`/);
});

test.run();
