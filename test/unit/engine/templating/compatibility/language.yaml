# Templates and their output.
multi-line show tags:
  - template: "{{ \"a\" +\n \"b\" }}"
    output: 'ab'
  - template: "{{ max(1,\n 2) }}"
    output: '2'
  - template: "{{ []int{1, 2} |\n map(x => x * 2) |\n join(\",\")\n }}"
    output: '2,4'

error values:
  - template: '{% _, err := parseInt("x", 10) %}{{ err.Error() != "" }}'
    output: 'true'

on_own_lines:
  - template: "a{{- on_own_lines(render_glob \"s-*\") }}\nz"
    output: "a\nb\nc\nz"
    snippets: {"s-1": "b", "s-2": "c"}

implicit conversion of any:
  - template: '{% m := map[string]any{} %}{% if m["x"] != "" %}set{% else %}unset{% end %}'
    output: 'unset'
  - template: '{% var v any %}{{ v == 0 }} {{ v == false }}'
    output: 'true true'
  - template: '{% var v any %}{{ v > 0 }} {{ v + 1 }}'
    output: 'false 1'
  - template: '{% var v any = 80 %}{{ v == "80" }}'
    output: 'true'
  - template: '{% var v any = 80 %}{% var s string = v %}{{ s }} {{ hasPrefix(v, "8") }}'
    output: '80 true'
  - template: '{% var v any = 7.0 %}{{ v / 2 }}'
    output: '3'
  - template: '{% var v any = "80" %}{{ v == 80 }} {{ 100 - v }} {{ v > 79.5 }}'
    output: 'true 20 true'
  - template: '{% var v any = "http" %}{{ v == 0 }} {{ v == false }}'
    output: 'false false'
  - template: '{% m := map[string]any{} %}{% m["n"]++ %}{% m["n"] += 2 %}{{ m["n"] }} {{ m["x"] < "a" }}'
    output: '3 true'

whitespace around a render tag alone on its line:
  - template: "a\n  {{ render \"s\" default \"\" }}\nb"
    output: "a\n  x\nb"
    snippets: {"s": "x"}
  - template: "a\n  {{ render \"s\" + \"!\" }}\nb"
    output: "a\n  x!\nb"
    snippets: {"s": "x"}
  - template: "a\n  {{ render \"s\" | toUpper() }}\nb"
    output: "a\n  X\nb"
    snippets: {"s": "x"}

trim markers:
  - template: "{%- if true %}\na\n{%- end %}"
    output: 'a'
  - template: 'a {% if true %}{%- if true %}b{% end %}{% end %}'
    output: 'ab'
  - template: '{% x := 1 -%}{{ x }} b'
    output: '1b'
  - template: "a\n  {% x := 1 -%}\n  b"
    output: "a\nb"
  - template: "a\n  {#- x\n y #}\nb"
    output: 'ab'

whitespace around a tag alone on its line:
  - template: "a\n  {# x\n y #}\nb"
    output: "a\n  b"
  - template: "a\n  {% var f = func() int { if true { return 1 }; return 2 } %}\nb"
    output: "a\nb"
  - template: "a\n{% var s = itea; using %}\nx\n{% end %}\n[{{ s }}]"
    output: "a\n[\nx\n]"
  - template: '{% switch %}{% case true %}a{% fallthrough %} {% default %}b{% end %}'
    output: 'a b'

rune literals:
  - template: '{{ "a-"[1] == ''-'' }}'
    output: 'true'
  - template: '{{ ''+'' + ''*'' }} {{ ''!'' }} {{ ''&'' }} {{ ''^'' }}'
    output: '85 33 38 94'

for in over a map:
  - template: '{% for k in map[string]int{"a": 1} %}{{ k }}{% end %}'
    output: 'a'
  - template: '{% var m any = map[string]int{"b": 1, "a": 2} %}{% for k in m %}{{ k }}{% end %}{% for _, v := range m %}{{ v }}{% end %}'
    output: 'ab21'

declarations in imported files:
  - template: '{% import "u" for A %}{{ A() }}'
    output: '1'
    snippets: {"u": "{% var A = func() int { return B() } %}{% var B = func() int { return 1 } %}"}
  - template: '{% import "u" for V %}{{ V }}'
    output: 't'
    snippets: {"u": "{% var V = itea; using %}t{% end %}"}

types of lists and maps in a variable of type any:
  - template: '{% var v any = []any{"a"} %}{% switch v.(type) %}{% case []string %}strings{% case []any %}anys{% end %}'
    output: 'anys'
  - template: '{% var v any = map[string]any{"a": "b"} %}{% _, ok := v.(map[string]string) %}{{ ok }}'
    output: 'false'
  - template: '{% var l []any %}{% var v any = l %}{{ v == nil }} {{ len(v.([]any)) }}'
    output: 'false 0'
  - template: '{% var v any = split("a", ",") %}{% _, ok := v.([]any) %}{{ ok }} {{ len(v.([]any)) }}'
    output: 'false 1'
  - template: '{% var m map[string]int %}{% var v any = m %}{{ isNil(v) }} {{ toJSON([]any{v}) }} {{ v.(map[string]int) == nil }}'
    output: 'true [null] true'

pipes:
  - template: '{% s := "?" | b64decode() %}[{{ s }}]'
    output: '[]'
  - template: '{% _, err := "x" | parseInt(10) %}{{ err != nil }} {{ "x" | parseInt(10) }}'
    output: 'true 0'

inherit_context:
  - template: '{% n := 1 %}{{ render "s" inherit_context }}{{ n }}'
    output: '1'
    snippets: {"s": "{% n = 2 %}"}

less common constructs:
  - template: '{% f := func() (int, int) { return 1, 2 } %}{% g := func(a, b int) int { return a + b } %}{{ g(f()) }}'
    output: '3'
  - template: '{% type K struct { A, B string } %}{% m := map[K]int{} %}{% m[K{"a", "b"}]++ %}{{ m[K{"a", "b"}] }}'
    output: '1'
  - template: '{% m := map[any]int{} %}{% m.a = 1 %}{{ m.a }}'
    output: '1'
  - template: '{%% extends "s" %%}'
    output: 'x'
    snippets: {"s": "x"}
  - template: '{% type R struct { L []int } %}{% rs := []R{{[]int{1, 2}}, {[]int{3}}} %}{% for _, n := range rs[*].L %}{{ n }}{% end %}'
    output: '123'
  - template: '{% n := 0 %}{% var b = false && itea == ""; using %}{% n++ %}{% end %}{% show itea + itea; using %}{% n++ %}x{% end %}{{ n }}'
    output: 'xx1'
  - template: '{% macro M %}m{% end %}{% p := &M %}{{ (*p)() }}'
    output: 'm'
  - template: '{% m := map[[2]int]string{{2, 1}: "b", {1, 2}: "a"} %}{% for k, v := range m %}{{ k[0] }}{{ v }}{% end %}'
    output: '1a2b'
  - template: '{% d := parse_json(`[{"a":[{"b":[1,2]},{"b":[3]}]},{}]`) %}{% for n in d[*].a[*].b %}{{ n }}{% end %}'
    output: '123'

queryEscape:
  - template: '{{ queryEscape("a b/c~d") }}'
    output: 'a%20b%2fc%7ed'

number formatting:
  - template: '{{ sprintf("%[2]s %[1]s", "a", "b") }}'
    output: 'b a'
  - template: '{{ sprintf("%*d", 4, 2) }}.'
    output: '   2.'
  - template: '{{ sprintf("%.0f", 0.5) }} {{ formatFloat(2.5, "f", 0) }}'
    output: '0 2'
  - template: '{{ sprint(2500000.0) }}'
    output: '2.5e+06'
  - template: '{{ sprintf("%.*f|%-*d|%[1]d|%[9]d", 1, 0.25, 3, 7) }}'
    output: '0.2|7  |1|%!d(BADINDEX)'
  - template: '{{ sprintf("%E %G %.3g %.0e %.2f %g", 1234.5, 1e-7, 999.9, 2.5, 0.001, 100000.0) }}'
    output: '1.234500E+03 1E-07 1e+03 2e+00 0.00 100000'
  - template: '{{ sprintf("%#x %#o %.3d %U %05s %q %02d %s", -255, 8, 5, 233, "a", "\x01é\n", []int{1, 2}, []byte("x")) }}'
    output: '-0xff 010 005 U+00E9 0000a "\x01é\n" [01 02] x'

marshalling:
  - template: '{% s, _ := marshalYAML(map[string]any{"a10": map[string]any{"b": 1}, "a2": 2}) %}{{ s }}'
    output: "a2: 2\na10:\n    b: 1\n"
  - template: '{% s, _ := marshalYAML([]any{"yes", "1:20", "a: b"}) %}{{ s }}'
    output: "- \"yes\"\n- \"1:20\"\n- 'a: b'\n"
  - template: '{% s, _ := marshalJSON([]any{1e21, []byte("x")}) %}{{ s }}'
    output: '[1e+21,"eA=="]'
  - template: '{{ marshalYAML(parse_json(`{"l":[{"a":{"b":"x\ny\n"},"c":[]}],"s":"1.5"}`)) }}'
    output: "l:\n    - a:\n        b: |\n            x\n            y\n      c: []\ns: \"1.5\"\n"

times and durations:
  - template: '{% y, m, d := unixTime(86400, 0).UTC().Date() %}{{ y }}-{{ m }}-{{ d }}'
    output: '1970-1-2'
  - template: '{% d, _ := parseDuration("90s") %}{{ d > 0 }} {{ int(d / 1000000) }} {{ d * 2 }}'
    output: 'true 90000 3m0s'
  - template: '{% h, m, s := unixTime(3723, 0).Clock() %}{{ h }}:{{ m }}:{{ s }}'
    output: '1:2:3'
  - template: '{% d := parseDuration("1s") %}{% d += d %}{{ -d }} {{ d == Duration(2e9) }} {{ unixTime(0, 0).Add(1e9).Unix() }} {{ sprintf("%v %d", d, d) }}'
    output: '-2s true 1 2s 2000000000'

functions that modify an argument:
  - template: '{% var m map[string]any %}{% _ = unmarshalJSON("{\"a\":1}", &m) %}{{ m["a"] }}'
    output: '1'
  - template: '{% var l []any %}{% _ = unmarshalJSON("[1,2]", &l) %}{{ len(l) }}'
    output: '2'
  - template: '{% l := []string{"a", "b"} %}{% reverse(l) %}{{ join(l, "") }}'
    output: 'ba'
  - template: '{% m := map[string]any{"a": 1} %}{% ok := jsonpathSet(m, "$.a", 2) %}{{ m["a"] }}'
    output: '2'
  - template: '{% m := map[string]any{"n": 1} %}{% ns := namespace(m) %}{% ns["n"] = 2 %}{{ m["n"] }}'
    output: '1'
  - template: '{% type S struct { Name string; Port int `json:"p"`; Next *S } %}{% var l []S %}{{ unmarshalJSON(`[{"name":"a","next":{"p":2}}]`, &l) }}{{ l[0].Name }} {{ l[0].Next.Port }}'
    output: 'a 2'
  - template: '{% var l []int %}{{ unmarshalYAML("[a]", &l) }}'
    output: 'unmarshalYAML: cannot unmarshal string into int'
  - template: '{% l := []int{2, 3, 1} %}{% sort(l, func(i, j int) bool { return l[i] > l[j] }) %}{{ join(reverse(l), "") }} {{ join(l, "") }}'
    output: '123 321'
  - template: '{% m := map[string]any{"a": 1} %}{{ jsonpathSet(m, "a", 2) | toJSON() }} {{ jsonpathSet(m, "a.b", 2) }} {{ jsonpathSet(m, "c.d", 3) }} {{ toJSON(m) }}'
    output: '{"a":2} false true {"a":1,"c":{"d":3}}'

list and string functions:
  - template: '{{ len(selectattr([]any{map[string]any{"x": false}, map[string]any{}}, "x")) }}'
    output: '1'
  - template: '{{ sort_ints([]any{"10", 9}) | toJSON() }}'
    output: '[9,10]'
  - template: '{{ join([]any{"a", nil, "b"}, ",") }}'
    output: 'a,,b'
  - template: '{{ len("k" + randBytes(4)) }}'
    output: '5'

parsers, time buckets and secret paths:
  - template: '{% v, err := parse_json("{\"a\":[1]}") %}{{ toJSON(v) }}'
    output: '{"a":[1]}'
  - template: '{% u, err := parse_url("https://a.example:8443/p") %}{{ u["port"] }}'
    output: '8443'
  - template: '{{ regex_search("[\"a\",\"b\"]", json_string_array_pattern("b")) }}'
    output: 'true'
  - template: '{% u := parse_url("HTTPS://u:p@[::1]:443/a%2Fb?") %}{{ u.scheme }} {{ u.host }} {{ u.hostname }} {{ u.escapedPath }} {{ u.forceQuery }} {{ u.hasUserInfo }} {{ parse_url("mailto:a").opaque }}'
    output: 'https [::1]:443 ::1 /a%2Fb true true a'
  - template: '{% p := json_string_array_pattern("j/k") %}{{ regex_search(`[ "\u006A\/k" ]`, p) }} {{ regex_search(`["x\",\"j/k"]`, p) }}'
    output: 'true false'
