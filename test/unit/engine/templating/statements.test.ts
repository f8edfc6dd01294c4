import { test } from "uvu";
import * as assert from "uvu/assert";
import { problems, render, type Setup } from "./engine.ts";

function cases(list: readonly (readonly [name: string, template: string, output: string, setup?: Setup])[]): void {
  for (const [name, template, output, setup] of list) {
    test(name, () => {
      assert.is(render(template, setup), output);
    });
  }
}

cases([
  [
    "if accepts a non-boolean condition, and its init variable is visible in later branches",
    "{% if x := 0; x %}a{% else if y := x + 1; y == 1 %}b{{ x }}{{ y }}{% else %}c{% end if %}",
    "b01",
  ],
  [
    'in an if condition, "", 0 and empty lists and maps are false, but the string "0" is true',
    '{% if "" %}1{% end %}{% if 0 %}2{% end %}{% if []any{} %}3{% end %}{% if map[string]any{} %}4{% end %}{% if "0" %}5{% end %}{% if d %}6{% end %}',
    "5",
    { data: { d: {} } },
  ],
  [
    "a for-range loop over a slice yields each index and value",
    '{% for i, v := range []string{"a", "b"} %}{{ i }}{{ v }} {% end for %}',
    "0a 1b ",
  ],
  [
    "a for-range loop with one variable yields the indexes of a slice",
    "{% for i := range []any{5, 6} %}{{ i }}{% end %}",
    "01",
  ],
  ["a for-in loop yields the values of a slice", "{% for v in []any{5, 6} %}{{ v }}{% end %}", "56"],
  ["a for-range loop without variables runs once per element", "{% for range []any{5, 6} %}x{% end %}", "xx"],
  [
    "maps are iterated by sorted keys",
    '{% for k, v := range map[string]any{"b": 2, "a": 1, "10": 3, "9": 4} %}{{ k }}{{ v }} {% end %}',
    "103 94 a1 b2 ",
  ],
  [
    "maps with integer keys are iterated in numeric key order",
    '{% for k, v := range map[int]string{10: "x", 9: "y"} %}{{ k }}{{ v }} {% end %}',
    "9y 10x ",
  ],
  [
    "ranging over a string yields byte offsets and code points",
    '{% for i, r := range "aé€" %}{{ i }}:{{ r }} {% end %}',
    "0:97 1:233 3:8364 ",
  ],
  [
    "ranging over a map in a variable of type any yields keys and values",
    "{% for k, v := range d %}{{ k }}{{ v }}{% end %}",
    "a1",
    { data: { d: { a: 1 } } },
  ],
  [
    "ranging over a list in a variable of type any yields indexes and values",
    "{% for k, v := range d %}{{ k }}{{ v }}{% end %}",
    "0x1y",
    { data: { d: ["x", "y"] } },
  ],
  [
    "a for loop over nil runs only its else branch",
    "{% for v in d %}x{% else %}none{% end %}",
    "none",
    { data: { d: null } },
  ],
  ["a for loop over a non-empty list skips its else branch", "{% for v in []any{1} %}x{% else %}none{% end %}", "x"],
  [
    "a for loop with init, condition and post statement counts until the condition is false",
    "{% for i := 0; i < 3; i++ %}{{ i }}{% end %}",
    "012",
  ],
  [
    "a for loop with only a condition repeats while it is true",
    "{% var i = 3 %}{% for i > 0 %}{{ i }}{% i-- %}{% end %}",
    "321",
  ],
  [
    "a for loop without a condition repeats until break",
    "{% var i = 0 %}{% for %}{% i++ %}{% if i == 3 %}{% break %}{% end %}{{ i }}{% end %}",
    "12",
  ],
  [
    "continue skips the rest of a loop's body, but still runs its post statement",
    "{% for i := 0; i < 4; i++ %}{% if i % 2 == 0 %}{% continue %}{% end %}{{ i }}{% end %}",
    "13",
  ],
  [
    "break and continue with a label act on the outer loop",
    "{% L: for i := 0; i < 3; i++ %}{% for j := 0; j < 3; j++ %}{% if j == 1 %}{% continue L %}{% end %}{% if i == 2 %}{% break L %}{% end %}{{ i }}{{ j }} {% end %}{% end %}",
    "00 10 ",
  ],
  [
    "closures capture a separate loop variable for each iteration",
    "{%% var fs []any\nfor i := 0; i < 3; i++ { fs = append(fs, func() int { return i }) }\nfor _, f := range fs { show f() } %%}",
    "012",
  ],
  [
    "a loop does not visit elements that are appended to its list while it runs",
    "{% var l = []any{1, 2} %}{% for v in l %}{% l = append(l, v) %}{% end %}{{ len(l) }}",
    "4",
  ],
  [
    "a for-range loop with = leaves the last index and value in existing variables",
    "{% var i, v any %}{% for i, v = range []any{7, 8} %}{% end %}{{ i }}{{ v }}",
    "18",
  ],
  [
    "a switch takes the first matching case",
    "{% switch 2 %}{% case 1, 2 %}a{% case 2 %}b{% default %}c{% end switch %}",
    "a",
  ],
  [
    "a switch without a value runs the first case whose condition is true",
    "{% var x = 5 %}{% switch %}{% case x < 3 %}a{% case x < 9 %}b{% default %}c{% end %}",
    "b",
  ],
  [
    "a switch runs its default if no case matches, even if default is written first",
    "{% switch 9 %}{% default %}d{% case 1 %}a{% end %}",
    "d",
  ],
  [
    "fallthrough in a switch also runs the next case",
    "{% switch 1 %}{% case 1 %}a{% fallthrough %}{% case 2 %}b{% case 3 %}c{% end %}",
    "ab",
  ],
  [
    "break in a switch leaves the switch, but not the enclosing loop",
    "{% for v in []any{1, 2} %}{% switch v %}{% case 1 %}{% break %}{% default %}d{% end %}{{ v }}{% end %}",
    "1d2",
  ],
  [
    "a type switch gives its variable the type of the matching case",
    '{% for v in d %}{% switch x := v.(type) %}{% case string %}s:{{ x + "!" }} {% case int %}i:{{ x + 1 }} {% case []any, map[string]any %}c {% case nil %}nil {% default %}? {% end %}{% end %}',
    "s:a! i:6 c c nil ? ",
    { data: { d: ["a", 5, [1], { a: 1 }, null, true] } },
  ],
  [
    "one var statement can declare several variables",
    '{% var a, b = 1, "x" %}{% var c, d int %}{{ a }}{{ b }}{{ c }}{{ d }}',
    "1x00",
  ],
  [
    "a variable declared without a value has its type's zero value",
    "{% var s string %}{% var i int %}{% var b bool %}{% var a any %}[{{ s }}{{ i }}{{ b }}{{ a }}]",
    "[0false]",
  ],
  ["the assignment a, b = b, a swaps two variables", "{% a, b := 1, 2 %}{% a, b = b, a %}{{ a }}{{ b }}", "21"],
  [
    ":= with one new variable also assigns to one already declared in the same scope",
    "{% a := 1 %}{% a, b := 2, 3 %}{{ a }}{{ b }}",
    "23",
  ],
  [
    "a variable shadowed in a block has its old value after the block",
    "{% a := 1 %}{% if true %}{% a := 2 %}{{ a }}{% end %}{{ a }}",
    "21",
  ],
  [
    "compound assignments, ++ and -- update an integer variable",
    "{% a := 7 %}{% a += 3 %}{{ a }} {% a -= 1 %}{{ a }} {% a *= 2 %}{{ a }} {% a /= 4 %}{{ a }} {% a %= 3 %}{{ a }} {% a++ %}{{ a }} {% a-- %}{{ a }}",
    "10 9 18 4 1 2 1",
  ],
  ["+= appends to a string variable", '{% s := "a" %}{% s += "b" %}{{ s }}', "ab"],
  [
    "v, ok := m[key] gives the value and true, or zero and false for a missing key",
    '{% m := map[string]int{"a": 1} %}{% v, ok := m["a"] %}{{ v }}{{ ok }}{% v, ok = m["b"] %}{{ v }}{{ ok }}',
    "1true0false",
  ],
  [
    "v, ok := x.(T) gives the value and true, or zero and false for another type",
    "{% v, ok := d.(string) %}{{ v }}{{ ok }}{% w, ok2 := d.([]any) %}{{ len(w) }}{{ ok2 }}",
    "false1true",
    { data: { d: [1] } },
  ],
  [
    "v, err := f() captures a function's error instead of failing the render",
    '{% v, err := b64decode("YQ==") %}{{ v }}{{ err == nil }}{% _, err = b64decode("!") %}{{ err }}',
    "atrueb64decode: illegal base64 data",
  ],
  [
    "a map entry can be assigned with index or dot syntax",
    '{% m := map[string]any{} %}{% m["a"] = 1 %}{% m.b = 2 %}{% m.a++ %}{{ toJSON(m) }}',
    '{"a":2,"b":2}',
  ],
  ["delete() removes an entry from a map", '{% m := map[string]any{"a": 1} %}{% delete(m, "a") %}{{ len(m) }}', "0"],
  [
    "assigning to a slice index replaces that element",
    '{% l := []any{1, 2} %}{% l[1] = 5 %}{{ l | join(",") }}',
    "1,5",
  ],
  [
    "appending to a slice and to a copy of its variable gives two independent slices",
    '{% var l []any %}{% l = append(l, 1) %}{% k := l %}{% l = append(l, 2) %}{% k = append(k, 3) %}{{ l | join(",") }} {{ k | join(",") }}',
    "1,2 1,3",
  ],
  [
    "append treats nil and a non-list value as an empty list",
    '{{ append(nil, 1) | join(",") }} {{ append(d, 2) | join(",") }} {{ append([]any{1}, []any{2, 3}...) | join(",") }}',
    "1 2 1,2,3",
    { data: { d: "x" } },
  ],
  [
    "one const statement can declare several constants for use in expressions",
    '{% const a, b = 2, "x" %}{{ a * 3 }}{{ b }}',
    "6x",
  ],
  [
    "a macro takes fixed and variadic parameters, and its output can be printed or assigned",
    '{% macro M(a, b string, rest ...int) string %}{{ a }}{{ b }}{% for r in rest %}{{ r }}{% end %}{% end macro %}{{ M("x", "y", 1, 2) }}{% s := M("p", "q") %}{{ s | toUpper() }}',
    "xy12PQ",
  ],
  ["a macro without parameters can be declared without parentheses", "{% macro M %}m{% end %}{{ M() }}", "m"],
  [
    "a macro can call itself recursively",
    "{% macro Down(n int) string %}{{ n }}{% if n > 0 %}{{ Down(n - 1) }}{% end %}{% end %}{{ Down(3) }}",
    "3210",
  ],
  [
    "return ends a macro early and keeps the output written so far",
    "{% macro M(b bool) %}a{% if b %}{% return %}{% end %}b{% end %}{{ M(true) }}{{ M(false) }}",
    "aab",
  ],
  ["a top-level return skips the rest of the template", "a{% return %}b", "a"],
  [
    "macros see file-level variables and later assignments",
    "{% var x = 1 %}{% macro M %}{{ x }}{% end %}{% x = 2 %}{{ M() }}",
    "2",
  ],
  [
    "a macro can be passed as a callback to map()",
    '{% macro M(s any) %}<{{ s }}>{% end %}{{ map([]any{1, 2}, M) | join("") }}',
    "<1><2>",
  ],
  [
    "a macro call prefixed with the go keyword renders at its position in the output",
    "{% macro M %}m{% end %}a{{ go M() }}b",
    "amb",
  ],
  [
    "a function literal can read and update variables of its enclosing scope",
    "{% n := 0 %}{% f := func(k int) int { n += k\n return n } %}{{ f(2) }}{{ f(3) }}",
    "25",
  ],
  [
    "a function literal can return several values",
    '{% f := func() (int, string) { return 1, "a" } %}{% x, y := f() %}{{ x }}{{ y }}',
    "1a",
  ],
  [
    "a nested lambda can use the parameter of the outer lambda",
    '{{ []any{1, 2} | map(x => []any{1, 2} | map(y => toint(x) * toint(y)) | join(",")) | join(";") }}',
    "1,2;2,4",
  ],
  ["a built-in function can be passed as a callback to map()", '{{ map([]any{"a"}, toUpper) | join("") }}', "A"],
  [
    "if, for and switch run with Go's brace syntax inside a {%% %%} block",
    '{%% x := 1\nif x == 1 { show "a", "b" } else if x == 2 { show "c" } else { show "d" }\nfor i := range seq(2) { show i }\nfor v in []any{7} { show v }\nswitch x { case 1: show "one"\n default: show "other" }\n{ x := 5\n show x }\nshow x\nmacro M(s string) string { show "<", s, ">" }\nshow M("m") %%}',
    "ab017one51<m>",
  ],
  ["a show statement prints several values in order, without separators", '{% show 1, "a", true %}', "1atrue"],
  ["a variable declared in a {%% %%} block is visible after the block", "{%% var x = 4 %%}{{ x }}", "4"],
  [
    "'x default y' gives x if it is declared, and y otherwise",
    '{{ nope default "d" }}{% x := 1 %}{{ x default 2 }}',
    "d1",
  ],
]);

cases([
  ["render inserts the output of the named snippet", '{% x := 1 %}{{ render "a" }}', "A", { files: { a: "A" } }],
  [
    "the output of render can be assigned or piped as a string",
    '{% s := render "a" %}{{ s | toUpper() }}{{ render("a") | toUpper() }}',
    "AA",
    { files: { a: "a" } },
  ],
  [
    "render uses its default clause only if the snippet does not exist",
    '{{ render "nope" default "d" }}{{ render "a" default "d" }}',
    "da",
    { files: { a: "a" } },
  ],
  [
    "render resolves a relative path from the calling template's folder",
    '{{ render "lib/a" }}{{ render "/lib/b" }}',
    "bb",
    { files: { "lib/a": '{{ render "b" }}', "lib/b": "b" } },
  ],
  [
    "render_glob renders snippets in byte order of their names, and * does not match a slash",
    '{{ render_glob "s-*" }}|{{ render_glob "none-*" }}|{{ render_glob "none-*" default "d" }}',
    "Zaé||d",
    { files: { "s-a": "a", "s-Z": "Z", "s-é": "é", "s-x/y": "no" } },
  ],
  [
    "the output of render_glob can be assigned as a string",
    '{% s := render_glob "s?" %}{{ s | toUpper() }}',
    "AB",
    { files: { s1: "a", s2: "b" } },
  ],
  [
    "a snippet rendered with inherit_context gets shallow copies of its caller's variables",
    '{% m := map[string]any{} %}{% n := 1 %}{{ render "a" inherit_context }}{{ n }}{{ m.k }}',
    "[1]1v",
    { files: { a: '[{{ n }}]{% n = 5 %}{% m["k"] = "v" %}{% own := 1 %}' } },
  ],
  [
    "render_glob with inherit_context passes macro parameters and loop variables to each snippet",
    '{% macro M(x int) %}{% for i in seq(2) %}{{ render_glob "p-*" inherit_context }}{% end %}{% end %}{{ M(7) }}',
    "7.0 7-0 7.1 7-1 ",
    { files: { "p-1": "{{ x }}.{{ i }} ", "p-2": "{{ x }}-{{ i }} " } },
  ],
  [
    "return in a snippet rendered with inherit_context ends the snippet, but not its caller",
    'a{{ render "s" inherit_context }}b',
    "axb",
    { files: { s: "x{% if true %}{% return %}{% end %}y" } },
  ],
  [
    "macros can be imported by name, under a file alias, or all at once",
    '{% import "lib" for A %}{% import l "lib" %}{% import "lib2" %}{{ A() }}{{ l.B("x") }}{{ C() }}',
    "a<x>c",
    {
      files: {
        lib: '{% var pre = "a" %}{% macro A %}{{ low() }}{% end %}{% macro low %}{{ pre }}{% end %}{% macro B(s string) %}<{{ s }}>{% end %}',
        lib2: "{% macro C %}c{% end %}",
      },
    },
  ],
  [
    "imported macros refer to each other in any order",
    '{% import "lib" for Even %}{{ Even(4) }}{{ Even(3) }}',
    "yesno",
    {
      files: {
        lib: "{% macro Even(n int) %}{% if n == 0 %}yes{% else %}{{ Odd(n - 1) }}{% end %}{% end %}{% macro Odd(n int) %}{% if n == 0 %}no{% else %}{{ Even(n - 1) }}{% end %}{% end %}",
      },
    },
  ],
  [
    "a template can both import and render the same file",
    '{% import "lib" for A %}{{ A() }}{{ render "lib" }}',
    "a",
    { files: { lib: "{% macro A %}a{% end %}" } },
  ],
  ["a syntax error in an unused snippet does not fail the render", "ok", "ok", { files: { broken: "{% if %}" } }],
]);

test("unsupported Go constructs are rejected with an error that names them", () => {
  assert.equal(problems("{% goto x %}"), ["1:4: goto is not supported"]);
  assert.equal(problems("{% defer f() %}"), ["1:4: defer is not supported"]);
  assert.equal(problems("{%% select { } %%}"), ["1:5: select is not supported"]);
  assert.equal(problems("{% var c chan int %}"), ["1:10: channels are not supported"]);
  assert.equal(problems("{% x := recover() %}"), ["1:16: recover is not supported"]);
  assert.equal(problems('{% println("x") %}'), ["1:11: println is not supported"]);
  assert.equal(problems("{{ real(2) }}"), ["1:8: complex numbers are not supported"]);
});

test.run();
