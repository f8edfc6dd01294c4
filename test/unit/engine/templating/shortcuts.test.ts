/** The engine's shortcuts give the results of its general paths. */
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { plainJson } from "../../../../src/engine/templating/index.ts";
import { render } from "./engine.ts";

const seeded = { seed: 1, numRuns: 40 };

/** Renders a template, and lists the globals that its imports have looked up. */
function listSetUps(text: string, files: Record<string, string>): [string, string[]] {
  const names: string[] = [];
  const globals = {};
  for (const name of ["a", "b"]) Object.defineProperty(globals, name, { get: () => (names.push(name), name) });
  return [render(text, { files, data: { a: "", b: "" }, environment: { globals, due: () => true } }), names];
}

test("a file of functions and literals is set up when it is first used, and only once", () => {
  const files = {
    one: '{% import "two" for B %}{% var Calls = 2 * 0 %}{% var A = func() any { Calls++; return a } %}',
    two: "{% var B = func() any { return b } %}",
    part: '{% import "one" for A %}{{ A() }}',
  };
  assert.equal(listSetUps('{% import "one" %}{% import "two" %}', files), ["", []]);
  assert.equal(listSetUps('{% import "one" %}{% Calls = 5 %}{{ A() }}{{ render "part" }}{{ Calls }}', files), [
    "aa7",
    ["a"],
  ]);
});

test("a file that computes a variable is set up first, also if only another file imports it", () => {
  const files = { outer: '{% import "inner" %}{% var F = func() {} %}', inner: '{% var X = fail("set up") %}' };
  assert.throws(() => render('{% import "outer" %}', { files }), /set up/);
  const alias = { state: "{% var N = 1 %}", copy: '{% import "state" %}{% var First = N %}' };
  assert.is(render('{% import "state" %}{% import "copy" %}{% N = 2 %}{{ First }}', { files: alias }), "1");
});

test("a published value equals its JSON", () => {
  const data = { publish: plainJson };
  const globals = { publish: { type: "func(value any) any" } };
  const values = [
    "T{Name: `n`, Inner: &T{}, List: [2]int{1}}",
    "[]any{2.0, 0.5, 1 << 60, []byte{255}, []string(nil), []int{1, 2, 3}[1:]}",
    'map[int]any{10: map[string]bool{}, 9: map[string]any{"__proto__": nil, "toJSON": 1}}',
  ];
  for (const value of values) {
    const type = "{% type T struct { Name string; Inner *T; List [2]int; Absent map[string]any } %}";
    const [copied, direct] = [`publish(${value})`, value].map((x) =>
      render(`${type}{{ toJSON(${x}) }}`, { data, globals }),
    );
    assert.equal(JSON.parse(copied), JSON.parse(direct));
  }
  assert.throws(
    () => render("{% m := map[string]any{} %}{% m.m = m %}{{ publish(m) }}", { data, globals }),
    /too deeply/,
  );
  assert.throws(() => render("{{ publish([]any{func() {}}) }}", { data, globals }), /unsupported type func/);
});

test("indexAny finds the same offset with few characters as with many", () => {
  const text = fc.string({ unit: fc.constantFrom("a", "b", "c", "é", "😀"), maxLength: 6 });
  const template = '{{ indexAny(s, set) == indexAny(s, set + "123456789") }}';
  const agrees = (s, set) => render(template, { data: { s, set } }) === "true";
  return fc.assert(fc.property(text, text, agrees), seeded);
});

test("contains searches a long list that cannot change", () => {
  const list = Object.freeze(Array.from({ length: 1000 }, (_, index) => (index % 2 ? index : `${index}`)));
  const template = '{{ list contains "998" }} {{ list contains "999" }} {{ list contains 999.0 }}';
  assert.is(render(template, { data: { list } }), "true false true");
});

test.run();
