import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { createRenderService, deployedStateFromPlan } from "../../../../../src/engine/render/index.ts";
import { createStoreSet, ObjectStore } from "../../../../../src/engine/stores/index.ts";
import { readSchemas } from "../../../../../src/engine/templating/index.ts";
import { context, DATAPLANE, never, text } from "../../render/fixture.ts";

const { schema, apps } = parse(`
schema:
  x-kubernetes-group-version-kind: [{ group: "", version: v1, kind: App }]
  properties:
    spec:
      properties:
        host: { type: string }
        on: { type: boolean }
        weight: { type: integer }
        ports: { type: array, items: { required: [port], properties: { name: { type: string }, port: { type: integer } } } }
apps:
  - { metadata: { namespace: n, name: a }, spec: { host: a.example, on: false, weight: 0, ports: [{ name: h, port: 80 }, { port: 81 }] } }
  - { metadata: { namespace: n, name: b }, spec: { host: b.example } }
`);
const indexBy = ["metadata.namespace", "metadata.name"];
const store = new ObjectStore({ indexBy, ignoreFields: [], fieldSelector: "" }, "v1");
for (const app of apps) store.upsert({ apiVersion: "v1", kind: "App", ...app });
const set = createStoreSet([["apps", store]]);

async function renderPlan(template, { snippets = {}, incremental = false, deployed } = {}) {
  const variables = '{% a, b := resources.apps.GetSingle("n", "a"), resources.apps.GetSingle("n", "b") %}';
  const sources = incremental
    ? { "haproxy.cfg": '{{ render "each" }}', each: template }
    : { "haproxy.cfg": variables + template, ...snippets };
  const { service, problems } = createRenderService({
    spec: {
      watchedResources: { apps: { indexBy, apiVersion: "v1", resources: "apps" } },
      templateSnippets: incremental ? { each: { incremental: { source: "apps" } } } : {},
    },
    sources: Object.entries(sources).map(([name, body]) => ({ name, text: body })),
    dataplane: DATAPLANE,
    schemas: readSchemas([schema]),
  });
  if (problems.length > 0) throw new Error(problems[0].text);
  const outcome = await service.render(context({ set }, { deployed }), never);
  if (outcome.result === undefined) throw new Error(outcome.problems[0].text);
  return outcome.result.plan;
}

const renderText = async (template, options) =>
  text(await renderPlan(template, options), "haproxy.cfg").replace(/\n$/, "");

const groups = parse(readFileSync(new URL("./globals.yaml", import.meta.url), "utf8"));
for (const group of Object.keys(groups)) {
  for (const { template, output, contains, ...options } of groups[group]) {
    test(`${group}: the template ${JSON.stringify(template)} renders its expected output`, async () => {
      const rendered = await renderText(template, options);
      if (contains === undefined) assert.is(rendered, output);
      else assert.match(rendered, contains);
    });
  }
}

test("a misspelled field in a lambda is a compile error", async () => {
  assert.match(await renderText('{{ apps | map(o => o.Spec.Hots) | join("") }}').catch(String), "has no field Hots");
});

test("a generated defaults section has 'from haptic-base' only if haproxy.cfg contains 'defaults haptic-base'", async () => {
  const config = (base) =>
    renderText(
      `{% if ${base} %}defaults haptic-base\n  default-server check\n{% end %}{{ planRegistry.ProfileGroup() }}{% planRegistry.Profile(map[string]any{}) %}`,
    );
  assert.match(await config(true), /haptic-be-\w+ from haptic-base\n {4}default-server check\n/);
  assert.not.match(await config(false), "haptic-base");
});

test("a backend with a server-template line needs reloads, even if its template declares it reload-free", async () => {
  const plan = await renderPlan(`{{ planRegistry.ProfileGroup() }}{% p := planRegistry.Profile(map[string]any{}) %}
{% s := map[string]any{"name": "s", "address": "a.example", "template": 3, "extra": []any{map[string]any{"name": "check"}}} %}
{{ planRegistry.Backend(map[string]any{"name": "w", "profile": p, "shape": "dynamic", "servers": []any{s}}, "backend w from " + p + "\\n server-template s 3 a.example check\\n") }}`);
  assert.is(plan.backends.get("w").record.shape, "structural");
});

const FILES = `{%%
  fileRegistry.Register("file", "plain", "kept")
  fileRegistry.Register("file", "pem", "-----BEGIN EC PRIVATE KEY-----")
  fileRegistry.Register("file", "marked", "x")
  fileRegistry.Register("sensitive-file", "tickets", "x")
  fileRegistry.Register("secret", "token", "x")
  fileRegistry.Register("map", "keys.map", "a b")
  planRegistry.SensitiveMap("keys.map")
  planRegistry.SensitiveFile("general/marked")
%%}
backend web
  server a [::1]:80 check
  server b unix@b.sock
`;

test("a rendered file is marked secret if it is declared sensitive or contains a private key", async () => {
  const files = [...(await renderPlan(FILES)).files.values()];
  assert.equal(
    files.filter((file) => file.secret).map((file) => file.path),
    ["general/marked", "general/pem", "general/tickets", "maps/keys.map", "secrets/token"],
  );
});

test("the template variable currentFiles holds the files deployed to HAProxy, except those that contain secrets", async () => {
  const deployed = deployedStateFromPlan(await renderPlan(FILES));
  const template =
    '{% s := currentConfig.ServerIndex["web"] %}{{ s.a.Address }} {{ *s.a.Port }} {{ s.b.Port == nil }} {{ toJSON(currentFiles) }}';
  assert.is(await renderText(template, { deployed }), '::1 80 true {"plain":"kept"}');
});

test.run();
