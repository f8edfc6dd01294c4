/** Starts and stops the benchmark's processes, and keeps their logs. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { descendants } from "../../e2e/harness/memory.ts";
import { haproxyCommand } from "../../support/haproxy.ts";
import { GLIBC_MALLOC } from "../requests/peers.ts";
import { options } from "./options.ts";

/** The run's temporary folder, which the parent process removes. */
export const folder = process.env.BENCH_FOLDER;
export const haproxy = process.env.HAPTIC_HAPROXY;
const running = new Set<ChildProcess>();

function killTree({ pid }: ChildProcess): void {
  for (const each of descendants(pid)) {
    try {
      process.kill(each, "SIGKILL");
    } catch {
      // The process has exited.
    }
  }
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.on("exit", () => running.forEach(killTree));

const logPath = (name: string): string => join(options.logs, `${name}.log`);
export const accessLogPath = (name: string): string => join(folder, `${name}.access`);

/** The JSON lines of a process's log. */
export const readLog = (name: string) =>
  (readFileSync(logPath(name), "utf8").match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));

/** The standard output of a proxy is its access log, which is not kept. A process that fails by itself ends the run. */
export function start(name: string, [program, ...args]: string[], { env = {}, isProxy = false } = {}): ChildProcess {
  const log = openSync(logPath(name), "w");
  const output = isProxy ? openSync(accessLogPath(name), "a") : log;
  const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ["ignore", output, log] });
  running.add(child);
  child.on("exit", (code, signal) => {
    if (!running.delete(child)) return;
    console.error(`${name} exited with ${code ?? signal}:\n${readFileSync(logPath(name), "utf8").slice(-2000)}`);
    process.exit(1);
  });
  return child;
}

/** SIGKILL also reaches the descendants, as in a container. */
export async function stop(child: ChildProcess, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
  if (!running.delete(child)) return;
  if (signal === "SIGKILL") killTree(child);
  else child.kill(signal);
  await once(child, "exit");
}

export async function stopAll(): Promise<void> {
  for (const child of [...running].reverse()) await stop(child);
}

export function startStaticHaproxy(name: string, sections: string): ChildProcess {
  const file = join(folder, `${name}.cfg`);
  const defaults =
    "global\n maxconn 1000\ndefaults\n mode http\n timeout client 60s\n timeout server 60s\n timeout connect 1s";
  writeFileSync(file, `${defaults}\n${sections}\n`);
  return start(name, haproxyCommand(haproxy, file), { env: GLIBC_MALLOC, isProxy: true });
}
