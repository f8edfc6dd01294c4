import { test } from "uvu";
import * as assert from "uvu/assert";
import { previewTemplate } from "../../../../../src/engine/render/index.ts";
import { context, never, planOf, render, route, text } from "../fixture.ts";
import { cluster, compile, LIBRARY, serviceOf } from "./configuration.ts";

const ALL = '{{ render_glob "c-*" }}';
const PUBLISH = { group: "g", effects: ["publishValue"] };
const DERIVE = { effects: ["deriveResource"] };
const PLAN = { effects: ["backendPlan", "publishValue"] };
const projection = (descriptor, more = {}) => [
  "{{ never compiled",
  {
    ...PUBLISH,
    mode: "resourceProjection",
    bindingsTemplate: JSON.stringify({ routes: { cell: "c", key: "k", ...descriptor } }),
    ...more,
  },
];

/** Renders the routes r0 and r1; then again after each change. */
async function outputs(entries, ...changes) {
  const on = cluster(2);
  const service = serviceOf({ "haproxy.cfg": ALL, ...entries });
  const seen = [];
  for (const change of [() => {}, ...changes]) {
    change(on);
    seen.push(text(await planOf(service, on), "haproxy.cfg").trim());
  }
  return seen;
}
const put = (name, fields) => (on) => on.put("routes", route("ns", name, "h", "s", fields));
const drop = (name) => (on) => on.drop("routes", "ns", name);

test("a long-running snippet yields to the event loop without duplicating its output or its Events", async () => {
  const long = `{{ recordEvent(item, "Seen", "once") }}a{% n := 0 %}{% for i in seq(300000) %}{% n++ %}{% end %}{{ n }}`;
  const entries = { "haproxy.cfg": ALL, "c-a": [long, { effects: ["recordEvent"] }] };
  let pauses = 0;
  const service = serviceOf(entries, { sliceMs: 0, pause: async () => void pauses++ });
  const { result } = await render(service, cluster(1));
  assert.is(text(result.plan, "haproxy.cfg").trim(), "a300000");
  assert.is(result.events.length, 1);
  assert.ok(pauses > 1000, `${pauses} pauses`);
});

test("recordEvent accepts the severity 'error', and an unknown severity fails the render", async () => {
  const renderWith = (severity) => {
    const template = `{{ recordEvent(resources.routes.List()[0], "Closed", "no key", "${severity}") }}`;
    return render(serviceOf({ "haproxy.cfg": template }), cluster(1));
  };
  assert.is((await renderWith("error")).result.events[0].severity, "error");
  assert.match((await renderWith("fatal")).problems[0].message, 'invalid severity "fatal"');
});

test("if snippets call shared.Unique() with one key for several Kubernetes objects, only the first object's value is rendered", async () => {
  const unique =
    '{{ shared.Unique("c", "k", source + " " + tostring(item.metadata.name)) }}{{ shared.Unique("c", "k", "late") }}';
  const entries = {
    "c-a": [unique, { group: "g" }],
    "c-b": [unique, { group: "g", bindingsTemplate: '{"services": {}, "endpoints": {}}' }],
  };
  assert.equal(await outputs(entries, drop("r0"), drop("r1")), ["routes r0", "routes r1", "endpoints e0"]);
});

test("if snippets pass several values for one key to shared.PublishRanked(), the value with the lowest rank number wins", async () => {
  const entries = {
    "haproxy.cfg": `{{ toJSON(incremental_values("g", "c")) }} {{ incremental_ranked_text_fragment_join("g", "c", "+") }}${ALL}`,
    "c-a": [
      '{{ shared.PublishRanked("c", item.spec.host, item.spec.rank | fallback("5"), item.metadata.name) }}',
      PUBLISH,
    ],
  };
  assert.equal(await outputs(entries, put("x", { rank: "9" }), put("y", { rank: "1" })), [
    '["r0","r1"] r0+r1',
    '["r0","r1","x"] r0+r1+x',
    '["r0","r1","y"] y+r0+r1',
  ]);
});

test("a root template that reads a group between two of its snippets gets the values of both", async () => {
  const publisher = (prefix) => [
    `{{ shared.Publish("c", "${prefix}" + item.spec.host, "${prefix}" + item.spec.host) }}`,
    PUBLISH,
  ];
  const entries = {
    "haproxy.cfg": '{{ render "c-a" }}{{ join(incremental_values("g", "c"), " ") }}{{ render "c-b" }}',
    "c-a": publisher("a"),
    "c-b": publisher("b"),
  };
  assert.equal(await outputs(entries, put("r0", {}), drop("r1")), ["ah0 ah1 bh0 bh1", "ah ah1 bh bh1", "ah bh"]);
});

test("a template snippet runs only for objects that have one of the fields listed in its whenAnyPathExists setting", async () => {
  const entries = {
    "c-a": ["{{ item.metadata.name }} ", { whenAnyPathExists: ["spec.rules[*].filters", "spec['a.b']"] }],
    "c-z": [`{% if item.spec.opt == true %}{% _ = deriveResource(source, item, "spec['a.b']", 1) %}{% end %}`, DERIVE],
  };
  const changes = [put("r0", { rules: [{}, { filters: null }] }), put("r1", { opt: true }), put("r1", {})];
  assert.equal(await outputs(entries, ...changes), ["", "r0", "r0 r1", "r0"]);
});

test("a resource field that the haproxy.cfg template sets with deriveResource() is visible to templates rendered afterwards", async () => {
  const host = '{{ resources.routes.GetSingle("ns", "r0").spec.host }}';
  const derive = '{% _ = deriveResource("routes", routes[0], "spec.host", len(services)) %}';
  const service = serviceOf({ "haproxy.cfg": `${host} ${derive}${host}`, "file:later": host });
  const on = cluster(2);
  assert.is(text(await planOf(service, on), "haproxy.cfg"), "h0 2\n");
  on.drop("services", "ns", "s0");
  assert.is(text(await planOf(service, on), "general/later"), "1\n");
});

test("a snippet declared to run once per watched object does so even when included by render_glob with inherit_context", async () => {
  const entries = {
    "haproxy.cfg": '{% x := 1 %}{{ render_glob "c-*" inherit_context }}',
    "c-a": ["{{ item.spec.host }} ", {}],
    "c-b": "{{ x }}",
  };
  assert.equal(await outputs(entries), ["h0 h1 1"]);
});

test("previewing one template snippet shows only its output, not the output of the snippets whose data it reads", async () => {
  const entries = {
    a: ['{{ shared.Count("g", "c") }}', { group: "h", consumes: ["g"] }],
    b: ["hidden", { group: "h" }],
    z: ['hidden{{ shared.Publish("c", item.spec.host, 1) }}', PUBLISH],
  };
  const templateSnippets = Object.fromEntries(
    Object.entries(entries).map(([name, [, incremental]]) => [name, { incremental }]),
  );
  assert.equal(await outputs({ ...entries, "haproxy.cfg": previewTemplate({ templateSnippets }, "a") }), ["22"]);
});

test("the template function incremental_values() returns a watched object once it is created, and omits it once it is deleted", async () => {
  const entries = {
    "haproxy.cfg": `${ALL}{% for r in incremental_values("g", "c") %}{{ r.kind }}{% end %}`,
    "c-a": projection({ keys: ["ns", "x"] }),
  };
  assert.equal(await outputs(entries, put("x", {}), drop("x")), ["", "Route", ""]);
});

test("a template snippet that depends on a disabled snippet compiles with 'optionalConsumes', but not with 'consumes'", async () => {
  const strippedSnippets = { gone: { incremental: { source: "other", ...PUBLISH } } };
  const entries = (field) => ({
    "haproxy.cfg": ALL + ALL,
    "c-a": ['{{ shared.Count("g", "c") }}', { [field]: ["g"] }],
  });
  const { result } = await render(serviceOf(entries("optionalConsumes"), { strippedSnippets }), cluster(2));
  assert.equal([text(result.plan, "haproxy.cfg"), result.stats.executed], ["0000\n", 3]);
  assert.match(compile(entries("consumes"), { strippedSnippets }).problems[0].text, "list it in optionalConsumes");
});

test("the haproxy.cfg hash that triggers reloads is unchanged when a second route renders a directive that is already there", async () => {
  const on = cluster(0);
  const service = serviceOf(LIBRARY);
  const structure = async (change) => (change(on), (await planOf(service, on)).structure.digest);
  const before = await structure(put("b", { rule: "option a" }));
  assert.is(await structure(put("a", { rule: "option a" })), before);
  assert.is.not(await structure(put("a", { rule: "option b" })), before);
});

test("if the haproxy.cfg template and a snippet both set one status field with statusPatch(), the haproxy.cfg template wins", async () => {
  const patch = (fields) => `{% statusPatch(services[0], map[string]any{"deployed": map[string]any{${fields}}}) %}`;
  const service = serviceOf({
    "haproxy.cfg": patch('"a": "root"') + ALL,
    "c-a": [patch('"a": 1, "b": item.metadata.name'), { effects: ["statusPatch"] }],
  });
  const { effects } = (await render(service, cluster(2))).result;
  assert.equal(
    effects.statusPatches.values().map(({ variants }) => variants),
    [{ deployed: { a: "root", b: "r1" } }],
  );
});

test("if a template renders one ConfigMap per route, editing a route marks only that route's ConfigMap as changed", async () => {
  const on = cluster(3);
  const service = serviceOf({
    "haproxy.cfg": "",
    "k8s:maps": ALL,
    "c-a": ["---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ item.spec.host }}\n", {}],
  });
  const first = (await render(service, on)).result;
  assert.is(first.plan.files.size, 1);
  put("r1", {})(on);
  const changes = (await render(service, on)).result.effects.resources.changesSince(first.effects.resources);
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "h" } };
  assert.equal(
    changes.map(({ after }) => after),
    [{ template: "maps", object, createOnlyFields: ["spec.replicas"] }, undefined],
  );
  put("r1", { host: "[s3cret" })(on);
  const [{ source, problem }] = (await service.begin(context(on), never)).failures();
  assert.equal([source.id, problem.message], ["ns/r1", "the document at output line 6 is not valid YAML"]);
});

for (const [message, entries] of [
  ['group "typo" does not exist', { "c-a": ["", { optionalConsumes: ["typo"] }] }],
  ['group "c-a" publishes no values', { "c-a": ["", {}], "c-b": ["", { consumes: ["c-a"] }] }],
  [
    "cycle: g -> h -> g",
    { "c-a": ["", { ...PUBLISH, consumes: ["h"] }], "c-b": ["", { ...PUBLISH, group: "h", consumes: ["g"] }] },
  ],
  ["cycle: g -> g", { "c-a": ["", PUBLISH], "c-b": ["", { ...PUBLISH, consumes: ["g"] }] }],
  ['renders all members of group "g"', { "c-a": ["", PUBLISH], other: ["", PUBLISH] }],
  ['no root template renders group "g"', { "c-a": ["", { consumes: ["g"] }], other: ["", PUBLISH] }],
  ["c-a already derives routes", { "c-a": ["", DERIVE], "c-b": ["", DERIVE] }],
  ["whenAnyPathExists: cannot be combined", { "c-a": ["", { ...DERIVE, whenAnyPathExists: ["a"] }] }],
  ["no filters", { "c-a": ["", { whenAnyPathExists: ["a[?(@.b)]"] }] }],
  ["root: cannot be combined", { "c-a": projection({}, { root: "r" }) }],
  ["exactly one effect", { "c-a": projection({}, { effects: [] }) }],
  ["undefined: resources", { "c-a": ["", { bindingsTemplate: "{{ len(resources.routes.List()) }}" }] }],
  ["undefined: incremental_values", { "c-a": ['{{ len(incremental_values("g", "c")) }}', PUBLISH] }],
]) {
  test(`invalid settings of a per-object snippet are rejected at load time: ${message}`, () => {
    assert.match(compile({ "haproxy.cfg": ALL, ...entries }).problems[0].text, message);
  });
}

test("rendering a snippet that declares backends outside haproxy.cfg gives a compile warning", () => {
  assert.match(compile({ "haproxy.cfg": "", "map:m": ALL, "c-a": ["", PLAN] }).warnings[0].text, "no effect outside");
});

test("planRegistry.MapFields rejects a pattern that is not in a list, with a hint that shows the list syntax", async () => {
  const service = serviceOf({
    "haproxy.cfg": '{{ planRegistry.MapFields("a.map", map[string]any{"backends": "(.+)"}) }}',
  });
  const { problems } = await service.render(context(cluster(0)), never);
  assert.match(problems[0].message, "backends is not a list");
  assert.match(problems[0].hint, "[]string{");
});

test("planRegistry.MapFields rejects shortcuts without a fallback value of one word", async () => {
  for (const keys of ['"shortcuts": true', '"fallback": "two words"']) {
    const service = serviceOf({ "haproxy.cfg": `{{ planRegistry.MapFields("a.map", map[string]any{${keys}}) }}` });
    const { problems } = await service.render(context(cluster(0)), never);
    assert.match(problems[0].message, "fallback must be one word");
  }
});

const PAIR = { "c-a": ['{{ shared.Publish("c", "k", map[string]any{}) }}', PUBLISH], "c-b": ["", PUBLISH] };
const whenAny = (keys) => [
  `{{ planRegistry.BackendWhenAny(map[string]any{"name": "b"}, "backend b", "c", []string{${keys}}) }}`,
  PLAN,
];

for (const [message, entries] of [
  ["expects c-a next, but c-b is rendered", { ...PAIR, "haproxy.cfg": '{{ render "c-b" }}{{ render "c-a" }}' }],
  ["but the template ends", { ...PAIR, "map:m": '{{ render "c-a" }}' }],
  ["c-0 is rendered before group", { ...PAIR, "c-0": ["", { consumes: ["g"] }] }],
  [
    "use is rendered before group",
    { ...PAIR, "haproxy.cfg": "", "map:a": ALL, "map:b": '{{ render "use" }}', use: ["", { consumes: ["g"] }] },
  ],
  ["is read, but no root", { ...PAIR, "haproxy.cfg": '{{ incremental_value_count("g", "c") }}' }],
  ['reads group "g" without declaring', { ...PAIR, "c-c": ['{{ shared.Count("g", "c") }}', {}] }],
  ["without a rank here", { ...PAIR, "c-b": ['{{ shared.PublishRanked("c", "k", "1", 1) }}', PUBLISH] }],
  ["is not a string", { ...PAIR, "map:m": '{{ incremental_ranked_text_fragment("g", "c") }}' }],
  [
    "contains a placeholder",
    {
      ...PAIR,
      "haproxy.cfg": `${ALL}{{ planRegistry.Section("backend", "b", planRegistry.ProfileGroup()) }}`,
    },
  ],
  ["must not write other text", { "c-a": ['{{ shared.Unique("c", "k", "x") }} ', {}] }],
  ["cannot use shared.Unique", { "c-a": ['{{ shared.Unique("c", "k", "x") }}', PLAN] }],
  ["did not publish", { "c-a": whenAny('"k"') }],
  ["one or more non-empty", { "c-a": whenAny("") }],
  ["add registerFile", { "c-a": ['{{ fileRegistry.Register("cert", "a", "x") }}', {}] }],
  ["2 objects match", { "c-a": projection({ keys: ["ns"] }) }],
  ['unknown field "extra"', { "c-a": projection({ keys: ["ns"], extra: 1 }) }],
  ["valid JSON", { "c-a": ["", { bindingsTemplate: "routes" }] }],
  ["not a watched resource", { "c-a": ["", { bindingsTemplate: '{"typo": {}}' }] }],
  ["already derives routes", { "c-a": ["", DERIVE], "c-b": ["", { ...DERIVE, bindingsTemplate: '{"routes": {}}' }] }],
  ["only its own source object", { "c-a": ['{% _ = deriveResource("services", services[0], "a", 1) %}', DERIVE] }],
  [
    "snippet c-a derives routes",
    { "c-a": ["", DERIVE], "map:m": '{% _ = deriveResource("routes", routes[0], "a", 1) %}' },
  ],
  ["needs a string in metadata.name", { "k8s:a": "{apiVersion: v1, kind: A}" }],
  [
    "again with different content",
    { "k8s:a": "{% for i in seq(2) %}---\n{apiVersion: v1, kind: A, metadata: {name: a}, i: {{ i }} }\n{% end %}" },
  ],
]) {
  test(`a misused template feature is rejected while rendering: ${message}`, async () => {
    const { problems, isolated } = await render(serviceOf({ "haproxy.cfg": ALL, ...entries }), cluster(2));
    assert.match((problems[0] ?? isolated[0].problem).text, message);
  });
}

test.run();
