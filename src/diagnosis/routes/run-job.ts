/**
 * Runs `haptic explain` for one request in a process of its own, so that it neither blocks the controller nor sees its
 * credentials.
 */
import { type ChildProcess, fork } from "node:child_process";
import { addAbortListener } from "node:events";
import { setPriority, tmpdir } from "node:os";
import { setImmediate } from "node:timers/promises";
import { claimScratch } from "../../adapters/haproxy/index.ts";
import { packagePath } from "../../common/package-path.ts";
import type { FilePart, Job, JobResult } from "./messages.ts";
import type { PublicFile } from "./public-files.ts";

const ENTRY = import.meta.filename.endsWith(".ts")
  ? "src/diagnosis/routes/explain-process.ts"
  : "dist/explain-process.mjs";
const NICENESS = 10;

async function sendAll(child: ChildProcess, files: readonly PublicFile[], job: Job): Promise<void> {
  const send = (message: FilePart | Job): Promise<void> =>
    new Promise((resolve, reject) => {
      child.send(message, (error) => (error === null ? resolve() : reject(error)));
    });
  for (const { path, kind, chunks } of files) {
    for (const bytes of chunks.length > 0 ? chunks : [new Uint8Array()]) {
      await send({ path, kind, bytes });
      await setImmediate();
    }
  }
  await send(job);
}

/** Kills the child's process group, which includes the sandboxed HAProxy. */
function killGroup({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // The group has already exited.
  }
}

/** Resolves after the processes and their files are gone. Undefined if the job was aborted or the process died. */
export async function runJob(
  files: readonly PublicFile[],
  job: Job,
  signal: AbortSignal,
): Promise<JobResult | undefined> {
  const scratch = await claimScratch(tmpdir(), "haptic-live-");
  try {
    const child = fork(packagePath(ENTRY), {
      execArgv: process.execArgv.filter((flag) => /^--(disallow-|disable-|max-|v8-)/.test(flag)),
      env: { PATH: process.env["PATH"], TMPDIR: scratch.directory },
      detached: true,
      serialization: "advanced",
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    });
    const ended = new Promise((resolve) => child.once("exit", resolve).on("error", resolve));
    const listener = addAbortListener(signal, () => killGroup(child));
    let result: JobResult | undefined;
    child.once("message", (message: JobResult) => {
      result = message;
      killGroup(child);
    });
    try {
      if (child.pid !== undefined) setPriority(child.pid, NICENESS);
    } catch {
      // Setting the priority fails if the controller already runs at a lower one. The child then keeps that.
    }
    await sendAll(child, files, job).catch(() => killGroup(child));
    await ended;
    listener[Symbol.dispose]();
    killGroup(child);
    return result;
  } finally {
    await scratch.close();
  }
}
