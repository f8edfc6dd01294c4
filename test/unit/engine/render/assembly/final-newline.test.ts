import { test } from "uvu";
import * as assert from "uvu/assert";
import { failures, run } from "../../../adapters/validation/suite.ts";

const equals = (target, expected) => ({ type: "equals", target, expected });
const register = (kind, name, content) => `{% fileRegistry.Register("${kind}", "${name}", ${content}) %}`;

async function check(spec, assertions) {
  const fixtures = { services: [{ metadata: { name: "a" } }] };
  const result = await run({ ...spec, validationTests: { a: { fixtures, assertions } } });
  assert.equal([failures(result), result.passedTests], [{}, 1]);
}

test("a registered file holds exactly the given bytes, from a root, a snippet or around a fragment", async () => {
  for (const content of ["", "{}", "a\n", "a\n\n", "a\r", `${"a line\n".repeat(9000)}end`]) {
    const fragment = 'extraContext.content + incremental_ranked_text_fragment("group", "unused")';
    const template = register("file", "root", "extraContext.content") + register("file", "late", fragment);
    const incremental = { source: "services", group: "group", effects: ["registerFile", "publishValue"] };
    await check(
      {
        templatingSettings: { extraContext: { content } },
        templateSnippets: {
          each: { requires: ["services"], incremental, template: register("file", "own", "extraContext.content") },
        },
        haproxyConfig: { template: `{{ render "each" }}${template}` },
      },
      ["root", "own", "late"].map((name) => equals(`file:${name}`, content)),
    );
  }
});

test("every other registered kind, and a configuration's file, gets a final newline", async () => {
  const targets = {
    secret: "file",
    "sensitive-file": "file",
    map: "map",
    cert: "cert",
    "ca-file": "cert",
    "crt-list": "crt-list",
  };
  const template = Object.keys(targets)
    .map((kind) => register(kind, kind, '"x"'))
    .join("");
  await check({ haproxyConfig: { template }, files: { declared: { template: "x" } } }, [
    equals("file:declared", "x\n"),
    ...Object.entries(targets).map(([kind, prefix]) => equals(`${prefix}:${kind}`, "x\n")),
  ]);
});

test.run();
