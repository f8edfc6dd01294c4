/** Runs the validation tests of a configuration. The command line and the controller share this runner. */
import { availableParallelism } from "node:os";
import pLimit from "p-limit";
import { mapConcurrently } from "../../common/concurrency.ts";
import { GLOBAL_TEST, type HAProxyTemplateConfigSpec } from "../../engine/config/index.ts";
import { capabilitiesOf } from "../haproxy/index.ts";
import type { Schemas } from "../../engine/templating/index.ts";
import { CheckPool } from "./check-pool.ts";
import { createFixtureLoader } from "./fixtures.ts";
import { runTest, type TestEnvironment } from "./run-test.ts";
import type { EvaluateRequests, SuiteResult, TestResult } from "./types.ts";

export interface SuiteOptions extends Pick<
  TestEnvironment,
  "spec" | "program" | "isolatedTests" | "signal" | "keepOutput" | "prefersDeployed" | "locate"
> {
  readonly schemas?: Schemas | undefined;
  readonly haproxy: {
    readonly path: string;
    readonly version: string;
    readonly features?: readonly string[] | undefined;
  };
  readonly evaluateRequests: EvaluateRequests;
  /** The tests to run. Default: all. */
  readonly names?: readonly string[];
  /** Tests removed by `requires` or `requiresFields`, with the reason. They are reported as skipped. */
  readonly stripped?: Readonly<Record<string, string>>;
  /** Parallel `haproxy -c` processes, and parallel private HAProxies. Default, and for 0: the number of CPUs. */
  readonly workers?: number;
  /** Masks the input that HAProxy quotes. Set it if others than the author see the results. */
  readonly masksInput?: boolean;
  readonly onResult?: (result: TestResult) => void;
}

export function listTests(spec: HAProxyTemplateConfigSpec): string[] {
  return Object.keys(spec.validationTests ?? {})
    .filter((name) => name !== GLOBAL_TEST)
    .sort();
}

/** Returns a function that gives the elapsed seconds. */
export function startStopwatch(): () => number {
  // oxlint-disable-next-line haptic/no-ambient-time -- durations are only reported
  const now = (): number => performance.now();
  const start = now();
  return () => Math.round(now() - start) / 1000;
}

/** Rejects only when aborted or when HAProxy cannot run. */
export async function runSuite(options: SuiteOptions): Promise<SuiteResult> {
  const { spec, haproxy, signal, stripped = {}, names = listTests(spec) } = options;
  const elapsed = startStopwatch();
  const workers = options.workers || availableParallelism();
  const { masksInput = false, evaluateRequests } = options;
  const checks = new CheckPool(haproxy.path, workers, signal, masksInput);
  const limit = pLimit(workers);
  const shared = { aliases: Object.keys(spec.watchedResources ?? {}), haproxy: haproxy.path, masksInput, signal };
  const environment: TestEnvironment = {
    ...options,
    checks,
    send: ({ source }, assertions) =>
      limit(() => evaluateRequests({ ...shared, ...source, now: source.context.now! }, assertions)),
    haproxyVersion: haproxy.version,
    capabilities: capabilitiesOf(haproxy.version, haproxy.features),
    loadFixtures: createFixtureLoader(spec, options.schemas),
  };
  // More tests than checkers are in flight, so that the next output is ready when a check ends. One worker means
  // sequential.
  const tests = await mapConcurrently(names, workers === 1 ? 1 : 2 * workers, async (testName) => {
    signal.throwIfAborted();
    const duration = startStopwatch();
    const test = spec.validationTests?.[testName];
    const outcome =
      test === undefined
        ? { passed: false, skipped: stripped[testName] ?? "not defined", assertions: [] }
        : await runTest(testName, test, environment);
    const result: TestResult = { testName, description: test?.description, duration: duration(), ...outcome };
    options.onResult?.(result);
    return result;
  }).finally(() => checks.close());

  const passedTests = tests.filter(({ passed }) => passed).length;
  const skippedTests = tests.filter(({ skipped }) => skipped !== undefined).length;
  return {
    totalTests: tests.length,
    passedTests,
    failedTests: tests.length - passedTests - skippedTests,
    skippedTests,
    haproxyChecks: checks.count,
    duration: elapsed(),
    tests,
  };
}
