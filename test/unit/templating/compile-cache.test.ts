import fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { CompileCache, createEngine } from "../../../src/templating/index.ts";
import { run } from "./engine.ts";

/** The versions of each template. Some break the templates that use them, fail at run time or create a cycle. */
const VERSIONS = {
  main: [
    '{{ render_glob "part-*" }}',
    '{% x := 1 %}{{ render "inline" inherit_context }}{{ render "part-b" }}',
    '{% n := "part-a" %}{{ render n }}',
  ],
  "part-a": ['{% import "lib" %}{{ F(1) }}{{ M() }}', "a{% %}", '{{ render "part-b" }}'],
  "part-b": [
    '{% import "lib" for F %}{{ F(2) }}',
    '{{ render "part-a" }}',
    '{% x := 2 %}{{ render "inline" inherit_context }}',
  ],
  inline: ["{{ x }}", "{{ x default 3 }}{{ []int{1} contains `a` }}", "{{ y }}"],
  lib: [
    '{% import "base" %}{% var F = func(n int) int { return n + Base } %}{% macro M %}m{{ Base }}{% end %}',
    '{% import "base" %}{% var F = func(n int) int { return n / (Base - 1) } %}{% macro M %}{{ render "part-b" }}{% end %}',
    "{% var F = func(n string) string { return n } %}",
  ],
  base: ["{% const Base = 10 %}", "\n{% var Base = 1 %}"],
};

function compile(texts, cache) {
  return createEngine({
    sources: Object.entries(texts).map(([name, text]) => ({ name, text })),
    entries: [{ template: "main", kind: "root" }],
    incremental: () => false,
    globals: { root: {}, component: {} },
    hostTypes: {},
    cache,
  });
}

function outcome(set) {
  const describe = (problems) =>
    problems.map(({ template, line, column, message }) => `${template}:${line}:${column} ${message}`).sort();
  // A cycle is reported where it closes, which depends on the order of compilation.
  if (set.problems.length > 0) return describe(set.problems).map((text) => text.replace(/.*cycle.*/, "cycle"));
  try {
    return [run(set), ...describe(set.warnings)];
  } catch (error) {
    return describe([error.problem]);
  }
}

const first = Object.fromEntries(Object.entries(VERSIONS).map(([name, [text]]) => [name, text]));

test("after any edits, a cached compilation behaves like a fresh one", () => {
  const edit = fc.constantFrom(
    ...Object.entries(VERSIONS).flatMap(([name, texts]) => texts.map((text) => ({ [name]: text }))),
  );
  fc.assert(
    fc.property(fc.array(edit, { maxLength: 8 }), (edits) => {
      const cache = new CompileCache();
      const texts = { ...first };
      for (const change of [{}, ...edits]) {
        Object.assign(texts, change);
        assert.equal(outcome(compile(texts, cache)), outcome(compile(texts)));
      }
    }),
  );
});

test("an edit compiles only the units that it affects", () => {
  const cache = new CompileCache();
  const before = compile(first, cache).emitted().length;
  const added = compile({ ...first, "part-b": "b" }, cache)
    .emitted()
    .slice(before);
  assert.equal(
    added.map(({ key }) => key).filter((key) => key !== "root:main"),
    ["root:part-b"],
  );
});

test.run();
