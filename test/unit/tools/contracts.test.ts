// runner: tier ci
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "uvu";
import { LIBRARIES_FOLDER } from "../../../src/engine/config/library-files.ts";
import { checkContracts } from "../../../tools/release/contracts/check.ts";
import { Libraries } from "../../../tools/release/contracts/libraries.ts";
import { Release } from "../../../tools/release/contracts/release.ts";

const SNIPPETS = {
  caller: `{%% route, size, host := map[string]any{}, 1, "" %%}
    {{ render_glob "hook-*" inherit_context }}{{ render_glob "shown-*" inherit_context }}{{ render "public" }}`,
  "hook-1":
    '{% import "util" for Pair, Twice %}{{ route.id }}{{ Twice(Pair{A: 1}.A) }}{{ render "leaf" inherit_context }}',
  "hook-2": "check",
  leaf: "{{ size }}",
  util: "{% type Pair struct { A int } %}{% var Twice = func(n int) int { return 2 * n } %}",
  public: '{{ render "below-public" }}',
  "below-public": "text",
};

function specOf(snippets: Record<string, string | undefined>, removedSnippets = {}) {
  const entries = Object.entries(snippets).filter(([, template]) => template !== undefined);
  return {
    haproxyConfig: { template: '{{ render "top" }}' },
    templateSnippets: Object.fromEntries(
      [["top", '{{ render_glob "calle*" }}'], ...entries].map(([name, template]) => [name, { template }]),
    ),
    templatingSettings: { extraContext: { removedSnippets } },
    _public: { snippets: { public: "" } },
  };
}

function readRelease(): Release {
  const root = mkdtempSync(join(tmpdir(), "haptic-contracts-"));
  const files = {
    [`${LIBRARIES_FOLDER}/libraries.yaml`]: "libraries: [{name: base}]",
    [`${LIBRARIES_FOLDER}/base/all.yaml`]: JSON.stringify(specOf(SNIPPETS)),
    "docs/reference/hooks.md": "`shown-*` sees `host`.",
  };
  try {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    return new Release(root);
  } finally {
    rmSync(root, { recursive: true });
  }
}

const release = readRelease();

/** The problems after replacing these texts in all snippets and names, and then setting these snippets. */
function check(replacements: Record<string, string>, removed = {}, snippets = {}): string {
  const text = Object.entries(replacements).reduce(
    (all, [from, to]) => all.replaceAll(from, to),
    JSON.stringify(SNIPPETS),
  );
  const spec = specOf({ ...JSON.parse(text), ...snippets }, removed);
  return checkContracts(release, new Libraries([{ name: "base", spec }])).join("\n");
}

test("a removed snippet or pattern needs an entry, which must name a successor", () => {
  assert.equal(check({}), "");
  assert.match(check({ leaf: "twig" }), /^leaf is gone. Give its successor/);
  assert.equal(check({ leaf: "twig" }, { leaf: "twig" }), "");
  assert.match(check({ leaf: "twig" }, { leaf: "absent" }), /names absent, which is no snippet/);
  assert.match(check({ "hook-": "step-" }), /^hook-\* is gone/);
  assert.equal(check({ "hook-": "step-" }, { "hook-*": "step-*" }), "");
  assert.match(check({ "hook-": "hook-new-" }, { "hook-*": "hook-new-*" }), /covers hook-new-1, which exists/);
  assert.match(check({}, { other: "leaf" }), /other is no snippet or pattern of the last release/);
});

test("an entry does not excuse a documented pattern, or a snippet that a public one renders", () => {
  assert.match(check({ "shown-": "hidden-" }, { "shown-*": "hidden-*" }), /^shown-\* is gone, but/);
  assert.match(check({ "below-public": "lower" }, { "below-public": "lower" }), /^below-public is gone, but/);
});

test("a hook's code must stay within reach of its pattern", () => {
  const moved = { "hook-2": undefined, elsewhere: "check" };
  assert.match(check({}, { "hook-2": "elsewhere" }, moved), /a copy of caller would lose it/);
  assert.equal(check({ "hook-2": "hook-3" }, { "hook-2": "hook-3" }), "");
});

test("a changed variable is found, in a snippet and in a pattern", () => {
  assert.match(check({ size: "count" }), /^leaf: no longer inherits size/m);
  assert.match(check({ size: "count" }), /^caller: a copy does not pass count to hook-1/m);
  assert.match(check({ "{}, 1,": "{}, 1.5," }), /^leaf: inherits size, which was int and is float64/m);
  assert.match(check({ route: "context" }), /^hook-\*: no longer inherits route/m);
  assert.match(check({ host: "name" }), /^shown-\*: no longer inherits host. Restore its contract$/m);
});

test("a record may replace an untyped map", () => {
  assert.equal(check({ "{%% route": "{% type R record { id string } %}{%% route", "map[string]any{}": "R{}" }), "");
});

test("a changed, new or bypassed export is found", () => {
  assert.match(check({ "n int": "n any" }), /^util: exports Twice, which was func\(int\) int and is func\(any\) int/);
  assert.match(check({ Twice: "Double" }), /^util: no longer exports Twice; a copy lacks the new export Double/);
  assert.match(check({ "A int": "A int; B int" }), /^util: a copy lacks the new field Pair.B/);
  assert.match(check({ "Twice(Pair{A: 1}.A)": "Pair{A: 1}.A" }), /^util: nothing uses Twice any more/);
});

test("a snippet that stays must still be used, and everything must compile", () => {
  assert.match(check({}, {}, { "hook-1": "" }), /^leaf: is no longer rendered/m);
  assert.equal(check({}, {}, { leaf: "{{ typo }}" }), "leaf:1: undefined: typo");
});

test.run();
