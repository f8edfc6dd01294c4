/** Reading the files of `haptic test`. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { readTestFiles } from "../../../../src/toolkit/route-tests/test-file.ts";
import { Folder } from "../../../e2e/cli/harness.ts";

const folder = new Folder();
const read = (text: string) => readTestFiles([`${folder.write({ "t.yaml": text }).path}/t.yaml`], false);
const entry = (expect: string, request = "{url: a.test}") => `tests:\n  - request: ${request}\n    expect: ${expect}\n`;

test("a file may have several documents, anchors, a byte order mark and CRLF", () => {
  const text = `\uFEFF_ok: &ok {status: 200}\n${entry("*ok")}---\nnow: 2030-01-31 23:00:00+0100\n${entry("{status: 403}")}    name: closed\n`;
  const files = read(text.replaceAll("\n", "\r\n"));
  assert.deepEqual(
    files.map(({ now, tests: [{ name, assertion, position }] }) => [now, name, assertion.expect.status, position.line]),
    [
      [undefined, "GET a.test", 200, 3],
      [Date.UTC(2030, 0, 31, 22), "closed", 403, 8],
    ],
  );
});

test("a mistake is reported with its line, and never weakens a test", () => {
  for (const [text, message] of [
    ["# later\n", /t.yaml: has no tests/],
    ["tests: []", /:1: tests: must list at least one test/],
    ["tests: [null]", /tests\[0\]: must be a map/],
    ["- request: {url: a.test}", /not a test file; write `tests:`/],
    ["kind: Ingress", /pass manifests with -f/],
    [entry("{stauts: 403}"), /:3: tests\[0\].expect.stauts: unknown field; did you mean "status"/],
    [entry("{status: 200, backend: }"), /:3: tests\[0\].expect.backend: must be a string/],
    [entry("{responseHeaders: {x-version: 1.10}}"), /:3: .*put the value in quotes/],
    [entry("{}"), /:2: tests\[0\]: expect needs at least one field/],
    [entry("{backend: db}", '{url: "tcp://db"}'), /:2: .*needs a port/],
    [`now: 2030-01-31\n${entry("{status: 200}")}`, /:1: now: must be a time with its zone/],
    [`httpResources: [{content: a}]\n${entry("{status: 200}")}`, /:1: httpResources\[0\].url: is required/],
    [`${entry("{status: 200}")}    expect: {status: 403}`, /:4: .*expect/],
  ]) {
    assert.throws(() => read(text), message, text);
  }
});

test.after(() => folder.remove());
test.run();
