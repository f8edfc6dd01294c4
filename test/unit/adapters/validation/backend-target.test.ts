import { test } from "uvu";
import * as assert from "uvu/assert";
import { failures, run } from "./suite.ts";

const root = "defaults root\n  retries 1\n";
const slow = "defaults slow from root # For reports\n  retries 2\n";
const last = "defaults\n  retries 3\n";
const named = "backend web from slow\n  retries 4\n";
const implicit = "  backend web2\n  retries 5\n";
const template = `${root}${slow}${last}frontend web\n  bind :80\n${named}\n# About web2\n${implicit}defaults later\n`;
const check = (assertions) => run({ haproxyConfig: { template }, validationTests: { a: { assertions } } });

test("the target backend:NAME is that section, after the defaults that it inherits by name or by position", async () => {
  const result = await check([
    { type: "equals", target: "backend:web", expected: root + slow + named },
    { type: "equals", target: "backend:web2", expected: last + implicit },
    { type: "not_exists", target: "backend:we" },
  ]);
  assert.equal([failures(result), result.passedTests], [{}, 1]);
});

test("even not_contains fails for a backend that was not rendered", async () => {
  const result = await check([{ type: "not_contains", target: "backend:slow", pattern: "x" }]);
  assert.match(failures(result).a, "backend:slow was not rendered");
});

test.run();
