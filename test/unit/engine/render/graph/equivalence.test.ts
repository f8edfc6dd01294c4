// runner: tier ci
// runner: limit 900 s
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { objectId } from "../../../../../src/engine/stores/index.ts";
import { isFullTier, testSeed } from "../../../../support/tier.ts";
import { context, never, route, slice, target, texts } from "../fixture.ts";
import { cluster, compile, ID, LIBRARY } from "./configuration.ts";

const HALF = { group: "half", effects: ["publishValue"] };
const TEMPLATES = {
  ...LIBRARY,
  "haproxy.cfg": `${LIBRARY["haproxy.cfg"]}
{% if len(resources.services.Fetch("n1")) > 1 %}{{ render "pool" }}{% else if len(resources.services.Fetch("n2")) > 0 %}{% var pools = render "pool" %}{{ pools }}{% end %}
frontend unique
{{ render_glob "unique-*" }}`,
  "stage-0-derive": [
    `{% var s = resources.services.GetSingle(item.metadata.namespace, "s0") %}{% if s != nil && item.spec.rank == 1 %}{% _ = deriveResource(source, item, "spec.rule", "option derived") %}{% end %}`,
    { effects: ["deriveResource"] },
  ],
  "stage-3-count": [
    `${ID}{% statusPatch(item, map[string]any{"rendered": map[string]any{"hosts": shared.Count("routes", "hosts"), "mode": renderSubject.mode}}) %}`,
    { consumes: ["routes"], effects: ["statusPatch"], whenAnyPathExists: ["spec.rule"] },
  ],
  "stage-4-projection": [
    "",
    {
      mode: "resourceProjection",
      effects: ["publishValue"],
      bindingsTemplate: '{"routes": {"cell": "c", "key": "k", "keys": ["n1", "r0"]}}',
    },
  ],
  "read-1-exists": [
    `{% var exists = resources.services.GetSingle(props.namespace, props.name) != nil %}{{ shared.Publish("c", props.namespace + props.name, tostring(exists)) }}{{ shared.Return(exists) }}`,
    { mode: "function", source: undefined, group: "read", effects: ["publishValue"] },
  ],
  "read-2-owner": [
    `{% var owner, _ = shared.Select("routes", "owners", props.host) %}{% if owner == "n1_r0" || shared.Call("read-1-exists", map[string]any{"namespace": "n2", "name": props.name}) == true %}{{ shared.Return(owner) }}{% end %}`,
    { mode: "function", source: undefined, consumes: ["routes"] },
  ],
  "stage-5-call": [
    `# {{ shared.Call("read-1-exists", map[string]any{"namespace": item.metadata.namespace, "name": item.spec.service}) }} {{ toJSON(shared.Call("read-2-owner", map[string]any{"host": item.spec.host, "name": item.spec.service})) }}\n`,
    { consumes: ["routes"], whenAnyPathExists: ["spec.balance"] },
  ],
  "stage-6-each": [
    `{% for _, owner := range shared.SelectEach("routes", "owners") %}# {{ owner }} {{ toJSON(item.spec) }} {{ props.tag }} {{ renderMode }} {{ len(resources.endpoints.Fetch("n1")) }}
{{ shared.Publish("c", tostring(owner), tostring(owner) + tostring(item.metadata.name)) }}{{ recordEvent(item, "Seen", tostring(owner)) }}{% end %}`,
    {
      consumes: ["routes"],
      effects: ["publishValue", "recordEvent"],
      bindingsTemplate:
        '{ {% if currentFiles["tag"] != "c" %}"routes": {"tag": {{ toJSON(currentFiles["tag"]) }} }{% end %} }',
      whenAnyPathExists: ["spec.balance"],
    },
  ],
  "file:each": '{{ incremental_ranked_text_fragment("stage-6-each", "c") }}',
  "file:read": '{{ incremental_ranked_text_fragment("read", "c") }}',
  pool: [
    `${ID}{% shared.PublishRanked("hosts", tostring(item.spec.host), tostring(item.spec.rank | fallback(5)), 1) -%}
{{ planRegistry.BackendWhenAny(map[string]any{"name": item.spec.service}, "backend " + tostring(item.spec.service) + "\\n    description " + id + "\\n", "hosts", []any{item.spec.host}) }}`,
    { effects: ["backendPlan", "publishValue"] },
  ],
  "unique-a": [
    `${ID}{{ shared.Unique("acl", tostring(item.spec.service), "    acl " + id + "\\n") }}`,
    { group: "unique" },
  ],
  "unique-b": [
    '{{ shared.Unique("acl", tostring(item.metadata.name), "    acl " + source + tostring(props.tag) + "\\n") }}',
    {
      group: "unique",
      bindingsTemplate:
        '{"services": {"tag": {{ toJSON(currentFiles["tag"]) }} }{% if currentFiles["tag"] == "a" %}, "endpoints": {}{% end %} }',
    },
  ],
  "file:joined":
    '{% if len(resources.endpoints.Fetch("n1")) > 0 %}[{{ incremental_ranked_text_fragment_join("routes", "owners", ",") }}]{% end %}',
  "file:ranked": '{{ incremental_ranked_fragments("routes", "rules") }}',
  "file:values": '{{ toJSON(incremental_values("routes", "hosts")) }}',
  "file:projected": '{{ toJSON(incremental_values("stage-4-projection", "c")) }}',
  "file:inlined": '{% var text = render_glob "unique-*" %}{{ toUpper(text) }}',
  "half-a": ['{{ shared.PublishRanked("c", item.spec.host, "5", item.metadata.name) }}', HALF],
  "half-b": [
    '{{ shared.PublishRanked("c", item.spec.service, tostring(item.spec.rank), item.spec.host) }}',
    { ...HALF, whenAnyPathExists: ["spec.rank"] },
  ],
  "file:between":
    '{{ render "half-a" }}{{ toJSON(incremental_values("half", "c")) }} {{ incremental_value_count("half", "c") }} {{ toUpper(incremental_ranked_text_fragment("half", "c")) }}{{ render "half-b" }}',
  "rule-lines": '{{ incremental_ranked_text_fragment("routes", "rules") }}',
  "file:tested": '{% var text = render "rule-lines" %}{% if text != "" %}rules:{{ text }}{% end %}',
  "file:searched":
    '{% var text = render "rule-lines" %}{% if len(resources.services.Fetch("n2")) > 0 %}{{ text contains "o1" }} {{ strip(text) }}{% else %}{{ text }}{% end %}',
  "file:stored-1":
    '{% list, _ := shared.ComputeIfAbsent("k", func() any { return []any{incremental_ranked_text_fragment_join("routes", "owners", ",")} }) %}{{ list[0] }}',
  "file:stored-2": '{% if len(resources.endpoints.Fetch("n2")) > 0 %}{{ toJSON(shared.Get("k")) }}{% end %}',
  "file:fails": '{% if len(resources.endpoints.Fetch("n2", "s2")) > 1 %}{% fail("too many") %}{% end %}',
  "k8s:objects": '{{ render "object" }}',
  object: [
    "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: {{ item.spec.host }} }\n",
    { whenAnyPathExists: ["spec.rank"] },
  ],
};

const namespace = fc.constantFrom("n1", "n2");
const name = (prefix) => fc.nat(2).map((i) => `${prefix}${i}`);
const fields = fc.record(
  { rank: fc.nat(2), rule: name("option o"), balance: fc.constantFrom("first", "random") },
  { requiredKeys: [] },
);
const anyRoute = fc.tuple(namespace, name("r"), name("h"), name("s"), fields).map((args) => ["routes", route(...args)]);
const anyObject = fc.oneof(
  anyRoute,
  anyRoute,
  fc.tuple(namespace, name("s")).map((args) => ["services", target(...args)]),
  fc
    .tuple(namespace, name("e"), name("s"), fc.array(name("10.0.0."), { maxLength: 2 }))
    .map((args) => ["endpoints", slice(...args)]),
);
const edits = fc.array(
  fc
    .tuple(anyObject, fc.nat(3))
    .map(([[alias, object], keep]) => ({ alias, id: objectId(object), object: keep > 0 ? object : undefined })),
  { maxLength: 4 },
);
const step = fc.record({ changes: edits, trial: edits, quarantine: edits, tag: fc.constantFrom("a", "a", "b", "c") });
const BROKEN = { alias: "routes", id: "n1/r1", object: route("n1", "r1", "h0", "s0", { broken: true }) };

function summary({ result, problems, isolated }) {
  assert.equal(isolated, []);
  if (result === undefined) return problems.map(({ text }) => text);
  const effects = Object.values(result.effects).map((table) => table.values());
  return { files: texts(result.plan), id: result.plan.id, events: result.events, effects };
}

// With 40 routes, the renderer's MultiMap stores the values of one key in a tree instead of an array.
for (const [size, runs] of [
  [0, 4],
  [40, 1],
]) {
  test(`incremental output equals a fresh render despite overlapping and discarded dry runs (${size} other routes)`, async () => {
    let tick = 0;
    // Short slices make the transactions interleave.
    const program = compile(TEMPLATES, { now: () => tick++, sliceMs: 40, pause: async () => {}, watchdogMs: 60_000 });
    assert.equal(program.problems, []);
    let plans = 0;
    const check = async (steps) => {
      const on = cluster(size);
      const service = program.createService();
      const applied = new Map();
      let patches;
      for (const { changes, trial, quarantine, tag } of steps) {
        for (const { alias, id, object } of changes) {
          if (object === undefined) on.drop(alias, ...id.split("/"));
          else on.put(alias, object);
        }
        const deployed = { currentConfig: null, currentFiles: { tag } };
        const accepted = context(on, { snapshot: on.set.snapshot().overlay(quarantine.slice(3)), deployed });
        const proposed = {
          ...accepted,
          snapshot: accepted.snapshot.overlay(trial),
          renderMode: "admission",
          subjects: trial,
        };
        const [tried, outcome] = await Promise.all([
          service.begin(proposed, never),
          service.render(accepted, never),
          service.begin({ ...accepted, snapshot: accepted.snapshot.overlay([BROKEN]) }, never),
        ]);
        const expected = summary(await program.createService().render(accepted, never));
        assert.equal(summary(outcome), expected);
        assert.equal(summary(tried.outcome), summary(await program.createService().render(proposed, never)));
        assert.equal(summary((await tried.begin(accepted, never)).outcome), expected);
        if (outcome.result === undefined) continue;
        plans++;
        const table = outcome.result.effects.statusPatches;
        for (const { key, after } of table.changesSince(patches)) applied.set(key, after);
        patches = table;
        assert.equal(
          [...applied.keys()].sort().flatMap((key) => applied.get(key) ?? []),
          table.values(),
        );
      }
    };
    await fc.assert(fc.asyncProperty(fc.array(step, { minLength: 12, maxLength: 16 }), check), {
      numRuns: isFullTier ? runs * 30 : runs,
      seed: testSeed(18),
      endOnFailure: true,
    });
    assert.ok(plans >= runs * 5);
  });
}

test.run();
