/** The files of a release, from Git history. */
import { execFile } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { RELEASES, type Version } from "../support/releases.ts";
import { cacheFolder } from "./programs.ts";

const run = promisify(execFile);
const root = resolve(import.meta.dirname, "../..");

/** The folder with the files of a release, extracted once into the cache. */
export async function releaseSource(version: Version): Promise<string> {
  const commit = RELEASES[version];
  const source = join(cacheFolder("release", commit), "source");
  if (!existsSync(source)) {
    await mkdir(dirname(source), { recursive: true });
    const staging = await mkdtemp(`${source}-`);
    await run("git", ["-C", root, "archive", `--output=${staging}.tar`, commit]);
    await run("tar", ["-xf", `${staging}.tar`, "-C", staging]);
    await rm(`${staging}.tar`);
    await rename(staging, source).catch((error: unknown) => {
      // Another test file may have extracted it meanwhile.
      if (!existsSync(source)) throw error;
      return rm(staging, { recursive: true });
    });
  }
  return source;
}

/** The pages in a release's folders. A pattern for the pages themselves would make the runner tie the caller to today's. */
export const listPages = (source: string, folders: string): string[] =>
  globSync(`${folders}/*`, { cwd: source })
    .filter((path) => path.endsWith(".md"))
    .sort();
