/** A Node.js process, in a process group of its own, that runs test files one after another. */
import { type ChildProcess, fork } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import type { Row, Skip } from "../report.ts";
import { scaled } from "../time-factor.ts";

/** The Node.js hardening flags that HAPTIC runs with. The directive `open realm` turns them off for a test file. */
const CLOSED_REALM = ["--disallow-code-generation-from-strings", "--disable-proto=throw"];
/** A process of its own has the product's small young generation. A shared one measures no memory, and collects less often. */
const OWN_HEAP = ["--max-semi-space-size=4"];
const SHARED_HEAP = ["--min-semi-space-size=32", "--max-semi-space-size=32"];
/** After its tests, a process ends itself within seconds, unless its main thread is blocked. */
const BLOCKED_MS = scaled(30_000);

export interface Request {
  readonly file: string;
  readonly env: NodeJS.ProcessEnv;
}

export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** Tests that uvu itself counted as skipped. */
  readonly skipped: number;
  readonly suites: number;
  readonly skips: readonly Skip[];
  readonly rows: readonly Row[];
}

/** The process sends the outcome when the tests have ended, and "ready" if it can take another file. */
export type Message = Outcome | "ready";

export interface Run {
  readonly outcome: Outcome | undefined;
  readonly output: string;
  /** A signal or an exit code other than 0. */
  readonly abnormalExit: string | undefined;
  readonly isTimedOut: boolean;
}

const running = new Set<TestProcess>();

export function killAll(): void {
  for (const each of running) each.kill();
}

function readProcessStatus(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/stat`, "latin1");
  } catch {
    return "";
  }
}

export class TestProcess {
  /** The files that it has run. */
  readonly files: string[] = [];
  readonly #isShared: boolean;
  readonly #child: ChildProcess;
  readonly #exited: Promise<string | undefined>;
  #chunks: Buffer[] = [];

  /** With `only`, the process runs that file and exits. */
  constructor(openRealm: boolean, env: NodeJS.ProcessEnv, only?: Request) {
    this.#isShared = only === undefined;
    this.#child = fork(new URL("child-process.ts", import.meta.url), only === undefined ? [] : [only.file], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      detached: true,
      execArgv: [...(openRealm ? [] : CLOSED_REALM), ...(this.#isShared ? SHARED_HEAP : OWN_HEAP), "-C", "development"],
      env: { ...process.env, FORCE_COLOR: "0", ...env, ...only?.env },
    });
    running.add(this);
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      stream.on("data", (chunk: Buffer) => this.#chunks.push(chunk));
    }
    // "exit", not "close": a process that a test left behind may hold the pipes open for ever.
    this.#exited = new Promise((done) =>
      this.#child.on("exit", (code, signal) => {
        this.kill();
        done(code === 0 ? undefined : (signal ?? `exit code ${code}`));
      }),
    );
  }

  get isAlive(): boolean {
    return running.has(this);
  }

  /** Resolves when the process has exited, or is ready for another file. */
  async run(request: Request, limitMs: number): Promise<Run> {
    this.files.push(request.file);
    this.#chunks = [];
    let outcome: Outcome | undefined;
    let isTimedOut = false;
    let isBlocked = false;
    let timer = setTimeout(() => {
      isTimedOut = true;
      this.kill();
    }, limitMs);
    // When its event loop ends, Node.js can wait for ever for its own threads: https://github.com/nodejs/node/issues/54918
    const killBlocked = (): void => {
      isBlocked = true;
      this.#chunks.push(Buffer.from("\n  note: the file has ended, but its process was blocked and has been killed\n"));
      this.kill();
    };
    const ready = new Promise<undefined>((done) =>
      this.#child.removeAllListeners("message").on("message", (message: Message) => {
        // Output that was written before the message may arrive later in this turn of the event loop.
        if (message === "ready") return void setImmediate(() => done(undefined));
        outcome = message;
        clearTimeout(timer);
        timer = setTimeout(killBlocked, BLOCKED_MS).unref();
      }),
    );
    // If sending fails, the process has exited, which the result reports.
    if (this.#isShared) this.#child.send(request, () => undefined);
    const exit = await Promise.race([ready, this.#exited]);
    const abnormalExit = isBlocked ? undefined : exit;
    clearTimeout(timer);
    if (this.isAlive && this.#hasChildren()) await this.close();
    return { outcome, output: Buffer.concat(this.#chunks).toString("utf8"), abnormalExit, isTimedOut };
  }

  /** Lets a process that is ready exit, so that its exit handlers remove their files. */
  async close(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    const timer = setTimeout(() => this.kill(), scaled(10_000));
    await this.#exited;
    clearTimeout(timer);
  }

  kill(): void {
    if (!running.delete(this)) return;
    try {
      process.kill(-this.#child.pid!, "SIGKILL");
    } catch {
      // The group is gone already.
    }
  }

  #hasChildren(): boolean {
    const leader = String(this.#child.pid);
    // The command's name is followed by the state, the parent and the process group.
    const isMember = new RegExp(`\\) [^Z] \\d+ ${leader} `);
    return readdirSync("/proc").some(
      (pid) => /^\d+$/.test(pid) && pid !== leader && isMember.test(readProcessStatus(pid)),
    );
  }
}
