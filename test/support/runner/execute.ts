/**
 * Runs one test file in its own process group. The file fails if a test fails, or if it runs no test, skips one without a
 * reason, exits early or exceeds its time limit.
 */
import { type ChildProcess, fork } from "node:child_process";
import type { Row, Skip } from "../report.ts";
import type { TestFile } from "./directives.ts";

/** The Node.js hardening flags that HAPTIC runs with. The directive `open realm` turns them off for a test file. */
const CLOSED_REALM = ["--disallow-code-generation-from-strings", "--disable-proto=throw"];
const COMMON = ["--max-semi-space-size=4", "-C", "development"];

export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** Tests that uvu itself counted as skipped. */
  readonly skipped: number;
  readonly suites: number;
  readonly skips: readonly Skip[];
  readonly rows: readonly Row[];
}

export interface FileResult extends Outcome {
  readonly file: string;
  readonly output: string;
  readonly complaints: readonly string[];
  readonly tookMs: number;
}

const running = new Set<ChildProcess>();

function endGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  try {
    process.kill(-child.pid!, signal);
  } catch {
    // The group is gone already.
  }
}

export function killAll(): void {
  for (const child of running) endGroup(child, "SIGKILL");
}

export function execute({ file, openRealm, limitMs: limit }: TestFile, env: NodeJS.ProcessEnv): Promise<FileResult> {
  const began = performance.now();
  return new Promise((done) => {
    const child = fork(new URL("child-process.ts", import.meta.url), [file], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      detached: true,
      execArgv: [...(openRealm ? [] : CLOSED_REALM), ...COMMON],
      env: { ...process.env, FORCE_COLOR: "0", ...env },
    });
    running.add(child);
    const chunks: Buffer[] = [];
    const complaints: string[] = [];
    let outcome: Outcome | undefined;
    child.stdout!.on("data", (chunk: Buffer) => chunks.push(chunk));
    child.stderr!.on("data", (chunk: Buffer) => chunks.push(chunk));
    child.on("message", (message) => {
      outcome = message as Outcome;
    });
    const timer = setTimeout(() => {
      complaints.push(`exceeded its time limit of ${limit / 1_000} s`);
      endGroup(child, "SIGKILL");
    }, limit);
    // "exit", not "close": a process that a test left behind may hold the pipes open for ever.
    child.on("exit", (code, signal) => {
      clearTimeout(timer);
      running.delete(child);
      endGroup(child, "SIGKILL");
      const counted = outcome ?? { passed: 0, failed: 0, skipped: 0, suites: 0, skips: [], rows: [] };
      if (outcome === undefined && complaints.length === 0) {
        complaints.push(`ended before its tests did (${signal ?? `exit code ${code}`})`);
      } else if (counted.suites === 0 || counted.passed + counted.failed + counted.skipped === 0) {
        if (complaints.length === 0) complaints.push("ran no test: is `test.run()` missing?");
      } else if (code !== 0 && counted.failed === 0 && complaints.length === 0) {
        complaints.push(`all tests passed but the process failed (${signal ?? `exit code ${code}`})`);
      }
      const silent = counted.skipped - counted.skips.length;
      if (silent > 0) complaints.push(`skipped ${silent} tests without a reason, or left an \`only\``);
      const output = Buffer.concat(chunks).toString("utf8");
      const tookMs = performance.now() - began;
      done({
        ...counted,
        failed: Math.max(counted.failed, complaints.length > 0 ? 1 : 0),
        file,
        output,
        complaints,
        tookMs,
      });
    });
  });
}
