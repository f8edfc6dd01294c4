import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ProcessSupervisor } from "../../../../../src/toolkit/devcluster/host/process-supervisor.ts";
import { until } from "../../../../support/poll.ts";

const folder = mkdtempSync(join(tmpdir(), "haptic-processes-"));
test.after(() => rmSync(folder, { recursive: true, force: true }));

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // A zombie also accepts the signal, but is no longer running.
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false;
  }
}

test("the process supervisor relays a child's output by line, and reports its exit code or spawn error", async () => {
  const own = mkdtempSync(join(folder, "a-"));
  const supervisor = new ProcessSupervisor(own);
  const said: string[] = [];
  const onLine = (line: string): void => void said.push(line);
  const done = supervisor.start({
    command: "/bin/sh",
    args: ["-c", "echo one; echo two >&2; printf three; exit 3"],
    onLine,
  });
  assert.is(await done.ended, "exit code 3");
  const missing = supervisor.start({ command: "/nonexistent", args: [], onLine });
  assert.match(await missing.ended, "ENOENT");
  await supervisor.clear(100);
  assert.equal(said.sort(), ["one", "three", "two"]);
  assert.not(existsSync(own));
});

test("the process supervisor kills a process that ignores SIGTERM, together with its children", async () => {
  const supervisor = new ProcessSupervisor(mkdtempSync(join(folder, "b-")));
  const said: string[] = [];
  const script = "trap '' TERM; sleep 60 & echo $!; wait; wait";
  const stubborn = supervisor.start({
    command: "/bin/sh",
    args: ["-c", script],
    onLine: (line) => void said.push(line),
  });
  await until("the child's pid", () => said.length > 0);
  await stubborn.end(50);
  assert.is(await stubborn.ended, "signal SIGKILL");
  await until("its child's end", () => !isAlive(Number(said[0])));
  await supervisor.clear(100);
});

test("if the process supervisor itself is killed with SIGKILL, its child processes end and its temporary folder is removed", async () => {
  const own = join(folder, "c");
  mkdirSync(own);
  const script = join(folder, "supervisor.ts");
  writeFileSync(
    script,
    `import { ProcessSupervisor } from ${JSON.stringify(join(import.meta.dirname, "../../../../../src/toolkit/devcluster/host/process-supervisor.ts"))};
     const supervisor = new ProcessSupervisor(${JSON.stringify(own)});
     const ended = supervisor.start({ command: "/bin/true", args: [], onLine: () => undefined });
     await ended.ended;
     for (const _ of [1, 2]) console.log(supervisor.start({ command: "/bin/sleep", args: ["60"], onLine: () => undefined }).pid);
     setInterval(() => undefined, 1000);`,
  );
  const supervisor = spawn(process.execPath, [script], { stdio: ["ignore", "pipe", "inherit"] });
  let said = "";
  supervisor.stdout.on("data", (chunk: Buffer) => (said += chunk.toString()));
  await until("two processes", () => said.split("\n").length > 2);
  const pids = said.trim().split("\n").map(Number);
  assert.ok(pids.every(isAlive) && existsSync(own));
  supervisor.kill("SIGKILL");
  await until("the processes' end", () => !pids.some(isAlive));
  await until("the folder's end", () => !existsSync(own));
});

test.run();
