import { test } from "uvu";
import * as assert from "uvu/assert";
import { evaluateJsonPath, jsonPathKeys } from "../../../src/toolkit/devcluster/api/resources/json-path.ts";
import { allValues, parseJsonPath } from "../../../src/engine/stores/index.ts";
import { jsonPath } from "../../../src/engine/templating/functions/jsonpath.ts";

const object = {
  list: [
    { type: "A", n: 1 },
    { type: "B", n: 2 },
  ],
  "a.b": 3,
  "a b=c": 4,
};

test("a JSONPath in the configuration may have negative indexes, but no braces, filters or spaces", () => {
  assert.equal(allValues(parseJsonPath("list.[-1].n"), object), [2]);
  for (const path of ["{.list}", "list[?(@.n==1)]", "a b", "$"]) assert.throws(() => parseJsonPath(path), /column/);
});

test("a JSONPath in a template may be empty or have braces and spaces, but no negative index or filter", () => {
  assert.equal(jsonPath("{$.a b=c[0]*['x.y']}", "get"), ["a b=c", 0, undefined, "x.y"]);
  assert.equal(jsonPath("$", "get"), []);
  for (const rest of ["[-1]", "[?(@.n==1)]", ".[0]", "]"]) {
    assert.throws(
      () => jsonPath(`list${rest}`, "get"),
      (error: Error) => error.message.endsWith(`at "${rest}"`),
    );
  }
});

test("a JSONPath in a CRD's additionalPrinterColumns can select list items with a filter expression", () => {
  for (const [path, values] of [
    ['.list[?(@.type=="B")].n', [2]],
    [".list[?(@.n != 2)].type", ["A"]],
    [".list[*].n", [1, 2]],
    [".list[-1].*", ["B", 2]],
    [".a\\.b", [3]],
    [".a b=c", [4]],
    [".list[0:1]", []],
    [".list[?(@.n)]", []],
  ] as const) {
    assert.equal(evaluateJsonPath(path)(object), values, path);
  }
  assert.equal(jsonPathKeys(".spec.list[0]['a.b']"), ["spec", "list", "0", "a.b"]);
});

test.run();
