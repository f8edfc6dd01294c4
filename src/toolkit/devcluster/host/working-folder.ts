import { accessSync, constants, mkdtempSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const TMPFS_MAGIC = 0x01021994;
const PREFIX = "haptic-dev-";

function isExecutableTmpfs(folder: string): boolean {
  let trial: string | undefined;
  try {
    trial = mkdtempSync(join(folder, PREFIX));
    writeFileSync(join(trial, "program"), "", { mode: 0o700 });
    accessSync(join(trial, "program"), constants.X_OK);
    return statfsSync(folder).type === TMPFS_MAGIC;
  } catch {
    return false;
  } finally {
    if (trial !== undefined) rmSync(trial, { recursive: true });
  }
}

/**
 * Creates the folder of one run, in memory if possible, as the agent's files are in a pod. A container's /dev/shm is
 * usually `noexec`, and Varnish could not load its compiled configuration from there.
 */
export const createWorkingFolder = (): string =>
  mkdtempSync(join(isExecutableTmpfs("/dev/shm") ? "/dev/shm" : tmpdir(), PREFIX));
