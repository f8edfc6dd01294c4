/** The advice that bin/ gives on systems where it cannot provide HAProxy or Node. The systems are simulated by stub commands. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";

const bin = resolve(import.meta.dirname, "../../../bin");
const scratch = mkdtempSync(join(tmpdir(), "haptic-installer-"));
test.after(() => rmSync(scratch, { recursive: true }));

const systems = [
  ["Fedora", { uname: "Linux x86_64", dnf: "" }, /sudo dnf install haproxy/],
  [
    "Ubuntu",
    { uname: "Linux x86_64", "apt-get": "file:/mirror/ubuntu/" },
    /add-apt-repository .* apt-get install haproxy/,
  ],
  ["macOS", { uname: "Darwin arm64" }, /haptic dev needs Linux.*docker run/],
] as const;

for (const [system, commands, advice] of systems) {
  test(`on ${system}, install-haproxy.sh exits with a one-line hint if its prerequisites are missing`, () => {
    const PATH = mkdtempSync(join(scratch, "bin-"));
    for (const [name, output] of Object.entries(commands)) {
      writeFileSync(join(PATH, name), `#!/bin/sh\necho "${output}"\n`, { mode: 0o755 });
    }
    const args = ["--norc", join(bin, "install-haproxy.sh"), "3.4", join(scratch, "prefix")];
    const { status, stderr } = spawnSync("/bin/bash", args, { env: { PATH }, encoding: "utf8" });
    assert.is(status, 1);
    assert.match(stderr, advice);
    assert.is(stderr.trim().split("\n").length, 1, stderr);
  });
}

function launchOnMac(command: string, env = {}) {
  const mac = 'data:text/javascript,Object.defineProperty(process, "platform", { value: "darwin" })';
  return spawnSync(process.execPath, ["--import", mac, join(bin, "haptic.mjs"), command], { env, encoding: "utf8" })
    .stderr;
}

test("on macOS, haptic dev says that it needs Linux and suggests a docker run command", () => {
  const message = launchOnMac("version", { HAPTIC_NODE: "/bin/false" });
  assert.match(message, "Install Node 24");
  assert.not.match(message, "npm ci");
  assert.match(launchOnMac("dev"), /needs Linux.*docker run/s);
});

test.run();
