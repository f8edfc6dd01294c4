import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { RuntimeSession } from "../../../../src/adapters/haproxy/index.ts";

const LOCKED = "[3]: Can't commit the certificate!\nOperations on certificates are currently locked!\n";

test("a command that finds the certificate store locked is repeated, and no other is", async () => {
  const folder = mkdtempSync(join(tmpdir(), "haptic-locked-"));
  const counts = {};
  function answer(command) {
    if (command === "show info float") return "Pid: 1\nStart_time_sec: 1\nVersion: 3.4.0\n";
    if (!/^(commit|add|del) /.test(command)) return "";
    counts[command] = (counts[command] ?? 0) + 1;
    if (command === "del ssl jwt c") return "[3]: No such certificate.\n";
    return counts[command] <= 3 ? LOCKED : `${command} done\n`;
  }
  const server = createServer((socket) =>
    createInterface(socket).on("line", (line) => {
      for (const command of line.split(";")) socket.write(`${answer(command)}\n`);
    }),
  );
  await once(server.listen(join(folder, "worker.sock")), "listening");
  const session = await RuntimeSession.connect(join(folder, "worker.sock"));
  const replies = [
    await session.command("commit ssl cert a"),
    ...(await session.batch(["add ssl jwt b", "del ssl jwt c"])),
  ];
  session.close();
  server.close();
  rmSync(folder, { recursive: true });
  assert.equal(
    replies.map(({ text }) => text),
    ["commit ssl cert a done", "add ssl jwt b done", "No such certificate."],
  );
  assert.equal(Object.values(counts), [4, 4, 1]);
});

test.run();
