import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseNginx } from "../../../../../src/engine/templating/functions/codecs/nginx.ts";
import { isFullTier } from "../../../../support/tier.ts";

const runs = { numRuns: isFullTier ? 50_000 : 500 };
const words = (text) => parseNginx(text).map(({ name, args }) => [name, ...args]);

test("the NGINX parser splits words as NGINX does", () => {
  assert.equal(words(`a b#c "d;'e" 'f\\'g' \${h}i j} \\.k; # l;\nm;`), [
    ["a", "b#c", "d;'e", "f'g", "${h}i", "j}", "\\.k"],
    ["m"],
  ]);
  assert.equal(words(`if ($a = "b"){}`), [["if", "($a", "=", "b", ")"]]);
});

test("the NGINX parser reports errors with their line, and limits input size and nesting", () => {
  assert.throws(() => parseNginx('a;\nb "c\n'), /line 2: the quote is not closed/);
  assert.throws(() => parseNginx("a;\n\nb"), /line 3: .*does not end/);
  assert.throws(() => parseNginx("a {".repeat(9)), /more than 8 nested/);
  assert.throws(() => parseNginx(" ".repeat(65_537)), /longer than/);
});

test("the NGINX parser reads a quoted argument back as its original text", async () => {
  const quote = (word) => `"${word.replaceAll(/["\\]/g, "\\$&")}"`;
  const lists = fc.array(fc.string({ unit: "binary-ascii" }), { minLength: 1 });
  await fc.assert(
    fc.property(lists, (list) => assert.equal(words(`${list.map(quote).join(" ")};`), [list])),
    runs,
  );
});

test("for any input, the NGINX parser returns directives or an error with a valid line number", async () => {
  const unit = fc.constantFrom(..."a;{}\"'\\$# \n)\0é".split(""), "a;", "b {");
  const property = fc.property(fc.string({ unit, maxLength: 40, size: "max" }), (text) => {
    let lines;
    try {
      lines = parseNginx(text).map(({ line }) => line);
    } catch (error) {
      lines = [Number(/^parse_nginx: line (\d+): /.exec(error.message)?.[1])];
    }
    return lines.every((line) => line >= 1 && line <= text.split("\n").length);
  });
  await fc.assert(property, runs);
});

test.run();
