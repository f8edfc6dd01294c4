import { execFile } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "./index.ts";

const run = promisify(execFile);

/** Prometheus from PATH, or unpacked from Debian's package into the cache; undefined if neither works. */
export const providePrometheus = (): Promise<string | undefined> => provide("prometheus");

/** promtool from PATH, or unpacked from Debian's package into the cache; undefined if neither works. */
export const providePromtool = (): Promise<string | undefined> => provide("promtool");

async function provide(name: string): Promise<string | undefined> {
  if (await run(name, ["--version"]).catch(() => false)) return name;
  const folder = cacheFolder(name, "debian");
  const program = join(folder, "usr/bin", name);
  if (!existsSync(program)) {
    mkdirSync(folder, { recursive: true });
    const script = `(apt-get download ${name} || apt-get download prometheus) && dpkg-deb -x ./*.deb . && rm ./*.deb`;
    await run("sh", ["-c", script], { cwd: folder }).catch(() => undefined);
  }
  return existsSync(program) ? program : undefined;
}
