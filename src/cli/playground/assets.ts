/** The files of the playground's page. */
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { packagePath } from "../../common/package-path.ts";

const readFolder = (folder: string): Map<string, Buffer> =>
  new Map(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))]));

/** Reads the bundled page. In a source checkout it is bundled at each start, which takes a fraction of a second. */
export async function readPage(): Promise<ReadonlyMap<string, Buffer>> {
  if (!import.meta.filename.endsWith(".ts")) return readFolder(packagePath("dist/playground"));
  const folder = mkdtempSync(join(tmpdir(), "haptic-playground-"));
  try {
    await promisify(execFile)(process.execPath, [packagePath("tools/bundle-playground.ts"), folder]);
    return readFolder(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
