/**
 * Runs jobs. A job fails if a test fails, or if it runs no test, skips one without a reason, exits early or exceeds its
 * time limit.
 */
import type { Job } from "./jobs.ts";
import { type Outcome, type Run, TestProcess } from "./test-process.ts";

export interface JobResult extends Outcome {
  readonly name: string;
  readonly output: string;
  readonly complaints: readonly string[];
  readonly tookMs: number;
}

const NO_OUTCOME: Outcome = { passed: 0, failed: 0, skipped: 0, suites: 0, skips: [], rows: [] };

function findProblem({ outcome, abnormalExit, isTimedOut }: Run, { limitMs }: Job): string | undefined {
  if (isTimedOut) return `exceeded its time limit of ${limitMs / 1_000} s; on a slow machine, set HAPTIC_TIME_FACTOR`;
  if (outcome === undefined) return `ended before its tests did (${abnormalExit ?? "exit code 0"})`;
  const { suites, passed, failed, skipped, skips } = outcome;
  if (suites === 0 || passed + failed + skipped === 0) return "ran no test: is `test.run()` missing?";
  if (abnormalExit !== undefined && failed === 0) return `all tests passed but the process failed (${abnormalExit})`;
  const silent = skipped - skips.length;
  return silent > 0 ? `skipped ${silent} tests without a reason, or left an \`only\`` : undefined;
}

/** Runs one job at a time. Jobs that share a process load Node.js, the sources and the libraries once. */
export class Executor {
  readonly #env: NodeJS.ProcessEnv;
  /** Processes that are ready for another file, by `openRealm`. */
  readonly #ready = new Map<boolean, TestProcess>();

  constructor(env: NodeJS.ProcessEnv) {
    this.#env = env;
  }

  async run(job: Job): Promise<JobResult> {
    const began = performance.now();
    const { name, file, env, openRealm, limitMs } = job;
    const isShared = job.sharesProcess && !job.alone;
    const child = isShared ? this.#sharedProcess(openRealm) : new TestProcess(openRealm, this.#env, { file, env });
    const earlier = [...child.files];
    const run = await child.run({ file, env }, limitMs);

    const outcome = run.outcome ?? NO_OUTCOME;
    const problem = findProblem(run, job);
    const failed = Math.max(outcome.failed, problem === undefined ? 0 : 1);
    const complaints = problem === undefined ? [] : [problem];
    if (failed > 0 && earlier.length > 0) {
      complaints.push(
        `shared its process with earlier files (the last was ${earlier.at(-1)}); name it to run it alone`,
      );
    }
    // The query that gives each file its own copies of the test modules would only clutter stack traces.
    const output = run.output.replaceAll(/\?for=[\w%.-]+/g, "");
    return { ...outcome, failed, name, output, complaints, tookMs: performance.now() - began };
  }

  async close(): Promise<void> {
    await Promise.all(this.#ready.values().map((child) => child.close()));
  }

  #sharedProcess(openRealm: boolean): TestProcess {
    if (!this.#ready.get(openRealm)?.isAlive) this.#ready.set(openRealm, new TestProcess(openRealm, this.#env));
    return this.#ready.get(openRealm)!;
  }
}
