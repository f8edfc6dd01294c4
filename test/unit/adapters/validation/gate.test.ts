// runner: tier ci
import { subscribe } from "node:diagnostics_channel";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { formatSummary } from "../../../../src/cli/validate/summary.ts";
import { assemble } from "../../../../src/engine/config/index.ts";
import { TestGate } from "../../../../src/adapters/validation/index.ts";
import { testHaproxy } from "../../../support/parts.ts";
import { config, HEAD, library } from "./suite.ts";

const children = [];
subscribe("child_process", (message) => children.push(message.process));
test.before.each(() => void (children.length = 0));

const { signal } = new AbortController();
const request = (validationTests) => ({
  assembled: assemble(config({ validationTests })),
  documents: [],
  haproxy: { path: testHaproxy("3.4"), version: "3.4" },
});
const passing = request({ a: { assertions: [{ type: "haproxy_valid" }] } });
const started = () => new Promise((resolve) => setImmediate(resolve));

test("a configuration without validation tests starts no test process", async () => {
  assert.is(await new TestGate(() => {}).check(request({ _global: { assertions: [] } }), signal), undefined);
  assert.is(children.length, 0);
});

test("validating an unchanged configuration again returns the cached test failure without starting a second test process", async () => {
  const gate = new TestGate(() => {});
  const failing = request({ a: { assertions: [{ type: "not_contains", pattern: "bind" }] } });
  const message = await gate.check(failing, signal);
  assert.match(
    message,
    /^1 of 1 .*\nspec\.validationTests\.a\.assertions\[0\]: not_contains: unexpected match for \/bind\/$/,
  );
  assert.is(await gate.check(structuredClone(failing), signal), message);
  assert.is(children.length, 1);
});

test("an aborted or killed validation test run ends in an error that is not cached, so the next run passes", async () => {
  const gate = new TestGate(() => {});
  const abort = new AbortController();
  const aborted = gate.check(passing, abort.signal).catch(String);
  await started();
  abort.abort();
  assert.match(await aborted, "AbortError");
  const killed = gate.check(passing, signal).catch(String);
  await started();
  children[1].kill("SIGKILL");
  assert.match(await killed, "validation tests could not run");
  assert.is(await gate.check(passing, signal), undefined);
  assert.equal(
    children.map(({ exitCode }) => exitCode),
    [0, null, 0],
  );
});

test("an HAProxy syntax error that fails several validation tests is reported once, in shortened form", async () => {
  const template = `${HEAD}{{ extraContext.padding }}  http-response set-hedaer a b\n`;
  const padded = (padding) => ({ extraContext: { padding }, assertions: [{ type: "haproxy_valid" }] });
  const spec = { haproxyConfig: { template }, validationTests: { a: padded(""), b: padded("# moved\n") } };
  let summary;
  const gate = new TestGate((result) => (summary = formatSummary(result)));
  const message = await gate.check({ ...passing, assembled: assemble(config(spec)) }, signal);
  for (const report of [message, summary]) assert.is(report.match(/a known keyword, but got 'set-hedaer'/g).length, 1);
  assert.match(message, "2 of 2");
  assert.match(summary, "the same error as in a");
});

/** Runs a library's isolated test, whose default `mode` is http, with another deployed one. */
async function runIsolated(mode, pattern, settings = {}) {
  const base = library("base", {
    templatingSettings: { extraContext: { mode: "http" } },
    validationTests: { a: { assertions: [{ type: "haproxy_valid" }, { type: "contains", pattern }] } },
  });
  base.metadata.annotations = { "haproxy-haptic.org/isolated-tests": "true" };
  const own = config({
    libraryRefs: [{ name: "base", revision: "1" }],
    haproxyConfig: { template: `${HEAD}  mode {{ extraContext.mode }} # set\n` },
    templatingSettings: { extraContext: { mode }, ...settings },
  });
  let result;
  await new TestGate((each) => (result = each)).check({ ...passing, assembled: assemble(own, [base]) }, signal);
  const failed = result.tests[0].assertions.filter(({ passed }) => !passed).map(({ type }) => type);
  return { failed, checks: result.haproxyChecks };
}

test("an isolated test that passes with the deployed settings needs one HAProxy check", async () => {
  assert.equal(await runIsolated("tcp", "# set"), { failed: [], checks: 1 });
});

test("an isolated test that does not pass with the deployed settings is decided by the library's defaults", async () => {
  assert.equal(await runIsolated("tcp", "http # set"), { failed: [], checks: 2 });
  assert.equal(await runIsolated("tcp", "absent"), { failed: ["contains"], checks: 2 });
});

test("an isolated test fails if HAProxy rejects the deployed settings or testExtraContext", async () => {
  assert.equal((await runIsolated("bogus", "# set")).failed, ["deployed_context"]);
  assert.equal((await runIsolated("tcp", "# set", { testExtraContext: { mode: "bogus" } })).failed, ["haproxy_valid"]);
});

test.run();
