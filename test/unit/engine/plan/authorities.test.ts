/**
 * Tests which configuration lines prevent a runtime update of a CA file. The e2e tests confirm this with real HAProxy.
 */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findStaleReference } from "../../../../src/engine/plan/files/ca-files.ts";
import {
  assemblePlan,
  ChunkedTree,
  cutBlocks,
  diffPlans,
  emptyTrees,
  planFile,
} from "../../../../src/engine/plan/index.ts";
import { fileDigest } from "../../../../src/engine/plan/plan.ts";
import { ALL_OPS, kinds } from "./worlds.ts";

const planOf = (config: string, ca: string) =>
  assemblePlan({
    ...emptyTrees(),
    files: ChunkedTree.from(
      [
        ["haproxy.cfg", planFile("haproxy.cfg", "config", cutBlocks(config))],
        ["ssl/ca.pem", planFile("ssl/ca.pem", "ca", cutBlocks(ca))],
      ],
      fileDigest,
    ),
  });

for (const [line, isDeaf] of [
  ["    bind :443 ssl crt ssl/a.pem ca-file ssl/ca.pem verify required", false],
  ["    server s 10.0.0.1:443 ssl verify required ca-file ssl/ca.pem", true],
  ["    server s 10.0.0.1:443 ssl verify required ca-file ssl/ca.pem crt ssl/a.pem", false],
  ["    default-server ssl verify required ca-file ssl/ca.pem", true],
  ['    default-server ssl verify required ca-file "ssl/ca.pem"', true],
  ["    httpclient.ssl.ca-file ssl/ca.pem", true],
  ["    # server s ca-file ssl/ca.pem", false],
  ["    server s 10.0.0.1:443 ssl verify required ca-file ssl/ca.pem.old", false],
] as const) {
  test(`a changed CA file ${isDeaf ? "needs a" : "needs no"} reload for \`${line.trim()}\``, () => {
    const config = `backend b\n    balance roundrobin\n${line}\n`;
    assert.is(findStaleReference("ssl/ca.pem", planOf(config, "1\n")), isDeaf ? line.trim() : undefined);
  });
}

test("the search for servers that use a changed CA file finds a server line in the middle of a 10,000-line haproxy.cfg", () => {
  const filler = Array.from({ length: 5_000 }, (_, i) => `    # filler ${i}\n`).join("");
  const line = "    server s 10.0.0.1:443 ssl ca-file ssl/ca.pem\n";
  assert.is(findStaleReference("ssl/ca.pem", planOf(filler + line + filler, "1\n")), line.trim());
  assert.is(findStaleReference("ssl/ca.pem", planOf(filler + filler, "1\n")), undefined);
});

test("a changed CA file needs a reload if a server line without a client certificate uses it", () => {
  const options = { haproxyVersion: "3.4.7", agentOps: ALL_OPS };
  const servers = "backend b\n    server s 10.0.0.1:443 ssl ca-file ssl/ca.pem\n";
  const deaf = diffPlans(planOf(servers, "2\n"), planOf(servers, "1\n"), options);
  assert.is(deaf.verdict, "reload");
  assert.match(deaf.reasons[0]!, "CA file ssl/ca.pem changed, and its servers read it only at a reload");
  const bind = "frontend f\n    bind :443 ssl crt a.pem ca-file ssl/ca.pem\n";
  assert.equal(kinds(diffPlans(planOf(bind, "2\n"), planOf(bind, "1\n"), options).ops), ["ca_set"]);
});

test("on HAProxy 3.0, changing the CA file of a bind line needs a reload", () => {
  const options = { haproxyVersion: "3.0.11", agentOps: ALL_OPS };
  const bind = "frontend f\n    bind :443 ssl crt a.pem ca-file ssl/ca.pem\n";
  const { reasons } = diffPlans(planOf(bind, "2\n"), planOf(bind, "1\n"), options);
  assert.match(reasons[0]!, "CA file ssl/ca.pem changed, which requires a reload before HAProxy 3.2");
});

test.run();
