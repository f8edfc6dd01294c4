/** Reports the error that ended a command. */
import { HapticError } from "../../common/errors.ts";
import { InputError } from "../../common/input-error.ts";
import { printJson } from "./print.ts";

/** Only unexpected errors get a stack trace. System errors already name the path and the cause. */
function formatError(error: unknown): string {
  if (error instanceof HapticError) {
    return `${error.message} (${error.code})${error.hint === undefined ? "" : `\n  ${error.hint}`}`;
  }
  if (!(error instanceof Error)) return String(error);
  return "syscall" in error ? error.message : (error.stack ?? error.message);
}

/** With `json`, standard output also gets the error, so that it always holds one JSON object. */
export function reportError(error: unknown, json: boolean): void {
  if (error instanceof InputError) {
    if (json) printJson({ ok: false, problems: error.problems });
    else process.stderr.write(error.message);
    return;
  }
  const text = formatError(error);
  process.stderr.write(`haptic: ${text}\n`);
  if (!json) return;
  const { code = "UNKNOWN", message = text, hint } = error as Partial<HapticError>;
  printJson({ ok: false, problems: [{ code, message, hint, text }] });
}

/** A closed pipe (`| head`) discards the remaining output and keeps the exit code. Other write errors are fatal. */
export function handleOutputErrors(): void {
  process.stderr.on("error", () => undefined);
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") {
      process.stderr.write(`haptic: cannot write to standard output: ${error.message}\n`);
      process.exit(1);
    }
    // Long-running commands handle SIGTERM: shut them down cleanly.
    process.emit("SIGTERM", "SIGTERM");
  });
}
