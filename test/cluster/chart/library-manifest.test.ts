// runner: tier ci
// runner: needs helm
/** The chart writes its libraries' YAML itself, to keep the Helm release small. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test as base } from "uvu";
import { parse } from "yaml";
import { parseYaml } from "../../../src/engine/manifest/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { slimChart } from "../../support/shared/slim-chart.ts";
import { needing } from "../../support/skip.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const WORDS = ["word", "a.b-c", "y", "No", "ON", "null", "true", "NaN", "1e3", "0x1", "~", "ä", ""];
const SYNTAX = ['"', "'", "\\", ",", ":", ": ", " #", "{", '{"a":', "\n", "\n\n", "\r\n", "\t", " ", "\n---\n", "$1"];
const texts = WORDS.flatMap((word) => [word, ...SYNTAX.flatMap((mark) => [mark + word, word + mark])]);

test("any text in a library's settings and snippets is installed unchanged, also from a file that is new", async () => {
  const mine = { list: texts, map: Object.fromEntries(texts.map((text) => [text, text])), others: [1, true, {}, []] };
  const templates = texts.flatMap((text) => [text, `${text}\n`]);
  const templateSnippets = Object.fromEntries(templates.map((template, index) => [index, { template }]));
  const fragment = { templateSnippets, templatingSettings: { extraContext: { mine } } };
  writeFileSync(`${slimChart()}/charts/libraries/ssl/mine.yaml`, JSON.stringify(fragment));
  const { documents } = await renderSlimChart({});
  const manifest = documents.find((text) => text.includes("\n  name: haptic-ssl\n"));
  for (const { spec } of [parse(manifest), parse(manifest, { version: "1.1" }), parseYaml(manifest)[0]]) {
    assert.deepEqual(spec.templateSnippets, templateSnippets);
    assert.deepEqual(spec.templatingSettings.extraContext.mine, mine);
  }
});

test.run();
