import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { GLOBALS, hostTypes } from "../../../../../src/engine/render/globals/declarations.ts";
import { families } from "../../../../../src/engine/templating/index.ts";
import { problems } from "../engine.ts";

interface Reference {
  readonly removed: readonly string[];
  readonly functions: readonly string[];
  readonly builtins: readonly string[];
  readonly globals: Readonly<Record<"both" | "root" | "component", readonly string[]>>;
  readonly methods: Readonly<Record<string, readonly string[]>>;
}

const reference = JSON.parse(readFileSync(new URL("./reference.json", import.meta.url), "utf8")) as Reference;
const names = families.flatMap((family) => family.functions.map((fn) => fn.name));

const missing = (wanted: readonly string[], present: readonly string[]) =>
  wanted.filter((name) => !present.includes(name));

test("every template function listed in reference.json is defined", () => {
  assert.equal(missing(reference.functions, [...names, ...Object.keys(GLOBALS.root)]), []);
});

test("calling a function that was removed from the template language is an 'undefined' compile error", () => {
  for (const name of reference.removed) assert.match(problems(`{{ ${name}("a") }}`)[0] ?? "", `undefined: ${name}`);
});

test("every template builtin listed in reference.json is defined", () => {
  for (const name of reference.builtins) {
    assert.not.match(problems(`{% var s = []any{} %}{{ ${name}(s) }}`).join("\n"), `undefined: ${name}`);
  }
});

test("top-level templates and per-object snippets each have every global variable that reference.json lists for them", () => {
  const { both, root, component } = reference.globals;
  assert.equal(missing([...both, ...root], Object.keys(GLOBALS.root)), []);
  assert.equal(missing([...both, ...component], Object.keys(GLOBALS.component)), []);
});

test("every method listed in reference.json is defined on its template type", () => {
  const types = hostTypes(new Map());
  for (const [type, methods] of Object.entries(reference.methods)) {
    assert.equal(missing(methods, Object.keys(types[type]?.methods ?? {})), [], type);
  }
});

test.run();
