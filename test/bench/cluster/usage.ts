/** CPU time and memory of a process with its descendants, as a container would count them. */
import type { ChildProcess } from "node:child_process";
import { readdirSync, readFileSync, statfsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { descendants, memoryOf } from "../../e2e/harness/memory.ts";

const MIB = 2 ** 20;
const IDLE_WINDOW_MS = 400;

const sumOver = (processes: ChildProcess[], read: (pid: number) => number): number =>
  processes.flatMap(({ pid }) => descendants(pid)).reduce((total, pid) => total + read(pid), 0);

export const pssMiB = (...processes: ChildProcess[]): number => sumOver(processes, (pid) => memoryOf(pid, "Pss")) / MIB;

/** The process alone: `VmRSS` is its current size, and `VmHWM` its peak. */
export const rssMiB = ({ pid }: ChildProcess, field = "VmRSS"): number =>
  Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1]) / 1024;

export function volumeMiB(path: string): number {
  const { blocks, bfree, bsize } = statfsSync(path);
  return ((blocks - bfree) * bsize) / MIB;
}

/** Includes the children that have exited, whose time has a resolution of 10 ms. */
function processCpuMs(pid: number): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
    const read = (task: string, file: string) => readFileSync(`/proc/${pid}/task/${task}/${file}`, "utf8");
    // The profiler's sampling thread is never idle.
    const tasks = readdirSync(`/proc/${pid}/task`).filter((task) => !read(task, "comm").startsWith("v8:Prof"));
    return tasks.reduce(
      (total, task) => total + Number.parseInt(read(task, "schedstat")) / 1e6,
      10 * (Number(fields[13]) + Number(fields[14])),
    );
  } catch {
    return 0; // The process has exited.
  }
}

export const cpuMs = (...processes: ChildProcess[]): number => sumOver(processes, processCpuMs);

/** Waits, for at most two minutes, until the processes together use under a tenth of a CPU. */
export async function untilIdle(...processes: ChildProcess[]): Promise<void> {
  for (let waited = 0; waited < 120_000; waited += IDLE_WINDOW_MS) {
    const before = cpuMs(...processes);
    await sleep(IDLE_WINDOW_MS);
    if (Math.abs(cpuMs(...processes) - before) < IDLE_WINDOW_MS / 10) return;
  }
  console.error("The processes are still busy after two minutes; measuring anyway");
}
