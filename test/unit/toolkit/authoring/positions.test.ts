import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { stringify } from "yaml";
import { highlight } from "../../../../src/toolkit/authoring/index.ts";
import { findRegions, toFileSpan, toTemplateOffset } from "../../../../src/toolkit/authoring/regions.ts";
import { scanTokens } from "../../../../src/toolkit/authoring/tokens.ts";
import { readCatalog, withBundledLibraries } from "../../../../src/engine/config/index.ts";
import { lexTemplate } from "../../../../src/engine/templating/syntax/lexer.ts";

const colors = (text) => highlight(text).map(({ from, to, type }) => `${type} ${text.slice(from, to)}`);

test("a word of a template is found in the file, whichever style and folding its scalar has", async () => {
  const pieces = [" ", "  ", "\n", "\n\n", "\t", "'", '"', "\\", "#", ": ", "é", "😀", "\x07", "\u00a0", "word"];
  const noise = fc.array(fc.constantFrom(...pieces), { maxLength: 25 }).map((parts) => parts.join(""));
  const style = fc.constantFrom("PLAIN", "QUOTE_SINGLE", "QUOTE_DOUBLE", "BLOCK_LITERAL", "BLOCK_FOLDED");
  const property = fc.property(noise, noise, style, (before, after, defaultStringType) => {
    const options = { defaultStringType, defaultKeyType: "PLAIN", lineWidth: 20, minContentWidth: 5 };
    const text = stringify({ spec: { haproxyConfig: { template: `a${before}Z${after}` } } }, options);
    const [region] = findRegions(text);
    const offset = region.value.indexOf("Z");
    const from = text.indexOf("Z");
    assert.equal(
      [toFileSpan(region, offset, offset + 1), toTemplateOffset(region, from)],
      [{ from, to: from + 1 }, offset],
    );
  });
  await fc.assert(property, { numRuns: 1000 });
});

test("templates are found in every field that has one, behind aliases and on under-indented lines", () => {
  const text = `spec:
  haproxyConfig:
    template: &main "a
 {{ b }}"
    postProcessing: [{type: template, params: {source: c}}]
  maps: {host.map: {template: *main}}
  templateSnippets:
    d: {incremental: {bindingsTemplate: e}}
  validationTests: {f: {fixtures: {files: {g: {template: h}}}}}
---
kind: Deployment
spec: {template: i}
`;
  assert.equal(
    findRegions(text).map(({ name }) => name),
    ["haproxy.cfg", "haproxy.cfg postProcessing[0]", "map:host.map", "bindings:d"],
  );
  assert.equal(colors(text), ["macro {{", "variable b", "macro }}"]);
});

test("template code is colored by token, line by line, and a mistake stays within its line", () => {
  const text = `half typed
templateSnippets:
  a:
    template: |
      plain {# one
        two #} {{ open
      more {% raw %}{{ text }}{% end %}
      {%%- x := T{1}.if + f("%%}") // why
      -%%}
  b:
    template: "{{ unclosed
`;
  assert.equal(colors(text).join("|").split("|macro "), [
    "comment {# one|comment two #}",
    "{{|variable open",
    "{%|keyword raw",
    "%}",
    "{%|keyword end",
    "%}",
    '{%%-|variable x|operator :=|type T|operator {|number 1|operator }|operator .|property if|operator +|function f|operator (|string "%%}"|operator )|comment // why',
    "-%%}",
    "{{|variable unclosed",
  ]);
});

test("the editor finds the same tags as the compiler in every bundled template", () => {
  const { libraries } = withBundledLibraries(readCatalog().map(({ name }) => name));
  const templates = libraries.flatMap(({ object }) => Object.entries(object.spec.templateSnippets ?? {}));
  assert.ok(templates.length > 100);
  for (const [name, { template }] of templates) {
    const tags = lexTemplate(template).filter(({ kind }) => kind !== "text" && kind !== "comment");
    const tokens = scanTokens(template).filter(({ kind }) => kind === "open" || kind === "close");
    assert.equal(
      tokens.map(({ kind, at, end }) => (kind === "open" ? at : end)),
      tags.flatMap(({ at, end }) => [at, end]),
      name,
    );
  }
});

test.run();
