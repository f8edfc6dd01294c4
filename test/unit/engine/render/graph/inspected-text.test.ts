/** The oracle is incremental_ranked_fragments, which returns the same text without a placeholder. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { natives } from "../../../../../src/engine/templating/functions/registry.ts";
import { render, route, text, texts, world } from "../fixture.ts";
import { serviceOf } from "./configuration.ts";

const LATE = 'incremental_ranked_text_fragment("g", "c")';
const AT_ONCE = 'incremental_ranked_fragments("g", "c")';
const COLLECT = [
  '{{ shared.PublishRanked("c", item.metadata.name, item.metadata.name, item.spec.host) }}',
  { group: "g", effects: ["publishValue"] },
];

/** Each step lists the texts that routes publish. */
const STEPS = [[], ["7"], ["7", " é b\n"], [" \n"], [""], ["b"], []];

function publish(on, hosts) {
  for (const i of [0, 1]) {
    if (i < hosts.length) on.put("routes", route("ns", `r${i}`, hosts[i], "s"));
    else on.drop("routes", "ns", `r${i}`);
  }
}

/** Renders each template as a file, in which `t` is the captured text. Returns the files or errors after each step. */
async function outcomes(templates, fragment) {
  const files = templates.map((each, i) => [`file:${i}`, `{% t := render "body" %}{% var a any = t %}${each}`]);
  const entries = { "haproxy.cfg": '{{ render "collect" }}', collect: COLLECT, body: `{{ ${fragment} }}` };
  const service = serviceOf({ ...entries, ...Object.fromEntries(files) });
  const on = world();
  const seen = [];
  for (const hosts of STEPS) {
    publish(on, hosts);
    const { result, problems } = await render(service, on, { now: 0 });
    seen.push(result === undefined ? problems.map((problem) => problem.text) : texts(result.plan));
  }
  return seen;
}

test("every operator and statement sees the text of a captured fragment, also after an edit", async () => {
  const templates = [
    '{{ strip(t) == "" }} {{ t == "" }} {{ "" != a }} {{ t + t == "" }} {{ t + "x" == "" }} {{ not t }} {{ not a }}',
    '{{ t == "b" }} {{ t < "a" }} {{ a == 7 }} {{ a == t }} {{ a == render "body" }} {{ a >= "7" }}',
    '{% switch t %}{% case "" %}empty{% case "b" %}b{% default %}other{% end %}{% switch "7" %}{% case a %}7{% end %}',
    '{{ t contains "b" }} {{ "abc" contains t }} {{ []string{t} contains "b" }} {{ []any{"7"} contains a }}',
    "{{ len(t) }} {{ len(a) }} {% if len(t) > 0 %}{{ t[0] }} {{ a[0] }} {{ t[:1] }} {{ a[1:] }}{% end %}",
    "{% for i, c := range t %}{{ i }}:{{ c }} {% end %}{{ len([]byte(t)) }} {{ len([]rune(a)) }}",
    '{% m := map[string]int{"b": 1} %}{% _, ok := m[t] %}{{ m[t] }} {{ ok }} {{ m contains t }} {{ dig(m, t) }}',
    '{% m := map[string]int{"b": 1} %}{% delete(m, t) %}{% m[t + "x"] = 2 %}{{ toJSON(m) }}',
    "{% var m any = map[string]int{t: 1} %}{% m[t] = 2 %}{{ toJSON(m) }} {{ m[a] }}",
    '{% type S struct{ F string } %}{% s := S{t} %}{{ s == S{"b"} }} {{ toJSON(&S{t}) }} {{ map[S]int{S{"7"}: 1}[S{t}] }}',
    '{% type R record { f string } %}{% r := R{f: t} %}{{ r.f == "b" }} {{ strip(r.f) }} {{ len(r.f) }}',
    '{{ toJSON(map[string]any{"k": []any{t, map[int]string{1: t}}}) }} {{ toJSON(unique([]string{t, "b"})) }}',
    '{% m := map[string]any{"t": t} %}{% m["self"] = m %}{% filter([]any{m}, x => true)[0]["n"] = 1 %}{{ m["n"] }}',
    '{% f := toUpper %}{{ f(t) }} {{ toJSON(count_by([]int{1}, n => t)) }} {{ sprintf("%q", []any{t}...) }}',
    '{% pair := func() (string, string) { return t, "b" } %}{{ hasPrefix(pair()) }}',
    '{{ regexp("b").ReplaceAll(t, "c") }} {{ first_seen(t) }} {{ first_seen(render "body") }}',
    '{{ join_tokens(render "body", ".*", "") }} {% macro M(s string) %}{{ toUpper(s) }}{% end %}{{ M(t) }}',
  ];
  const expected = await outcomes(templates, AT_ONCE);
  assert.equal(expected.filter(Array.isArray), []);
  assert.match(expected[0]["general/0"], "true true false true false true true");
  assert.equal(await outcomes(templates, LATE), expected);
});

test("every built-in function that takes strings gives the same result for a fragment as for its text", async () => {
  const takesText = ({ kind, name }) => kind === "any" || name === "string";
  const calls = [...natives.functions.values()]
    .filter(({ fn, type }) => !fn.clock && !fn.decodes && type.params.length > 0 && type.params.every(takesText))
    .map(({ fn, type }) => `{{ sprint(${fn.name}(${type.params.map(() => "t").join(", ")})) }}`);
  assert.ok(calls.length > 80);
  // One failed file hides the others' text, so repeat the comparison without the calls that fail.
  const expected = await outcomes(calls, AT_ONCE);
  assert.equal(await outcomes(calls, LATE), expected);
  const errors = expected.filter(Array.isArray).join();
  const working = calls.filter((call) => !errors.includes(call.slice(3, -3)));
  const results = await outcomes(working, AT_ONCE);
  assert.equal([results.filter(Array.isArray), working.length > 50], [[], true]);
  assert.equal(await outcomes(working, LATE), results);
});

for (const [use, reruns] of [
  ["{{ t }}", 0],
  ['{{ fileRegistry.Register("map", "m.map", "# m\\n" + t) }}', 0],
  ['{% m := map[string]any{"k": t} %}{{ join([]any{tostring(dig(m, "k")), m["x"] | fallback(t)}, "") }}', 0],
  ['{{ on_own_lines(render "body") }}{{ len([]string{t}) }}', 0],
  ['{% if "# " + t != "" %}{{ t }}{% end %}', 0],
  [`{{ t }}{{ strip(${LATE.replace('"c"', '"other"')}) }}`, 0],
  ["{{ strip(t) }}", 1],
  ["{% if t %}{{ t }}{% end %}", 1],
]) {
  test(`a changed fragment ${reruns === 0 ? "does not rerun" : "reruns"} a root template with ${use}`, async () => {
    const main = `{{ render "collect" }}{% t := render "body" %}${use}`;
    const service = serviceOf({ "haproxy.cfg": main, collect: COLLECT, body: `{{ ${LATE} }}` });
    const on = world();
    publish(on, ["old"]);
    await render(service, on);
    publish(on, ["new"]);
    const { result } = await render(service, on);
    assert.is(result.stats.executed, 1 + reruns);
    assert.match(Object.values(texts(result.plan)).join(), "new");
  });
}

test("a section can contain a fragment, and transformed text keeps the backends that it declares", async () => {
  const section = `planRegistry.Section("backend", "b", "backend b\\n    description " + ${LATE} + "\\n")`;
  const main = `{{ render "collect" }}{{ strip(" # " + ${LATE} + "\\n" + ${section}) }}`;
  const service = serviceOf({ "haproxy.cfg": main, collect: COLLECT });
  const on = world();
  for (const host of ["one", "two"]) {
    publish(on, [host]);
    const { result } = await render(service, on);
    assert.is(text(result.plan, "haproxy.cfg"), `# ${host}\nbackend b\n    description ${host}\n`);
  }
});

test.run();
