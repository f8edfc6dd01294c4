/** The human-readable test report. */
import { styleText } from "node:util";
import {
  type AssertionResult,
  findRepeatedFailures,
  type SuiteResult,
  type TestResult,
} from "../../adapters/validation/index.ts";

const indent = (text: string, width: number): string => text.replaceAll(/^/gm, " ".repeat(width));
const mark = (passed: boolean): string => (passed ? styleText("green", "✓") : styleText("red", "✗"));

export function formatAssertion({
  passed,
  description,
  target,
  field,
  position,
  error,
  excerpt,
}: AssertionResult): string {
  const title = target === undefined ? description : `${description} [${target}]`;
  if (passed) return title;
  const where = position === undefined ? field : `${position.file}:${position.line}`;
  return `${title} (${where})\n${indent(`Error: ${error}${excerpt === undefined ? "" : `\n${excerpt}`}`, 2)}`;
}

function formatTest(test: TestResult, verbose: boolean, repeated: ReadonlyMap<AssertionResult, string>): string[] {
  if (test.skipped !== undefined) return [`${styleText("yellow", "⊘")} ${test.testName} skipped: ${test.skipped}`];
  const lines = [`${mark(test.passed)} ${test.testName} (${test.duration.toFixed(3)}s)`];
  if (test.description !== undefined && (verbose || !test.passed)) lines.push(indent(test.description.trimEnd(), 2));
  for (const warning of test.warnings ?? []) lines.push(`  Warning: ${warning}`);
  for (const assertion of test.assertions) {
    const first = verbose ? undefined : repeated.get(assertion);
    if (first !== undefined) {
      lines.push(`  ${mark(false)} ${assertion.description}: the same error as in ${first}`);
    } else if (verbose || !assertion.passed) {
      lines.push(indent(`${mark(assertion.passed)} ${formatAssertion(assertion)}`, 2));
    }
  }
  if (test.assertions.some((assertion) => !assertion.passed && assertion.target !== undefined)) {
    for (const event of test.events ?? []) lines.push(`  Event: ${event}`);
  }
  for (const [target, text] of Object.entries(test.rendered ?? {})) {
    if (text !== "") lines.push(`==> ${test.testName}: ${target} <==`, text);
  }
  return lines;
}

export function formatSummary(
  { tests, passedTests, failedTests, skippedTests, totalTests, duration }: Omit<SuiteResult, "haproxyChecks">,
  verbose = false,
): string {
  const skipped = skippedTests === 0 ? "" : `${skippedTests} skipped, `;
  const footer = `Tests: ${passedTests} passed, ${failedTests} failed, ${skipped}${totalTests} total (${duration.toFixed(3)}s)`;
  const repeated = findRepeatedFailures(tests);
  return [...tests.flatMap((test) => formatTest(test, verbose, repeated)), "", footer, ""].join("\n");
}
