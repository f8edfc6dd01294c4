/** Runs validation tests for the controller in a child process, which shares neither its event loop nor its heap. */
import { fork } from "node:child_process";
import { hash } from "node:crypto";
import { addAbortListener } from "node:events";
import { createLimiter } from "../../../common/concurrency.ts";
import { ControllerError } from "../../../common/errors.ts";
import { packagePath } from "../../../common/package-path.ts";
import { findRepeatedFailures } from "../failures.ts";
import { listTests } from "../run-suite.ts";
import type { SuiteResult } from "../types.ts";
import type { GateRequest, GateResponse } from "./messages.ts";

const ENTRY = import.meta.filename.endsWith(".ts") ? "src/cli/validate/test-process.ts" : "dist/test-process.mjs";
const MAX_REPORTED_FAILURES = 20;

/** Settles once the process has exited. */
function runInProcess(request: GateRequest, signal: AbortSignal): Promise<SuiteResult> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const execArgv = process.execArgv.filter((flag) => /^--(disallow-|disable-|max-|v8-)/.test(flag));
    const child = fork(packagePath(ENTRY), {
      execArgv,
      // A mapping for each buffer saves memory only in a process that lives long.
      env: { ...process.env, MALLOC_MMAP_THRESHOLD_: undefined, MALLOC_MMAP_MAX_: undefined },
      serialization: "advanced",
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    // Unlike a kill, closing the channel lets the process remove its temporary files.
    const disconnect = (): void => {
      if (child.connected) child.disconnect();
    };
    const listener = addAbortListener(signal, disconnect);
    let response: GateResponse | undefined;
    const finish = (cause: string): void => {
      listener[Symbol.dispose]();
      if (response !== undefined && "result" in response) resolve(response.result);
      else reject(signal.reason ?? new ControllerError(`validation tests could not run: ${response?.error ?? cause}`));
    };
    child.once("message", (message: GateResponse) => {
      response = message;
      disconnect();
    });
    child.on("error", (error) => finish(error.message));
    child.once("exit", (code, killedBy) => finish(`the test process exited with ${code ?? killedBy}`));
    child.send(request);
  });
}

/** The message goes into the status, Events and logs, so it leaves out the excerpts of rendered output. */
function describeFailures({ tests, failedTests, totalTests }: SuiteResult): string | undefined {
  if (failedTests === 0) return undefined;
  const repeated = findRepeatedFailures(tests);
  const lines = tests
    .flatMap(({ assertions }) => assertions.filter((each) => !each.passed && !repeated.has(each)))
    .map(({ field, description, error }) => `${field}: ${description}: ${error}`);
  return [
    `${failedTests} of ${totalTests} validation tests failed; run haptic validate for details`,
    ...lines.slice(0, MAX_REPORTED_FAILURES),
  ].join("\n");
}

export class TestGate {
  readonly #onResult: (result: SuiteResult) => void;
  /**
   * The last result. A configuration is validated again when watched objects change, but its tests do not depend on
   * them.
   */
  #last: { readonly key: string; readonly failure: string | undefined } | undefined;
  readonly #serialize = createLimiter(1);

  constructor(onResult: (result: SuiteResult) => void) {
    this.#onResult = onResult;
  }

  /** Resolves with a description of the failures, if any. Rejects when aborted or when the tests could not run. */
  async check(request: GateRequest, signal: AbortSignal): Promise<string | undefined> {
    if (listTests(request.assembled.spec).length === 0) return undefined;
    const key = hash("sha256", JSON.stringify(request));
    if (this.#last?.key === key) return this.#last.failure;
    // A burst of edits must not pile up processes: the aborted one exits first.
    const result = await this.#serialize(() => runInProcess(request, signal));
    this.#onResult(result);
    this.#last = { key, failure: describeFailures(result) };
    return this.#last.failure;
  }
}
