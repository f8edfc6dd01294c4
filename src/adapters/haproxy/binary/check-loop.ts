/**
 * Keeps one `haproxy -c` started and waiting for its configuration, because in a small check HAProxy spends half of the
 * time starting up. A shell starts HAProxy on a pipe, writes the configuration to the pipe when we send a line, reports
 * the exit status and starts the next one. The shell and HAProxy exit with our process.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { symlinkSync } from "node:fs";
import type { Readable, Writable } from "node:stream";
import { HaproxyBinaryError } from "../../../common/errors.ts";
import { checkEnvironment } from "./environment.ts";
import type { Mirror } from "./mirror.ts";
import type { SpawnResult } from "./spawner.ts";

const SCRIPT = `
marker=$1 config=$2
shift 2
while :; do
  { read -r go && exec cat "$config"; } | "$@" 2>&1
  printf '%s%s\\n' "$marker" "$?" || exit
done
`;
const MAX_OUTPUT = 64 * 1024;

export class CheckLoop {
  readonly #command: readonly string[];
  readonly #mirror: Mirror;
  /** A link to standard input, placed in the configuration's directory so that `default-path config` works. */
  readonly #pipe: string;
  // oxlint-disable-next-line haptic/no-ambient-time -- text that HAProxy quotes must not be able to imitate it
  readonly #marker = randomUUID();
  #shell: ChildProcessByStdio<Writable, Readable, null> | undefined;

  /** `command` lacks the `-f` option. */
  constructor(command: readonly string[], mirror: Mirror) {
    this.#mirror = mirror;
    this.#pipe = `${mirror.config}.pipe`;
    this.#command = [...command, "-f", this.#pipe];
    symlinkSync("/dev/stdin", this.#pipe);
  }

  /**
   * Checks the files that are now in the mirror, the temporary directory with the pod's layout. Calls must not overlap.
   */
  async run(signal: AbortSignal): Promise<SpawnResult> {
    signal.throwIfAborted();
    const shell = (this.#shell ??= this.#start());
    const { promise, resolve, reject } = Promise.withResolvers<{ code: number; text: string }>();
    let text = "";
    const onData = (chunk: string): void => {
      text += chunk;
      const end = new RegExp(`${this.#marker}(\\d+)\\n`).exec(text);
      if (end !== null) resolve({ code: Number(end[1]), text: text.slice(0, Math.min(end.index, MAX_OUTPUT)) });
      // Truncate long output but keep its tail, which may hold the start of the end-of-check marker.
      else if (text.length > 2 * MAX_OUTPUT) text = text.slice(0, MAX_OUTPUT) + text.slice(-64);
    };
    const onLost = (cause?: unknown): void => reject(new HaproxyBinaryError("the check's shell exited", { cause }));
    const onAbort = (): void => reject(signal.reason);
    shell.stdout.on("data", onData);
    shell.on("error", onLost).on("exit", onLost);
    signal.addEventListener("abort", onAbort);
    try {
      shell.stdin.write("\n");
      const { code, text: raw } = await promise;
      const output = raw.replaceAll(this.#pipe, this.#mirror.config);
      return { code, cpuMs: 0, output };
    } catch (error) {
      this.close();
      throw error;
    } finally {
      shell.stdout.off("data", onData);
      shell.off("error", onLost).off("exit", onLost);
      signal.removeEventListener("abort", onAbort);
    }
  }

  /** Kills the shell and HAProxy. A later `run` starts them again. */
  close(): void {
    const pid = this.#shell?.pid;
    this.#shell = undefined;
    try {
      if (pid !== undefined) process.kill(-pid, "SIGKILL");
    } catch {
      // The process group has already ended.
    }
  }

  #start(): ChildProcessByStdio<Writable, Readable, null> {
    const { config, directory } = this.#mirror;
    const shell = spawn("/bin/sh", ["-c", SCRIPT, "haptic-check", this.#marker, config, ...this.#command], {
      cwd: directory,
      detached: true,
      env: checkEnvironment(process.env),
      stdio: ["pipe", "pipe", "ignore"],
    });
    const onLost = (): void => {
      if (this.#shell === shell) this.close();
    };
    shell.on("error", onLost).on("exit", onLost);
    shell.stdin.on("error", onLost);
    shell.stdout.setEncoding("utf8");
    return shell;
  }
}
