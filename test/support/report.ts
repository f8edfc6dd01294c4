/** Collects a test file's skips and benchmark rows, which the runner reads when the file has finished. */

export interface Skip {
  readonly name: string;
  readonly reason: string;
  /** No machine could run it, so the skip is never a failure. */
  readonly isExpected?: boolean;
}

/** A line of the bench's table; times are milliseconds unless the name says another unit. */
export interface Row {
  /** For example `endpoint change, event to served`. */
  readonly name: string;
  readonly objects: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
  /** The p50 of the baseline measured in the same run, if there is one. */
  readonly floor?: number;
  /** p50 / floor. */
  readonly ratio?: number;
}

export const skips: Skip[] = [];
export const rows: Row[] = [];

/** Adds a row to the bench's table (and to the file that `--json` names). */
export function recordRow(row: Row): void {
  rows.push(row);
}
