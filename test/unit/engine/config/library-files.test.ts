import { appendFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { packagePath } from "../../../../src/common/package-path.ts";
import { readCatalog } from "../../../../src/engine/config/index.ts";
import { LIBRARIES_FOLDER, openLibrary, parseLibrary } from "../../../../src/engine/config/library-files.ts";
import { Folder } from "../../../e2e/cli/harness.ts";

const folder = new Folder();
test.after(() => folder.remove());

/** Installs a library in another folder than the one in which it was parsed. */
function install(name) {
  const source = packagePath(`${LIBRARIES_FOLDER}/${name}`);
  const path = join(folder.path, name);
  cpSync(source, path, { recursive: true });
  return { path, shipped: JSON.parse(JSON.stringify(parseLibrary(source))) };
}

function describe({ spec, watchedResources, ignoreFields, locate, indexTemplates }) {
  const templates = [...indexTemplates()];
  return { spec, watchedResources, ignoreFields, templates, position: locate(templates.at(-1)?.[0] ?? "spec") };
}

test("each library that ships parsed equals its files, with their positions", () => {
  for (const { name } of readCatalog()) {
    const { path, shipped } = install(name);
    const library = openLibrary(path, shipped);
    assert.is(library.spec, shipped.content.spec);
    assert.equal(describe(library), describe(openLibrary(path)));
  }
});

test("an edit of an installed library counts", () => {
  const { path, shipped } = install("ingress");
  appendFileSync(join(path, "added.yaml"), "templateSnippets: {added: {template: text}}\n");
  assert.equal(openLibrary(path, shipped).spec.templateSnippets.added, { template: "text" });
});

test.run();
