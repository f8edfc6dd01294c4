import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";

const script = new URL("../../../bin/entrypoint.sh", import.meta.url).pathname;
const folder = mkdtempSync(join(tmpdir(), "haptic-entrypoint-"));
test.after(() => rmSync(folder, { recursive: true, force: true }));

// A stand-in for the program. It prints "up" and behaves according to its first argument.
const stand = join(folder, "haptic");
writeFileSync(
  stand,
  `#!/bin/sh
case $1 in
  serve) trap 'exit 7' TERM; echo up; while :; do sleep 0.05; done ;;
  starting) echo up; exec sleep 60 ;;
  read) echo up; cat ;;
  *) exit "$1" ;;
esac
`,
);
chmodSync(stand, 0o755);

const start = (what: string): ChildProcess =>
  spawn("/bin/sh", [script, what], {
    env: { ...process.env, PATH: `${folder}${delimiter}${process.env["PATH"]}` },
    stdio: ["pipe", "pipe", "inherit"],
  });

for (const code of [0, 3]) {
  test(`the container entrypoint exits with code ${code} when its child process does`, async () => {
    assert.equal(await once(start(String(code)), "exit"), [code, null]);
  });
}

for (const signal of ["SIGTERM", "SIGUSR1"] as const) {
  test(`the container entrypoint forwards ${signal} to its child process, which shuts down cleanly`, async () => {
    const child = start("serve");
    await once(child.stdout!, "data");
    child.kill(signal);
    assert.equal(await once(child, "exit"), [7, null]);
  });

  test(`on ${signal}, the container entrypoint exits with 143 if its child has no signal handler yet`, async () => {
    const child = start("starting");
    await once(child.stdout!, "data");
    child.kill(signal);
    assert.equal(await once(child, "exit"), [143, null]);
  });
}

test("the image's entrypoint passes standard input on to its program", async () => {
  const child = start("read");
  let said = "";
  child.stdout!.on("data", (part: Buffer) => (said += part.toString()));
  child.stdin!.end("hello\n");
  await once(child, "close");
  assert.is(said, "up\nhello\n");
});

test.run();
