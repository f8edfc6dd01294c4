/**
 * Finds the HAProxy binary, trying `--haproxy`, `HAPTIC_HAPROXY`, PATH and the user's cache directory. If none has it,
 * bin/install-haproxy.sh installs it into the cache directory, changing nothing else on the system.
 */
import { execFile, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { promisify } from "node:util";
import { HaproxyNotFoundError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import { compareVersions, type HaproxyBuild, parseHaproxyBuild, parseHaproxyVersion } from "./version.ts";

export type HaproxySource = "flag" | "environment" | "path" | "cache" | "installed";

export interface LocatedHaproxy extends HaproxyBuild {
  /** Absolute path of the binary. */
  readonly path: string;
  /** As HAProxy prints it, such as `3.4.7-1`. */
  readonly version: string;
  readonly source: HaproxySource;
}

export interface LocateOptions {
  /** Value of `--haproxy`: a path, or a version ("3.2") to take from PATH or the cache, or to install. */
  readonly wanted?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether a missing HAProxy may be installed. Default: true. */
  readonly install?: boolean;
  /** Receives progress messages, such as before an installation. */
  readonly say: (line: string) => void;
}

/** Versions that the installer knows; the first is what HAPTIC prefers. */
export const installableVersions = ["3.4", "3.2", "3.0"] as const;

const isSupported = (version: string): boolean => compareVersions(version, "3.0") >= 0;

/** `$XDG_CACHE_HOME/haptic` or `~/.cache/haptic`. */
export function cacheFolder(environment: LocateOptions["environment"]): string {
  return resolve(environment["XDG_CACHE_HOME"] || join(environment["HOME"] ?? homedir(), ".cache"), "haptic");
}

/** The version and build options from `haproxy -vv`; undefined if the file is not a working HAProxy. */
async function inspect(path: string): Promise<Omit<LocatedHaproxy, "source"> | undefined> {
  try {
    const { stdout } = await promisify(execFile)(path, ["-vv"], { timeout: 10_000 });
    const version = parseHaproxyVersion(stdout)?.fullVersion;
    return version === undefined ? undefined : { path, version, ...parseHaproxyBuild(stdout) };
  } catch {
    return undefined;
  }
}

const notePrefix = "install-haproxy: note: ";

/** Runs the installer and forwards its notes to `say`. Resolves to an error message, or undefined on success. */
function install(version: string, prefix: string, options: LocateOptions): Promise<string | undefined> {
  return new Promise((done) => {
    const script = packagePath("bin/install-haproxy.sh");
    const child = spawn("bash", [script, version, prefix], {
      stdio: ["ignore", "ignore", "pipe"],
      env: { ...options.environment },
    });
    const words: Buffer[] = [];
    child.stderr.on("data", (chunk: Buffer) => words.push(chunk));
    child.on("error", (error) => done(error.message));
    child.on("close", (code) => {
      const lines = Buffer.concat(words).toString("utf8").trim().split("\n");
      for (const line of lines) if (line.startsWith(notePrefix)) options.say(line.slice(notePrefix.length));
      done(code === 0 ? undefined : lines.at(-1) || `exit code ${code}`);
    });
  });
}

/** A version from the cache folder, installed there first where it is missing. */
async function fromCache(version: string, options: LocateOptions): Promise<LocatedHaproxy> {
  const prefix = join(cacheFolder(options.environment), `haproxy-${version}`);
  const path = join(prefix, "sbin", "haproxy");
  const cached = await inspect(path);
  if (cached !== undefined) return { ...cached, source: "cache" };
  if (options.install === false)
    throw new HaproxyNotFoundError("HAProxy was not found", "name one with --haproxy or HAPTIC_HAPROXY");
  options.say(`installing HAProxy ${version} into ${prefix} (nothing else on the system changes)`);
  const problem = await install(version, prefix, options);
  const installed = await inspect(path);
  if (installed !== undefined) return { ...installed, source: "installed" };
  throw new HaproxyNotFoundError(
    `HAProxy ${version} was not found and could not be installed: ${problem ?? `${path} does not run`}`,
    "install HAProxy 3.0 or newer and name it with --haproxy or HAPTIC_HAPROXY",
  );
}

/** The absolute paths of the files called `name` on PATH. */
function findOnPath(name: string, { environment }: LocateOptions): string[] {
  const folders = environment["PATH"]?.split(delimiter) ?? [];
  return folders.map((folder) => resolve(folder, name)).filter((path) => existsSync(path));
}

async function named(name: string, source: "flag" | "environment", options: LocateOptions): Promise<LocatedHaproxy> {
  const spelling = source === "flag" ? "--haproxy" : "HAPTIC_HAPROXY";
  // HAProxy later runs in other working directories, so the path must be absolute.
  const path = (name.includes("/") ? undefined : findOnPath(name, options)[0]) ?? resolve(name);
  const found = await inspect(path);
  if (found === undefined) {
    throw new HaproxyNotFoundError(
      `${spelling}: ${path} is not a working HAProxy binary`,
      `name a binary${source === "flag" ? `, or one of the versions ${installableVersions.join(", ")}` : ""}`,
    );
  }
  if (!isSupported(found.version)) {
    throw new HaproxyNotFoundError(
      `${spelling}: ${path} is HAProxy ${found.version}`,
      "HAPTIC works with HAProxy 3.0 and newer",
    );
  }
  return { ...found, source };
}

/**
 * Finds or installs HAProxy.
 * @throws HaproxyNotFoundError with the cause and the fix.
 */
export async function locateHaproxy(options: LocateOptions): Promise<LocatedHaproxy> {
  const { wanted, environment } = options;
  if (wanted !== undefined && !(installableVersions as readonly string[]).includes(wanted))
    return named(wanted, "flag", options);
  const fromEnvironment = environment["HAPTIC_HAPROXY"];
  if (wanted === undefined && fromEnvironment) return named(fromEnvironment, "environment", options);
  for (const path of findOnPath("haproxy", options)) {
    const found = await inspect(path);
    if (found === undefined || (wanted !== undefined && !found.version.startsWith(`${wanted}.`))) continue;
    if (isSupported(found.version)) return { ...found, source: "path" };
    options.say(`${path} is HAProxy ${found.version}, older than 3.0: not used`);
  }
  return fromCache(wanted ?? installableVersions[0], options);
}
