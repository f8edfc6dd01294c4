import { test } from "uvu";
import * as assert from "uvu/assert";
import { joinBlocks } from "../../../../../src/engine/plan/index.ts";
import type { RenderResult } from "../../../../../src/engine/render/index.ts";
import { createRenderService } from "../../../../../src/engine/render/index.ts";
import { readSchemas } from "../../../../../src/engine/templating/index.ts";
import { options, planOf, render, route, service, text, world, type World } from "../fixture.ts";

function filled(): World {
  const on = world();
  on.put("routes", { ...route("ns", "a", "a.example", "web"), status: { old: true } });
  return on;
}

const main = (template: string) => ({ "haproxy.cfg": `{{ planRegistry.ProfileGroup() }}\n${template}` });
const ROUTE = '{% var r = resources.routes.GetSingle("ns", "a") %}';

async function resultOf(template: string): Promise<RenderResult> {
  const { result, problems } = await render(service(main(template)), filled());
  assert.equal(problems, []);
  return result as RenderResult;
}

async function problemOf(template: string): Promise<string> {
  const { problems } = await render(service(main(template)), filled());
  return problems.map(({ message, hint }) => (hint === undefined ? message : `${message}; ${hint}`)).join("\n");
}

test("statusPatch() in a template records a patch that identifies its target object", async () => {
  const patch = `{% statusPatch(r, map[string]any{"rendered": map[string]any{"ok": true}, "deployFailed": map[string]any{"ok": false}}) %}`;
  const { effects } = await resultOf(ROUTE + patch + patch);
  assert.is(effects.statusPatches.size, 1);
  assert.equal(effects.statusPatches.values()[0], {
    object: {
      apiVersion: "example.org/v1",
      kind: "Route",
      namespace: "ns",
      name: "a",
      uid: "ns-a",
      resourceVersion: "",
    },
    variants: { rendered: { ok: true }, deployFailed: { ok: false } },
  });
});

test("an http.Fetch call is recorded with its options, and its credentials do not appear in its JSON form", async () => {
  const { effects } = await resultOf(
    '{{ http.Fetch("https://x.example/list", map[string]any{"interval": "5m", "retries": 0, "acceptStatus": []any{200, 404}}, map[string]any{"type": "bearer", "token": "s3cret"}) }}',
  );
  const [{ request: call }] = effects.externalReads.values();
  assert.equal(
    [call.intervalMs, call.timeoutMs, call.retries, call.critical, call.acceptStatus],
    [300_000, 30_000, 0, false, [200, 404]],
  );
  assert.equal(call.auth?.headers(), { authorization: "Bearer s3cret" });
  assert.not.match(JSON.stringify(call), "s3cret");
});

test("a template snippet that runs per object fails if it calls statusPatch() without declaring that in its 'effects' list", async () => {
  const templates = {
    "haproxy.cfg": '{{ planRegistry.ProfileGroup() }}\n{{ render "rules" }}',
    rules: '{% statusPatch(item, map[string]any{"rendered": map[string]any{}}) %}',
  };
  const { isolated } = await render(service(templates), filled());
  assert.match(isolated[0]?.problem.message ?? "", "snippet rules uses statusPatch without declaring it");
});

const refusals: readonly (readonly [template: string, problem: RegExp])[] = [
  ['{% statusPatch("x", map[string]any{"rendered": map[string]any{}}) %}', /statusPatch requires a resource/],
  [
    `${ROUTE}{% statusPatch(r, map[string]any{"done": map[string]any{}}) %}`,
    /unknown variant "done"; use one of rendered, deployed, renderFailed, deployFailed/,
  ],
  [
    `${ROUTE}{% statusPatch(r, map[string]any{"enforced": map[string]any{}}, nil, map[string]any{"addresses": "soon"}) %}`,
    /the grace period of addresses must be a duration/,
  ],
  [`${ROUTE}{% statusPatch(r, map[string]any{}) %}`, /requires a map of variants/],
  [`${ROUTE}{% statusPatch(r, map[string]any{"rendered": 5}) %}`, /the variant rendered must be a map/],
  [
    `${ROUTE}{% statusPatch(r, map[string]any{"rendered": map[string]any{"status": map[string]any{}}}) %}`,
    /must not have a status key/,
  ],
  ['{{ http.Fetch("ftp://x") }}', /is not an http or https URL/],
  ['{{ http.Fetch("https://u:p@x.example/") }}', /holds credentials/],
  [
    '{{ http.Fetch("https://x.example/", map[string]any{"delay": "5s"}) }}',
    /unknown option "delay"; it is called interval/,
  ],
  ['{{ http.Fetch("https://x.example/", map[string]any{"colour": 1}) }}', /unknown option "colour"/],
  ['{{ http.Fetch("https://x.example/", map[string]any{"timeout": "soon"}) }}', /timeout must be a duration/],
  ['{{ http.Fetch("https://x.example/", map[string]any{"retries": 1.5}) }}', /retries must be a whole number/],
  ['{{ http.Fetch("https://x.example/", map[string]any{"acceptStatus": []any{99}}) }}', /acceptStatus must be a list/],
  ['{{ http.Fetch("https://x.example/", map[string]any{"critical": "yes"}) }}', /critical must be a bool/],
  ['{{ http.Fetch("https://x.example/", nil, map[string]any{"type": "digest"}) }}', /auth type "digest" is unknown/],
  [
    '{{ http.Fetch("https://x.example/", nil, map[string]any{"type": "basic", "username": "u"}) }}',
    /requires password/,
  ],
  [
    '{{ http.Fetch("https://x.example/", nil, map[string]any{"type": "header", "headers": map[string]any{"a b": "c"}}) }}',
    /cannot be a header/,
  ],
  ['{{ http.Fetch("https://x.example/", nil, nil, nil) }}', /takes a URL, options and auth/],
  ['{{ http.Fetch("https://x.example/", map[string]any{"critical": true}) }}', /is critical and has no content yet/],
  [
    '{{ http.Fetch("https://x.example/") }}{{ http.Fetch("https://x.example/", map[string]any{"interval": "1m"}) }}',
    /fetched with other options elsewhere/,
  ],
  ['{{ http.Pending("x") }}', /http\.Pending: .* not an http/],
  [
    '{{ len(resource("nope").List()) }}',
    /no watched resource "nope"; watchedResources has endpoints, routes, services/,
  ],
  [`${ROUTE}{% var x = deriveResource("nope", r, "a", 1) %}`, /no watched resource "nope"/],
  [`${ROUTE}{% var x = deriveResource("routes", r, "spec.host.x", 1) %}`, /expected a map on the path, got string/],
  ['{{ len(incremental_values("nope", "cell")) }}', /no incremental snippet publishes values in a group "nope"/],
];
for (const [template, problem] of refusals) {
  test(`rendering ${template} fails: ${problem.source}`, async () => assert.match(await problemOf(template), problem));
}

test("now() returns the render time in the haproxy.cfg template, but is a compile error in a snippet that runs per object", async () => {
  let now = Date.UTC(2026, 10, 30);
  const rendering = service(main('# {{ now().Format("2006-01-02") }} {{ transitionTime(nil, "a", "True") }}'), {
    wallClock: () => now,
  });
  const on = filled();
  assert.match(text(await planOf(rendering, on), "haproxy.cfg") ?? "", "# 2026-11-30 2026-11-30T00:00:00Z");
  // A root template is not rendered again just because time has passed.
  now += 86_400_000;
  assert.is((await render(rendering, on)).result?.cacheState, "replay");
  const templates = { ...main('{{ render "rules" }}'), rules: "{{ now() }}" };
  const { problems } = createRenderService(options(templates));
  assert.match(problems[0]?.message ?? "", "now is not available in an incremental snippet");
});

test("bytes that are not valid UTF-8 reach rendered files unchanged", async () => {
  const { "haproxy.cfg": config } = main('# {{ fileRegistry.Register("file", "a.bin", b64decode("/wDIgAo=")) }}');
  const plan = await planOf(service({ "haproxy.cfg": config, "file:b.bin": '{{ b64decode("/sMo") }}' }), filled());
  const bytes = (path: string): string => joinBlocks(plan.files.get(path)?.blocks ?? []).toString("hex");
  assert.equal([bytes("general/a.bin"), bytes("general/b.bin")], ["ff00c8800a", "fec3280a"]);
});

test("a misspelled resource field in the haproxy.cfg template is a compile error only if the resource's schema is known", () => {
  const schemas = readSchemas([
    {
      "x-kubernetes-group-version-kind": [{ group: "example.org", version: "v1", kind: "Route" }],
      type: "object",
      properties: { spec: { type: "object", properties: { host: { type: "string" } } } },
    },
  ]);
  const templates = main(
    '{% for _, r := range routes %}# {{ r.spec.hots }}{% end %}{% for _, r := range resources.routes.Fetch("ns") %}{{ r.Spec.Host }}{% end %}',
  );
  const base = options(templates);
  const watchedResources = {
    ...base.spec.watchedResources,
    routes: { indexBy: ["metadata.namespace", "metadata.name"], apiVersion: "example.org/v1", resources: "routes" },
  };
  const { problems } = createRenderService({ ...base, spec: { ...base.spec, watchedResources }, schemas });
  assert.equal(
    problems.map(({ message, hint }) => `${message}; ${hint}`),
    ['resources.routes.Spec has no field hots; did you mean "host"?'],
  );
  assert.equal(createRenderService(base).problems, []);
});

test.run();
