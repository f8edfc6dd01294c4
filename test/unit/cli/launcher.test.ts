/** An old Node.js is simulated by replacing `process.versions`, and the packaged one by a script. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import { Folder, root } from "../../e2e/cli/harness.ts";

const packaged = `node_modules/node-linux-${process.arch}`;
const folder = new Folder().write({
  "dist/main.mjs": "process.stdout.write(process.env.LD_PRELOAD ?? '')",
  "libjemalloc.so.2": "",
  [`${packaged}/package.json`]: "{}",
  [`${packaged}/bin/node`]: '#!/bin/sh\necho "$1" >> calls\nexit 1\n',
});
chmodSync(join(folder.path, packaged, "bin/node"), 0o755);
cpSync(join(root, "bin"), join(folder.path, "bin"), { recursive: true });
test.after(() => folder.remove());

const OLD_NODE = 'data:text/javascript,Object.defineProperty(process, "versions", { value: { node: "20.0.0" } })';
const launch = (command, env = {}) =>
  spawnSync(process.execPath, ["--import", OLD_NODE, "bin/haptic.mjs", command], {
    cwd: folder.path,
    env: { PATH: folder.path, HOME: folder.path, ...env },
    encoding: "utf8",
  });

test("the packaged Node.js starts without a probe, and the command's exit code is kept", () => {
  const { status, stderr } = launch("diff");
  assert.deepEqual([status, stderr], [1, ""]);
  assert.equal(readFileSync(join(folder.path, "calls"), "utf8"), "--disallow-code-generation-from-strings\n");
});

test("a launcher error exits with 2 for diff, where 1 means a change, and with 1 for other commands", () => {
  const [diff, validate] = ["diff", "validate"].map((command) => launch(command, { HAPTIC_NODE: "/bin/false" }));
  assert.match(diff.stderr, /needs Node 24/);
  assert.deepEqual([diff.status, validate.status], [2, 1]);
});

test("a packaged Node.js that cannot start, as without glibc, is named with the remedy", () => {
  folder.write({ [`${packaged}/bin/node`]: "#!/no/such/loader\n" });
  const { status, stderr } = launch("diff");
  assert.equal(status, 2);
  assert.match(stderr, /cannot start .*node-linux-.*\n.*set HAPTIC_NODE/);
});

test("only the controller preloads jemalloc, on x64, if the image has it and the user preloads nothing", () => {
  const library = join(folder.path, "libjemalloc.so.2");
  const preloaded = (command, arch, env = {}) => {
    const setArch = `data:text/javascript,Object.defineProperty(process, "arch", { value: "${arch}" })`;
    return spawnSync(process.execPath, ["--import", setArch, "bin/haptic.mjs", command], {
      cwd: folder.path,
      env: { HOME: folder.path, HAPTIC_JEMALLOC: library, ...env },
      encoding: "utf8",
    }).stdout;
  };
  assert.equal(preloaded("run", "x64"), library);
  assert.equal(preloaded("run", "arm64"), "");
  assert.equal(preloaded("agent", "x64"), "");
  assert.equal(preloaded("run", "x64", { LD_PRELOAD: "libc.so.6" }), "libc.so.6");
  for (const path of [undefined, "", `${library}.missing`]) {
    assert.equal(preloaded("run", "x64", { HAPTIC_JEMALLOC: path }), "");
  }
});

test.run();
