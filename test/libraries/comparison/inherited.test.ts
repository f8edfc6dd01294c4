// runner: tier ci
/** The request diff of a global change. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { formatMarkdown, formatText } from "../../../src/cli/diff/request-report.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { compare, versionOf } from "./versions.ts";

const site = async (id, annotations = {}) => {
  const name = id.split("/")[1];
  return [workload(await startBackend(id)), ingress(id, { [`${name}.test/`]: name }, {}, native(annotations))];
};

test("an inherited setting is named once, without the routes that have their own, and equal effects are one item", async () => {
  const objects = [await site("shop/a"), await site("shop/b"), await site("hr/c", { "timeout-server": "5m" })];
  const extraContext = { timeouts: { server: "2s", httpRequest: "1s" }, routeDefaults: { "rate-limit-rps": "5" } };
  const comparison = await compare(await versionOf(objects), await versionOf(objects, { extraContext }));
  const text = formatText(comparison);
  assert.match(
    text,
    /\n {2}timeout server: 60s becomes 2s for 2 routes\n {4}a.test\/, b.test\/\n {4}namespaces: shop \(2\)\n/,
  );
  assert.match(text, /\n {2}timeout http-request: 10s becomes 1s for 3 routes\n/);
  assert.match(text, /\nChanged\n {2}3 routes: the rate limit is new\n.*\n {4}namespaces: shop \(2\), hr \(1\)\n/);
  assert.match(text, / 3 changed, 0 unchanged/);
  assert.match(formatMarkdown(comparison, []), /\n- `timeout server`: `60s` becomes `2s` for 2 routes\n/);
});

test.run();
