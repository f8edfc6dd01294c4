import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import {
  complete,
  createCursor,
  findDefinitions,
  highlight,
  hover,
  loadDefaults,
} from "../../../../src/toolkit/authoring/index.ts";

const loaded = loadDefaults({});

/** `‸` marks the cursor. */
function cursorIn(marked) {
  return createCursor({ name: "own.yaml", text: marked.replace("‸", "") }, marked.indexOf("‸"), loaded);
}

const UTIL = `  util-own:
    template: |
      {# Greets a person. #}
      {% macro Greet(name string, times int) %}{{ name }}{% end %}
      {%%
        type Pair struct {
          // The first half.
          Left, Right string
        }
        var Make = func() Pair { return Pair{} }
        var hidden = 1
      %%}
`;
const inSnippet = (code, name = "global-top-900-a") =>
  cursorIn(`templateSnippets:\n${UTIL}  ${name}:\n    template: |\n      ${code.replaceAll("\n", "\n      ")}\n`);
const labels = (cursor) => complete(cursor).options.map(({ label }) => label);

function definitions(cursor) {
  const read = (name) => (name === "own.yaml" ? cursor.file.text : readFileSync(name, "utf8"));
  return findDefinitions(cursor, read).map(({ file, line, columns }) =>
    read(file).split("\n")[line - 1].slice(columns[0]),
  );
}

test("completion offers the names that are in scope, and no others", () => {
  for (const [code, offered, absent = []] of [
    ["{% a := 1 %}{% if b := 2; b %}{% c := 3 %}{% end %}{{ ‸ }}{% d := 4 %}", ["a", "toUpper"], ["b", "c", "d"]],
    ["{% for k, v := range x %}{% if v %}{% else if k %}{% end if %}{{ ‸", ["k", "v"]],
    ["{%% for a in []int{1} {\nb := 1\n}\nif c := 1; c {\n} else {\n‸\n} %%}", ["c"], ["a", "b"]],
    ["{%% f := func(a, b int) { c := 1 }\nvar (\nd = 1\ne, g int\n)\n‸ %%}", ["f", "d", "e", "g"], ["a", "b", "c"]],
    ["{% macro M(a string) %}{{ list | map(b => ‸) }}{% end %}", ["M", "a", "b"]],
    ['{% import "util-own" for Greet %}{{ ‸ }}', ["Greet"], ["Pair", "name"]],
    ['{% import "util-own" %}{{ ‸ }}', ["Greet", "Pair"], ["hidden"]],
    ['{% import "util-own" for Greet, ‸ %}', ["Pair"], ["toUpper"]],
    ['{% import own "util-own" %}{{ own.‸ }}', ["Greet"], ["hidden"]],
    ['{% import "util-own" %}{% p := Make() %}{{ p.‸ }}', ["Left", "Right"]],
    ['{% import "util-own" %}{{ Pair{Left: "a", ‸} }}', ["Right"]],
    ["{% f := func(i resources.ingresses.T) { _ = i.spec.‸ } %}", ["rules"]],
    ['{{ render "util-o‸', ["util-own", "util-escape"], ["haproxy.cfg"]],
    ["{{ a }} plain ‸", [], ["toUpper"]],
    ['{{ "text ‸" }}', [], ["toUpper"]],
    ["{%% // comment ‸\n%%}", [], ["toUpper"]],
  ]) {
    const found = labels(inSnippet(code));
    assert.equal(
      [...offered, ...absent].filter((label) => found.includes(label)),
      offered,
      code,
    );
  }
});

test("a hook gets the variables that all its callers have, and the settings of annotations", () => {
  const inHook = (code) => inSnippet(code, "annotation-backend-700-a");
  const variables = ["s", "ingress", "service", "serverOpts", "add"];
  const found = labels(inHook("{%% ‸ %%}"));
  assert.equal(
    [...variables, "own", "ref"].filter((name) => found.includes(name)),
    variables,
  );
  assert.is(hover(inHook('{% ad‸d("body", "") %}')).code, "add(option string, text string)");
  assert.ok(labels(inHook('{{ s["‸"] }}')).includes("timeout-server"));
  assert.is(hover(inHook('{{ s["allowed-‸methods"] }}')).doc, "Admits only these HTTP methods. Others get 405.");
  const key = cursorIn("templateSnippets:\n  annotation-back‸end-700-a:\n    template: a\n");
  assert.match(hover(key).doc, /Variables: .*add\(option string, text string\).*ingress.*serverOpts/);
  for (const line of definitions(key)) assert.match(line, /^render_glob "annotation-backend-\*"/);
});

test("hover shows a signature or declaration with its comment", () => {
  for (const [code, signature, doc] of [
    ["{{ toUp‸per(a) }}", /^toUpper\(.*\) string$/, /./],
    ["{{ resources.services.Get‸Single() }}", /^GetSingle|\.GetSingle\(/, /or nil/],
    [
      '{% import "util-own" %}{{ Gr‸eet() }}',
      /^Greet\(name string, times int\)$/,
      /^Greets a person\.\n\nFrom util-own/,
    ],
    ['{% import "util-own" %}{{ Pair{Le‸ft: ""} }}', /^Left string$/, /^The first half/],
    ['{% import "util-‸own" %}', /^util-own$/, /Exports: Greet, Pair, Make$/],
    ["{%- a := 1 + 2 -%}{{ a‸ }}", /^a := 1 \+ 2$/, /^$/],
    ["{{ extraContext.hsts.en‸abled }}", /^enabled: false$/, /^$/],
  ]) {
    const found = hover(inSnippet(code));
    assert.match(found.code, signature);
    assert.match(found.doc, doc);
  }
  assert.is(hover(inSnippet("toUp‸per")), undefined);
});

test("go to definition finds variables, macros, fields and snippets", () => {
  for (const [code, ...expected] of [
    ["{% a := 1 %}{% if true %}\n{% a := 2 %}\n{{ ‸a }}{% end %}", "a := 2 %}"],
    ['{% import "util-own" for Gr‸eet %}', "Greet(name string, times int) %}{{ name }}{% end %}"],
    ['{% import "util-own" %}{{ Make().Ri‸ght }}', "Right string"],
    ['{{ render "util-‸own" }}', "{# Greets a person. #}"],
    ['{{ render_glob "util-o‸*wn" }}', "{# Greets a person. #}"],
    ['{% import "util-escape" for Quote %}{{ Quo‸te("") }}', "Quote = func(text string) string {"],
    ["{{ toUp‸per(a) }}"],
  ]) {
    assert.equal(definitions(inSnippet(code)), expected, code);
  }
});

test("no half-typed file makes a feature throw", async () => {
  const pieces = [
    ..."{{ }} {% %} {%% %%} {# #} { } ( ) [ ] \" ' ` \\ . , : := = => ; // a A util-own".split(" "),
    ..."func macro type struct var import for in if end raw using render range".split(" ").map((word) => ` ${word} `),
    ..."\n|\n      |\n  b:\n    template: |\n---\n| &a | *a | - | ? |😀".split("|"),
  ];
  const noise = fc.array(fc.constantFrom(...pieces), { maxLength: 14 }).map((parts) => parts.join(""));
  const property = fc.property(fc.constantFrom("|\n      {% ", "|\n      {%% ", ""), noise, noise, (start, a, b) => {
    const before = `templateSnippets:\n  a:\n    template: ${start}${a}`;
    const cursor = createCursor({ name: "own.yaml", text: before + b }, before.length, undefined);
    assert.ok(complete(cursor).length <= before.length);
    hover(cursor);
    definitions(cursor);
    for (const { from, to } of highlight(before + b)) assert.match((before + b).slice(from, to), /^[^\n]+$/);
  });
  await fc.assert(property, { numRuns: 2000 });
});

test.run();
