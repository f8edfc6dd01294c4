/**
 * In the `ci` tier and with `--strict`, a test that was skipped for a missing "part" (an external dependency, such as
 * helm) is a failure. One that lacks HAProxy is a failure in every tier.
 */
import type { JobResult } from "./execute.ts";

/** Privileges cannot be installed, so the `ci` tier skips tests that lack them. */
export const PRIVILEGES = ["needs root", "needs a network namespace"];

/** Turns a skip into a failure if its reason matches `required` and mentions none of the `allowed` parts. */
export function failMissingParts(result: JobResult, required: RegExp, allowed: readonly string[]): JobResult {
  const excuses = allowed.filter((name) => name !== "").map((name) => name.toLowerCase());
  const { kept = [], failing = [] } = Object.groupBy(result.skips, ({ reason, isExpected }) =>
    isExpected || !required.test(reason) || excuses.some((name) => reason.toLowerCase().includes(name))
      ? "kept"
      : "failing",
  );
  const complaints = [...new Set(failing.map(({ reason }) => reason))].map(
    (reason) => `${reason}. Install the part, or name it with --allow-missing`,
  );
  return {
    ...result,
    skips: kept,
    skipped: result.skipped - failing.length,
    failed: result.failed + failing.length,
    complaints: [...result.complaints, ...complaints],
  };
}
