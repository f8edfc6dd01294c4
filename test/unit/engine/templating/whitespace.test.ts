import { test } from "uvu";
import * as assert from "uvu/assert";
import { render } from "./engine.ts";

const cases: readonly (readonly [name: string, template: string, output: string])[] = [
  ["a line with only a statement tag produces no output", "a\n  {% if true %}  \nb\n{% end %}\nc\n", "a\nb\nc\n"],
  ["a line with only an assignment tag is left out of the output", "{% x := 1 %}\n{{ x }}\n", "1\n"],
  ["a var tag alone on its line leaves an empty line in the output", "a\n{% var x = 1 %}\nb{{ x }}\n", "a\n\nb1\n"],
  ["a const tag alone on its line leaves an empty line in the output", "a\n{% const x = 1 %}\nb\n", "a\n\nb\n"],
  ["a show tag alone on its line keeps its newline in the output", "a\n{% show 1 %}\nb\n", "a\n1\nb\n"],
  ["a line with only a template comment is left out of the output", "a\n {# c #} \nb\n", "a\nb\n"],
  [
    "a line with two statement tags keeps its whitespace and newline in the output",
    "a\n  {% if true %}{% end %}  \nb\n",
    "a\n    \nb\n",
  ],
  [
    "a line with text beside a statement tag keeps its whitespace and newline",
    "a\nx {% if true %}\nb\n{% end %} y\n",
    "a\nx \nb\n y\n",
  ],
  [
    "a line with only a statement tag is also removed if it ends in CRLF",
    "a\r\n{% if true %}\r\nb\r\n{% end %}\r\nc\r\n",
    "a\r\nb\r\nc\r\n",
  ],
  [
    "a {%% %%} block with an assignment leaves no empty line in the output",
    "a\n{%%\n  x := 1\n%%}\nb{{ x }}\n",
    "a\nb1\n",
  ],
  [
    "a {%% %%} block with only a var declaration leaves an empty line in the output",
    "a\n{%% var x = 1 %%}\nb{{ x }}\n",
    "a\n\nb1\n",
  ],
  [
    "a statement tag that spans several lines leaves no empty line in the output",
    "a\n{% x := []any{\n  1,\n} %}\nb{{ len(x) }}\n",
    "a\nb1\n",
  ],
  [
    "a case tag alone on its line leaves an empty line, but a switch tag does not",
    "{% switch 1 %}\n{% case 1 %}\none\n{% end %}\n",
    "\none\n",
  ],
  ["the trim marker {{- removes all whitespace before the tag", "a \n\n {{- 1 }}", "a1"],
  ["the trim marker -}} removes all whitespace after the tag", "{{ 1 -}} \n\n b", "1b"],
  [
    "a loop that starts a template, with {%- on both tags, outputs one line per iteration",
    "{%- for i in seq(2) %}\n{% if true %}{{ i }}{% end %}\n{%- end %}",
    "\n0\n1",
  ],
  [
    "a loop that starts a template adds no blank lines if its body ends with a newline",
    "{%- for i in seq(2) %}\n{{ i }}\n{% end %}",
    "0\n1\n",
  ],
  ["trim markers on a comment remove the whitespace around it", "a {#- c -#} b", "ab"],
  ["trim markers on a {%% %%} block remove the whitespace around it", "a {%%- x := 1 -%%} b{{ x }}", "ab1"],
  ["the dash in {{-1}} is a minus sign, not a trim marker", "{{-1}}", "-1"],
  [
    "trim markers remove whitespace up to the neighbouring tags and keep those tags' output",
    "{{ 1 }} \n {%- if true -%} \n {{ 2 }}{% end %}",
    "12",
  ],
  [
    "a {%- tag alone on its line removes the newline before it, but keeps the one after",
    "backend a\n  {%- if true %}\n  timeout connect 5s\n  {%- end %}\nend\n",
    "backend a\n  timeout connect 5s\nend\n",
  ],
  [
    "a tag that ends in -%} and is alone on its line also loses its indentation",
    "a\n  {% if true -%}\n  b{% end %}\n",
    "a\nb\n",
  ],
  ["a statement tag alone on a template's first line leaves no empty line", "{% if true %}\na\n{% end %}\n", "a\n"],
  [
    "a statement tag alone on an unterminated last line leaves no whitespace",
    "a\n{% if true %}\nb\n  {% end %}  ",
    "a\nb\n",
  ],
  ["a raw block outputs template tags as literal text", "{% raw %}{{ x }}{% end raw %}", "{{ x }}"],
  [
    "a raw block with a named marker outputs a plain 'end raw' tag as text",
    "{% raw A %}{% end raw %}{% end raw A %}",
    "{% end raw %}",
  ],
  ["a comment that contains another comment is removed as a whole", "a{# x {# y #} z #}b", "ab"],
  ["unmatched }} and %} outside a tag are output as literal text", "}} %} x", "}} %} x"],
  ["the braces of a map literal inside {{ }} do not close the tag", '{{ map[string]int{"a":1}["a"] }}', "1"],
  ["a shebang line at the start of a template is left out of the output", "#!/bin/x\na", "a"],
  ["a byte order mark at the start of a template is left out of the output", "\uFEFFa", "a"],
];
for (const [name, template, output] of cases) {
  test(name, () => {
    assert.is(render(template), output);
  });
}

test("a render tag alone on its line is replaced, newline included, by the snippet's output", () => {
  assert.is(render('a\n{{ render "x" }}\nb\n', { files: { x: "x" } }), "a\nxb\n");
  assert.is(render('a\n  {% show render "x" %}\nb\n', { files: { x: "x\n" } }), "a\nx\nb\n");
});

test("a render_glob tag alone on its line keeps its newline in the output", () => {
  assert.is(render('a\n{{ render_glob "x*" }}\nb\n', { files: { x1: "1\n", x2: "2\n" } }), "a\n1\n2\n\nb\n");
});

test.run();
