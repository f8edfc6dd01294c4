import { test } from "uvu";
import * as assert from "uvu/assert";
import { checkPath, checkPathSet } from "../../../../src/agent/wire/validate-paths.ts";
import { AgentRequestError } from "../../../../src/common/errors.ts";

const refused = (path: string, reserved?: ReadonlySet<string>): void => {
  assert.throws(
    () => checkPath(path, reserved),
    (error: unknown) => error instanceof AgentRequestError,
    path,
  );
};

test("the agent accepts plain relative file paths of up to 254 bytes", () => {
  for (const path of ["haproxy.cfg", "maps/host.map", "ssl/example_com.pem", "a/b/c/d", "ä/ö.map", "x".repeat(254)]) {
    checkPath(path);
  }
});

test("the agent rejects file paths that escape its directory, are hidden or would break an HTTP header", () => {
  for (const path of [
    "",
    "/etc/passwd",
    "../x",
    "a/../b",
    "a/./b",
    ".",
    "..",
    "a//b",
    "a/",
    ".hidden",
    "maps/.x",
    "a\\b",
    "a\nb",
    "a\u0000b",
    'a"b',
    "x".repeat(255),
    "ä".repeat(128),
  ]) {
    refused(path);
  }
});

test("a name that the agent reserves is rejected at the start of a file path, but allowed in a subdirectory", () => {
  refused("current");
  refused("current/haproxy.cfg");
  refused("haproxy-worker.sock", new Set(["haproxy-worker.sock"]));
  checkPath("maps/current");
});

test("a file list that uses one path as both a file and a directory is rejected", () => {
  checkPathSet(["a/b", "a/c", "ab"]);
  assert.throws(() => checkPathSet(["a/b/c", "a/b"]), /file and a folder/);
});

test.run();
