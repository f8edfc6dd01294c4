/** Starts HAProxy. Every harness does so through this file. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { until } from "./poll.ts";

export interface HaproxyOptions {
  readonly binary: string;
  /** The working directory, which also holds the sockets. Default: a temporary one, which `close` removes. */
  readonly folder?: string;
  /** Written into the folder first, by relative path. */
  readonly files?: Iterable<readonly [string, string | Buffer]>;
  /** Default: haproxy.cfg in the folder. */
  readonly config?: string;
  /** Runs a master, as pods do. */
  readonly withMaster?: boolean;
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** A command that runs HAProxy. */
  readonly wrapper?: readonly string[];
  /** Receives the output, which is then not kept in memory. */
  readonly log?: Writable;
}

export type Haproxy = ReturnType<typeof spawnHaproxy>;

/** For benchmarks, which supervise HAProxy exactly as they do the other proxies. */
export const haproxyCommand = (binary: string, config: string, ...flags: string[]): string[] => [
  binary,
  ...flags,
  "-db",
  "-f",
  config,
];

/** Does not wait until HAProxy serves. If the test process exits first, HAProxy is stopped and the folder removed. */
export function spawnHaproxy(options: HaproxyOptions) {
  const { binary, files = [], withMaster, wrapper = [], log } = options;
  const folder = options.folder ?? mkdtempSync(join(tmpdir(), "haptic-haproxy-"));
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  const masterSocket = join(folder, "haproxy-master.sock");
  const workerSocket = options.environment?.["HAPTIC_WORKER_SOCKET"] ?? join(folder, "haproxy-worker.sock");
  const flags = withMaster ? ["-C", folder, "-W", "-S", `${masterSocket},level,admin`] : [];
  const config = options.config ?? join(folder, "haproxy.cfg");
  const [program, ...args] = [...wrapper, ...haproxyCommand(binary, config, ...flags)];
  const child = spawn(program!, args, {
    cwd: folder,
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, HAPTIC_WORKER_SOCKET: workerSocket, ...options.environment },
  });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    if (log === undefined) child[name].on("data", (chunk) => (output[name] += chunk));
    else child[name].pipe(log, { end: false });
  }
  // A master's old worker may keep the pipes open.
  const ended = once(child, withMaster ? "exit" : "close");
  const cleanUp = (): void => {
    process.off("exit", cleanUp);
    // Only a signal that the master can handle also ends its workers.
    child.kill(withMaster ? "SIGTERM" : "SIGKILL");
    if (options.folder === undefined) rmSync(folder, { recursive: true, force: true });
  };
  process.on("exit", cleanUp);
  return {
    child,
    folder,
    masterSocket,
    workerSocket,
    stdout: (): string => output.stdout,
    stderr: (): string => output.stderr,
    hasExited: (): boolean => (child.exitCode ?? child.signalCode) !== null,
    /** Sends a command to the runtime API. */
    runtime: (command: string): Promise<string> => text(connect(workerSocket).end(`${command}\n`)),
    close: async (): Promise<void> => {
      cleanUp();
      await ended;
    },
  };
}

/** Waits until the worker's socket answers. Fails with HAProxy's message if it rejects the configuration. */
export async function startHaproxy(options: HaproxyOptions): Promise<Haproxy> {
  const haproxy = spawnHaproxy(options);
  await until(
    () => `HAProxy starts:\n${haproxy.stderr()}`,
    async () => haproxy.hasExited() || haproxy.runtime("show version").catch(() => ""),
  );
  if (!haproxy.hasExited()) return haproxy;
  await haproxy.close();
  throw new Error(`${options.binary} did not start:\n${haproxy.stderr()}`);
}
