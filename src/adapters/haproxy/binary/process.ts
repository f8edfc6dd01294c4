/** Runs `haproxy -c` as a plain child process, for the command that prepares a pod's files and starts HAProxy. */
import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { summarizeRejection } from "../messages/summary.ts";

export interface CheckOutcome {
  readonly ok: boolean;
  readonly output: string;
}

/** `haproxy -c`: passed means exit code 0 and no `[ALERT]` (3.4 alerts about some things and still returns 0). */
export function checkConfig(binary: string, path: string): Promise<CheckOutcome> {
  return new Promise((resolve) => {
    execFile(
      binary,
      ["-c", "-f", path],
      { cwd: dirname(path), maxBuffer: 4 * 1024 * 1024 },
      (error, stdout, stderr) => {
        const output = `${stdout}${stderr}`.trim();
        const message = output === "" && error !== null ? error.message : output;
        resolve({ ok: error === null && !/^\[ALERT\]/m.test(output), output: summarizeRejection(message).message });
      },
    );
  });
}
