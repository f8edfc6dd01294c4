import { createPublicKey, generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { createAuthority } from "../../../../../src/adapters/pki/authority.ts";
import { testSeed } from "../../../../support/tier.ts";
import { compile, render } from "../engine.ts";

const groups = parse(readFileSync(new URL("./language.yaml", import.meta.url), "utf8"));
for (const group of Object.keys(groups)) {
  for (const { template, snippets, output } of groups[group]) {
    test(`${group}: the template ${JSON.stringify(template)} renders its expected output`, () => {
      assert.is(render(template, { files: snippets }), output);
    });
  }
}

test("lax constructs that Go's Scriggo engine rejects, such as an empty tag, render with a warning", () => {
  for (const [template, output, warning] of [
    ['{{ []int{7} contains "x" }}', "false", "mismatched types"],
    ["{% var n int = 1 %}{% if missing default n > 0 %}x{% end %}", "x", "default is not valid"],
    ["{% var n = 1; using %}x{% end %}{{ n }}", "1", "itea is not used"],
    ["a{% %}b", "ab", "the tag has no statement"],
    ["{% L: if true %}x{% end %}", "x", "label L must precede for or switch"],
    ["{% n := 2 %}{{ n default 3 }}", "2", "default never applies"],
  ]) {
    assert.is(render(template), output);
    assert.match(compile(template).warnings[0].message, warning);
  }
  assert.equal(compile("{{ []int{7} contains 7 }}").warnings, []);
});

test("join_tokens() fails with the snippet name and line if a snippet prints text that does not match the given pattern", () => {
  for (const context of ["", " inherit_context"]) {
    const join = (last) =>
      render(`{{ join_tokens(render_glob "s-*"${context}, "^a;$", "Print a.") }}`, {
        files: { "s-1": "a;\n a;\n", "s-2": "", "s-3": last },
      });
    assert.is(join('{{ "a;" }}\n'), "a;a;a;");
    assert.throws(() => join('{{ "a;" }}\n  b'), /s-3:2:3: unexpected text "b"/);
    assert.throws(() => join('{{ "b" }}'), /s-3:1:1: unexpected text "b"/);
  }
  assert.is(render('{{ join_tokens(render_glob "none-*", "a", "") }}'), "");
});

test("the compiler warns if a {%- tag's whitespace trimming can join a snippet's first line to the preceding output line", () => {
  const trimmed = "{%- if true %}\n  retries 1\n{%- end %}";
  for (const [template, snippet, expected] of [
    ['backend a\n{{- render "s-a" }}', trimmed, ["s-a"]],
    ['backend a\n{{ render_glob "s-*" }}', trimmed, ["s-b"]],
    ['{{ render_glob "s-*" | indent(2) }}', trimmed, ["s-b"]],
    ['{% for i in seq(2) %}{{ render "s-a" inherit_context }}{% end %}', trimmed, ["s-a"]],
    ['a{{ render "s-a" }}', "{%- x := 1 %}\n{{ x }}", ["s-a"]],
    ['backend a\n  {{ render "s-a" }}', trimmed, []],
    ['backend a\n{{ render_glob "s-*" }}', `${trimmed}\n`, []],
    ['backend a{{ on_own_lines(render_glob "s-*") }}', trimmed, []],
    ['a{{ render "s-a" }}', trimmed.replace("\n", "\n\n"), []],
    ['a{{ render "s-a" }}', trimmed.replace("%}", "-%}"), []],
    ['a{{ render "s-a" }}', `{%- x := 1 %}\n${trimmed}`, []],
  ]) {
    const { problems, warnings } = compile(template, { files: { "s-a": snippet, "s-b": snippet } });
    assert.equal(problems, []);
    assert.equal(
      warnings.map((warning) => warning.template),
      expected,
      `${template} with ${snippet}`,
    );
  }
});

test("a snippet gets a warning for reassigning its caller's variable, but not for changing its caller's map", () => {
  const files = { s: '{% l = nil %}{% m["a"] = 1 %}' };
  const { warnings } = compile('{% l, m := []int{}, map[string]int{} %}{{ render "s" inherit_context }}', { files });
  assert.equal(
    warnings.map(({ message }) => message),
    ["warning: assignment to l does not reach the caller"],
  );
});

test("a snippet rendered with inherit_context that appends to a list also changes the caller's list", () => {
  const files = { s: "{% l = append(l, 2) %}" };
  assert.is(render('{% l := []int{1} %}{{ render "s" inherit_context }}{{ join(l, "") }}', { files }), "12");
});

test("an error in the callback of a piped function, such as sort_by, fails the render", () => {
  assert.throws(
    () => render("{{ len([]int{1, 0} | sort_by(func(a, b int) int { return 1 / (a * b) })) }}"),
    /divide by zero/,
  );
});

test("marshalYAML output parses back to its input", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."a1 \n\t:#-'\"|.e~?") });
  await fc.assert(
    fc.property(text, text, (a, b) => {
      const value = { [a]: [b, { k: a, l: [[b]] }], z: b };
      assert.equal(parse(render("{{ marshalYAML(value) }}", { data: { value } })), value);
    }),
    { seed: testSeed(1), numRuns: 300 },
  );
});

test("jwks_public_keys returns verification keys by ID and rejects an unsafe JWKS", () => {
  const read = (algorithm, ...keys) =>
    render("{% pems, err := jwks_public_keys(document, algorithm) %}{{ err }}{{ pems.k }}", {
      data: { algorithm, document: JSON.stringify({ keys }) },
    });
  const jwk = (key) => ({ ...key.export({ format: "jwk" }), kid: "k" });
  const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const both = [jwk(ec.publicKey), jwk(rsa.publicKey)];
  assert.is(read("ES256", ...both), ec.publicKey.export({ type: "spki", format: "pem" }));
  assert.is(read("RS256", ...both), rsa.publicKey.export({ type: "spki", format: "pem" }));
  assert.is(read("ES256", { ...both[0], use: "enc" }), "");
  assert.match(read("ES256", ...both, ...both), "unique kid");
  assert.match(read("ES256", jwk(ec.privateKey)), "private key");
  assert.match(read("RS256", { ...both[1], e: "AQ" }), "exponent");
});

test("jwt_keys() returns a chain's leaf public key, and skips private, malformed or wrong-type keys", async () => {
  const read = (text, algorithm = "ES256") =>
    render('{% for key in jwt_keys(text, algorithm) %}{{ key["id"] }}{{ key["pem"] }}{% end %}', {
      data: { text, algorithm },
    });
  const pem = (key) => createPublicKey(key).export({ type: "spki", format: "pem" });
  const ca = await createAuthority("ca", new Date());
  const { certificate, key } = await ca.issue(["signer"], "server");
  const broken = "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----";
  assert.is(read([broken, key, certificate, ca.certificate].join("\n")), pem(certificate));
  assert.is(read(ca.certificate), pem(ca.certificate));
  assert.is(read(certificate, "RS256"), "");
  const jwk = { ...createPublicKey(key).export({ format: "jwk" }), kid: "k" };
  assert.is(read(JSON.stringify({ keys: [null, { ...jwk, d: "AA" }, { ...jwk, x: "AA" }, jwk] })), `k${pem(key)}`);
  assert.is(read("{ broken"), "");
});

test("toSlice() of a string or number returns a nil list, which behaves as empty", () => {
  assert.is(
    render('{{ toSlice("a") == nil }} {{ toSlice(nil) == nil }} {{ len(append(toSlice(1), 2)) }}'),
    "true false 1",
  );
  assert.is(render('{% for x in toSlice("a") %}x{% end %}{{ toSlice("a") | join(",") }}'), "");
});

test("the contains operator finds an anonymous struct literal in a list or map of a named struct type", () => {
  const types = "{% type K struct { N int } %}{% m := map[K]bool{K{7}: true} %}{% l := []K{K{7}} %}";
  const tests = ["m contains struct { N int }{7}", "m contains struct { N int }{8}", "l contains struct { N int }{7}"];
  assert.is(render(types + tests.map((x) => `{{ ${x} }}`).join(" ")), "true false true");
});

test("the template expression 'iota default 9' gives Go's iota counter inside a const declaration, and 9 outside", () => {
  assert.is(render("{%% const (a = iota; b = iota default 9) %%}{{ b }} {{ iota default 9 }}"), "1 9");
});

test("the compiler warns about literal text in a snippet if the calling template discards the snippet's output", () => {
  const warnings = (snippet) =>
    compile('{% _ = render_glob "s-*" %}', { files: { "s-a": snippet } }).warnings.map(
      ({ template, line, message }) => `${template}:${line}: ${message}`,
    );
  assert.equal(warnings("{% if true %}\n# note\n  retries {{ 2 }}\n{% end %}"), [
    "s-a:3: warning: this text is discarded: s-* snippets run only for their effects",
  ]);
  assert.equal(warnings('# note {{ 1 }} more\n{{ "" }}\n{% macro M() %}text{% end %}\n'), []);
});

test("a template function declared to return (int, []string) returns its values in that order", () => {
  assert.is(
    render('{%% f := func() (int, []string) { return 1, []string{"a"} }; n, l := f() %%}{{ n + 1 }}{{ l[0] }}'),
    "2a",
  );
});

test.run();
