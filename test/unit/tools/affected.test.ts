import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative, resolve } from "node:path";
import { test } from "uvu";
import { Dependencies } from "../../support/runner/affected.ts";
import { listChanged, watchFiles } from "../../support/runner/changes.ts";

const root = mkdtempSync(join(tmpdir(), "haptic-affected-"));
test.after(() => rmSync(root, { recursive: true, force: true }));

function write(files: Record<string, string>) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}
const git = (...args: string[]) =>
  execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], { cwd: root });
const names = (files: string[]) => files.map((file) => relative(root, file)).sort();

write({
  ".gitignore": "ignored\n",
  "package.json": "{}",
  "notes.md": "",
  "data/one.yaml": "",
  "lib/a.ts": 'import "./b.ts";\nimport type { T } from "./types.ts";',
  "lib/b.ts": 'await import("./a.ts");',
  "lib/types.ts": "",
  "lib/main.ts": "",
  "t/imports.ts": 'import "../lib/a.ts";',
  "t/reads.ts": 'read(new URL("../data/", import.meta.url));',
  "t/spawns.ts": 'spawn(join(resolve(import.meta.dirname, ".."), "lib", "main.ts"));',
});
git("init", "-q", "-b", "main");
git("add", ".");
git("commit", "-qm", "first");

for (const [title, changed, expected] of [
  ["changing a module selects the tests that import it, also through an import cycle", "lib/b.ts", ["imports"]],
  ["changing a module that is imported only for its types selects no test", "lib/types.ts", []],
  ["deleting a file selects the tests that refer to its folder", "data/gone.yaml", ["reads"]],
  ["changing a script selects the tests that spawn it", "lib/main.ts", ["spawns"]],
  ["changing a test file selects only that test", "t/reads.ts", ["reads"]],
  ["changing a file that no test refers to selects no test", "notes.md", []],
  ["changing package.json selects every test", "package.json", ["imports", "reads", "spawns"]],
] as const) {
  test(title, () => {
    const tests = ["imports", "reads", "spawns"].map((name) => join(root, `t/${name}.ts`));
    const affected = new Dependencies(root, tests).findAffected([join(root, changed)]);
    assert.deepEqual([...affected].map((file) => basename(file, ".ts")).sort(), expected);
  });
}

test("an edited template or Lua file selects the tests that load the libraries, and src/main.ts those that start it", () => {
  const path = (file: string) => resolve(import.meta.dirname, "../../..", file);
  const tests = [
    "libraries/core/routing",
    "e2e/cli/render",
    "e2e/dev/libraries",
    "model/watcher",
    "e2e/package/package",
  ];
  const dependencies = new Dependencies(
    path("."),
    tests.map((name) => path(`test/${name}.test.ts`)),
  );
  const affectedBy = (file: string) => {
    const affected = dependencies.findAffected([path(file)]);
    return tests.map((name) => affected.has(path(`test/${name}.test.ts`)));
  };
  for (const file of ["routing.yaml", "lua/route-core.lua"]) {
    assert.deepEqual(affectedBy(`charts/haptic/charts/libraries/base/${file}`), [true, true, true, false, true]);
  }
  assert.deepEqual(affectedBy("src/main.ts"), [false, true, true, false, true]);
  assert.deepEqual(affectedBy("knip.json"), [false, false, false, false, true]);
});

test("an edited page selects only the tests that read it, by its name, a computed name or a pattern", () => {
  // The runner would take whole names for pages that this file reads.
  const extension = ".md";
  const sources = {
    named: `read("../docs/guides/jwt${extension}");`,
    computed: `["jwt", "cors"].map((name) => read(\`\${folder}/\${name}${extension}\`));`,
    listed: `["jwt"].map((name) => read(\`../docs/guides/\${name}${extension}\`));`,
    unlisted: `names.map((name) => read(\`../docs/guides/\${name}${extension}\`));`,
    pattern: `globSync("docs/guides/*${extension}");`,
    request: 'get("/docs/"); site("jwt");',
    packs: "// Depends on the whole checkout",
    product: 'import "../src/hint.ts";',
  };
  write({ [`docs/guides/jwt${extension}`]: "", "src/hint.ts": `hint("docs/guides/jwt${extension}");` });
  write(Object.fromEntries(Object.entries(sources).map(([name, text]) => [`pages/${name}.ts`, text])));
  const dependencies = new Dependencies(
    root,
    Object.keys(sources).map((name) => join(root, `pages/${name}.ts`)),
  );
  const readersOf = (name: string) => {
    const page = join(root, `docs/${name}${extension}`);
    assert.ok(dependencies.isTraced(page));
    return [...dependencies.findAffected([page])].map((file) => basename(file, ".ts")).sort();
  };
  assert.deepEqual(readersOf("guides/jwt"), ["computed", "listed", "named", "pattern", "unlisted"]);
  assert.deepEqual(readersOf("guides/new"), ["pattern", "unlisted"]);
  assert.deepEqual(readersOf("concepts/other"), []);
  for (const folder of ["docs", "src", "pages"]) rmSync(join(root, folder), { recursive: true });
});

test("the search for affected tests counts files as changed if they are untracked or differ from the given Git revision", () => {
  git("checkout", "-qb", "branch");
  write({ "notes.md": "committed" });
  git("commit", "-qam", "second");
  write({ "lib/main.ts": "edited", "lib/new.ts": "", ignored: "" });
  assert.deepEqual(names(listChanged(root, "HEAD")), ["lib/main.ts", "lib/new.ts"]);
  assert.deepEqual(names(listChanged(root, "main")), ["lib/main.ts", "lib/new.ts", "notes.md"]);
  assert.throws(() => listChanged(root, "nonesuch"), /valid revision/);
});

test("the test runner's watch mode reports each replaced, new or deleted file once, and skips files that Git ignores", async () => {
  const waitForSave = watchFiles(root);
  write({ swap: "replaced", ignored: "again" });
  renameSync(join(root, "swap"), join(root, "notes.md"));
  assert.deepEqual(names(await waitForSave()), ["notes.md"]);
  write({ "data/two.yaml": "" });
  rmSync(join(root, "data/one.yaml"));
  assert.deepEqual(names(await waitForSave()), ["data/one.yaml", "data/two.yaml"]);
});

test.run();
