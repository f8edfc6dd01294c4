/** Finds failures that several tests share, so that a report states a mistake in a common template only once. */
import type { AssertionResult, TestResult } from "./types.ts";

const SHARED_CHECKS = new Set(["rendering", "deployed_context", "haproxy_valid"]);

/** The failed checks that repeat an earlier error, each with the name of the test that had it first. */
export function findRepeatedFailures(tests: readonly TestResult[]): Map<AssertionResult, string> {
  const firstTests = new Map<string, string>();
  const repeated = new Map<AssertionResult, string>();
  for (const { testName, assertions } of tests) {
    for (const assertion of assertions) {
      if (assertion.error === undefined || !SHARED_CHECKS.has(assertion.type)) continue;
      // Ignore line numbers, which vary with each test's fixtures.
      const cause = assertion.error.replaceAll(/haproxy\.cfg:\d+/g, "");
      const first = firstTests.get(cause);
      if (first === undefined) firstTests.set(cause, testName);
      else repeated.set(assertion, first);
    }
  }
  return repeated;
}
