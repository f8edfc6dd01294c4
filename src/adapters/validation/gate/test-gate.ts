/** Runs validation tests for the controller in a child process, which shares neither its event loop nor its heap. */
import { fork } from "node:child_process";
import { addAbortListener } from "node:events";
import pLimit from "p-limit";
import { ControllerError } from "../../../common/errors.ts";
import { packagePath } from "../../../common/package-path.ts";
import { type Assembled, fieldPath, GLOBAL_TEST } from "../../../engine/config/index.ts";
import { findRepeatedFailures } from "../failures.ts";
import { listTests } from "../run-suite.ts";
import { findFixedTime } from "../scenario.ts";
import type { SuiteResult } from "../types.ts";
import { digestInput } from "./input-digest.ts";
import type { GateRequest, GateResponse, SuiteRequest } from "./messages.ts";

const ENTRY = import.meta.filename.endsWith(".ts") ? "src/cli/validate/test-process.ts" : "dist/test-process.mjs";
const MAX_REPORTED_FAILURES = 20;

/** Settles once the process has exited. */
function runInProcess(request: SuiteRequest, signal: AbortSignal): Promise<SuiteResult> {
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

/** The revision that the chart and `--library` give a bundled library ends with a digest of its content. */
const GENERATED_REVISION = /@(?:[\w-]+-)?[0-9a-f]{16}$/;

/** The user's tests that run at the real time, and so can start to fail with an unchanged input. */
function listTimeDependentTests({ spec, isolatedTests, members, origins }: Assembled): string[] {
  const tests = spec.validationTests ?? {};
  return listTests(spec).filter((name) => {
    const isIsolated = isolatedTests.names.includes(name);
    const inheritedTime = isIsolated ? undefined : tests[GLOBAL_TEST]?.now;
    if (findFixedTime(tests[name]!, inheritedTime) !== undefined) return false;
    // A user's library can have the isolated-tests annotation too.
    const object = origins.get(fieldPath("spec", "validationTests", name))?.object;
    const member = members.find((each) => each.startsWith(`${object}@`)) ?? "";
    const isBundled = isIsolated && GENERATED_REVISION.test(member);
    return !isBundled;
  });
}

/** The passes that this or another process has seen. */
interface PassRecord {
  /** The digests of their inputs. */
  readonly digests: readonly string[];
  readonly add: (digest: string) => void;
  /** Called with the number of tests that need not run. */
  readonly onReused: (count: number) => void;
}

export class TestGate {
  readonly #onResult: (result: SuiteResult) => void;
  /**
   * The last result. A configuration is validated again when watched objects change, but its tests do not depend on
   * them.
   */
  #last: { readonly key: string; readonly failure: string | undefined } | undefined;
  readonly #serialize = pLimit(1);

  constructor(onResult: (result: SuiteResult) => void) {
    this.#onResult = onResult;
  }

  /** Resolves with a description of the failures, if any. Rejects when aborted or when the tests could not run. */
  async check(request: GateRequest, signal: AbortSignal, record?: PassRecord): Promise<string | undefined> {
    const all = listTests(request.assembled.spec);
    if (all.length === 0) return undefined;
    const key = digestInput(request);
    if (this.#last?.key === key) return this.#last.failure;
    const timeDependent = listTimeDependentTests(request.assembled);
    const reusableCount = all.length - timeDependent.length;
    const hasPassed = record?.digests.includes(key) === true;
    if (hasPassed) record.onReused(reusableCount);
    const failure = await this.#run({ ...request, names: hasPassed ? timeDependent : all }, signal);
    if (failure === undefined && !hasPassed && reusableCount > 0) record?.add(key);
    this.#last = { key, failure };
    return failure;
  }

  async #run(request: SuiteRequest, signal: AbortSignal): Promise<string | undefined> {
    if (request.names.length === 0) return undefined;
    // A burst of edits must not pile up processes: the aborted one exits first.
    const result = await this.#serialize(() => runInProcess(request, signal));
    this.#onResult(result);
    return describeFailures(result);
  }
}
