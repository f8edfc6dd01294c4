import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "uvu";
import { findAclNames } from "../../../../src/engine/config/acl-names.ts";
import { EMPTY_CONFIG, mergeAll, withBundledLibraries } from "../../../../src/engine/config/index.ts";
import { assembleAndCheck } from "../../../../src/engine/config/check.ts";

const specOf = (snippets: Record<string, string>) => ({
  templateSnippets: Object.fromEntries(Object.entries(snippets).map(([name, template]) => [name, { template }])),
});

/** Checks the snippets of a configuration, and those of a library of the user. */
function check(snippets: Record<string, string>, inLibrary: Record<string, string> = {}) {
  const spec = { ...specOf(snippets), libraryRefs: [{ name: "own", revision: "1" }] };
  const { config, libraries } = withBundledLibraries(["nginx-ingress"], { ...EMPTY_CONFIG, spec });
  const metadata = { name: "own", namespace: "default" };
  const own = { kind: "HAProxyTemplateLibrary", metadata, spec: { revision: "1", ...specOf(inLibrary) } };
  return assembleAndCheck(config, [...libraries.map(({ object }) => object), own]);
}

function warningsFor(snippets: Record<string, string>, inLibrary: Record<string, string> = {}): string[] {
  const { warnings } = check(snippets, inLibrary);
  return warnings.map(({ field, templateLine = 0, message }) => `${field}:${templateLine} ${message}`);
}

function assertOneWarning(snippets: Record<string, string>, expected: RegExp): void {
  for (const warnings of [warningsFor(snippets), warningsFor({}, snippets)]) {
    assert.equal(warnings.length, 1, warnings.join("\n"));
    assert.match(warnings[0], expected);
  }
}

const SECURE = "acl secure path_beg /secure\n";

/** The same with a bundled library that has gained these snippets since the last release. */
function warningsWithNewSnippets(snippets: Record<string, string>): string[] {
  const { config, libraries } = withBundledLibraries([], { ...EMPTY_CONFIG, spec: specOf(snippets) });
  const [base, ...others] = libraries.map(({ object }) => object);
  const added = specOf({
    "util-new": "{% macro Fresh() %}{% end %}{% type Shape struct { Name string } %}",
    "util-names": `${base.spec.templateSnippets["util-names"].template}{% macro Later() %}{% end %}`,
    "access-log-target": `{% import "util-new" for Fresh %}{{ Fresh() }}`,
  });
  const { warnings } = assembleAndCheck(config, [mergeAll([base, { spec: added }]), ...others]);
  return warnings.map(({ templateLine = 0, message }) => `${templateLine} ${message.split(" is internal")[0]}`);
}

test("replacing, rendering or importing an internal name gets one warning with its line", () => {
  const inHook = (text: string) => warningsWithNewSnippets({ "global-top-500-own": text });
  assert.deepEqual(warningsWithNewSnippets({ "util-new": "x" }), ["0 this replaces util-new, which"]);
  assert.deepEqual(inHook(`\n{{ render "util-new" }}`), ["2 the snippet util-new"]);
  assert.deepEqual(inHook(`{% import "util-new" for Fresh %}\n{{ Fresh() + Fresh() }}`), ["2 Fresh from util-new"]);
  assert.deepEqual(inHook(`{% import n "util-new" %}{% var shape n.Shape %}`), ["1 Shape from util-new"]);
  assert.deepEqual(inHook(`{% import "util-names" %}{{ IsIP("") }}{{ Later() }}`), ["1 Later from util-names"]);
});

test("a released name that is not public is internal too", () => {
  const hook = `{% import "util-annotations" for Once %}{{ Once }}`;
  assert.deepEqual(warningsWithNewSnippets({ "global-top-500-own": hook, "util-detours": "x" }).toSorted(), [
    "0 this replaces util-detours, which",
    "1 Once from util-annotations",
  ]);
});

test("a public name gets no such warning, nor does a copy that uses what its original uses", () => {
  const hook = `{% import "util-names" for IsIP %}{{ IsIP("") }}{{ render "hop-defaults" }}`;
  const copy = `{% import "util-new" for Fresh %}{{ Fresh() }} mine`;
  assert.deepEqual(warningsWithNewSnippets({ "global-top-500-own": hook, "access-log-target": copy }), []);
});

test("an ACL with a bundled name gets one warning that names both snippets", () =>
  assertOneWarning(
    { "frontend-filters-250-office": `# Office\n${SECURE}${SECURE}` },
    /frontend-filters-250-office.template:2 .*frontend-filters-100-https-redirect.*"secure"/,
  ));

test("a colliding ACL is found in a string, a rendered snippet and an imported macro", () => {
  const name = "frontend-extra-500-own";
  assertOneWarning({ [name]: `{{ "acl grpc src 10.0.0.1" }}` }, /"grpc"/);
  assertOneWarning({ [name]: `{{ render "part" }}`, part: SECURE }, /part.template:1/);
  const part = `{% macro Section() %}\nbackend own\n{% end %}{% macro Rules() %}${SECURE}{% end %}`;
  assertOneWarning({ [name]: `{% import "part" for Rules %}{{ Rules() }}`, part }, /part.template:3/);
});

test("every ACL in the rendered frontends for routes collides with a filter's", () => {
  const sections = ["demo", "gateway"].flatMap((example) =>
    readFileSync(new URL(`../../../golden/rendered/${example}.out/haproxy.cfg`, import.meta.url), "utf8").split(
      /^(?=\w)/m,
    ),
  );
  const names = [...new Set(sections.filter((text) => text.includes("acl secure ")).flatMap(findAclNames))];
  assert.ok(names.length > 50);
  const template = names.map((name) => `acl ${name} always_true\n`).join("");
  const warnings = warningsFor({ "frontend-filters-250-own": template }).join("\n");
  assert.deepEqual(
    names.filter((name) => !warnings.includes(`"${name}"`)),
    [],
  );
});

test("an ACL in another section, in a comment or from a replaced original gets no warning", () => {
  const snippets = {
    "frontends-900-own": `frontend own\n${SECURE}`,
    "backends-900-own": `backend own\n${SECURE}`,
    "status-extra-100-own": SECURE,
    "backend-directives-100-own": SECURE,
    "backend-profile-100-own": SECURE,
    "frontend-filters-250-own": `# ${SECURE}acl native_app src ::1\nacl draining src ::1\nacl listed src ::1\n`,
    "frontend-filters-100-https-redirect": SECURE,
  };
  const [warning, ...others] = warningsFor(snippets);
  assert.match(warning, /this replaces frontend-filters-100-https-redirect, which is internal/);
  assert.deepEqual(others, []);
});

test.run();
