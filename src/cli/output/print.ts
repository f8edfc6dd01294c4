/** Results go to standard output, and messages to standard error. */
import { showProgress } from "./progress.ts";

export function say(line: string): void {
  showProgress("");
  process.stderr.write(`${line}\n`);
}

export function printJson(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value, null, 2)}\n`);
}
