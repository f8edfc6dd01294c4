import assert from "node:assert/strict";
import { test } from "uvu";
import { isExposed } from "../../../src/toolkit/comparison/traffic/exposure.ts";
import { examplePaths, snippetPaths } from "../../../src/toolkit/comparison/traffic/requests.ts";

test("an expression has a matching example for each alternative", () => {
  for (const [pattern, paths] of Object.entries({
    "/v[0-9]+(/|$)(.*)": ["/v1/a", "/v1a"],
    "^/(?:shop|(?<name>cart|pay))/\\d+": ["/shop/1", "/cart/1", "/pay/1"],
    "(?i)/a[.]json|/b": ["/a.json", "/b"],
    "/v[23]/[a-z]{2}/\\d{4}": ["/v2/aa/1111"],
    "/(ab){2}/[^a-z/]+\\(x\\)(?!y)": ["/abab/1(x)"],
  })) {
    assert.deepEqual(examplePaths(pattern).sort(), paths.sort(), pattern);
  }
});

test("an expression with very many alternatives has a limited number of examples", () => {
  assert.ok(examplePaths("(a|b)".repeat(40)).length <= 32);
});

test("a snippet's locations and conditions name paths", () => {
  const snippet = 'location ~ ^/(a|b) { } location = "/c d" { } if ($uri = /e) { } location @named { }';
  assert.deepEqual(snippetPaths(snippet), ["/a", "/b", "/c d", "/e"]);
});

test("a request is exposed if it was refused and may now reach the application", () => {
  const own = (status) => ({ status, isFromProxy: true });
  for (const [before, after, expected] of [
    [{ status: "403" }, { status: "200" }, true],
    [{ status: "302" }, { status: "200" }, true],
    [{ status: "401" }, { status: "404" }, true],
    [{ status: "401" }, { status: "308", location: "https://a.test/" }, false],
    [{ status: "503" }, { status: "200" }, false],
    [own("503"), { status: "200" }, true],
    [own("401"), own("404"), false],
    [{ status: "200" }, { status: "403" }, false],
  ]) {
    assert.equal(isExposed(before, after, "http://a.test/"), expected, JSON.stringify([before, after]));
  }
});

test.run();
