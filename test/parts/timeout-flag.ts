import { scaled } from "../support/time-factor.ts";

/** The `--timeout` of kubectl or Helm, scaled by the time factor. Write a deadline that a test asserts as a plain flag. */
export const timeoutFlag = (seconds: number): string => `--timeout=${scaled(seconds)}s`;
