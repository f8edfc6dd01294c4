import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { claimScratch } from "../../../../src/adapters/haproxy/binary/scratch.ts";

const parent = mkdtempSync(join(tmpdir(), "haptic-scratch-test-"));
test.after(() => rmSync(parent, { recursive: true, force: true }));

test("creating a temporary directory removes one left by a killed process, but not one that a running process uses", async () => {
  mkdirSync(join(parent, "other-1"));
  mkdirSync(join(parent, "part-without-owner"));
  const living = await claimScratch(parent, "part-");
  const child = fork(join(import.meta.dirname, "scratch-process.ts"), [parent], { execArgv: [] });
  const [left] = (await once(child, "message")) as [string];
  assert.ok(existsSync(join(left, "key.pem")));
  assert.ok(existsSync(living.directory), "the child has left it alone");
  const gone = once(child, "exit");
  child.kill("SIGKILL");
  await gone;
  assert.ok(existsSync(left), "nobody could remove it");
  const next = await claimScratch(parent, "part-");
  assert.not(existsSync(left));
  assert.ok(existsSync(living.directory));
  assert.is(statSync(next.directory).mode & 0o777, 0o700);
  await next.close();
  await living.close();
  assert.equal(readdirSync(parent).toSorted(), ["other-1", "part-without-owner"]);
});

test("a temporary directory is created even if its path is too long for a Unix socket", async () => {
  const deep = join(parent, "x".repeat(100));
  mkdirSync(deep);
  const scratch = await claimScratch(deep, "part-");
  assert.ok(existsSync(scratch.directory));
  await scratch.close();
  assert.equal(readdirSync(deep), []);
});

test.run();
