/**
 * Runs child processes and guarantees their cleanup. Each has its own process group, so that Ctrl-C reaches only
 * `haptic dev`, which stops them in order. A small watcher process outlives it: when its pipe closes, even after a
 * crash, the watcher kills the remaining groups and removes the folder.
 */
import { type ChildProcess, spawn } from "node:child_process";

/**
 * Tracks process groups from `+GROUP` and `-GROUP` lines. At EOF it kills the remaining ones, and removes the folder $1
 * unless $2 is set.
 */
const WATCHER = `
trap '' INT TERM HUP
groups=" "
while read -r line; do
  case $line in
    +*) groups="$groups\${line#+} " ;;
    -*) id=\${line#-}; groups=$(printf '%s' "$groups" | sed "s/ $id / /") ;;
  esac
done
for group in $groups; do kill -s TERM -- "-$group" 2>/dev/null; done
[ "$groups" = " " ] || sleep 1
for group in $groups; do kill -s KILL -- "-$group" 2>/dev/null; done
[ -n "$2" ] || rm -rf -- "$1"
`;

export interface ProcessSpec {
  readonly command: string;
  readonly args: readonly string[];
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly folder?: string;
  /** Receives each line of stdout and stderr. */
  readonly onLine: (line: string) => void;
  /** Opens an IPC channel. It closes when this process dies, so that a Node child can exit too. */
  readonly channel?: boolean;
}

export interface RunningProcess {
  readonly pid: number;
  /** Resolves with the exit status: `exit code 0`, `signal SIGKILL`. */
  readonly ended: Promise<string>;
  /** Sends TERM to the group, KILL after `graceMs`; resolves when the process is gone. */
  end(graceMs: number): Promise<void>;
}

function signalGroup(group: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-group, signal);
  } catch {
    // The process group has already exited.
  }
}

/** Calls `onLine` for each line of stdout and stderr, including a last line without a newline. */
function lines(child: ChildProcess, onLine: (line: string) => void): void {
  for (const stream of [child.stdout, child.stderr]) {
    let rest = "";
    stream?.setEncoding("utf8").on("data", (text: string) => {
      const parts = (rest + text).split("\n");
      rest = parts.pop() ?? "";
      for (const line of parts) onLine(line);
    });
    stream?.on("end", () => rest !== "" && onLine(rest));
  }
}

export class ProcessSupervisor {
  readonly #watcher: ChildProcess;
  readonly #running = new Set<RunningProcess>();

  /** `folder` is removed after all processes have exited, unless `keep` is set. */
  constructor(folder: string, keep = false) {
    this.#watcher = spawn("/bin/sh", ["-c", WATCHER, "haptic-dev-watcher", folder, keep ? "keep" : ""], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
      cwd: "/",
    });
    // Ignore the pipe error if the watcher exits early. clear() waits for its exit.
    this.#watcher.stdin!.on("error", () => undefined);
    this.#watcher.unref();
  }

  start(spec: ProcessSpec): RunningProcess {
    const child = spawn(spec.command, [...spec.args], {
      detached: true,
      stdio: ["ignore", "pipe", "pipe", ...(spec.channel === true ? (["ipc"] as const) : [])],
      env: { ...(spec.environment ?? process.env) },
      ...(spec.folder === undefined ? {} : { cwd: spec.folder }),
    });
    const { pid } = child;
    if (pid !== undefined) this.#watcher.stdin!.write(`+${pid}\n`);
    lines(child, spec.onLine);
    const ended = new Promise<string>((done) => {
      child.on("error", (error) => done(error.message));
      child.on("exit", (code, signal) => done(signal === null ? `exit code ${code}` : `signal ${signal}`));
    });
    const running: RunningProcess = {
      pid: pid ?? 0,
      ended,
      end: async (graceMs) => {
        if (pid === undefined) return;
        signalGroup(pid, "SIGTERM");
        const killTimer = setTimeout(() => signalGroup(pid, "SIGKILL"), graceMs);
        await ended;
        clearTimeout(killTimer);
      },
    };
    this.#running.add(running);
    void ended.then(() => {
      this.#running.delete(running);
      if (pid === undefined) return;
      // Kill any children that the process left in its group, as a container runtime would.
      signalGroup(pid, "SIGKILL");
      this.#watcher.stdin!.write(`-${pid}\n`);
    });
    return running;
  }

  /** Stops all remaining processes and removes the folder. */
  async clear(graceMs: number): Promise<void> {
    await Promise.all([...this.#running].map((running) => running.end(graceMs)));
    const gone = new Promise<void>((done) => {
      if (this.#watcher.exitCode !== null) return done();
      this.#watcher.on("exit", () => done());
    });
    this.#watcher.ref();
    this.#watcher.stdin!.end();
    await gone;
  }
}
