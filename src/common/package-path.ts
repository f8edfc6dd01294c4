import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { UsageError } from "./errors.ts";

/**
 * Finds a file or folder that ships with HAPTIC. It is next to src/ in the repository and next to dist/ in the package.
 */
export function packagePath(relative: string): string {
  for (let folder = import.meta.dirname; dirname(folder) !== folder; folder = dirname(folder)) {
    if (existsSync(join(folder, relative))) return join(folder, relative);
  }
  throw new UsageError(`${relative} is missing from this installation`, "reinstall HAPTIC");
}
