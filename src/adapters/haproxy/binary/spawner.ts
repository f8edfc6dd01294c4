/**
 * A small shell process that starts child processes for this one. Forking a large Node process copies its page tables,
 * which takes 20 ms for a controller, so the shell is forked once at startup and does all later forks.
 *
 * A request is one line with fields separated by US (0x1f): ID, output file, directory, niceness, command, arguments.
 * The shell replies `S id pid` at the start and `E id status user system`, with CPU times, at the end. It exits when
 * its input closes.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { open, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { HaproxyBinaryError } from "../../../common/errors.ts";
import { checkEnvironment } from "./environment.ts";
import { claimScratch, type Scratch } from "./scratch.ts";

const SEPARATOR = "\x1f";

const SCRIPT = `
set -f
us=$(printf '\\037')
idle=
chrt --idle 0 true && idle='chrt --idle 0'
while IFS= read -r line; do
  IFS=$us
  set -- $line
  unset IFS
  id=$1 out=$2 dir=$3 level=$4
  shift 4
  {
    cd "$dir" || { printf 'E %s 127\\n' "$id"; exit; }
    [ "$level" = 19 ] && set -- $idle "$@"
    nice -n "$level" "$@" >"$out" 2>&1 </dev/null &
    pid=$!
    printf 'S %s %s\\n' "$id" "$pid"
    wait "$pid"
    status=$?
    command times >"$out.times" && { read -r cpu; read -r cpu; } <"$out.times"
    printf 'E %s %s %s\\n' "$id" "$status" "$cpu"
  } &
done
`;

export interface SpawnRequest {
  /** Program and arguments; none may be empty or hold a line end or control character. */
  readonly command: readonly string[];
  readonly cwd: string;
  /** Killed (SIGKILL) when aborted; `run` then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  /**
   * 0–19, default 0. At 19 the command also gets the idle scheduling policy if `chrt` can set it, so that a process
   * that wakes up preempts it at once.
   */
  readonly nice?: number;
  /** Bytes of output kept, from the start; default 64 KiB. */
  readonly outputLimit?: number;
}

export interface SpawnResult {
  /** Exit status; 128 + n when ended by signal n, 126 or 127 when it could not be started. */
  readonly code: number;
  /** Standard output and error together. */
  readonly output: string;
  /** User and system time, in steps of the kernel's clock tick. */
  readonly cpuMs: number;
}

export interface Spawner {
  run(request: SpawnRequest): Promise<SpawnResult>;
  /** Kills running children and stops the shell. */
  close(): Promise<void>;
}

interface Running {
  pid: number | undefined;
  readonly kill: () => void;
  readonly ended: (code: number, cpuMs: number) => void;
  readonly failed: (error: Error) => void;
}

/** Converts a value of the shell's `times`, such as `1m2.5s`, to milliseconds. */
function parseCpuTime(text = "0m0s"): number {
  const [minutes, seconds = ""] = text.replace(",", ".").split("m");
  return Number(minutes) * 60_000 + Number.parseFloat(seconds) * 1_000 || 0;
}

/** Creates a spawner whose shell starts on the first request or on `warm`. Children get only `environment`. */
export function createSpawner(
  environment: NodeJS.ProcessEnv = checkEnvironment(process.env),
): Spawner & { warm(): Promise<void> } {
  const running = new Map<number, Running>();
  let shell: ChildProcess | undefined;
  let folder: Promise<Scratch> | undefined;
  let nextId = 1;
  let closed = false;

  const lost = (child: ChildProcess, cause: string): void => {
    if (shell === child) shell = undefined;
    for (const [id, entry] of running) {
      running.delete(id);
      entry.failed(new HaproxyBinaryError(`the spawner process exited: ${cause}`));
    }
  };

  const start = (): ChildProcess => {
    if (shell !== undefined) return shell;
    const child = spawn("/bin/sh", ["-c", SCRIPT], { stdio: ["pipe", "pipe", "ignore"], env: { ...environment } });
    child.on("error", (error) => lost(child, error.message));
    child.on("exit", (code, signal) => lost(child, `status ${code ?? signal}`));
    child.stdin.on("error", (error) => lost(child, error.message));
    createInterface({ input: child.stdout }).on("line", (line) => respond(line));
    hold(child, false);
    shell = child;
    return child;
  };

  const respond = (line: string): void => {
    const [word, idText, value, user, system] = line.split(" ");
    const id = Number(idText);
    const entry = running.get(id);
    if (entry === undefined) return;
    if (word === "S") {
      entry.pid = Number(value);
      entry.kill();
    } else if (word === "E") {
      running.delete(id);
      if (running.size === 0 && shell !== undefined) hold(shell, false);
      entry.ended(Number(value), parseCpuTime(user) + parseCpuTime(system));
    }
  };

  const warm = async (): Promise<void> => {
    start();
    await (folder ??= claimScratch(tmpdir(), "haptic-spawn-"));
  };

  const run = async (request: SpawnRequest): Promise<SpawnResult> => {
    if (closed) throw new HaproxyBinaryError("the spawner is closed");
    const fields = [request.cwd, String(request.nice ?? 0), ...request.command];
    // oxlint-disable-next-line no-control-regex -- control characters are exactly what must not pass
    if (fields.some((field) => field === "" || /[\u0000-\u001f\u007f]/.test(field))) {
      throw new HaproxyBinaryError("a command for a child process is empty or holds a control character");
    }
    request.signal.throwIfAborted();
    await warm();
    const id = nextId++;
    const out = join((await (folder as Promise<Scratch>)).directory, String(id));
    try {
      const [code, cpuMs] = await new Promise<[number, number]>((resolve, reject) => {
        const entry: Running = {
          pid: undefined,
          kill: () => {
            if (request.signal.aborted && entry.pid !== undefined) killQuietly(entry.pid);
          },
          ended: (...result) => {
            request.signal.removeEventListener("abort", entry.kill);
            resolve(result);
          },
          failed: reject,
        };
        running.set(id, entry);
        hold(start(), true);
        request.signal.addEventListener("abort", entry.kill);
        start().stdin?.write(`${[id, out, ...fields].join(SEPARATOR)}\n`);
      });
      request.signal.throwIfAborted();
      const output = await readHead(out, request.outputLimit ?? 64 * 1024);
      return { code, cpuMs, output };
    } finally {
      await Promise.allSettled([unlink(out), unlink(`${out}.times`)]);
    }
  };

  const close = async (): Promise<void> => {
    closed = true;
    for (const entry of running.values()) if (entry.pid !== undefined) killQuietly(entry.pid);
    const child = shell;
    if (child !== undefined && child.exitCode === null) {
      const gone = new Promise<void>((resolve) => child.once("exit", () => resolve()));
      child.ref();
      child.stdin?.end();
      await gone;
    }
    if (folder !== undefined) await (await folder).close();
  };

  return { run, warm, close };
}

/** Sets whether the shell keeps this process alive, which it should only while a request is running. */
function hold(child: ChildProcess, alive: boolean): void {
  for (const part of [child, child.stdin, child.stdout] as ({ ref?(): void; unref?(): void } | null)[]) {
    if (alive) part?.ref?.();
    else part?.unref?.();
  }
}

function killQuietly(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // The process has already exited.
  }
}

async function readHead(path: string, limit: number): Promise<string> {
  const file = await open(path, "r").catch(() => undefined);
  if (file === undefined) return "";
  try {
    const buffer = Buffer.alloc(limit);
    const { bytesRead } = await file.read(buffer, 0, limit, 0);
    return buffer.toString("utf8", 0, bytesRead);
  } finally {
    await file.close();
  }
}
