// runner: tier ci
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { checkReleasedNames } from "../../../tools/release/names/check.ts";
import { readLibraries } from "../../../tools/release/names/collect.ts";
import { LIST } from "../../../tools/release/names/list.ts";
import { STABLE_FILE } from "../../../tools/release/names/stable.ts";

const root = resolve(import.meta.dirname, "../../..");
const libraries = JSON.stringify(readLibraries(root));

/** The problems after replacing these texts in all libraries. */
function checkWith(replacements: Record<string, string>): string {
  const text = Object.entries(replacements).reduce((all, [from, to]) => all.replaceAll(from, to), libraries);
  return checkReleasedNames(root, JSON.parse(text)).join("\n");
}

test("renaming a public snippet or export, an extension point, a setting or an annotation fails the check", () => {
  const problems = checkWith({
    "backend-profile-100-retries": "backend-profile-110-retries",
    AgeRank: "RankByAge",
    "var Quote = func(": "var Quote = func(extra int, ",
    "status-extra-*": "status-rules-*",
    hardStopAfter: "stopAfter",
    '"proxy-body-size"': '"body-size"',
    "acl waf_failed ": "acl waf_broken ",
  });
  const gone = [
    "snippet backend-profile-100-retries",
    "export util-names AgeRank/1",
    "export util-escape Quote/1",
    "extension-point status-extra-*",
    "setting hardStopAfter",
    "annotation nginx.ingress.kubernetes.io/proxy-body-size",
  ];
  for (const name of gone) assert.ok(problems.includes(`${name} was released in`), name);
  assert.match(problems, /acl waf_broken is new.*haptic_/);
});

test("a released name that the manual does not show may go", () => {
  const renamed = {
    "util-detours": "util-diversions",
    RestrictedSignInStep: "LimitedSignInStep",
    "resolver-users-*": "resolver-clients-*",
    "acl waf_failed ": "acl haptic_waf_failed ",
  };
  for (const text of Object.keys(renamed)) assert.ok(libraries.includes(text), text);
  assert.equal(checkWith(renamed), "");
});

test("renaming a new snippet or export passes the check, unless it is declared public", () => {
  function check(snippet: string, name: string, declared = {}): string[] {
    const added = {
      templateSnippets: { [snippet]: { template: `{% macro ${name}() %}{% end %}` } },
      _public: declared,
    };
    return checkReleasedNames(root, mergeAll([JSON.parse(libraries), added]));
  }
  const declared = { exports: { "util-added": { Added: "Adds" } } };
  assert.deepEqual([check("util-added", "Added", declared), check("util-renamed", "Renamed")], [[], []]);
  assert.match(check("util-renamed", "Added", declared)[0], /snippet util-added is declared in a public.yaml/);
  assert.match(check("util-added", "Renamed", declared)[0], /export util-added Added is declared in a public.yaml/);
});

test("the release command records new public names, and the check then fails without them", () => {
  const copy = mkdtempSync(join(tmpdir(), "haptic-names-"));
  const run = (...args: string[]) => spawnSync(process.execPath, args, { cwd: copy, encoding: "utf8" });
  const edit = (file: string, from: string, to: string): void =>
    writeFileSync(join(copy, file), readFileSync(join(copy, file), "utf8").replaceAll(from, to));
  try {
    for (const path of ["charts", "docs", "src", "tools", "Dockerfile", "package.json", "package-lock.json"]) {
      cpSync(join(root, path), join(copy, path), { recursive: true });
    }
    symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
    const added = join(copy, "charts/haptic/charts/libraries/base/added.yaml");
    const template = "{% macro Shown() %}{% end %}{% macro Hidden() %}{% end %}";
    const templateSnippets = { added: { template }, "added-internal": { template } };
    writeFileSync(added, JSON.stringify({ templateSnippets, _public: { exports: { added: { Shown: "Shows" } } } }));
    assert.match(run("tools/release/release.ts", "98.7.6", "--version-only").stderr, /Added \d+ names/);
    assert.ok(readFileSync(join(copy, LIST), "utf8").startsWith(readFileSync(join(root, LIST), "utf8")));
    assert.match(readFileSync(join(copy, STABLE_FILE), "utf8"), /added\.Shown[^]*release: "98.7.6",[^}]*\badded\b/);

    rmSync(added);
    edit("docs/reference/cli-flags.md", "--crd-name", "--config-name");
    edit("docs/reference/metrics.md", "haptic_webhook_requests_total", "haptic_reviews_total");
    const { status, stderr } = run("tools/release/names/run.ts");
    assert.equal(status, 1);
    assert.match(stderr, /snippet added was released in 98.7.6 and is gone/);
    assert.match(stderr, /export added Shown\/0 was released/);
    assert.doesNotMatch(stderr, /added-internal|Hidden/);
    assert.match(stderr, /flag run --crd-name was released/);
    assert.match(stderr, /metric haptic_webhook_requests_total was released/);
  } finally {
    rmSync(copy, { recursive: true });
  }
});

test.run();
