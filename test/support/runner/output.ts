/** The runner's console output. */
import type { Row } from "../report.ts";
import type { FileResult } from "./execute.ts";

export function printResult(result: FileResult): void {
  const { file, passed, failed, skips, output, complaints, tookMs } = result;
  const counts = [
    `${passed} passed`,
    ...(failed ? [`${failed} failed`] : []),
    ...(skips.length ? [`${skips.length} skipped`] : []),
  ];
  process.stdout.write(`${failed ? "✘" : "•"} ${file}  ${counts.join(", ")}  (${(tookMs / 1_000).toFixed(1)} s)\n`);
  if (failed > 0 || /^ {2}note: /m.test(output)) process.stdout.write(`${output.trimEnd()}\n`);
  for (const complaint of complaints) process.stdout.write(`  ${file} ${complaint}\n`);
}

/** Prints the name and the first line of the message of each failed test. */
function printFailures({ file, output, complaints }: FileResult): void {
  const tests = [...output.matchAll(/^ +FAIL +(.+)\n *(.{0,200})/gm)].map(([, name, why]) => `${name}: ${why}`);
  const hooks = output.match(/a \S+ hook failed: .{0,200}/g) ?? [];
  process.stdout.write(
    `failed, ${file}:\n${[...tests, ...hooks, ...complaints].map((line) => `  ${line}\n`).join("")}`,
  );
}

export function printRows(rows: readonly Row[]): void {
  const columns = ["name", "objects", "p50", "p95", "p99", "max", "floor", "ratio"] as const;
  const text = (value: string | number | undefined): string =>
    typeof value === "number" ? (Number.isInteger(value) ? String(value) : value.toFixed(2)) : (value ?? "");
  const table = [columns as readonly string[], ...rows.map((row) => columns.map((column) => text(row[column])))];
  const widths = columns.map((_, index) => Math.max(...table.map((line) => line[index]!.length)));
  for (const line of table) {
    process.stdout.write(
      `${line.map((cell, index) => (index === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[index]!))).join("  ")}\n`,
    );
  }
}

/** Prints skips, failures and the closing count. Returns whether the run succeeded. */
export function printSummary(results: readonly FileResult[]): boolean {
  const reasons = Map.groupBy(
    results.flatMap((result) => result.skips.map((skip) => ({ ...skip, file: result.file }))),
    (skip) => skip.reason,
  );
  for (const [reason, skipped] of reasons) {
    process.stdout.write(`skipped, ${reason}:\n${skipped.map(({ file, name }) => `  ${file}: ${name}\n`).join("")}`);
  }
  // Repeat the failures at the end, because a long output may be truncated in the log.
  for (const result of results.filter(({ failed }) => failed > 0)) printFailures(result);
  const sum = (key: "passed" | "failed" | "skipped"): number =>
    results.reduce((total, result) => total + result[key], 0);
  process.stdout.write(`${sum("passed")} passed, ${sum("failed")} failed, ${sum("skipped")} skipped\n`);
  return sum("failed") === 0 && sum("passed") > 0;
}
