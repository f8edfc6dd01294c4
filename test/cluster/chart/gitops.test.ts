/** `helm template`, as Argo CD runs it: without a cluster to look into. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { chart, everything, helm } from "./render.ts";

const test = needing(base, missingPrograms("helm"));

test("with the documented Argo CD values, helm template gives the same output twice and no Secret", async () => {
  const [row] = /^\| Argo CD.*/m.exec(readFileSync(join(chart, "../../docs/guides/install.md"), "utf8"));
  const settings = row
    .match(/(?<=`)[a-z][\w.]+=\w+(?=`)/g)
    .map((setting) => `--set=${setting.replace("=SECRET", "=mine")}`);
  const [first, second] = await Promise.all(
    [1, 2].map(() => helm(["template", "haptic", chart, ...settings], everything)),
  );
  assert.ok(first === second);
  assert.doesNotMatch(first, /^kind: Secret$/m);
});

test.run();
