/** The start script of the chart's HAProxy container, with a log reader that pauses. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { Libraries } from "../../libraries/harness/index.ts";
import { serve } from "../../libraries/harness/proxy.ts";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { untilEqual } from "../../support/poll.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const REQUESTS = 400;
const headers = { "user-agent": "Mozilla/5.0 ".repeat(12) };

/** Sends the requests while nothing reads HAProxy's stdout. Returns how many lines HAProxy has counted as dropped. */
async function dropWhilePaused(hasPerl: boolean): Promise<number> {
  const { pod } = await renderSlimChart({ config: { create: false } });
  const folder = mkdtempSync(join(tmpdir(), "haptic-log-pipe-"));
  const pipe = join(folder, "stdout");
  execFileSync("mkfifo", [pipe]);
  if (hasPerl) symlinkSync("/usr/bin/perl", join(folder, "perl"));
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const script = pod("haproxy").containers[0].args[0].replace(/config=.*/, 'exec "$@"');
  const wrapper = ["/bin/sh", "-c", `exec >${pipe}; PATH=${folder}; ${script}`, "sh"];
  // A thread also drops its line if another is held up while writing one, however much room the pipe has.
  const libraries = new Libraries({ extraContext: { threads: 1 } });
  const proxy = await serve(await libraries.render(), {}, wrapper);
  try {
    for (let sent = 0; sent < REQUESTS; sent++) assert.equal((await proxy.request({ headers })).status, 404);
    let lines = 0;
    let dropped = 0;
    const buffer = Buffer.alloc(1 << 20);
    const countAll = async () => {
      try {
        lines += buffer.toString("utf8", 0, readSync(reader, buffer)).split("\n").length - 1;
      } catch (error) {
        if (error.code !== "EAGAIN") throw error;
      }
      const { body } = await proxy.request({ port: 8404, path: "/metrics" });
      dropped = Number(/^haproxy_process_dropped_logs_total (\d+)/m.exec(body)[1]);
      return lines + dropped;
    };
    await untilEqual(countAll, REQUESTS);
    assert.doesNotMatch(proxy.stderr(), /perl/);
    return dropped;
  } finally {
    await proxy.close();
    closeSync(reader);
    rmSync(folder, { recursive: true });
  }
}

test("a pause of the log's reader for 400 requests loses no line", async () => {
  assert.equal(await dropWhilePaused(true), 0);
});

test("if the pipe cannot be grown, HAProxy starts and counts the lines that it loses", async () => {
  assert.ok((await dropWhilePaused(false)) > 0);
});

test.run();
