/** The runner's console output. */
import type { Row } from "../report.ts";
import type { JobResult } from "./execute.ts";
import type { RecordedResult } from "./record.ts";

export function printResult(result: JobResult, repeat: string): void {
  const { name, passed, failed, skips, output, complaints, tookMs } = result;
  const counts = [
    `${passed} passed`,
    ...(failed ? [`${failed} failed`] : []),
    ...(skips.length ? [`${skips.length} skipped`] : []),
  ];
  process.stdout.write(`${failed ? "✘" : "•"} ${name}  ${counts.join(", ")}  (${(tookMs / 1_000).toFixed(1)} s)\n`);
  if (failed > 0 || /^ {2}note: /m.test(output)) process.stdout.write(`${output.trimEnd()}\n`);
  for (const complaint of complaints) process.stdout.write(`  ${name} ${complaint}\n`);
  if (failed > 0) process.stdout.write(`  repeat: ${repeat}\n`);
}

/** Prints the name and the first line of the message of each failed test, and how to repeat the job. */
function printFailures({ name: job, output, complaints }: JobResult, repeat: string): void {
  const tests = [...output.matchAll(/^ +FAIL +(.+)\n *(.{0,200})/gm)].map(([, name, why]) => `${name}: ${why}`);
  const hooks = output.match(/a \S+ hook failed: .{0,200}/g) ?? [];
  const lines = [...tests, ...hooks, ...complaints, `repeat: ${repeat}`];
  process.stdout.write(`failed, ${job}:\n${lines.map((line) => `  ${line}\n`).join("")}`);
}

export function printRows(rows: readonly Row[]): void {
  const columns = ["name", "objects", "p50", "p95", "p99", "max", "floor", "ratio"] as const;
  const text = (value: string | number | undefined): string => {
    if (typeof value === "number") return Number.isInteger(value) ? String(value) : value.toFixed(2);
    return value ?? "";
  };
  const table = [columns as readonly string[], ...rows.map((row) => columns.map((column) => text(row[column])))];
  const widths = columns.map((_, index) => Math.max(...table.map((line) => line[index]!.length)));
  for (const line of table) {
    process.stdout.write(
      `${line.map((cell, index) => (index === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[index]!))).join("  ")}\n`,
    );
  }
}

const COUNTS = ["passed", "failed", "skipped"] as const;

const sum = (results: readonly JobResult[], key: (typeof COUNTS)[number]): number =>
  results.reduce((total, result) => total + result[key], 0);

const countJobs = ({ length }: readonly JobResult[]): string => `${length} ${length === 1 ? "job" : "jobs"}`;

const describeCounts = (results: readonly JobResult[]): string =>
  COUNTS.map((key) => `${sum(results, key)} ${key}`).join(", ");

/** Prints skips, failures and the closing count. `results` include the reused ones. Returns whether the run succeeded. */
export function printSummary(
  results: readonly JobResult[],
  reused: readonly RecordedResult[],
  repeatOf: (job: string) => string,
): boolean {
  const reasons = Map.groupBy(
    results.flatMap((result) => result.skips.map((skip) => ({ ...skip, job: result.name }))),
    (skip) => skip.reason,
  );
  for (const [reason, skipped] of reasons) {
    process.stdout.write(`skipped, ${reason}:\n${skipped.map(({ job, name }) => `  ${job}: ${name}\n`).join("")}`);
  }
  // Repeat the failures at the end, because a long output may be truncated in the log.
  for (const result of results.filter(({ failed }) => failed > 0)) printFailures(result, repeatOf(result.name));
  if (reused.length > 0) {
    const commits = [...new Set(reused.map(({ commit }) => commit.slice(0, 8)))].join(", ");
    const earlier = new Set(reused.map(({ name }) => name));
    const fresh = results.filter(({ name }) => !earlier.has(name));
    process.stdout.write(`reused from ${commits} (${countJobs(reused)}): ${describeCounts(reused)}\n`);
    process.stdout.write(`run now (${countJobs(fresh)}): ${describeCounts(fresh)}\n`);
  }
  process.stdout.write(`${describeCounts(results)}\n`);
  return sum(results, "failed") === 0 && sum(results, "passed") > 0;
}
