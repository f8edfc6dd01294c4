/** Creates the directory of `--output-dir`. */
import { mkdirSync } from "node:fs";
import { UsageError } from "../../common/errors.ts";

export function createOutputDirectory(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "EEXIST" && code !== "ENOTDIR") throw error;
    const problem = code === "EEXIST" ? "is a file" : "is below a file";
    throw new UsageError(`--output-dir: ${directory} ${problem}`, "Name a directory; it is created if it is missing.");
  }
}
