import assert from "node:assert/strict";
import { test } from "uvu";
import { assembleAndCheck } from "../../../../src/engine/config/check.ts";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../../src/engine/config/index.ts";

const removedSnippets = { "old-hook-*": "features-*", "old-hook-100-own-entry": "util-names" };

const specOf = (snippets: Record<string, string>) => ({
  templateSnippets: Object.fromEntries(Object.entries(snippets).map(([name, template]) => [name, { template }])),
});

function check(inConfig: object, inLibrary: object = {}) {
  const spec = { ...inConfig, libraryRefs: [{ name: "own", revision: "1" }] };
  const { config, libraries } = withBundledLibraries([], { ...EMPTY_CONFIG, spec });
  const own = {
    kind: "HAProxyTemplateLibrary",
    metadata: { name: "own", namespace: "default" },
    spec: { revision: "1", templatingSettings: { extraContext: { removedSnippets } }, ...inLibrary },
  };
  return assembleAndCheck(config, [...libraries.map(({ object }) => object), own]);
}

/** The field, line and successor of each error. They are the same in a configuration and in a library of the user. */
function errorsFor(spec: object): string[] {
  const [inConfig, inLibrary] = [check(spec), check({}, spec)].map(({ problems }) =>
    problems.map(
      ({ field, templateLine = 0, message }) => `${field}:${templateLine} ${/is (\S+);/.exec(message)?.[1]}`,
    ),
  );
  assert.deepEqual(inLibrary, inConfig);
  return inConfig;
}

test("a replacement of a removed snippet, or a snippet for a removed pattern, is one error with the successor", () => {
  const successors = {
    "annotation-rate-limits": "route-guard-limit-500-rates",
    "backends-200-annotations": "backends-200-routes",
    "old-hook-100-own-entry": "util-names",
    "old-hook-500-mine": "features-*",
    routing: "frontend-filters-*",
  };
  const spec = specOf(Object.fromEntries(Object.keys(successors).map((name) => [name, "x"])));
  const expected = Object.entries(successors).map(
    ([name, successor]) => `spec.templateSnippets.${name}:0 ${successor}`,
  );
  assert.deepEqual(errorsFor(spec), expected);
  assert.deepEqual(check(spec).warnings, []);
});

test("each way to use a removed name is an error with its line", () => {
  const uses = [
    '{{ render "old-hook-1" }}',
    '{{ render "old-hook-1" default "" }}',
    '{{ render_glob "old-hook-*" inherit_context }}',
    '{{ render_glob "old-hook-1*" }}',
    '{% import "old-hook-1" %}',
    '{% extends "old-hook-1" %}',
    '{% macro Unused() %}{{ shared.Call("old-hook-1", nil) }}{% end %}',
  ];
  const name = (index: number) => `global-top-50${index}-own`;
  assert.deepEqual(
    errorsFor(specOf(Object.fromEntries(uses.map((use, index) => [name(index), `\n${use}`])))),
    uses.map((_, index) => `spec.templateSnippets.${name(index)}.template:2 features-*`),
  );
  assert.deepEqual(errorsFor({ maps: { own: { template: uses[0] } } }), ["spec.maps.own.template:1 features-*"]);
});

test("a removed name in a comment or in text is no error", () => {
  const text = '{# render "old-hook-1" #}# render "old-hook-1"\n';
  assert.deepEqual(errorsFor(specOf({ "global-top-500-own": text })), []);
});

test("rendering its own copy excuses a configuration only for a plain name", () => {
  const rendering = (name: string) => specOf({ [name]: "x", "frontend-filters-500-own": `{{ render "${name}" }}` });
  const { problems, warnings } = check(rendering("routing"));
  assert.deepEqual([problems, warnings], [[], []]);
  assert.equal(errorsFor(rendering("annotation-rate-limits")).length, 2);
});

test.run();
