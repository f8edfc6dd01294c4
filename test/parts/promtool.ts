import { execFile } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "./index.ts";

const run = promisify(execFile);

/** promtool from PATH, or unpacked from Debian's package into the cache; undefined if neither works. */
export async function providePromtool(): Promise<string | undefined> {
  if (await run("promtool", ["--version"]).catch(() => false)) return "promtool";
  const folder = cacheFolder("promtool", "debian");
  const program = join(folder, "usr/bin/promtool");
  if (!existsSync(program)) {
    mkdirSync(folder, { recursive: true });
    const script = "(apt-get download promtool || apt-get download prometheus) && dpkg-deb -x ./*.deb . && rm ./*.deb";
    await run("sh", ["-c", script], { cwd: folder }).catch(() => undefined);
  }
  return existsSync(program) ? program : undefined;
}
