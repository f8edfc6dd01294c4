// runner: tier full
// runner: needs haproxy, varnish
// runner: limit 600 s
/** Repeats tests that execute files or run `haptic dev`, with the /dev/shm that Docker gives a container. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { needing } from "../../support/skip.ts";

const PREPARE = 'mount -t tmpfs -o noexec,size=64m tmpfs /dev/shm && ip link set lo up && exec "$@"';
const run = (...command: string[]) =>
  spawnSync("unshare", ["--mount", "--net", "sh", "-c", PREPARE, "sh", ...command], { encoding: "utf8" });
const test = needing(base, run("true").status === 0 ? undefined : "needs root");

for (const file of ["shared-cache.test.ts", "../controller/preload.test.ts", "../system/takeover.test.ts"]) {
  test(`${file} passes with a small noexec /dev/shm`, () => {
    const { status, stdout } = run(
      process.execPath,
      ...["../../run.ts", file].map((each) => join(import.meta.dirname, each)),
    );
    assert.is(status, 0, stdout);
  });
}

test.run();
