/** Temporary directories for copies of a repository's files, which may hold secrets. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Removes the directory afterwards. If the process exits first, `signal` aborts, and the directory is removed then. */
export async function withScratch<T>(
  prefix: string,
  use: (directory: string, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), prefix));
  const controller = new AbortController();
  const cleanUp = (): void => {
    process.off("exit", cleanUp);
    controller.abort();
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  };
  process.on("exit", cleanUp);
  return use(directory, controller.signal).finally(cleanUp);
}
