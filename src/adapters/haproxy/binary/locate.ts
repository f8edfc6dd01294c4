/**
 * Provides HAProxy for every command and for the tests. It tries `--haproxy`, `HAPTIC_HAPROXY`, PATH and the user's cache
 * directory. If none has a suitable one, it downloads one into the cache directory, changing nothing else on the system.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { HaproxyNotFoundError, messageOf } from "../../../common/errors.ts";
import { findMismatch, type HaproxyBinary, inspect } from "./inspect.ts";

export type HaproxySource = "flag" | "environment" | "path" | "cache" | "installed";

export interface LocatedHaproxy extends HaproxyBinary {
  readonly source: HaproxySource;
}

export interface LocateOptions {
  /** Value of `--haproxy`: a path, or a version ("3.2") to take from PATH or the cache, or to install. */
  readonly wanted?: string | undefined;
  readonly needsLua?: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether a missing HAProxy may be downloaded. Default: true. */
  readonly install?: boolean;
  /** Cancels a download. */
  readonly signal?: AbortSignal;
  /** Receives progress messages. */
  readonly say: (line: string) => void;
  /** Receives the warning about a branch that was never tested. Default: `say`. */
  readonly onUntested?: (warning: string) => void;
}

/** The branches that the tests run, and that can be downloaded; the first is what HAPTIC prefers. */
export const installableVersions = ["3.4", "3.2", "3.0"] as const;

const NAME_ONE = "name an HAProxy 3.0 or newer, built with Lua, with --haproxy or HAPTIC_HAPROXY";

/** `$XDG_CACHE_HOME/haptic` or `~/.cache/haptic`. */
export function cacheFolder(environment: LocateOptions["environment"]): string {
  return resolve(environment["XDG_CACHE_HOME"] || join(environment["HOME"] ?? homedir(), ".cache"), "haptic");
}

const cachePrefix = (branch: string, { environment }: LocateOptions): string =>
  join(cacheFolder(environment), `haproxy-${branch}`);

/** The absolute paths of the files called `name` on PATH. */
function findOnPath(name: string, { environment }: LocateOptions): string[] {
  const folders = new Set(environment["PATH"]?.split(delimiter));
  return [...folders].map((folder) => resolve(folder, name)).filter((path) => existsSync(path));
}

async function named(name: string, source: "flag" | "environment", options: LocateOptions): Promise<LocatedHaproxy> {
  const spelling = source === "flag" ? "--haproxy" : "HAPTIC_HAPROXY";
  // HAProxy later runs in other working directories, so the path must be absolute.
  const path = (name.includes("/") ? undefined : findOnPath(name, options)[0]) ?? resolve(name);
  const found = await inspect(path);
  if (found === undefined) {
    throw new HaproxyNotFoundError(
      `${spelling}: ${path} is not a working HAProxy binary`,
      `name a binary, or one of the versions ${installableVersions.join(", ")} with --haproxy`,
    );
  }
  const mismatch = findMismatch(found, options);
  if (mismatch === undefined) return { ...found, source };
  throw new HaproxyNotFoundError(
    `${spelling}: ${path} is ${mismatch}`,
    `name another binary, or remove ${spelling} to let HAPTIC find or download one`,
  );
}

function findDownloadObstacle({ install, environment }: LocateOptions): string | undefined {
  if (process.platform !== "linux" || !["x64", "arm64"].includes(process.arch)) {
    return "downloads are only for Linux on amd64 and arm64";
  }
  if (!["", "0", "false"].includes(environment["HAPTIC_NO_DOWNLOAD"] ?? "")) return "HAPTIC_NO_DOWNLOAD is set";
  return install === false ? "it was not downloaded" : undefined;
}

async function download(branch: string, options: LocateOptions): Promise<LocatedHaproxy> {
  const prefix = cachePrefix(branch, options);
  options.say(`installing HAProxy ${branch} into ${prefix} (nothing else on the system changes)`);
  const { downloadHaproxy } = await import("../download/download.ts");
  try {
    return { ...(await downloadHaproxy({ ...options, branch, prefix })), source: "installed" };
  } catch (error) {
    throw new HaproxyNotFoundError(
      `HAProxy ${branch} could not be downloaded. ${messageOf(error)}`,
      `check the network, HTTPS_PROXY and any mirror in DEBIAN_MIRROR or HAPTIC_HAPROXY_IMAGE, or ${NAME_ONE}`,
    );
  }
}

async function findOrDownload(options: LocateOptions): Promise<LocatedHaproxy> {
  const { wanted, environment, needsLua } = options;
  const branch = installableVersions.find((version) => version === wanted);
  if (wanted !== undefined && branch === undefined) return named(wanted, "flag", options);
  const fromEnvironment = environment["HAPTIC_HAPROXY"];
  if (wanted === undefined && fromEnvironment) return named(fromEnvironment, "environment", options);

  const branches = branch === undefined ? installableVersions : ([branch] as const);
  const candidates = [
    ...findOnPath("haproxy", options).map((path) => [path, "path"] as const),
    ...branches.map((each) => [join(cachePrefix(each, options), "sbin/haproxy"), "cache"] as const),
  ];
  const unsuitable: string[] = [];
  const reportUnsuitable = (): void => unsuitable.forEach((text) => options.say(`${text}: not used`));
  for (const [path, source] of candidates) {
    const found = await inspect(path);
    if (found === undefined || (branch !== undefined && !found.version.startsWith(`${branch}.`))) continue;
    const mismatch = findMismatch(found, { needsLua });
    if (mismatch === undefined) {
      reportUnsuitable();
      return { ...found, source };
    }
    unsuitable.push(`${path} is ${mismatch}`);
  }
  const obstacle = findDownloadObstacle(options);
  if (obstacle !== undefined) {
    const problem = unsuitable.join("; ") || `HAProxy${branch === undefined ? "" : ` ${branch}`} was not found`;
    throw new HaproxyNotFoundError(`${problem}, and ${obstacle}`, NAME_ONE);
  }
  reportUnsuitable();
  return download(branches[0], options);
}

/**
 * Finds or downloads HAProxy, and warns if its branch was never tested.
 * @throws HaproxyNotFoundError with the cause and the fix.
 */
export async function locateHaproxy(options: LocateOptions): Promise<LocatedHaproxy> {
  const found = await findOrDownload(options);
  if (!installableVersions.some((branch) => found.version.startsWith(`${branch}.`))) {
    const warn = options.onUntested ?? ((warning) => options.say(`warning: ${warning}`));
    const problem = `${found.path} is HAProxy ${found.version}, a branch that HAPTIC is not tested with`;
    warn(`${problem}. Use one of ${installableVersions.join(", ")}`);
  }
  return found;
}
