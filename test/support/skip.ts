/**
 * Skips tests that this machine cannot run, and lists them with the reason. The runner fails a file that skips a test
 * in any other way.
 */
import { spawnSync } from "node:child_process";
import type { Test } from "uvu";
import { type Skip, skips } from "./report.ts";

/**
 * Returns `test` if `missing` is undefined. Otherwise returns a replacement that skips each test with that reason.
 *
 *     const test = needing(base, isRoot ? undefined : "needs root for a network namespace");
 */
export function needing<T>(test: Test<T>, missing: string | undefined): Test<T> {
  return missing === undefined ? test : skipAll(test, { reason: missing });
}

/** Like `needing`, for tests of something that HAProxy has had only since the version `first`. */
export function fromHaproxy<T>(test: Test<T>, first: string, version: string): Test<T> {
  const isOlder = version.localeCompare(first, "en", { numeric: true }) < 0;
  return isOlder ? skipAll(test, { reason: `applies only from HAProxy ${first}`, isExpected: true }) : test;
}

function skipAll<T>(test: Test<T>, skip: Omit<Skip, "name">): Test<T> {
  const ignore = (): void => undefined;
  const skipping = (name: string): void => {
    skips.push({ name, ...skip });
    test.skip(name);
  };
  return Object.assign(skipping, {
    only: skipping,
    skip: skipping,
    before: Object.assign(ignore, { each: ignore }),
    after: Object.assign(ignore, { each: ignore }),
    run: () => test.run(),
  });
}

/** The skip reason for tests that need root, or undefined when running as root. */
export function missingRoot(): string | undefined {
  return process.getuid?.() === 0 ? undefined : "needs root";
}

/** The skip reason for tests that need these programs on PATH, or undefined if all are there. */
export function missingTools(...programs: string[]): string | undefined {
  const absent = programs.filter((program) => spawnSync("sh", ["-c", 'command -v "$0"', program]).status !== 0);
  return absent.length === 0 ? undefined : `needs ${absent.join(", ")}`;
}
