/**
 * Stops old workers that hold only idle connections. Such a worker would serve each connection's next request with its
 * outdated endpoints and access rules, and HAProxy has no command that closes idle connections alone.
 */
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import type { Logger } from "pino";
import { type ActorRefFrom, createActor, fromPromise } from "xstate";
import { agentOldWorkersMachine, type OldWorkerReading } from "../../../machines/agent/agentOldWorkers.ts";
import { hasOnlyIdleConnections, masterProcesses } from "../../adapters/haproxy/index.ts";

/** Creates the actor without starting it. */
export function wireOldWorkers(masterSocket: string, log: Logger): ActorRefFrom<typeof agentOldWorkersMachine> {
  const machine = agentOldWorkersMachine.provide({
    actors: { inspect: fromPromise(() => inspect(masterSocket)) },
    actions: {
      stopIdleWorkers: (_, { pids }) => {
        for (const pid of pids) stop(pid, log);
      },
    },
  });
  return createActor(machine);
}

function stop(pid: number, log: Logger): void {
  try {
    process.kill(pid, "SIGTERM");
    log.info({ event: "agent.old_worker_stopped", pid }, "Stopped an old worker that had only idle connections");
  } catch (error) {
    log.debug({ event: "agent.old_worker_not_stopped", pid, err: error }, "Failed to stop an old worker");
  }
}

async function inspect(masterSocket: string): Promise<OldWorkerReading> {
  const processes = await masterProcesses(masterSocket, 2_000);
  const master = processes.find(({ type }) => type === "master")?.pid;
  const idle: number[] = [];
  let count = 0;
  for (const { type, pid } of processes) {
    if (type !== "old-worker" || !(await isVisible(pid, master, masterSocket))) continue;
    count += 1;
    if (await hasOnlyIdleConnections(masterSocket, pid)) idle.push(pid);
  }
  return { count, idle };
}

/** Checks that `pid` is this master's worker. Without a shared PID namespace, it could be another process. */
async function isVisible(pid: number, master: number | undefined, masterSocket: string): Promise<boolean> {
  const read = (name: string): Promise<string> => readFile(`/proc/${pid}/${name}`, "utf8").catch(() => "");
  const [status, commandLine] = await Promise.all([read("status"), read("cmdline")]);
  return status.includes(`\nPPid:\t${master}\n`) && commandLine.includes(basename(masterSocket));
}
