/** Installs Python packages for tests, each in its own virtual environment in the cache. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { scaled } from "../support/time-factor.ts";
import { cacheFolder } from "./index.ts";

const run = promisify(execFile);
const TIMEOUT_MS = scaled(120_000);

interface Package {
  readonly name: string;
  readonly version: string;
}

/** The interpreter that has the package, if it is installed. */
export function findPython({ name, version }: Package): string | undefined {
  const python = join(cacheFolder(name, version), "bin", "python");
  return existsSync(python) ? python : undefined;
}

/** Logs a failure instead of throwing. */
export async function providePython({ name, version }: Package, log: (line: string) => void): Promise<void> {
  if (findPython({ name, version }) !== undefined) return;
  const folder = cacheFolder(name, version);
  const staging = `${folder}.${process.pid}`;
  try {
    await run("python3", ["-m", "venv", staging], { timeout: TIMEOUT_MS });
    const install = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", `${name}==${version}`];
    await run(join(staging, "bin", "python"), install, { timeout: TIMEOUT_MS });
    // Only the environment's scripts contain its path, so the interpreter survives the move.
    await rename(staging, folder);
  } catch (error) {
    await rm(staging, { recursive: true, force: true });
    log(`tests that need ${name} are skipped: ${String(error).split("\n")[0]}`);
  }
}
