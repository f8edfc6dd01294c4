// runner: tier ci
/** The traffic tests run the libraries' files, but a cluster gets them without comments and indentation. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { readCatalog, toInstalledSpec } from "../../../../src/engine/config/bundled.ts";
import { loadLibrary } from "../../../../src/engine/config/library-files.ts";
import { parseTemplate } from "../../../../src/engine/templating/index.ts";

const withoutOffsets = (key, value) => (/^at$|At$/.test(key) ? undefined : value);
const treeOf = (template: string): string => JSON.stringify(parseTemplate(template).body, withoutOffsets);

function listAltered(spec): string[] {
  const { templateSnippets: installed = {} } = toInstalledSpec(spec);
  return Object.keys(installed).filter((name) => {
    const before = spec.templateSnippets[name].template;
    const after = installed[name].template;
    return before !== after && treeOf(before) !== treeOf(after);
  });
}

test("every bundled snippet means the same as the chart installs it", () => {
  const altered = readCatalog().flatMap(({ name }) => listAltered(loadLibrary(name).spec));
  assert.equal(altered, [], "move indented text out of the code block, or write its line breaks as \\n");
});

test("an indented line of a raw string in a code block is found", () => {
  const templateSnippets = {
    raw: { template: "{%%\n  show `a\n  b`\n%%}\n" },
    escaped: { template: '{%%\n  show "a\\n  b"\n%%}\n' },
  };
  assert.equal(listAltered({ templateSnippets }), ["raw"]);
});

test.run();
